---
- name: Fail if a BMC's account is incomplete
  ansible.builtin.assert:
    that: (bmc_user is defined) == (bmc_password is defined)
    fail_msg: Pass both bmc_user and bmc_password, or neither. Nothing was changed.
    quiet: true

- name: Log in, and become root
  cairn.hci.first_login:
    servers: "{{ servers | default('') }}"
    names: "{{ names | default([]) | cairn.hci.comma_separated }}"
    inventory: "{{ first_folder }}"
    user: "{{ user | default(omit) }}"
    password: "{{ password | default(omit) }}"
    root_password: "{{ root_password | default(omit) }}"
  # The result has the passwords, so the next task shows the error.
  no_log: true
  failed_when: false
  register: first_entered

- name: Fail if a server can't be used
  ansible.builtin.assert:
    that: first_entered.logins is defined
    fail_msg: "{{ first_entered.msg | default('') }}"
    quiet: true

- name: Check that Debian's cloud image can be downloaded
  ansible.builtin.uri:
    url: "{{ first_image_url | dirname }}/SHA512SUMS"
  register: first_sums
  failed_when: false
  check_mode: false
  when: first_entered.new and image is not defined and first_image is not file

- name: Fail if the manager would have no image
  ansible.builtin.assert:
    that: first_sums.status | default(200) == 200
    fail_msg: >-
      This machine can't download {{ first_image_url }} ({{ first_sums.msg | default('') }}); get it in another way, and add -e image=FILE.
      Nothing was changed.
    quiet: true
