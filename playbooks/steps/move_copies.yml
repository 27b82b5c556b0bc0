---
# The part of balance.yml that gives VMs other pairs.
- name: Move the copies, and wait until they have caught up
  cairn.hci.step:
    vm_copies:
      vms: "{{ balance_found.balance.copies }}"

- name: Migrate the VMs to their new copies
  ansible.builtin.include_tasks: ../steps/migrate.yml
  loop: "{{ balance_found.balance.later_batches }}"
  loop_control: {loop_var: migrate_wanted, label: "{{ migrate_wanted | map(attribute='name') | join(', ') }}"}
  when: not ansible_check_mode # No copy has moved.
