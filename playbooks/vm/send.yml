---
# ansible-playbook playbooks/vm/send.yml -e vm=web1 [-e ticket=cairn-ticket....]
#
# The source's part of a move to another cluster. move_to_cluster.yml passes the tickets between this and receive.yml.
- name: Compare the inventory with the manager's
  ansible.builtin.import_playbook: ../steps/inventory.yml

- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: send
    need_images: true
    need_lock: false # The copy claims its VM.

- name: Offer the VM, migrate it, or take the other cluster's answer
  hosts: "{{ query('cairn.hci.decided', '_asked.node') }}"
  gather_facts: false
  tasks:
    - name: Take the next step of the move
      cairn.hci.step:
        vm_send:
          name: "{{ _asked.vm }}"
          ticket: "{{ ticket | default('', true) }}"
          variables: "{{ _asked.variables }}"
          cancel: "{{ cancel | default(false, true) | bool }}"
          lost: "{{ lost | default('', true) }}"
      register: send_done

    - name: Show what stays behind
      ansible.builtin.debug:
        msg: "{{ _asked.vm }} moves without its {{ _asked.bound | join(' and ') }}, whose names only have a meaning in this cluster."
      when: _asked.bound | length > 0

    # With the disks that it had, even if it has left the inventory since.
    - name: Declare the VM absent in this run
      ansible.builtin.add_host:
        name: "{{ _asked.vm }}"
        groups: [vms]
        inventory_dir: "{{ inventory_dir }}"
        vm_image: "{{ send_done.variables.vm_image }}"
        vm_disks: "{{ send_done.variables.vm_disks }}"
        vm_state: absent
        vm_delete_disks: true
      changed_when: false
      when: send_done.stage == 'left'

- name: Check the inventory and the nodes
  ansible.builtin.import_playbook: ../steps/preflight.yml
  vars:
    _preflight_repairing: true
  when: query('cairn.hci.decided', 'send_done.stage') == ['left']

- name: Remove the VM, and move its old disks to the trash
  hosts: "{{ 'nodes' if query('cairn.hci.decided', 'send_done.stage') == ['left'] else [] }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars:
    _only_vms: ["{{ _asked.vm }}"]
  roles:
    - {role: cairn.hci.vm, tags: vm}

- name: Say what comes next
  hosts: "{{ query('cairn.hci.decided', '_asked.node') }}"
  gather_facts: false
  tasks:
    - name: Say what comes next
      ansible.builtin.import_tasks: ../steps/ticket.yml
      vars:
        ticket_done: "{{ send_done }}"
        ticket_for: receive
        ticket_lines: ["{{ _asked.vm }} {{ send_said[send_done.stage] }}"]
        send_said:
          offered: can leave this cluster.
          given: belongs to the cluster of {{ send_done.node }} now.
          left: runs in the cluster of {{ send_done.node }}, and its old disks are in the trash. Remove it from this inventory.
          kept: stays in this cluster.
