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
    need_speaker: "{{ not emergency | default(false) | bool }}"
    # An emergency can't wait for another run.
    cluster_lock: "{{ need_speaker }}"

# The nodes do everything themselves, as when their UPS runs low. The other plays then have no hosts (all:!all).
- name: Stop everything within minutes
  hosts: "{{ emergency | default(false) | bool | ternary('answering', 'all:!all') }}"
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
        stop_missed: "{{ groups['nodes'] | reject('in', groups['answering']) }}"
      run_once: true

- name: Shut down all VMs
  hosts: "{{ emergency | default(false) | bool | ternary('all:!all', 'speakers[0]') }}"
  gather_facts: false
  tasks:
    - name: Fail if this run would stop itself
      ansible.builtin.assert:
        that: _manager_is_here is not defined or stop_managers | length == 0
        fail_msg: >-
          Nothing was changed, because the manager {{ stop_managers | join(', ') }} is a VM, which would stop before the nodes do. Run
          cluster_stop.yml from a machine outside the cluster, or add emergency=true: then the nodes do it themselves, and power off.
        quiet: true
      vars:
        stop_managers: "{{ groups['manager'] | default([]) | intersect(groups['vms'] | default([])) }}"

    - name: Fail if a node would keep running
      ansible.builtin.assert:
        that: stop_missed | length == 0
        fail_msg: >-
          Nothing was changed: {{ stop_missed | join(', ') }} is online in Pacemaker, but does not answer, so its own VMs would lose their disks.
          Repair that, or shut it down by its BMC. {{ hostvars | cairn.hci.unanswered(groups['nodes']) | join(' ') }}
        quiet: true
      vars:
        stop_missed: "{{ cairn_node.ha.peers | dict2items | selectattr('value.online') | map(attribute='key') | reject('in', groups['answering']) }}"

    - name: Record where the VMs run
      cairn.hci.settle:
        timeout: 0
      register: stop_look

    # Only the VMs: a remote node whose connection is stopped, too, would be reset by its watchdog.
    - name: Let Pacemaker stop the VMs
      cairn.hci.cib:
        name: cairn-stopped
        section: constraints
        xml: >-
          <rsc_location id="cairn-stopped" rsc-pattern="^vm-"><rule id="cairn-stopped-rule" score="-INFINITY"><expression
          id="cairn-stopped-everywhere" attribute="#uname" operation="defined"/></rule></rsc_location>

    - name: Wait until the VMs are off
      cairn.hci.settle:
        before: "{{ stop_look.settled }}"
        stopped: true
        timeout: "{{ stop_timeout | default(1800) | int(1800) or 1 }}"

    - name: Set OSD flags so that no data moves
      cairn.hci.ceph_flag:
        flags: [{name: noout}, {name: norebalance}, {name: nobackfill}, {name: norecover}]

- name: Stop the cluster's services
  hosts: "{{ emergency | default(false) | bool | ternary('all:!all', 'answering') }}"
  gather_facts: false
  any_errors_fatal: true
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
      loop: "{{ cairn_node.ha.services | select('match', 'pacemaker') }}"

    # Only after Pacemaker has stopped on all nodes: until then, a watchdog would reset a node that loses the quorum.
    - name: Stop Corosync
      ansible.builtin.systemd_service:
        name: "{{ item }}"
        state: stopped
      loop: "{{ cairn_node.ha.services | select('match', 'corosync') }}"

- name: Power off the nodes
  hosts: "{{ (poweroff | default(false) | bool and not emergency | default(false) | bool) | ternary('answering', 'all:!all') }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Stop the storage VM
      ansible.builtin.systemd_service:
        name: cairn-storage-vm.service
        state: stopped
      when: inventory_hostname in groups['with_storage_vm'] | default([])

    - name: Stop the OSDs
      ansible.builtin.systemd_service:
        name: ceph-osd.target
        state: stopped

    - name: Stop the Ceph managers
      ansible.builtin.systemd_service:
        name: ceph-mgr.target
        state: stopped

    - name: Stop the monitors
      ansible.builtin.systemd_service:
        name: ceph-mon.target
        state: stopped

    # In two seconds, so that the connection can end first.
    - name: Power off the node
      ansible.builtin.command: systemd-run --on-active=2 systemctl poweroff
      changed_when: true

    - name: Wait until the node is off
      ansible.builtin.import_tasks: rolling/await_off.yml
