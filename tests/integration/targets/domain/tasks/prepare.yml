---
- name: Create the directory
  ansible.builtin.file:
    path: "{{ domain_directory }}"
    state: directory
    mode: "0755"

- name: Create the root disk
  ansible.builtin.command: >-
    qemu-img create -q -f qcow2 {{ ['-F', 'qcow2', '-b', domain_guest_image] | join(' ') if domain_guest_image else '' }}
    {{ domain_directory }}/root.qcow2 3G
  args:
    creates: "{{ domain_directory }}/root.qcow2"

- name: Create the data disk
  ansible.builtin.command: truncate --size 100M {{ domain_directory }}/data.img
  args:
    creates: "{{ domain_directory }}/data.img"

- name: Create the bridges
  ansible.builtin.command: ip link add {{ item }} up type bridge
  loop: [cairntest0, cairntest1]
  changed_when: true

- name: Write the cloud-init seed
  cairn.hci.cloud_init_seed: &seed
    name: cairn-test
    file: "{{ domain_directory }}/seed.iso"
    user_data: {hostname: cairn-test}
    network_config: {version: 2, ethernets: {}}
  register: domain_seed

- name: Write the cloud-init seed again
  cairn.hci.cloud_init_seed: *seed
  register: domain_seed_again

- name: Check that the seed was written once
  ansible.builtin.assert:
    that:
      - domain_seed is changed
      - domain_seed_again is not changed
