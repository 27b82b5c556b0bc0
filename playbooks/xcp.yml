---
# ansible-playbook playbooks/xcp.yml -e servers=192.0.2.11,192.0.2.12,192.0.2.13
# It needs no inventory, but writes one. docs/handbook/setup/xcp.md has all variables.
- name: Give a pool of XCP-ng shared storage from its own disks
  hosts: localhost
  gather_facts: false
  vars_files: [vars/localhost.yml]
  vars_prompt:
    - {name: password, prompt: Password of root on the hosts, default: "", private: true, unsafe: true}
  vars:
    xcp_image_url: https://cloud.debian.org/images/cloud/trixie/latest/debian-13-generic-amd64.tar.xz
    xcp_image: "{{ image | default('~/.cache/cairn/' ~ xcp_image_url | basename) | expanduser | realpath }}"
    xcp_downloads: "{{ image is not defined and xcp_agreed.needs_image and not ansible_check_mode }}"
    xcp_login: "{{ xcp_agreed.xapi | combine({'password': password}) }}"
  tasks:
    - name: Propose storage VMs, and ask for consent
      cairn.hci.xcp_proposal:
        servers: "{{ servers | default([]) | cairn.hci.comma_separated }}"
        password: "{{ password }}"
        port: "{{ xapi_port | default(omit) }}"
        fingerprint: "{{ fingerprint | default([]) | cairn.hci.comma_separated }}"
        addresses: "{{ addresses | default([]) | cairn.hci.comma_separated }}"
        controllers: "{{ controllers | default([]) | cairn.hci.comma_separated }}"
        inventory: "{{ inventory | default('inventories/mine') | expanduser | realpath }}"
        image: "{{ xcp_image if image is defined else omit }}"
        passphrase: "{{ passphrase | default(omit) }}"
        confirm: "{{ confirm | default(false) | bool }}"
        reboot: "{{ reboot | default(false) | bool }}"
      register: xcp_agreed

    - name: Create the folder for Debian's cloud image
      ansible.builtin.file:
        path: "{{ xcp_image | dirname }}"
        state: directory
        mode: "0755"
      when: xcp_downloads

    - name: Download Debian's cloud image
      ansible.builtin.get_url:
        url: "{{ xcp_image_url }}"
        checksum: sha512:{{ xcp_image_url | dirname }}/SHA512SUMS
        dest: "{{ xcp_image }}"
        mode: "0644"
      when: xcp_downloads

    - name: Take the controllers from the hosts, and reboot these one at a time
      cairn.hci.xapi_passthrough:
        xapi: "{{ xcp_login }}"
        hosts: "{{ xcp_agreed.hosts }}"
        reboot: "{{ xcp_agreed.reboot }}"
        reboot_timeout: "{{ reboot_timeout | default(omit) }}"

    - name: Create the storage VMs and the manager's VM
      cairn.hci.xapi_cloud_vm:
        xapi: "{{ xcp_login }}"
        vms: "{{ xcp_agreed.vms }}"
        image: "{{ xcp_image }}"
        ssh_keys: "{{ xcp_agreed.ssh_keys }}"

    - name: Run site.yml
      cairn.hci.site_run:
        inventory: "{{ xcp_agreed.folder }}/hosts"
        passphrase_file: "{{ xcp_agreed.passphrase_file }}"
      when: not ansible_check_mode
      tags: site

    - name: Attach the storage repository to all hosts
      cairn.hci.xapi_sr:
        xapi: "{{ xcp_login }}"
        repositories: ["{{ xcp_agreed.repository }}"]

    - name: Show the next steps
      ansible.builtin.debug:
        msg: |
          The pool has the storage repository {{ xcp_agreed.repository.name }}. Console: {{ xcp_agreed.console }}

          Store these two separately:
              the recovery file  {{ xcp_agreed.folder }}/cairn-recovery.vault
              the passphrase in  {{ xcp_agreed.passphrase_file }}

          Before you shut a host down, read docs/handbook/setup/xcp.md.
      when: not ansible_check_mode
