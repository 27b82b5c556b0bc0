---
# How the servers are reached until root has a key.
ansible_user: "{{ first_login.user }}"
ansible_password: "{{ first_login.password | default(none) }}"
ansible_become: "{{ first_login.method | default(none) is not none }}"
ansible_become_method: "{{ first_login.method | default('sudo', true) }}"
# Otherwise, root would have the user's PATH, without sbin.
ansible_su_flags: --login
ansible_become_password: "{{ first_login.become_password | default(none) }}"
ansible_ssh_common_args: "{{ first_login.ssh }}"
# Nothing stays in the user's home directory.
ansible_remote_tmp: /tmp
