---
# The copying is done by nodes with a monitor, because only those have the administrator's key.
mirror_works_here: "{{ inventory_hostname in cairn_plan.monitors | map(attribute='name') }}"
mirror_user: rbd-mirror.{{ inventory_hostname }}
mirror_services: ["ceph-rbd-mirror@{{ mirror_user }}.service", cairn-mirror.timer]
mirror_settings: >-
  {{ cairn_plan.mirror
     | combine({'pool': cairn_plan.vm_pool, 'interval': lookup('cairn.hci.checked', 'mirror_interval'), 'secret': lookup('cairn.hci.checked', 'mirror_secret'),
                'vms': cairn_plan.mirror.vms | cairn.hci.with_user_data(hostvars)}) }}
mirror_files:
  - path: /etc/cairn/mirror.json
    secret: "{{ mirror_settings | to_json(sort_keys=true) }}\n"
  - path: /usr/local/lib/cairn/mirror.py
    content: "{{ 'verbs.second_cluster.job' | cairn.hci.launcher }}"
  - path: /etc/systemd/system/cairn-mirror.service
    content: "{{ lookup('ansible.builtin.file', 'cairn-mirror.service', rstrip=false) }}"
  - path: /etc/systemd/system/cairn-mirror.timer
    content: "{{ lookup('ansible.builtin.file', 'cairn-mirror.timer', rstrip=false) }}"
