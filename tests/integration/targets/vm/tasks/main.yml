---
- name: Find the libvirt secret for the disks
  ansible.builtin.command: virsh secret-list
  register: vm_test_secret
  changed_when: false

- name: Run the tests and clean up
  vars:
    vm_test_home: "{{ groups['nodes'][1] }}"
    vm_test_root: {name: root, pool: "{{ vm_test_pool }}", image: cairn-test.root}
    vm_test_data: {name: data, pool: "{{ vm_test_pool }}", image: cairn-test.data}
    vm_test_lan: {name: lan, bridge: "{{ vm_test_bridge }}"}
    # Without an operating system, the VM ignores a shutdown request, so its node has to power it off.
    vm_test_options:
      name: cairn-test
      memory: 256MiB
      disks: ["{{ vm_test_root }}"]
      nics: ["{{ vm_test_lan }}"]
      nodes: ["{{ vm_test_home }}"]
      power: running
      shutdown_timeout: 1
  module_defaults:
    cairn.hci.vm:
      members: "{{ groups['nodes'] }}"
      pool: "{{ vm_test_pool }}"
      ceph_secret_uuid: "{{ vm_test_secret.stdout | regex_search('[0-9a-f]{8}(-[0-9a-f]+){4}') }}"
  block:
    - name: Remove leftovers of earlier runs
      ansible.builtin.include_tasks: clean.yml

    - name: Test creating the VM
      ansible.builtin.include_tasks: create.yml

    - name: Test changes that a running VM accepts
      ansible.builtin.include_tasks: change.yml
      loop:
        - {title: front, description: a test}
        - {vcpus: 2}
        - {vcpus: 2, memory: 384MiB}
        - {vcpus: 2, memory: 384MiB, disks: ["{{ vm_test_root }}", "{{ vm_test_data }}"]}
        - {vcpus: 2, memory: 384MiB, disks: ["{{ vm_test_root }}", "{{ vm_test_data | combine({'iops': 100}) }}"]}
        - {vcpus: 2, memory: 384MiB, disks: ["{{ vm_test_root }}", "{{ vm_test_data }}"], nics: ["{{ vm_test_lan | combine({'link': false}) }}"]}
      loop_control:
        loop_var: vm_test_change

    - name: Test a change that needs a restart
      ansible.builtin.include_tasks: restart.yml

    - name: Test removing the VM
      ansible.builtin.include_tasks: remove.yml
  always:
    - name: Remove everything that the tests created
      ansible.builtin.include_tasks: clean.yml
