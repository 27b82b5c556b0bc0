---
# ansible-playbook playbooks/vm/make_image.yml -e vm=... -e image=... [-e snapshot=...] [-e disk=...]
# Made by `make docs`; edit its entry in playbooks/vars/verbs.yml, or its function in plugins/module_utils/verbs/.
- name: Get the state of the nodes
  ansible.builtin.import_playbook: ../steps/ask.yml
  vars:
    _verb: make_image
    need_images: "{{ storage_pools | default(none) is mapping }}"
    need_lock: false # The VM is claimed instead.
    need_pacemaker: "{{ ha_enabled | default(true) }}"

- name: Make an image for new VMs
  hosts: "{{ query('cairn.hci.decided', '_asked.with_disks') }}"
  gather_facts: false
  tasks:
    - name: Make the image
      cairn.hci.step:
        run_verb:
          verb: templates:make_image
          answers:
            vm: "{{ vm | default('') }}"
            image: "{{ image | default('') }}"
            snapshot: "{{ snapshot | default('') }}"
            disk: "{{ disk | default('') }}"
          nodes: "{{ groups['nodes'] }}"
          storage_vms: "{{ groups['storage_vms'] | default([]) }}"
