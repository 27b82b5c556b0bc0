---
- name: Fail if the backup would lack the hosts file
  ansible.builtin.assert:
    that: backup_source is directory or (inventory_dir ~ '/' ~ backup_source | basename) is file
    fail_msg: >-
      {{ inventory_dir }} has no file {{ backup_source | basename }}, so the cluster's backup would lack the inventory. Run awx.yml again, or give
      your own template the variable awx_inventory_source; see docs/handbook/setup/awx.md.
    quiet: true
  when: awx_job_id is defined

- name: Copy the inventory, which is backed up, too
  cairn.hci.config_file:
    files:
      - {path: /usr/local/lib/cairn/inventory.tar, secret: "{{ backup_inventory.base64 }}", base64: true}
      - {path: /usr/local/lib/cairn/inventory.sha256, content: "{{ backup_inventory.sha256 }}"}
  vars:
    ansible_pipelining: true
  when: not backup_inventory_there

# Otherwise, the next run would try again.
- name: Record that the repository works
  cairn.hci.config_file:
    path: /etc/cairn/backup.opened
    secret: "{{ backup_access }}"
  vars:
    ansible_pipelining: true
  when: not backup_opened and not ansible_check_mode
