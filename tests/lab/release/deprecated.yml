---
# What a user of 0.1 could have written. test_release.py runs it with -e vms=vm1 -e to=NODE.
- name: Migrate a VM
  ansible.builtin.import_playbook: cairn.hci.migrate

- name: Read the cluster with the deprecated modules
  hosts: speakers[0]
  gather_facts: false
  tasks:
    - {name: Get the options, cairn.hci.ceph_config_info: {}, register: config}
    - {name: Get the flags, cairn.hci.ceph_flag_info: {}, register: flag}
    - {name: Get the manager, cairn.hci.ceph_mgr_info: {}, register: mgr}
    - {name: Get the monitor, cairn.hci.ceph_mon_info: {}, register: mon}
    - {name: Get the OSDs, cairn.hci.ceph_osd_info: {}, register: osd}
    - {name: Get the pools, cairn.hci.ceph_pool_info: {}, register: pool}
    - {name: Get the CIB, cairn.hci.cib_info: {}, register: cib}
    - {name: Get the seeds, cairn.hci.cloud_init_seed_info: {pool: vms}, register: seed}
    - {name: Get the secrets, cairn.hci.libvirt_secret_info: {}, register: secret}
    - {name: Get the migrations, cairn.hci.migration_info: {}, register: migration}
    - {name: Get the VMs, cairn.hci.vm_info: {members: "{{ groups['nodes'] }}"}, register: machine}

    - name: Compare the answers with the cluster
      ansible.builtin.assert:
        that:
          - "'global' in config.sections | map(attribute='name')"
          - "'sortbitwise' in flag.flags | map(attribute='name')"
          - mgr.mgrs | map(attribute='name') == [inventory_hostname]
          - mon.mons[0].members | length == 3
          - osd.osds | length > 0 and osd.osds | map(attribute='up') is all
          - "'vms' in pool.pools | map(attribute='name')"
          - cib.elements | selectattr('name', 'search', 'vm1') | length > 0
          - seed.seeds | rejectattr('name', 'search', 'seed') == [] and 'sha256' not in seed.seeds | string
          - secret.secrets | length == 1 and 'sha256' not in secret.secrets[0]
          - migration.migrations == []
          - machine.vms | map(attribute='power') == ['running', 'running', 'stopped'] and machine.vms[0].node == to
