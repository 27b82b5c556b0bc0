---
# The host needs no Python.
- name: Add the host of the old machine for this run
  ansible.builtin.add_host:
    name: import_host
    ansible_host: "{{ import_from.host }}"
    ansible_user: "{{ import_from.user }}"
    ansible_port: "{{ import_from.port }}"
    inventory_dir: "{{ inventory_dir }}"
  changed_when: false

- name: Read the settings of the old machine
  ansible.builtin.raw: "LC_ALL=C {{ {'libvirt': 'virsh dumpxml --inactive', 'proxmox': 'qm config'}[import_from.kind] }} {{ import_from.name | quote }}"
  delegate_to: import_host
  changed_when: false
  check_mode: false
  register: import_settings

- name: Get the state of the old machine
  ansible.builtin.raw: "LC_ALL=C virsh dominfo {{ import_from.name | quote }}"
  delegate_to: import_host
  changed_when: false
  check_mode: false
  register: import_state
  when: import_from.kind == 'libvirt'

- name: Check that the old machine is not saved
  cairn.hci.verb:
    checks: [import_from_host]

- name: Read the disks of the old machine
  ansible.builtin.raw: |
    set -e
    export LC_ALL=C
    command -v qemu-nbd >/dev/null || { echo "qemu-nbd is not installed on this host; Debian's package is qemu-utils." >&2; exit 1; }
    p={{ item.place | quote }} f={{ item.format | default('') | quote }}
    {% if import_from.kind == 'proxmox' %}
    case $p in /*) ;; *) p=$(pvesm path "$p") ;; esac
    [ -n "$f" ] || case $p in *.qcow2) f=qcow2 ;; *.vmdk) f=vmdk ;; *) f=raw ;; esac
    case $p in /dev/zvol/*) ;; /dev/*) lvchange -ay "$p" >/dev/null 2>&1 || : ;; esac
    {% elif item.pool is defined %}
    p=$(virsh vol-path --pool {{ item.pool | quote }} --vol "$p")
    {% endif %}
    echo "$f $p"
    qemu-img info --force-share --output=json -f "$f" "$p"
    # Without this answer, the room in the pool is checked after the shutdown.
    qemu-img measure --force-share --output=json -f "$f" -O qcow2 "$p" 2>/dev/null || :
  loop: "{{ (import_settings.stdout | cairn.hci.foreign_machine(import_from.kind)).disks }}"
  loop_control:
    label: "{{ item.name }}"
  delegate_to: import_host
  changed_when: false
  check_mode: false
  register: import_answers

- name: Record the old machine
  ansible.builtin.set_fact:
    import_machine: >-
      {{ import_settings.stdout
         | cairn.hci.foreign_machine(import_from.kind, import_answers.results | map(attribute='stdout') | list, import_from.host) }}
