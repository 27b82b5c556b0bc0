---
- name: Get the state of the cluster from a speaker that is not part of the play
  cairn.hci.health_info:
    cluster: "{{ _verify_questions }}"
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  register: _verify_outside
  when: cairn_plan.speaker not in ansible_play_batch

# VMs may have started or moved while the speaker waited.
- name: Get the state of the VMs again
  cairn.hci.health_info:
    domains: true
    rules: true
  register: _verify_again

- name: Keep the newer state
  ansible.builtin.set_fact:
    _verify_domains: "{{ _verify_outside | combine(_verify_domains, _verify_again) }}"
