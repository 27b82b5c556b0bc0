---
# Check mode has changed nothing that could be verified.
- name: Verify the cluster
  when:
    - cairn_plan | length > 0 # Without a plan, this fails with the remedy.
    - not ansible_check_mode
  block:
    - name: Get the state of the VMs, and that of the cluster from the speaker
      cairn.hci.health_info:
        domains: true
        rules: true
        cluster: "{{ _verify_questions if inventory_hostname == cairn_plan.speaker else omit }}"
      register: _verify_domains

    - name: Look again if the cluster has not settled at once
      ansible.builtin.include_tasks: again.yml
      when: cairn_plan.speaker not in ansible_play_batch or hostvars[cairn_plan.speaker]._verify_domains.waited

    - name: Verify that the cluster matches the inventory
      cairn.hci.verification:
        ignore: "{{ _verify_ignored | default([]) }}"
        # Only verify.yml sets it: other playbooks have done their work even if a backup is late.
        backups: "{{ _verify_backups | default(false) }}"
      run_once: true
