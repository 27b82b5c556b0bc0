---
# The result is written last, so an interrupted run starts over with another password.
- name: Choose the BMC's account
  ansible.builtin.set_fact:
    first_bmc:
      address: "{{ first_server.server.bmc.address }}"
      user: "{{ first_given.bmc_user | default('cairn-fence') }}"
      password: "{{ first_given.bmc_password | string if first_given.bmc_user is defined else lookup('cairn.hci.bmc_password') }}"
  no_log: true

- name: Create the node's folder in the inventory
  ansible.builtin.file:
    path: "{{ first_fencing_file | dirname }}"
    state: directory
    mode: "0755"
  delegate_to: localhost

# First, because old firmware may give it to the BMC's administrator instead.
- name: Write down the password, encrypted
  ansible.builtin.copy:
    content: |
      vault_bmc_password: !vault |
        {{ first_bmc.password | vault(first_passphrase, vault_id='default') | trim | indent(2) }}
    dest: "{{ first_fencing_file | dirname }}/bmc_password.yml"
    mode: "0644"
  delegate_to: localhost

- name: Create a user in the BMC
  cairn.hci.bmc_user:
    name: "{{ first_bmc.user }}"
    password: "{{ first_bmc.password }}"
    lan: true
  register: first_user
  failed_when: false
  when: first_given.bmc_user is not defined

# Many BMCs can't be reached from their own server, and some restart when their settings change.
- name: Log in to the BMC from another server
  cairn.hci.node_info:
    bmc: "{{ first_bmc | combine({'name': inventory_hostname}) }}"
  delegate_to: "{{ (first_chosen * 2)[first_chosen.index(inventory_hostname) + 1] }}"
  register: first_tried
  # A password that was given is either right or wrong, and further attempts could lock the account.
  until: >-
    first_tried is failed or not first_tried.node.ha.bmc.error or first_tried.attempts > first_server.server.bmc.lan | ternary(2, 15)
    or (first_given.bmc_user is defined and first_tried.node.ha.bmc.rejected | default(false))
  retries: 20
  delay: 4
  when: first_user.msg is not defined

- name: Remove the unusable BMC user
  cairn.hci.bmc_user:
    name: "{{ first_bmc.user }}"
    state: absent
    lan: "{{ first_server.server.bmc.lan }}"
  register: first_removed
  # The cluster can do without this BMC. The last task reports the error.
  failed_when: false
  when: first_given.bmc_user is not defined and first_trouble | length > 0

- name: Write down how the node is fenced
  ansible.builtin.template:
    src: first/fencing.j2
    dest: "{{ first_fencing_file }}"
    mode: "0644"
  delegate_to: localhost

- name: Report a BMC that doesn't work
  ansible.builtin.debug:
    msg: >-
      {{ first_name }} is fenced {{ first_watchdog | ternary('by its watchdog', 'only at the storage') }}, not by its BMC.
      {{ first_trouble }}. {{ first_fencing_file }} says how to try again.
      {{ first_removed.msg | default('') | regex_replace('^(?=.)', 'The user cairn-fence may still be there: ') }}
  when: first_trouble | length > 0
