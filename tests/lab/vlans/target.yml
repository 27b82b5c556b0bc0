---
# test_modules.py runs it with -e target=NAME.
- name: Test modules on the node that has an IOMMU when it is emulated
  hosts: theta
  gather_facts: false
  tasks:
    - name: Run the tests
      ansible.builtin.include_role:
        name: "{{ target }}"
