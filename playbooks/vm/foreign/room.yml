---
# The files take import_bytes. A Ceph monitor stops when its file system is nearly full, so a tenth stays free.
- name: Get the free space for the files
  ansible.builtin.command:
    # In check mode, the folder doesn't exist. The first line is of the nearest one that does.
    argv: [stat, --file-system, "--format=%S %b %a", "{{ import_folder }}", "{{ import_folder | dirname }}", "{{ import_folder | dirname | dirname }}"]
  changed_when: false
  check_mode: false
  register: import_space
  failed_when: not import_space.stdout

- name: Fail if the files don't fit on the node
  ansible.builtin.assert:
    that: import_bytes | int == 0 or import_bytes | int <= import_room | int
    fail_msg: >-
      The files of the old machine take {{ import_bytes | int | human_readable }}, but {{ import_folder }} on {{ inventory_hostname }} has room for
      {{ import_room | int | human_readable }}, because a tenth of its file system must stay free; make room, or put them on a larger file system of
      a node and give NODE:/PATH as the source.
    quiet: true
  vars:
    import_blocks: "{{ import_space.stdout_lines[0].split() }}"
    import_room: "{{ [import_blocks[0] | int * (import_blocks[2] | int - import_blocks[1] | int // 10), 0] | max }}"
