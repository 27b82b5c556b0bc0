---
# Also the prediction of check mode, in which the OSDs are still in the cluster.
- name: Show which disks are erased
  ansible.builtin.debug:
    msg: "{{ _osds.erasure }}"
  changed_when: ansible_check_mode
  run_once: true
