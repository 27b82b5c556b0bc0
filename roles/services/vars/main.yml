---
_services_here: "{{ cairn_plan.services.nodes[inventory_hostname] }}"
_services_stopping: "{{ cairn_plan.services.nodes.values() | map(attribute='old') | flatten }}"
_services_units: "{{ cairn_plan.services.units }}"
_services_timeout: "{{ 3 * lookup('cairn.hci.checked', 'ceph_timeout') }}"
_services_mds: ceph-mds@cairn.{{ inventory_hostname }}.service
_services_ports: {s3: 443, nfs: 2049}
_services_packages:
  mds: [ceph-mds, python3-cephfs]
  s3: [radosgw]
  nfs: [nfs-ganesha, nfs-ganesha-ceph, nfs-ganesha-rados-grace]

_services_options:
  mds: {mds_cache_memory_limit: 1GiB}
  # If Ganesha gave up waiting for the file system, it would run without the share, and tell its clients that their files are gone.
  client.cairn-nfs: {client_mount_timeout: 604800, client_reconnect_stale: true}
_services_sections: >-
  {{ _services_options | combine(lookup('cairn.hci.checked', 'ceph_config'), recursive=true) | dict2items(key_name='name', value_name='options')
     | selectattr('name', 'in', _services_options) }}

_services_own_certificate: "{{ lookup('cairn.hci.checked', 'services_s3_certificate') is truthy }}"
# Check mode issues none.
_services_issued: "{{ _services_tls.certificates[0] | default({}) }}"
_services_files:
  mds:
    - {path: "{{ _services_units.mds }}", content: "{{ lookup('ansible.builtin.template', 'mds.conf.j2') }}"}
  s3:
    - path: /etc/ceph/ceph.client.cairn-s3.crt
      content: "{{ lookup('cairn.hci.checked', 'services_s3_certificate') | default(_services_issued.certificate, true) | default('') }}"
    - path: /etc/ceph/ceph.client.cairn-s3.key
      secret: "{{ lookup('cairn.hci.checked', 'services_s3_key') | default(_services_issued.key, true) | default('to be made') }}"
      owner: cairn-s3
    - {path: "{{ _services_units.s3 }}", content: "{{ lookup('ansible.builtin.template', 'cairn-s3.service.j2') }}"}
  nfs:
    - {path: /usr/local/lib/cairn/start_nfs.py, content: "{{ 'programs.agent.start_nfs' | cairn.hci.launcher }}"}
    - {path: /etc/ceph/ceph.client.cairn-nfs.conf, content: "{{ lookup('ansible.builtin.template', 'ganesha.conf.j2') }}"}
    - {path: "{{ _services_units.nfs }}", content: "{{ lookup('ansible.builtin.template', 'cairn-nfs.service.j2') }}"}
_services_pacemaker_file:
  path: /etc/systemd/system/pacemaker{{ (inventory_hostname in cairn_plan.ha.remotes | default([])) | ternary('_remote', '') }}.service.d/cairn-services.conf
  content: "{{ lookup('ansible.builtin.template', 'pacemaker.conf.j2') }}"

# For client.yml.
_services_client: "{{ cairn_plan.services.clients[_services_name] }}"
_services_key_names: "{{ _services_client.ceph_keys | selectattr('state', 'equalto', 'present') | map(attribute='name') }}"
_services_secrets: "{{ _services_keys.ceph_keys | items2dict(key_name='name', value_name='secret') }}"
_services_id: served.{{ _services_name }}
_services_monitors: "{{ cairn_plan.monitor_addresses | map('regex_replace', '^(.*:.*)$', '[\\1]') }}"
_services_libvirt_secret: "{{ _services_id | ansible.builtin.to_uuid(namespace=cairn_plan.fsid) }}"
_services_s3_host: "{{ lookup('cairn.hci.checked', 'services_s3_name') | default(lookup('cairn.hci.checked', 'services_address'), true) }}"
_services_s3_login: "{{ _services_users.users[0].secrets | dict2items | first }}"
_services_templates: "{{ _services_templates_by_type[_services_client.type] }}"
_services_templates_by_type:
  rbd: [ceph.conf]
  cephfs: [ceph.conf, fstab]
  kubernetes: [ceph.conf, kubernetes/values.yaml, kubernetes/storage.yaml]
  openstack: [ceph.conf, openstack/glance-api.conf, openstack/cinder.conf, openstack/nova.conf, openstack/secret.xml]
  xcpng: [xcpng/xe.sh]
  s3: "{{ ['s3/s3.env', 's3/s3cfg'] + _services_own_certificate | ternary([], ['s3/ca.pem']) }}"
