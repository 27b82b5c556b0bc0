---
- name: Create root's folder for SSH
  ansible.builtin.file:
    path: /root/.ssh
    state: directory
    mode: "0700"

- name: Let the declared keys log in as root
  ansible.builtin.blockinfile:
    path: /root/.ssh/authorized_keys
    marker: "# {mark} cairn.hci"
    block: "{{ lookup('cairn.hci.checked', 'base_ssh_keys') | join('\n') }}"
    # sshd takes the first line with a key, and cloud images have one that turns root away.
    insertbefore: BOF
    create: true
    mode: "0600"
  vars:
    ansible_remote_tmp: /tmp # A new node has no ~/.ansible/tmp yet, about which the module would warn.
