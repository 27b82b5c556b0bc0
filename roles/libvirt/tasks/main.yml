---
- name: Get the Ceph key for the guests' disks
  cairn.hci.ceph_key_info:
    name: client.libvirt
    with_secret: true
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  no_log: true
  register: _libvirt_key
  when: cairn_plan.ceph is not none and not cairn_external

- name: Install the library
  ansible.builtin.include_role:
    name: cairn.hci.cairn
    tasks_from: library

- name: Install the command cairn
  cairn.hci.config_file:
    files: "{{ libvirt_command_files }}"

# First, because with the next task's settings, the daemon can't start without them. It may start at any time, by its sockets.
- name: Issue and install the certificates
  ansible.builtin.import_tasks: certificates.yml

# Before the restart, because libvirt ignores a reload while it starts.
- name: Keep the TPMs of this node's VMs in the cluster
  ansible.builtin.import_tasks: tpm.yml

- name: Configure libvirt
  cairn.hci.config_file:
    files: "{{ (libvirt_files + (libvirt_ceph_files if cairn_plan.ceph is not none else [])) | map('combine', {'unit': 'libvirtd.service'}) }}"
  # With pipelining, no key is written to a file on the controller.
  vars:
    ansible_pipelining: true
  notify: Restart libvirt

- name: Restart libvirt if its configuration has changed
  ansible.builtin.meta: flush_handlers

# libvirt only allows it to a guest that starts with a virtio interface. It reads the rule when it plugs one in.
- name: Let AppArmor allow vhost-net to all guests
  ansible.builtin.lineinfile:
    path: "{{ libvirt_apparmor_additions[cairn_node.version] }}"
    line: /dev/vhost-net rw,
    create: true
    mode: "0644"
  when: not cairn_node.libvirt_vhost_allowed

- name: Enable the service that starts guests at boot
  ansible.builtin.systemd_service:
    name: cairn-guests.service
    state: started
    enabled: true
    # The service waits for the storage, but this run must not: a later role starts the storage VM, or lifts the fence of a
    # reinstalled node.
    no_block: "{{ cairn_plan.storage_vms | length > 0 or cairn_plan.ha is not none }}"
  when: not cairn_node.services['cairn-guests.service'].ready
  register: _libvirt_guests
  # In check mode, the unit may not be installed yet.
  failed_when: _libvirt_guests is failed and not ansible_check_mode

- name: Finish interrupted work on VMs, and empty the trash, by timers
  ansible.builtin.import_tasks: settle.yml

- name: Protect VMs on bridges
  ansible.builtin.include_tasks: protection.yml
  when: cairn_plan.protection.members | length > 0 or 'protection' in cairn_node.rules

- name: Install the Ceph key in libvirt
  cairn.hci.libvirt_secret:
    uuid: "{{ cairn_plan.secret_uuid }}"
    usage: client.libvirt
    value: "{{ libvirt_key_value }}"
  vars:
    ansible_pipelining: true
  when:
    - cairn_plan.ceph is not none
    - cairn_node.libvirt_secrets[cairn_plan.secret_uuid] | default('') != libvirt_key_value | hash('sha256')
