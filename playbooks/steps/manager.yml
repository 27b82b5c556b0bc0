---
# The cluster doesn't need its manager, so one that is off or doesn't answer only fails a run that has to renew its key.
- name: Set up the manager
  hosts: "{{ groups['manager'] | default([]) }}"
  gather_facts: false
  vars:
    manager_vm: "{{ groups['nodes'] | map('extract', hostvars) | map(attribute='cairn_plan.vms', default={}) | first }}"
    manager_is_skipped: >-
      {{ vm_state | default('present') == 'absent' or lookup('cairn.hci.checked', 'vm_power', strict=false) != 'running'
         and manager_renew_age is not defined
         or ansible_check_mode and manager_vm[inventory_hostname] is defined and manager_vm[inventory_hostname].defined_on | length == 0 }}
    # After a failed check, the console would refuse changes of the cluster. A playbook that imports site.yml must finish its work.
    manager_may_fail: "{{ ansible_check_mode or _site_is_a_step is defined }}"
  tasks:
    - name: Set up the manager
      tags: manager
      when: not manager_is_skipped
      ignore_unreachable: "{{ manager_may_fail }}"
      block:
        - name: Copy this run's key for digests
          ansible.builtin.set_fact:
            preflight_digest_key: "{{ groups['nodes'] | map('extract', hostvars) | map(attribute='preflight_digest_key') | select('defined') | first }}"
            ansible_become: "{{ ansible_become | default(ansible_user | default('root') != 'root') }}"

        - name: Set up the manager
          ansible.builtin.include_role:
            name: cairn.hci.manager
            rolespec_validate: false # The role preflight has checked the variables.

        - name: Authorize the SSH keys
          ansible.builtin.include_role:
            name: cairn.hci.base
            tasks_from: logins
          vars:
            # The keys of whoever last ran this elsewhere. New VMs get them, and without users, they may push the inventory.
            _base_key_copies: >-
              {{ ['/var/lib/cairn/.ssh/id_people.pub']
                 + ([] if lookup('cairn.hci.checked', 'manager_users', default=[]) or lookup('cairn.hci.checked', 'manager_oidc')
                    else ['/etc/cairn/authorized_keys']) }}

        - name: Set up Prometheus and Alertmanager
          ansible.builtin.include_role:
            name: cairn.hci.monitoring
            tasks_from: server
          # Check mode can't predict what needs packages that are missing.
          when:
            - "'monitoring/server' in _manager_work.work"
            - not (ansible_check_mode and ansible_facts.cairn_node.missing_packages | length > 0)
      rescue:
        - name: Report that the manager is not set up
          ansible.builtin.debug:
            msg: >-
              The cluster is ready, but its manager {{ inventory_hostname }} is not. "{{ ansible_failed_task.name }}" failed:
              {{ ansible_failed_result.msg | default('no answer') | regex_replace('[.]+$') }}. Fix that and run this again.
          failed_when: not manager_may_fail and (ansible_failed_task.action != 'cairn.hci.node_info' or manager_renew_age is defined)
