---
# ansible-playbook playbooks/vm/export.yml -e vm=web1 -e to=/home/me/exports [-e format=qcow2]   (or node1:/srv/exports)
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: export
    need_images: "{{ storage_pools | default(none) is mapping }}"
    need_lock: false # The VM is claimed instead.
    need_pacemaker: "{{ ha_enabled | default(true) }}"

- name: Export a VM
  hosts: "{{ query('cairn.hci.decided', '_asked.with_disks') }}"
  gather_facts: false
  vars:
    export_place: "{{ to | default('', true) }}"
    export_to: "{{ export_place | cairn.hci.import_source(groups['nodes']) }}"
    export_away: "{{ export_to.kind == 'controller' }}"
    export_node: "{{ export_to.host | default(inventory_hostname, true) }}"
    # Not below /var/tmp, where any user of the node could exchange the files, or read them. Each run has its own.
    export_base: /var/lib/cairn-export
    export_folder: "{{ export_away | ternary(export_base ~ '/' ~ vm ~ '.' ~ export_began | default(''), export_to.path) }}"
  tasks:
    - name: Name the folder of this run
      ansible.builtin.set_fact:
        export_began: "{{ now(utc=true, fmt='%Y%m%d%H%M%S%f') }}"

    - name: Remove what interrupted exports have left a week ago
      ansible.builtin.command:
        argv: [find, "{{ export_base }}", -mindepth, "1", -maxdepth, "1", -mtime, "+6", -print, -exec, rm, -r, "{}", +]
        removes: "{{ export_base }}"
      register: export_left
      changed_when: export_base ~ '/' in export_left.stdout
      when: export_away

    - name: Write the VM to files
      cairn.hci.vm_export:
        name: "{{ vm }}"
        folder: "{{ export_folder }}"
        format: "{{ format | default('ova', true) }}"
        nodes: "{{ groups['nodes'] }}"
      delegate_to: "{{ export_node }}"
      register: export_result

    - name: Copy the files to the controller
      when: export_away
      block:
        - name: Get the login user
          ansible.builtin.command: id --user
          changed_when: false
          check_mode: false
          register: export_user
          # The keyword would lose against a variable in the inventory.
          vars: &unprivileged {ansible_become: false}

        # Ansible would otherwise read whole files into memory.
        - name: Let the login user read the files
          ansible.builtin.file:
            path: "{{ export_folder }}"
            owner: "{{ export_user.stdout }}"
            recurse: true

        - name: Copy the files
          ansible.builtin.fetch:
            src: "{{ item }}"
            dest: "{{ export_to.path }}/"
            flat: true
          loop: "{{ export_result.files }}"
          vars: *unprivileged

        - name: Free the space of zeros
          ansible.builtin.command:
            argv: [fallocate, --dig-holes, "{{ export_to.path }}/{{ item | basename }}"]
          loop: "{{ export_result.files | select('search', '[.]raw$') }}"
          delegate_to: localhost
          vars: *unprivileged
          changed_when: true
      always:
        - name: Remove the files from the node
          ansible.builtin.file:
            path: "{{ export_folder }}"
            state: absent
