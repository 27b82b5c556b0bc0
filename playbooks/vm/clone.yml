---
# ansible-playbook playbooks/vm/clone.yml -e vm=web1 [-e snapshot=before-upgrade] [-e new_name=web5]
#
# If the inventory has the new VM, its variables count. Otherwise, it gets those of the other VM, and addresses by DHCP.
- name: Compare the inventory with the manager's
  ansible.builtin.import_playbook: ../steps/inventory.yml

- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: clone
    _verb_answers: {new_name: "{{ new_name | default('', true) }}"}
    need_pacemaker: "{{ ha_enabled | default(true) }}"
    need_images: true

# This changes nothing.
- name: Choose the variables of the new VM
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  vars:
    clone_keys: "{{ hostvars[vm] | default({}) | select('match', '(vm_(?!images$|flavours$|wait$|notes$)|ansible_(host|user)$)') }}"
  tasks:
    - name: Choose the variables of the new VM
      ansible.builtin.set_fact:
        clone_new: "{{ _asked.known | ternary({}, clone_copied) | combine({'vm_from': vm ~ ('@' ~ snapshot if snapshot | default('', true) else '')}) }}"
      # They may have passwords, and AWX keeps the results of all tasks.
      no_log: true
      vars:
        clone_copied: "{{ dict(clone_keys | zip(clone_keys | map('extract', hostvars[vm]))) | cairn.hci.restored_variables(vm, _asked.name) }}"

    - name: Add the VM to the inventory of this run
      ansible.builtin.add_host: "{{ clone_new | combine({'name': _asked.name, 'groups': ['vms'], 'inventory_dir': inventory_dir}) }}"
      no_log: true
      changed_when: false

- name: Check the inventory and the nodes
  ansible.builtin.import_playbook: ../steps/preflight.yml

- name: Start the VM
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars:
    _only_vms: ["{{ _asked.name }}"]
  roles:
    - {role: cairn.hci.vm, tags: vm}

- name: Show the lines for the inventory
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  tasks:
    - name: Show the lines for the inventory
      ansible.builtin.debug:
        msg: "{{ ['To keep ' ~ _asked.name ~ ', add this to the inventory:'] + ({_asked.name: clone_new} | cairn.hci.inventory_lines).splitlines() }}"
      when: not _asked.known
