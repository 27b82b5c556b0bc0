---
# ansible-playbook playbooks/vm/choose_copy.yml -e vm=web1
#
# Shows both copies of a VM in a mirrored pool, and the values of keep and seen with which a second run discards one of them.
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: show_copies
    need_images: true
    need_lock: false # The VM is claimed instead.
    need_pacemaker: false

- name: Compare the copies
  hosts: "{{ query('cairn.hci.decided', '_asked.with_copies') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Get the state of this node's copy
      cairn.hci.step:
        vm_copy_choice:
          name: "{{ vm }}"
      register: copy_side

    - name: Check the choice
      cairn.hci.verb:
        checks: [choose_copy]
      run_once: true
      register: copy_choice

    - name: Show both copies
      ansible.builtin.debug:
        msg: "{{ copy_choice.report }}"
      run_once: true

    - name: Keep this node's copy, and discard the other
      cairn.hci.step:
        vm_copy_choice:
          name: "{{ vm }}"
          keep: true
          by: "{{ awx_user_name | default(lookup('ansible.builtin.env', 'USER'), true) }}"
      when: inventory_hostname in copy_choice.keeping
