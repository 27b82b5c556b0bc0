---
# ansible-playbook playbooks/vm/restore.yml -e vm=web1 [-e point=2026-12-24] [-e new_name=web1-old] [-e connected=false]
# ansible-playbook playbooks/vm/restore.yml -e vm=web1 -e over=web1 [-e point=2026-12-24]
#
# The first form makes a new VM, web1-restored by default, and touches no other. The second one replaces the disks of web1.
- name: Compare the inventory with the manager's
  ansible.builtin.import_playbook: ../steps/inventory.yml

- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: restore
    _verb_answers: {new_name: "{{ new_name | default('', true) }}"}
    need_pacemaker: "{{ ha_enabled | default(true) }}"
    need_images: true

# This changes nothing, and fails for everything that can't be restored.
- name: Find the backup
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  tasks:
    - name: Find the backup
      ansible.builtin.command:
        argv: [/usr/local/sbin/cairn-backup, points, "{{ _asked.vm }}", "{{ point | default('newest', true) }}"]
      changed_when: false
      check_mode: false
      failed_when: false
      # The VM's variables may have passwords, and AWX keeps the results of all tasks.
      no_log: true
      register: restore_found

    - name: Fail if there is no backup
      ansible.builtin.assert:
        that: restore_found.rc == 0
        fail_msg: "{{ restore_found.stderr | default(restore_found.msg, true) }}"
        quiet: true

    - name: Choose the variables of the VM
      ansible.builtin.set_fact:
        restore_from: "{{ restore_found.stdout | from_json }}"
        # The inventory may have put it into another network or security group, or given it another user, since the backup.
        restore_vars: >-
          {{ restore_saved | dict2items | rejectattr('key', 'in', _asked.known | ternary(['vm_nics', 'ansible_host', 'ansible_user'], [])) | items2dict }}
      vars:
        restore_saved: "{{ (restore_found.stdout | from_json).variables | cairn.hci.restored_variables(_asked.vm, _asked.name, _asked.connected) }}"
      no_log: true

    - name: Check that the new VM does not exist
      cairn.hci.verb:
        checks: [restore_as_new]

    - name: Add the VM to the inventory of this run
      ansible.builtin.add_host: >-
        {{ restore_vars | combine({'name': _asked.name, 'groups': ['vms'], 'vm_from': restore_source, 'inventory_dir': inventory_dir}) }}
      vars:
        restore_source: backup:{{ _asked.vm }}@{{ restore_from.id }}
      no_log: true
      changed_when: false
      when: over | default('', true) | length == 0

- name: Replace the disks of a VM
  hosts: "{{ query('cairn.hci.decided', '_asked.with_disks') }}"
  gather_facts: false
  tasks:
    - name: Replace the disks
      ansible.builtin.include_tasks: ../steps/restore_over.yml
      when: over | default('', true) | length > 0

- name: Check the inventory and the nodes
  ansible.builtin.import_playbook: ../steps/preflight.yml
  vars:
    _preflight_repairing: true
    _preflight_restoring: "{{ over | default('', true) | length == 0 }}"

- name: Restore and start the VM
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars:
    _only_vms: ["{{ _asked.name }}"]
    # The manager lets this run beside a change of networks, which is writing the rules. Only a new VM may need some of its own.
    _vm_keeps_rules: "{{ _beside_networks | default(false) and (over | default('', true) | length > 0 or not restore_needs_rules) }}"
    restore_nics: "{{ hostvars[_asked.name].vm_nics | default([{}]) }}"
    restore_needs_rules: >-
      {{ restore_nics | selectattr('groups', 'defined') | length > 0 or cairn_plan.ovn is not none
         and restore_nics | map(attribute='network', default='') | intersect(cairn_plan.ovn.networks | list + ['']) | length > 0 }}
  roles:
    - {role: cairn.hci.vm, tags: vm}

- name: Show what was restored
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  tasks:
    - name: Show the backup that has replaced the disks
      ansible.builtin.debug:
        msg: "{{ over }} is restored from the backup of {{ restore_from.at[:16] }} UTC. Its old disks are in the trash."
      when: over | default('', true) | length > 0 and not ansible_check_mode

    - name: Show the lines for the inventory
      ansible.builtin.debug:
        msg: "{{ restore_said + ({_asked.name: restore_vars | combine(restore_origin)} | cairn.hci.inventory_lines).splitlines() }}"
      vars:
        # It gives a copy its own machine ID.
        restore_origin: "{{ (_asked.name == vm) | ternary({}, {'vm_from': 'backup:' ~ vm}) }}"
        restore_said:
          - "{{ _asked.name }} runs from the backup of {{ restore_from.at[:16] }} UTC{{ '; disks in Ceph are still being copied' if cairn_plan.ceph }}."
          - "To keep it, add this to the inventory:"
      when: over | default('', true) | length == 0
