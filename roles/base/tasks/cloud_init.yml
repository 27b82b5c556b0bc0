---
- name: Keep cloud-init from changing the hostname
  cairn.hci.config_file:
    path: /etc/cloud/cloud.cfg.d/99-cairn.cfg
    content: |
      # Written by cairn.hci. Pacemaker, Ceph and libvirt know the node by its name.
      preserve_hostname: true

# A setting wouldn't do: manage_etc_hosts in the user data overrides it.
- name: Add the nodes to cloud-init's template of /etc/hosts
  ansible.builtin.blockinfile:
    path: /etc/cloud/templates/hosts.debian.tmpl
    marker: "# {mark} cairn.hci"
    block: "{{ __base_hosts }}"
  vars:
    ansible_remote_tmp: /tmp # A new node has no ~/.ansible/tmp yet, about which the module would warn.
