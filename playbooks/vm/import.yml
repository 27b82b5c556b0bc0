---
# ansible-playbook playbooks/vm/import.yml -e vm=web9 -e source=/srv/web9.ova
# The source can also be node1:/srv/web9.ova, a URL, libvirt://root@old1/web9, proxmox://root@pve1/100 or xcpng://root@xcp1/web9.
- name: Compare the inventory with the manager's
  ansible.builtin.import_playbook: ../steps/inventory.yml

- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: import
    need_pacemaker: "{{ ha_enabled | default(true) }}"

# This changes nothing, and fails for everything that can't be imported.
- name: Read the old machine
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  vars:
    # Not below /var/tmp, where any user of the node could exchange the files.
    import_folder: "/var/lib/cairn-upload/{{ vm }}"
    import_pool: &pool
      host: "{{ import_from.host }}"
      port: "{{ import_from.port }}"
      user: "{{ import_from.user }}"
      password: "{{ url_password | string }}"
      fingerprint: "{{ fingerprint | default('', true) }}"
      vm: "{{ import_from.name }}"
  tasks:
    - name: Find the old machine
      ansible.builtin.set_fact:
        import_from: "{{ source | cairn.hci.import_source(groups['nodes']) }}"

    - name: Read the old machine
      ansible.builtin.include_tasks: "{{ import_readers[import_from.kind] | default('foreign/read_file.yml') }}"
      vars:
        import_readers: {libvirt: foreign/read_host.yml, proxmox: foreign/read_host.yml, xcpng: foreign/read_pool.yml}

    - name: Choose the variables of the VM
      ansible.builtin.set_fact:
        import_vm: "{{ import_machine | cairn.hci.imported_vm(import_bridges + import_others, import_choices) }}"
      vars:
        import_bridges: "{{ groups['nodes'] | map('extract', hostvars) | map(attribute='network_bridges', default={}) | map('list') | flatten | unique }}"
        import_others: "{{ query('cairn.hci.checked', 'network_isolated', 'network_overlays', strict=false) | select | map('list') | flatten }}"
        import_choices:
          vm: "{{ vm }}"
          boot_disk: "{{ boot_disk | default('') }}"
          memory: "{{ memory | default('') }}"
          vcpus: "{{ vcpus | default('') }}"
          firmware: "{{ firmware | default('') }}"
          bus: "{{ bus | default('') }}"
          network: "{{ network | default('') }}"
          networks: "{{ networks | default({}, true) }}"

    - name: Compare the VM with the old machine
      ansible.builtin.set_fact:
        import_notes: "{{ import_machine | cairn.hci.import_notes(import_vm, hostvars[vm] if vm in groups['vms'] | default([]) else {}) }}"

    - name: Show what is not carried over
      ansible.builtin.debug:
        msg: "{{ [vm ~ ' differs from the old machine:'] + import_notes }}"
      when: import_notes | length > 0

    - name: Add the VM to the inventory of this run
      ansible.builtin.add_host:
        name: "{{ vm }}"
        groups: [vms]
        inventory_dir: "{{ inventory_dir }}"
        vm_image: ""
        vm_memory: "{{ import_vm.vm_memory }}"
        vm_vcpus: "{{ import_vm.vm_vcpus }}"
        vm_firmware: "{{ import_vm.vm_firmware }}"
        vm_clock: "{{ import_vm.vm_clock | default('utc') }}"
        vm_secure_boot: "{{ import_vm.vm_secure_boot | default(omit) }}"
        vm_tpm: "{{ import_vm.vm_tpm | default(omit) }}"
        vm_machine: "{{ import_vm.vm_machine | default(omit) }}"
        vm_disks: "{{ import_vm.vm_disks }}"
        # Without Ceph, its disks may be in a pool that only some nodes reach. The one that copies them must be among these.
        vm_prefer: "{{ omit if ansible_facts.cairn_node.has_ceph else [import_from.host if import_from.kind == 'node' else inventory_hostname] }}"
        vm_nics: "{{ import_vm.vm_nics }}"
        vm_tags: "{{ import_vm.vm_tags | default(omit) }}"
        vm_notes: "{{ import_vm.vm_notes | default(omit) }}"
        vm_protected: "{{ import_vm.vm_protected | default(omit) }}"
      changed_when: false
      when: vm not in groups['vms'] | default([])
      register: import_added

    - name: Record whether CDs are imported
      ansible.builtin.set_fact:
        import_cds: "{{ import_added is not skipped and 'vm_cdroms' in import_vm and not ansible_check_mode }}"

