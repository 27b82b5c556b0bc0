---
# ansible-playbook playbooks/cluster_stop.yml [-e poweroff=true] [-e emergency=true]
- name: Fail if only a part of the cluster is meant
  ansible.builtin.import_playbook: steps/everything.yml
  vars:
    instead: use drain.yml for one node, and vm/power.yml for one VM

- name: Wake the sleeping nodes
  ansible.builtin.import_playbook: steps/wake.yml
  vars:
    need_awake: "{{ not emergency | default(false) | bool }}"

- name: Get the state of the nodes
  ansible.builtin.import_playbook: steps/ask.yml
  vars:
    _verb: cluster_stop
    need_speaker: "{{ not emergency | default(false) | bool }}"
    # An emergency can't wait for another run.
    cluster_lock: "{{ need_speaker }}"

# The nodes do everything themselves, as when their UPS runs low. The other plays then have no hosts.
- name: Stop everything within minutes
  hosts: "{{ query('cairn.hci.decided', '_asked.emergency') }}"
  gather_facts: false
  tasks:
    - name: Have the node stop its VMs, Pacemaker and itself
      ansible.builtin.command: >-
        systemd-run --unit=cairn-power --collect /usr/local/lib/cairn/power.py --seconds {{ stop_timeout | default(300) | int(300) }}
      changed_when: true

    - name: Wait until the node is off
      ansible.builtin.import_tasks: rolling/await_off.yml

    - name: Fail if a node was not reached
      ansible.builtin.assert:
        that: stop_missed | length == 0
        fail_msg: "{{ stop_missed | join(', ') }} may still be running, but does not answer; check its power, or switch it off by its BMC."
        quiet: true
      vars:
        stop_missed: "{{ groups['nodes'] | reject('in', _asked.answering) }}"
      run_once: true

- name: Shut down all VMs
  hosts: "{{ query('cairn.hci.decided', '_asked.stops_vms') }}"
  gather_facts: false
  tasks:
    - name: Record where the VMs run
      cairn.hci.settle:
        timeout: 0
      register: stop_look

    - name: Let the nodes stop the VMs
      cairn.hci.step:
        vms_stopped: {stopped: true}

    - name: Wait until the VMs are off
      cairn.hci.settle:
        before: "{{ stop_look.settled }}"
        stopped: true
        timeout: "{{ stop_timeout | default(1800) | int(1800) or 1 }}"

    - name: Keep the store from moving data
      ansible.builtin.import_tasks: store/part.yml
      vars: {store_part: freeze}

- name: Stop the cluster's services
  hosts: "{{ query('cairn.hci.decided', '_asked.stopping') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Get the VMs that belong to this node
      cairn.hci.domain_info:
      register: stop_domains

    - name: Shut down the VMs that belong to this node
      cairn.hci.domain:
        domains: "{{ stop_running | cairn.hci.named({'power': 'stopped', 'shutdown_timeout': stop_running | cairn.hci.shutdown_timeout(hostvars)}) }}"
      vars:
        stop_running: "{{ stop_domains.domains | rejectattr('power', 'equalto', 'stopped') | map(attribute='name')
                         | difference(groups['storage_vms'] | default([])) | reject('match', 'cairn-proof-') }}"
      when: stop_running | length > 0

    - name: Stop Pacemaker
      ansible.builtin.systemd_service:
        name: "{{ item }}"
        state: stopped
      loop: "{{ ansible_facts.cairn_node.ha.services | select('match', 'pacemaker') }}"

    # Only after Pacemaker has stopped on all nodes: until then, a watchdog would reset a node that loses the quorum.
    - name: Stop Corosync
      ansible.builtin.systemd_service:
        name: "{{ item }}"
        state: stopped
      loop: "{{ ansible_facts.cairn_node.ha.services | select('match', 'corosync') }}"

- name: Power off the nodes
  hosts: "{{ query('cairn.hci.decided', '_asked.powering_off') }}"
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Stop the storage VM
      ansible.builtin.systemd_service:
        name: cairn-storage-vm.service
        state: stopped
      when: inventory_hostname in _asked.with_storage_vm

    - name: Stop the store
      ansible.builtin.import_tasks: store/part.yml
      vars: {store_part: stop}

    # In two seconds, so that the connection can end first.
    - name: Power off the node
      ansible.builtin.command: systemd-run --on-active=2 systemctl poweroff
      changed_when: true

    - name: Wait until the node is off
      ansible.builtin.import_tasks: rolling/await_off.yml
