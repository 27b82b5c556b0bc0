---
# ansible-playbook playbooks/rotate_secrets.yml [-e older_than=3600]
- name: Fail if the run would leave out nodes
  ansible.builtin.import_playbook: steps/whole.yml

# The roles below apply the inventory, and an outdated one could let a removed user into the console again.
- name: Compare the inventory with the manager's
  ansible.builtin.import_playbook: steps/inventory.yml

- name: Wake the sleeping nodes
  ansible.builtin.import_playbook: steps/wake.yml

- name: Check the inventory and the nodes
  hosts: nodes
  gather_facts: false
  tasks:
    - name: Check the inventory and the nodes
      ansible.builtin.import_role:
        name: cairn.hci.preflight
        rolespec_validate: false
      vars:
        _preflight_repairing: true

- name: Find the VMs that use an old key
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars_files: [rotate/vars.yml]
  tasks:
    # Newer ones come from an interrupted run, which this one finishes. The limit is fixed now, however long the run takes.
    - name: Remember which secrets are old
      ansible.builtin.set_fact:
        rotate_before: "{{ now().timestamp() | int - rotate_seconds | int }}"
      run_once: true

    - name: Find out whether Pacemaker would move the VMs
      cairn.hci.migration:
        migrations: "{{ rotate_running | cairn.hci.named }}"
      check_mode: true
      register: rotate_tried
      changed_when: false
      failed_when: false # The next task reports it.
      delegate_to: "{{ rotate_speaker }}"
      when: rotate_running | length > 0

    - name: Check that everybody can get the new keys
      cairn.hci.verb:
        checks: [rotate_secrets]
      run_once: true

    - name: Finish an interrupted run
      ansible.builtin.import_tasks: steps/finish_migrations.yml
      delegate_to: "{{ rotate_speaker }}"
      run_once: true
      when: rotate_movable | length > 0 and not ansible_check_mode

