---
# Each has an inventory of its own, and its runs would undo what people change on the other.
- name: Fail if there are two managers
  ansible.builtin.assert:
    that: groups['manager'] | length == 1
    fail_msg: >-
      Nothing was changed. {{ groups['manager'] | join(' and ') }} are managers, and each would undo what people change on the other; leave only
      one in the group manager, and switch the other off.
    quiet: true

- name: Fail if a job of AWX doesn't know the files of its inventory
  ansible.builtin.assert:
    that:
      - inventory_dir not in [ansible_inventory_sources[0], ansible_inventory_sources[0] | dirname]
      - manager_source is exists
    fail_msg: >-
      Nothing was changed. This job can't find the files of its inventory, so it could undo what people have changed in the console. Run awx.yml
      again, or give your own template the variables inventory_dir and awx_inventory_source; see docs/handbook/setup/awx.md.
    quiet: true
  when: awx_job_id is defined

- name: Fail if AWX's project has changes that the manager's inventory lacks
  ansible.builtin.fail:
    msg: >-
      Nothing was changed. Jobs use the manager's inventory since people have changed it, so the project's changes to
      {{ _awx_job.unshared | join(', ') }} have no effect. Make them in the console or push them to the manager, and undo them in the project.
  when: _awx_job.unshared | default([]) | length > 0

- name: Fail if a file of the inventory is too large for the manager
  ansible.builtin.assert:
    that: manager_lacking | length == 0
    fail_msg: >-
      Nothing was changed. The manager can't take {{ manager_lacking | join(', ') }}: its limit for a file of the inventory is 1 MiB of text. Move
      variables to host_vars, or split the inventory into a folder of files.
    quiet: true
  when: manager_compares

# Whoever applies an old inventory undoes what others have changed since. If the manager doesn't answer, nobody can tell.
- name: Find out who last changed the manager's inventory
  ansible.builtin.command: runuser -u cairn -- git --git-dir=/var/lib/cairn/inventory.git log --walk-reflogs -1 --format=%H%x20%gs main
  register: _manager_last
  changed_when: false
  failed_when: false
  check_mode: false

- name: List the files of the manager's inventory
  ansible.builtin.command: runuser -u cairn -- git --git-dir=/var/lib/cairn/inventory.git ls-tree -r --format=%(path)%x09%(objectname) main
  register: _manager_listed
  changed_when: false
  check_mode: false
  when: manager_is_ahead

- name: Fail if others have changed the inventory
  ansible.builtin.assert:
    that: manager_differences | length == 0 or manager_commit_is_here
    fail_msg: >-
      Nothing was changed. People have changed the manager's inventory, and this run doesn't know their changes: {{ manager_differences | join(', ') }}
      differ. {{ manager_for_awx if awx_job_id is defined else manager_for_people }} To undo them, add -e manager_ignored=true.
    quiet: true
  vars:
    manager_name: "{{ groups['manager'] | first }}"
    manager_clone: git clone cairn@{{ hostvars[manager_name].ansible_host | default(manager_name) }}:inventory.git
    manager_for_people: Get them with 'git pull', or with '{{ manager_clone }}' if you have no clone yet.
    manager_for_awx: Launch the job again.
  when: manager_is_ahead
