---
# For the manager and the storage VMs.
- name: Let only the declared keys log in
  cairn.hci.step:
    vm_logins:
      user: "{{ cairn_plan.logins[inventory_hostname].user }}"
      declared: "{{ cairn_plan.logins[inventory_hostname].declared }}"
      former: "{{ cairn_plan.logins[inventory_hostname].former }}"
      # The manager logs in with a key of its own. ssh-add fails without an agent.
      in_use: "{{ [] if _manager_is_here is defined else cairn_plan.ssh_keys + lookup('ansible.builtin.pipe', 'ssh-add -L 2>/dev/null || true').splitlines() }}"
      copies: "{{ _base_key_copies | default([]) }}"
  when: inventory_hostname in cairn_plan.logins