- name: Renew the keys on all nodes
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars_files: [rotate/vars.yml]
  tasks:
    - name: Renew the keys of Ceph's clients
      cairn.hci.ceph_key:
        client: mon.
        keyring: /var/lib/ceph/mon/ceph-{{ rotate_monitor }}/keyring
        ceph_keys: "{{ rotate_clients | cairn.hci.named({'renew_before': rotate_before | int}) }}"
      delegate_to: "{{ rotate_monitor }}"
      run_once: true
      register: rotate_renewed
      when: cairn_plan.ceph is not none and ansible_facts.cairn_node.ceph.external is none

    # An old key is valid until the new one is first used. With Ceph 16 (Debian 12), it is invalid already.
    - name: Install the keys of Ceph's tools
      ansible.builtin.include_role:
        name: cairn.hci.ceph
        tasks_from: "{{ ansible_facts.cairn_node.ceph.external | ternary('external.yml', 'keys.yml') }}"
      vars:
        _ceph_new_keys: true
      when: cairn_plan.ceph is not none

    - name: Replace the certificates of etcd, and their authority
      ansible.builtin.include_role:
        name: cairn.hci.etcd
        tasks_from: rotate
      vars:
        _etcd_replace_before: "{{ rotate_before }}"
      when: cairn_plan.ceph is none

    # Before Pacemaker's keys: without this one, no VM starts and no fenced node returns, which the role ha would wait for.
    - name: Install the key of the disks in libvirt
      ansible.builtin.include_role:
        name: cairn.hci.libvirt

    - name: Install the keys for fencing and for the nodes' communication
      ansible.builtin.include_role:
        name: cairn.hci.ha
      when: cairn_plan.ha is not none

    - name: Load the new keys
      ansible.builtin.meta: flush_handlers

    - name: Replace the certificates of live migration, and their authority
      ansible.builtin.include_tasks: rotate/certificates.yml
      loop: [announce, sign, finish]
      loop_control:
        loop_var: rotate_step

    # Only now, because VMs that were started during this run may have the old key, too.
    - name: Find out when the VMs were started, and the key installed
      ansible.builtin.find:
        paths: [/run/libvirt/qemu, /etc/libvirt/secrets]
        patterns: ["*.pid", "{{ cairn_plan.secret_uuid }}.base64"]
      register: rotate_started

    # One node at a time: the others have room for the VMs of one lost node, but not of several.
    - name: Move the VMs that were started with the old key
      ansible.builtin.include_tasks:
        file: steps/migrate.yml
        apply: {delegate_to: "{{ rotate_speaker }}"}
      loop: "{{ groups['nodes'] }}"
      loop_control:
        loop_var: rotate_node
      vars:
        rotate_files: "{{ hostvars[rotate_node].rotate_started.files }}"
        rotate_names: "{{ rotate_old | intersect(rotate_movable) }}"
        migrate_wanted: "{{ rotate_names | cairn.hci.named }}"
      run_once: true
      when: cairn_plan.ceph is not none and rotate_names | length > 0 and not ansible_check_mode

    - name: Find out again when the VMs were started
      ansible.builtin.find:
        paths: [/run/libvirt/qemu, /etc/libvirt/secrets]
        patterns: ["*.pid", "{{ cairn_plan.secret_uuid }}.base64"]
      register: rotate_started

    - name: Fail if a VM still has the old key
      ansible.builtin.assert:
        that: rotate_old | length == 0
        fail_msg: >-
          {{ rotate_old | join(', ') }} was started with the old key during this run, and will lose its disks when Ceph's monitors restart.
          Run this again.
        quiet: true
      vars:
        rotate_files: "{{ rotate_started.files }}"
      when: cairn_plan.ceph is not none and not ansible_check_mode

    - name: Invalidate the old keys
      cairn.hci.ceph_key:
        client: mon.
        keyring: /var/lib/ceph/mon/ceph-{{ rotate_monitor }}/keyring
        ceph_keys: "{{ rotate_clients | cairn.hci.named({'end_old_secret': true}) }}"
      delegate_to: "{{ rotate_monitor }}"
      run_once: true
      when: cairn_plan.ceph is not none and not ansible_check_mode and ansible_facts.cairn_node.ceph.external is none

    - name: Show what is left to do
      ansible.builtin.debug:
        msg:
          - "{{ rotate_etcd if cairn_plan.ceph is none else rotate_ceph }}"
          - The passwords of the BMCs are yours to change, on each BMC and as ha_bmc.password in the inventory; then run site.yml.
          - >-
            The old secrets may still be in the nodes' journals. 'journalctl --rotate --vacuum-time=1s' removes them
            with all other entries.
      run_once: true
      vars:
        rotate_etcd: No key or certificate that is older than {{ rotate_seconds }} seconds is valid any more.
        rotate_ceph: "{{ rotate_external if ansible_facts.cairn_node.ceph.external else rotate_renewed is changed | ternary(rotate_done, rotate_young) }}"
        rotate_done: The old keys are no longer valid.
        rotate_external: All nodes and VMs use the keys in ceph_external.keyring, which only Ceph's administrator can renew.
        rotate_young: >-
          No key was renewed, because all are younger than {{ rotate_seconds }} seconds. To renew them nevertheless, add -e older_than=0.

- name: Install the keys in the storage VMs
  hosts: "{{ groups['storage_vms'] | default([]) }}"
  gather_facts: false
  become: true
  tasks:
    - name: Copy the plan of its node
      ansible.builtin.import_tasks: storage_vm/plan.yml

    - name: Install the keys of Ceph's tools
      ansible.builtin.include_role:
        name: cairn.hci.ceph
        tasks_from: keys.yml

- name: Renew the key with which the manager logs in to the nodes
  ansible.builtin.import_playbook: steps/manager.yml
  vars:
    manager_renew_age: "{{ older_than | default(3600) | int(3600) }}"
