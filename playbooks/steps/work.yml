---
- name: Find the roles that have work
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0 # Otherwise, the run would go on with other hosts if one became unreachable.
  tags: always
  vars:
    ansible_pipelining: true # No key is written to a file on the controller.
    # An adoption changes the nodes between the roles. Without an answer from Ceph, questions would only delay its repair.
    work_unsure: >-
      {{ groups['nodes'] | difference(ansible_play_hosts) | length > 0 or cairn_plan.adoption.nodes | length > 0 or cairn_plan.adoption.disks | length > 0
         or hostvars[cairn_plan.speaker].ansible_facts.cairn_node.images is none or lookup('cairn.hci.checked', 'preflight_all_roles') }}
  tasks:
    # The others need the keys and certificates that it gets from Ceph.
    - name: Compare the speaker and the cluster with the plan
      cairn.hci.work_info:
        unsure: "{{ work_unsure }}"
      when: inventory_hostname == cairn_plan.speaker
      register: _site_speaker
      no_log: true

    - name: Compare the other nodes with the plan
      cairn.hci.work_info:
        speaker: "{{ hostvars[cairn_plan.speaker]._site_speaker | default({}) }}"
        unsure: "{{ cairn_plan.speaker not in ansible_play_hosts }}"
      when: inventory_hostname != cairn_plan.speaker
      register: _site_other
      no_log: true

    - name: Note which roles have work
      ansible.builtin.set_fact:
        _site_work: >-
          {{ (ansible_play_hosts | map('extract', hostvars, '_site_speaker') + ansible_play_hosts | map('extract', hostvars, '_site_other'))
             | map(attribute='work', default=[]) | flatten | unique }}
      run_once: true
