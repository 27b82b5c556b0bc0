---
- name: Add the repository for Ceph's packages
  ansible.builtin.include_role:
    name: cairn.hci.ceph
    tasks_from: repository
  when: lookup('cairn.hci.checked', 'ceph_repository') is truthy

- name: Install missing packages
  ansible.builtin.include_tasks: packages.yml
  when: base_missing_packages | length > 0 or cairn_node.packages_interrupted

- name: Authorize the SSH keys
  ansible.builtin.include_tasks: keys.yml
  when: lookup('cairn.hci.checked', 'base_ssh_keys') != cairn_node.ssh.declared_keys

- name: Set the hostname
  ansible.builtin.hostname:
    name: "{{ inventory_hostname }}"
    use: systemd
  when: cairn_node.hostname != inventory_hostname

- name: Add the nodes to /etc/hosts
  ansible.builtin.blockinfile:
    path: /etc/hosts
    marker: "# {mark} cairn.hci"
    block: "{{ __base_hosts }}"
  vars:
    ansible_remote_tmp: /tmp # A new node has no ~/.ansible/tmp yet, about which the module would warn.
  when: cairn_node.hosts_block != __base_hosts | trim

- name: Keep cloud-init from undoing both at boot
  ansible.builtin.include_tasks: cloud_init.yml
  when: cairn_node.cloud_init_hosts_block is string and cairn_node.cloud_init_hosts_block != __base_hosts | trim

- name: Configure the time servers, sysctl and automatic updates
  cairn.hci.config_file:
    files:
      - path: /etc/chrony/sources.d/cairn.sources
        content: "{{ lookup('ansible.builtin.template', 'cairn.sources.j2') }}"
        # A container shares its host's clock, so there is nothing to restart.
        unit: "{{ cairn_node.container | ternary(none, 'chrony.service') }}"
      - path: /etc/chrony/conf.d/cairn.conf
        content: "{{ lookup('ansible.builtin.template', 'chrony.conf.j2') }}"
        state: "{{ (inventory_hostname in cairn_plan.nodes) | ternary('present', 'absent') }}"
        unit: "{{ cairn_node.container | ternary(none, 'chrony.service') }}"
      - path: /etc/sysctl.d/60-cairn.conf
        content: "{{ lookup('ansible.builtin.template', 'sysctl.conf.j2') }}"
        # Also in a container, which has network settings of its own. systemd skips those that are read-only there.
        unit: systemd-sysctl.service
      - path: /etc/apt/apt.conf.d/60cairn
        content: "{{ lookup('ansible.builtin.template', 'apt.conf.j2') }}"
      - path: /etc/needrestart/conf.d/cairn.conf
        content: "{{ lookup('ansible.builtin.template', 'needrestart.conf.j2') }}"
  notify:
    - Restart chrony
    - Apply the sysctl settings

- name: Apply the sysctl settings that the kernel has lost
  ansible.builtin.systemd_service: {name: systemd-sysctl.service, state: restarted}
  when: cairn_node.sysctl_unapplied | length > 0

- name: Set the time zone
  ansible.builtin.file:
    src: /usr/share/zoneinfo/{{ lookup('cairn.hci.checked', 'base_timezone') }}
    dest: /etc/localtime
    state: link
    force: true
  when:
    - lookup('cairn.hci.checked', 'base_timezone') is truthy
    - cairn_node.localtime != '/usr/share/zoneinfo/' ~ lookup('cairn.hci.checked', 'base_timezone')

- name: Run the pending handlers
  ansible.builtin.meta: flush_handlers

- name: Configure the kernel options
  ansible.builtin.include_tasks: kernel.yml
  # Storage VMs have no kernel options.
  when: not cairn_node.container and cairn_node.boot.grub and inventory_hostname in cairn_plan.nodes
