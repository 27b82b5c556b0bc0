---
# For plays that may run on localhost. Ansible gives it the variables of the group all, but not the inventory_dir that they may refer to.
# Where Ansible sets it, its value stays.
inventory_dir: "{{ hostvars[inventory_hostname].inventory_dir | default(_localhost_folder, true) }}"  # noqa: var-naming[read-only]
_localhost_source: "{{ ansible_inventory_sources | first | default('') }}"
_localhost_folder: "{{ _localhost_source if _localhost_source is directory else _localhost_source | dirname }}"
