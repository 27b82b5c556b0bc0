---
# ansible-playbook playbooks/vm/list_vmware.yml -e source=vmware://root@esxi1 -e @secret.yml [-e 'machines=web*'] [-e folder=DC/Web]
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: list_vmware
    need_pacemaker: false
    cluster_lock: false

- name: List the VMs of vCenter or ESXi
  hosts: "{{ query('cairn.hci.decided', '_asked.speaker') }}"
  gather_facts: false
  tasks:
    - name: Read the old machines
      ansible.builtin.import_tasks: foreign/read_vmware.yml

    - name: Make the list
      cairn.hci.verb:
        checks: [vmware_list]
      register: vmware_listed

    - name: Show the old machines
      ansible.builtin.debug:
        msg: "{{ vmware_listed.lines }}"
