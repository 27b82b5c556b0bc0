---
- name: Remove the copied files
  ansible.builtin.file:
    path: "{{ import_folder }}"
    state: absent
  when: import_from.kind not in ['node', 'xcpng']

- name: Stop showing the disks of the old machine
  ansible.builtin.raw: |
    d=/run/cairn-import/{{ import_from.name | quote }}
    cat "$d"/*.pid 2>/dev/null | xargs -r kill
    rm -rf "$d"
  delegate_to: import_host
  changed_when: true
  when: import_from.kind in ['libvirt', 'proxmox']
