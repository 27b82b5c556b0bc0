---
- name: Run the Ceph managers
  cairn.hci.ceph_mgr:
    name: "{{ inventory_hostname }}"
    substitutes:
      bcrypt.py: "{{ lookup('ansible.builtin.file', 'mgr/bcrypt.py', rstrip=false) }}"
      sitecustomize.py: "{{ lookup('ansible.builtin.file', 'mgr/sitecustomize.py', rstrip=false) }}"
    modules: "{{ cairn_monitored | ternary(['prometheus'], []) }}"
    keyring: "{{ ceph_mon_keyring }}"
    timeout: "{{ lookup('cairn.hci.checked', 'ceph_timeout') }}"
  when: inventory_hostname in ceph_monitor_names
