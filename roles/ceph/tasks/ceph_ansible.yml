---
- name: Record that the coming Ceph is ours
  cairn.hci.config_file:
    path: "{{ ceph_adoption_mark }}"
    content: "{{ cairn_plan.fsid }} installing\n"

# Without them, the first managers of Debian 13 would report all their modules as crashed. The module ceph_mgr takes these files over.
- name: Prepare the managers
  cairn.hci.config_file:
    files:
      - {path: /usr/local/lib/cairn/ceph-mgr/bcrypt.py, content: "{{ lookup('ansible.builtin.file', 'mgr/bcrypt.py', rstrip=false) }}"}
      - {path: /usr/local/lib/cairn/ceph-mgr/sitecustomize.py, content: "{{ lookup('ansible.builtin.file', 'mgr/sitecustomize.py', rstrip=false) }}"}
      - path: /etc/systemd/system/ceph-mgr@.service.d/cairn.conf
        content: |
          # Written by cairn.hci, for the time in which ceph-ansible runs.
          [Service]
          Environment=PYTHONPATH=/usr/local/lib/cairn/ceph-mgr CEPH_ARGS=--mgr_disabled_modules={{ ceph_mgr_disabled_modules.split() | join(',') }}
  when: cairn_node.release == 'trixie' and inventory_hostname in ceph_monitor_names

- name: Erase the disks that may be erased
  cairn.hci.step:
    ceph_ansible_disks:
      fsid: "{{ cairn_plan.fsid }}"
      devices: "{{ cairn_plan.adoption.disks[inventory_hostname].data }}"
      db_devices: "{{ cairn_plan.adoption.disks[inventory_hostname].db }}"
      wipe: "{{ lookup('cairn.hci.checked', 'ceph_osd_wipe') }}"

- name: Run ceph-ansible
  cairn.hci.ceph_ansible_run:
  run_once: true

# A node without a monitor and disks has got nothing.
- name: Record that ceph-ansible has finished
  cairn.hci.config_file:
    path: "{{ ceph_adoption_mark }}"
    content: "{{ cairn_plan.fsid }} {{ ceph_installed | ternary('installed', 'own') }}\n"
  vars:
    ceph_installed: "{{ inventory_hostname in ceph_monitor_names or cairn_plan.adoption.disks[inventory_hostname].data | length > 0 }}"
  when: not ansible_check_mode
