---
# ansible-playbook playbooks/vm/pair.yml -e vms=web1,web2 [-e to=node3]
# ansible-playbook playbooks/vm/pair.yml -e node=node2
#
# The VMs keep running. If this is interrupted, the copy that has begun is completed by itself.
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: pair
    need_images: true
    need_pacemaker: "{{ ha_enabled | default(true) }}"

- name: Move the second copies
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  tasks:
    - name: Show the new pairs
      ansible.builtin.debug:
        msg: "{{ _asked.report }}"

    - name: Copy the disks to their new nodes
      cairn.hci.step:
        vm_copies:
          vms: "{{ _asked.copies }}"
          wait: "{{ copy_timeout | default(86400) | int(86400) }}"
          by: "{{ awx_user_name | default(lookup('ansible.builtin.env', 'USER'), true) }}"
      when: _asked.copies | length > 0