- name: Import the CDs of an appliance
  ansible.builtin.import_playbook: foreign/cds.yml
  when: hostvars[_asked.speaker].import_cds

- name: Check the inventory and the nodes
  ansible.builtin.import_playbook: ../steps/preflight.yml

- name: Create the disks
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  vars: &vars
    import_timeout: "{{ shutdown_timeout | default(300, true) }}"
    import_images: "{{ cairn_plan.disks | selectattr('name', 'match', (vm | regex_escape) ~ '[.][^.]+$') }}"
    import_copies: "{{ (import_from.kind == 'controller') | ternary(import_folder, '') }}"
    import_options: "{{ import_machine.disks | cairn.hci.import_disks(import_images, import_copies, import_shown | default([])) }}"
    import_folder: "/var/lib/cairn-upload/{{ vm }}"
    import_pool: *pool
  tasks:
    - name: Check that the VM has no image
      cairn.hci.verb:
        checks: [import_as_declared]

    - name: Check that this node can create the disks
      cairn.hci.verb:
        checks: [import_node]

    - name: Choose the pair of nodes for disks in a mirrored pool
      cairn.hci.step:
        vm_pair:
          pairs: "{{ import_pairs }}"
      vars:
        import_pairs: "{{ cairn_plan.new_pairs | selectattr('name', 'equalto', vm) }}"
      delegate_to: "{{ import_from.host if import_from.kind == 'node' else inventory_hostname }}"
      when: import_pairs | length > 0

    # Before the old machine is stopped.
    - name: Check that the disks can be created
      cairn.hci.step:
        rbd_import:
          machine: "{{ vm }}"
          disks: "{{ import_machine.disks | cairn.hci.import_disks(import_images, import_copies, import_later) }}"
      vars:
        import_later: "{{ (import_from.kind in ['libvirt', 'proxmox']) | ternary(['unknown'] + [0] * (import_machine.disks | length), []) }}"
      check_mode: true
      changed_when: false
      delegate_to: "{{ import_from.host if import_from.kind == 'node' else inventory_hostname }}"
      register: import_checked

    # Otherwise, a repetition would take the disks for those of a removed VM.
    - name: Give the VM an identity
      cairn.hci.step:
        vm_identity:
          vms: "{{ cairn_plan.identities | selectattr('name', 'equalto', vm) }}"
          pool: "{{ cairn_plan.vm_pool }}"

    - name: Stop the old machine in its pool
      ansible.builtin.include_tasks: foreign/stop_pool.yml
      when: import_from.kind == 'xcpng'

    - name: Stop the old machine and show its disks
      ansible.builtin.include_tasks: foreign/show.yml
      when: import_from.kind in ['libvirt', 'proxmox']

    - name: Copy the files to the node
      ansible.builtin.include_tasks: foreign/upload.yml
      when: import_from.kind == 'controller'

    # Those of an XVA, or outside Ceph, are copied here. All others can be used at once.
    - name: Create the images
      cairn.hci.step:
        rbd_import:
          machine: "{{ vm }}"
          disks: "{{ import_options }}"
          xapi: "{{ import_pool if import_from.kind == 'xcpng' else omit }}"
      # With pipelining, no password is written to a file.
      vars:
        ansible_pipelining: true
      delegate_to: "{{ import_from.host if import_from.kind == 'node' else inventory_hostname }}"

- name: Start the VM
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars:
    _only_vms: ["{{ vm }}"]
  roles:
    - {role: cairn.hci.vm, tags: vm}

- name: Copy the disks while the VM runs
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  vars: *vars
  tasks:
    - name: Copy the disks
      cairn.hci.step:
        rbd_import:
          machine: "{{ vm }}"
          disks: "{{ import_options | map('combine', {'copied': true}) }}"
      delegate_to: "{{ import_from.host if import_from.kind == 'node' else inventory_hostname }}"

    - name: Remove what the import needed
      ansible.builtin.include_tasks: foreign/clean.yml

    - name: Show the lines for the inventory
      ansible.builtin.debug:
        msg: "{{ ['To keep ' ~ vm ~ ', add this to the inventory:'] + ({vm: import_vm} | cairn.hci.inventory_lines).splitlines() }}"
      when: import_added is not skipped
