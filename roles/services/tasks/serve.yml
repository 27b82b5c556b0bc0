---
- name: Prepare Ceph
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  block:
    # The role ceph has done this, unless --tags left it out.
    - name: Create the pools of the services
      cairn.hci.ceph_pool:
        pools: "{{ cairn_plan.ceph.pools | selectattr('name', 'in', cairn_plan.services.pools) }}"
        timeout: "{{ _services_timeout }}"

    - name: Configure the daemons in Ceph
      cairn.hci.ceph_config:
        sections: "{{ _services_sections }}"
      when: cairn_plan.services.daemons | length > 0

    - name: Issue the certificate of S3
      cairn.hci.tls_certificate:
        # Not the nodes' authority: libvirt obeys whoever has a certificate from that.
        prefix: cairn/s3
        name: s3
        dns: "{{ [lookup('cairn.hci.checked', 'services_s3_name')] | select }}"
        addresses: ["{{ lookup('cairn.hci.checked', 'services_address') }}"]
        with_key: true
      no_log: true
      register: _services_tls
      when: "'s3' in cairn_plan.services.daemons and not _services_own_certificate"

- name: Install the daemons
  ansible.builtin.import_tasks: install.yml
  when: _services_here.daemons | length > 0

- name: Note which users of S3 come from the inventory
  cairn.hci.config_file:
    path: /etc/ceph/ceph.s3-users
    content: "{{ cairn_plan.services.s3_names | join('\n') }}\n"
  when: cairn_plan.services.s3_names | length > 0

- name: Set up shares, clients and gateways
  ansible.builtin.import_tasks: cluster.yml
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true

- name: Remove the daemons that this node no longer needs
  ansible.builtin.include_tasks: remove.yml
  vars:
    _services_old: "{{ _services_here.old }}"
  when: _services_here.old | length > 0

- name: Wait until the gateways answer
  ansible.builtin.wait_for:
    host: "{{ lookup('cairn.hci.checked', 'services_address') }}"
    port: "{{ _services_ports[item] }}"
    timeout: "{{ _services_timeout }}"
    msg: >-
      {{ item | upper }} does not answer at {{ lookup('cairn.hci.checked', 'services_address') }}; see 'crm_mon -1' and
      'journalctl -u cairn-{{ item }}' on the nodes.
  loop: "{{ cairn_plan.services.gateways }}"
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  when: not ansible_check_mode
