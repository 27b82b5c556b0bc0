---
# ansible-playbook playbooks/vm/move_to_cluster.yml -i inventories/east/hosts -e vm=web1 -e to=inventories/west/hosts [-e network=office] [-e pool=fast]
#
# If this fails or is interrupted, run it again to finish, or with -e cancel=true.
- name: Fail if the run would leave out nodes
  ansible.builtin.import_playbook: ../steps/whole.yml

- name: Move a VM to another cluster
  hosts: localhost
  connection: local
  gather_facts: false
  vars_files: [../vars/localhost.yml]
  tasks:
    - name: Send the VM from this cluster, and receive it in the other
      cairn.hci.cluster_move:
        vm: "{{ vm | default('') }}"
        to: "{{ to | default('') }}"
        cancel: "{{ cancel | default(false) | bool }}"
        answers:
          network: "{{ network | default('') }}"
          networks: "{{ networks | default('') }}"
          pool: "{{ pool | default('') }}"
          pools: "{{ pools | default('') }}"
          group: "{{ group | default('') }}"
