---
# ansible-playbook playbooks/vm/power.yml -e vms=web1,web2 -e power=stopped   (or running, paused, restarted, from_cd, powered_off, reset)
- name: Fail if the run would leave out nodes
  ansible.builtin.import_playbook: ../steps/whole.yml

# One node does it for all. If it doesn't answer or has no quorum, the next one is asked.
- name: Start, stop, pause or restart VMs
  hosts: nodes
  gather_facts: false
  serial: 1
  vars:
    # Finding it would take a connection of its own.
    ansible_python_interpreter: /usr/bin/python3
    power_names: "{{ vms | default([]) | cairn.hci.comma_separated }}"
  tasks:
    - name: Check the VMs
      cairn.hci.verb:
        checks: [power]

    - name: Change the power of the VMs
      cairn.hci.step:
        run_verb:
          verb: power:power
          answers:
            vms: "{{ power_names }}"
            power: "{{ power | default('') }}"
            shutdown_timeout: "{{ power_names | cairn.hci.shutdown_timeout(hostvars) }}"
          nodes: "{{ groups['nodes'] }}"
          storage_vms: "{{ groups['storage_vms'] | default([]) }}"
      register: power_result
      ignore_unreachable: true
      failed_when: power_result is failed and 'quorum' not in power_result.problems | default([]) | map(attribute='code')

    - name: Ask the next node, unless this one has answered
      ansible.builtin.import_tasks: ../steps/next_node.yml
      vars:
        next_node_answered: "{{ power_result.objects | default([]) | length > 0 }}"
        next_node_silence: Nothing was changed, because no node with a quorum answers; see playbooks/status.yml.
