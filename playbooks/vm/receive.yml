---
# ansible-playbook playbooks/vm/receive.yml -e ticket=cairn-ticket.... [-e network=office] [-e pool=fast]
#
# The target's part of a move from another cluster. If the inventory has the VM, its variables count. Otherwise, it keeps those that it had.
- name: Compare the inventory with the manager's
  ansible.builtin.import_playbook: ../steps/inventory.yml

- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: receive
    need_images: true
    need_lock: false # A guest may be waiting. Preflight takes the lock.

- name: Take the VM, or delete the rest of an earlier attempt
  hosts: "{{ query('cairn.hci.decided', '_asked.node') }}"
  gather_facts: false
  tasks:
    - name: Take or delete the copy
      cairn.hci.step:
        vm_receive:
          name: "{{ _asked.vm }}"
          ticket: "{{ ticket | default('', true) }}"
      register: receive_done

    - name: Find out what is left to do
      cairn.hci.verb:
        checks: [received]
      register: _received

    - name: Add the VM to the inventory of this run
      ansible.builtin.add_host: "{{ _received.host | combine({'inventory_dir': inventory_dir}) }}"
      changed_when: false
      when: _received.planning | length > 0

- name: Check the inventory and the nodes
  ansible.builtin.import_playbook: ../steps/preflight.yml
  vars:
    _preflight_receiving: "{{ query('cairn.hci.decided', '_asked.vm') }}"
    _preflight_repairing: "{{ query('cairn.hci.decided', '_received.offered') | length == 0 }}"
  when: query('cairn.hci.decided', '_received.planning') | length > 0

# This changes nothing.
- name: Find a node for the VM
  hosts: "{{ query('cairn.hci.decided', '_received.offered') }}"
  gather_facts: false
  tasks:
    - name: List the nodes that may run the VM
      cairn.hci.verb:
        checks: [receive_plan]
      run_once: true
      register: _planned

    - name: Check the processor, the room and the pools
      cairn.hci.step:
        vm_receive: &offer
          name: "{{ _asked.vm }}"
          ticket: "{{ ticket }}"
          place:
            address: "{{ ansible_host | default(inventory_hostname) }}"
            step: "{{ _planned.step }}"
            declared: {variables: "{{ _asked.variables }}", group: "{{ _asked.group }}", ruled: "{{ _planned.ruled }}"}
      check_mode: true
      changed_when: false
      failed_when: false
      register: receive_trial
      when: inventory_hostname in _planned.nodes

    - name: Choose the node
      cairn.hci.verb:
        checks: [receive_node]
      run_once: true
      register: _chosen

- name: Set up the networks and the CDs of the VM
  hosts: "{{ query('cairn.hci.decided', '_chosen.ruling') + query('cairn.hci.decided', '_received.ruling') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars:
    _only_vms: ["{{ _asked.vm }}"]
    _vm_left_out: ["{{ _asked.vm }}"]
  roles:
    - {role: cairn.hci.vm, tags: vm}

- name: Wait for the VM
  hosts: "{{ query('cairn.hci.decided', '_chosen.node') }}"
  gather_facts: false
  tasks:
    - name: Make the disks, and listen for the other cluster
      cairn.hci.step:
        vm_receive: *offer
      register: receive_begun

    - name: Say what comes next
      ansible.builtin.import_tasks: ../steps/ticket.yml
      vars:
        ticket_done: "{{ receive_begun }}"
        ticket_for: send
        ticket_lines: ["{{ _asked.vm }} can arrive on {{ inventory_hostname }}."]

- name: Say what has become of the VM
  hosts: "{{ query('cairn.hci.decided', '_received.ending') }}"
  gather_facts: false
  tasks:
    - name: Say what comes next
      ansible.builtin.import_tasks: ../steps/ticket.yml
      vars:
        ticket_done: "{{ receive_done }}"
        ticket_for: send
        ticket_lines: >-
          {{ [_received.said] + (({_asked.vm: _received.new} | cairn.hci.inventory_lines(_received.group)).splitlines() if _received.new else []) }}
