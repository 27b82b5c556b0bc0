---
# ansible-playbook playbooks/bootstrap.yml -e servers=192.0.2.11,192.0.2.12,192.0.2.13
# ansible-playbook playbooks/bootstrap.yml -e restore=192.0.2.12 -e recovery=cairn-recovery.vault
# It needs no inventory, but writes one. docs/handbook/setup/bootstrap.md has all variables.
- name: Log in to the servers
  hosts: localhost
  gather_facts: false
  vars_files: [vars/localhost.yml, first/vars.yml]
  tasks:
    - name: Log in to new servers
      ansible.builtin.include_tasks: first/login.yml
      when: restore is not defined

    - name: Get the inventory from the nodes
      cairn.hci.recovery:
        node: "{{ restore }}"
        file: "{{ recovery | default('inventories/mine/cairn-recovery.vault') | expanduser }}"
        inventory: "{{ first_folder }}"
        passphrase: "{{ passphrase | default(omit) }}"
        confirm: "{{ confirm | default(false) | bool }}"
      register: first_restored
      when: restore is defined

    - name: Add the servers to this run
      ansible.builtin.add_host:
        name: "{{ item }}"
        ansible_python_interpreter: python3
        inventory_dir: "{{ inventory_dir }}"
      loop: "{{ first_servers }}"
      changed_when: false

- name: Inspect the servers without changing them
  hosts: "{{ [] if restore is defined else first_servers }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars_files: [first/vars.yml, first/connection.yml]
  tasks:
    - name: Get the state of the server
      cairn.hci.node_info:
        packages: [ceph-osd] # Whether apt can reach its sources only matters if something is missing.
      register: first_node

    - name: Find the empty disks, and which ports are connected
      cairn.hci.server_info:
        address: "{{ inventory_hostname }}"
        servers: "{{ first_is_new | ternary(ansible_play_hosts_all, []) }}"
        run: "{{ hostvars[ansible_play_hosts_all[0]].first_node.node.clock | string }}"
        neighbors: "{{ first_is_new and inventory_hostname == ansible_play_hosts_all[0] }}"
      register: first_server

    - name: Collect the facts of the server
      ansible.builtin.set_fact:
        first_found:
          address: "{{ inventory_hostname }}"
          name: "{{ first_login.name }}"
          node: "{{ first_node.node }}"
          server: "{{ first_server.server }}"

- name: Propose a cluster
  hosts: localhost
  gather_facts: false
  vars_files: [vars/localhost.yml, first/vars.yml]
  tasks:
    - name: Propose an inventory, and ask for consent
      cairn.hci.proposal:
        servers: "{{ first_servers | map('extract', hostvars, 'first_found') }}"
        inventory: "{{ first_folder }}"
        manager: "{{ manager | default(omit) }}"
        disks: "{{ disks | default([]) | cairn.hci.comma_separated }}"
        storage: "{{ storage | default(omit) }}"
        storage_vms: "{{ storage_vms | default([]) | cairn.hci.comma_separated }}"
        storage_addresses: "{{ storage_addresses | default([]) | cairn.hci.comma_separated }}"
        bmc: "{{ bmc | default(true) | bool | ternary((bmc_user is defined) | ternary('given', 'new'), 'none') }}"
        image: "{{ image | expanduser | realpath if image is defined else first_usual_image }}"
        confirm: "{{ confirm | default(false) | bool }}"
        passphrase: "{{ passphrase | default(omit) }}"
      register: first_agreed
      when: restore is not defined

    - name: Download Debian's cloud image
      ansible.builtin.get_url:
        url: "{{ first_image_url | dirname }}/{{ item }}"
        checksum: sha512:{{ first_image_url | dirname }}/SHA512SUMS
        dest: "{{ first_folder }}/{{ item }}"
        mode: "0644"
      # Storage VMs need the second, which has drivers for real hardware.
      loop: ["{{ first_image_url | basename }}", "{{ first_image_url | basename | replace('genericcloud', 'generic') }}"]
      when:
        - first_agreed.image | default('') == (first_usual_image | dirname) ~ '/' ~ item
        - (first_folder ~ '/' ~ item) is not file

- name: Authorize the SSH keys
  hosts: "{{ [] if ansible_check_mode else first_chosen }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars_files: [first/vars.yml, first/connection.yml]
  tasks:
    - name: Authorize the SSH keys
      ansible.builtin.import_role:
        name: cairn.hci.base
        tasks_from: keys
      vars:
        base_ssh_keys: "{{ first_cluster.declared_keys }}"

    - name: Authorize the key of a machine that the inventory doesn't know
      ansible.builtin.lineinfile:
        path: /root/.ssh/authorized_keys
        line: "{{ first_cluster.own_key }}"
        insertbefore: BOF
        create: true
        mode: "0600"
      when: first_cluster.own_key not in first_cluster.declared_keys

- name: Set up fencing
  hosts: "{{ hostvars['localhost'].first_agreed.fenced | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars_files: [first/vars.yml]
  vars:
    ansible_user: root
    # With pipelining, no password is written to a file.
    ansible_pipelining: true
  tasks:
    - name: Set up fencing
      ansible.builtin.import_tasks: first/fencing.yml

- name: Install the cluster
  hosts: "{{ [] if ansible_check_mode else 'localhost' }}"
  gather_facts: false
  vars_files: [vars/localhost.yml, first/vars.yml]
  tasks:
    - name: Run site.yml
      cairn.hci.site_run:
        inventory: "{{ first_cluster.folder }}/hosts"
        passphrase_file: "{{ first_cluster.passphrase_file }}"
        new_manager: "{{ restore is defined }}"

    # For site.yml, a manager that doesn't answer is only a warning.
    - name: Open the console
      ansible.builtin.uri:
        url: "{{ first_cluster.console }}/login"
        validate_certs: false
        use_proxy: false
      register: first_console
      until: first_console.status == 200
      retries: "{{ console_wait | default(300) | int // 5 }}"
      delay: 5

    - name: Show the next steps
      ansible.builtin.debug:
        msg: "{{ lookup('ansible.builtin.template', 'first/end.j2') }}"
