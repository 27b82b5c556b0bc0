---
# ansible-playbook playbooks/vm/promote.yml -e vms=web1,web2 [-e lost=east]
- name: Compare the inventory with the manager's
  ansible.builtin.import_playbook: ../steps/inventory.yml

- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: second_cluster

# If a cluster is lost in the middle of a copy, rbd-mirror waits for it for ever, keeps its lock on the disk, and can't be stopped.
- name: Disconnect from the lost cluster
  hosts: "{{ query('cairn.hci.decided', '_asked.answering') }}"
  gather_facts: false
  tasks:
    - name: Restart the daemon that copies the disks
      when: lost | default('', true) | length > 0
      block:
        # systemd would only start it again three times in half an hour.
        - name: Reset the restart counter of rbd-mirror
          ansible.builtin.command: systemctl reset-failed ceph-rbd-mirror@*
          changed_when: false

        - name: Kill the daemon, which systemd starts again
          ansible.builtin.command: systemctl kill --signal=KILL ceph-rbd-mirror@*
          changed_when: true

- name: Take VMs over
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  vars:
    promote_names: "{{ vms | default([]) | cairn.hci.comma_separated }}"
  tasks:
    - name: Make the copies of the disks usable
      cairn.hci.step:
        mirrored_vm:
          vms: "{{ promote_names | cairn.hci.named({'role': 'primary'}) }}"
          lost: "{{ lost | default(omit, true) }}"
          wait: "{{ mirror_timeout | default(3600) | int(3600) }}"
      # The VMs' variables may have passwords, and AWX keeps the results of all tasks.
      no_log: true
      failed_when: false
      register: promote_taken

    - name: Fail if a VM can't be taken over
      ansible.builtin.assert:
        that: promote_taken.vms is defined
        fail_msg: "{{ promote_taken.msg | default('') }}"
        quiet: true

    - name: Add the VMs that only the other inventory declares
      ansible.builtin.add_host: >-
        {{ {'name': item.name, 'groups': ['vms'], 'inventory_dir': inventory_dir}
           | combine(item.inventory, {'promoted_inventory': item.inventory}) }}
      loop: "{{ promote_taken.vms | rejectattr('name', 'in', groups['vms'] | default([])) }}"
      loop_control:
        label: "{{ item.name }}"
      no_log: true
      changed_when: false

- name: Check the inventory and the nodes
  ansible.builtin.import_playbook: ../steps/preflight.yml
  vars:
    _preflight_repairing: true

- name: Start the VMs
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars:
    _only_vms: "{{ hostvars[_asked.speaker].promote_taken.vms | map(attribute='name') | list }}"
  roles:
    - cairn.hci.vm
  post_tasks:
    - name: Show what the inventory lacks
      ansible.builtin.debug:
        msg: "{{ ['Add this to the inventory of this cluster:'] + (promote_new | cairn.hci.inventory_lines).splitlines() }}"
      vars:
        promote_added: "{{ groups['vms'] | default([]) | map('extract', hostvars) | selectattr('promoted_inventory', 'defined') }}"
        promote_new: "{{ dict(promote_added | map(attribute='inventory_hostname') | zip(promote_added | map(attribute='promoted_inventory'))) }}"
      run_once: true
      when: promote_added | length > 0
