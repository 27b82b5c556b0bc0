---
# Check mode has changed nothing that could be verified.
- name: Verify the cluster
  when: not ansible_check_mode
  block:
    - name: Get the state of Ceph
      cairn.hci.ceph_info:
        wait: "{{ lookup('cairn.hci.checked', 'verify_timeout') }}"
        # A drained node has flags. On any other node, they are reported below.
        ignore: "{{ _verify_plan.expected_checks + ['OSD_FLAGS'] }}"
      delegate_to: "{{ cairn_plan.speaker }}"
      run_once: true
      register: _verify_ceph

    - name: Get the state of the VMs
      cairn.hci.domain_info:
      register: _verify_domains

    - name: Get the state of Pacemaker
      cairn.hci.ha_info:
        wait: "{{ lookup('cairn.hci.checked', 'verify_timeout') }}"
        pool: "{{ cairn_plan.vm_pool }}"
        disks: "{{ cairn_plan.ha_disks }}"
        addresses: "{{ dict(_verify_members | map(attribute='name') | zip(_verify_members | map(attribute='addresses') | map('first'))) }}"
      delegate_to: "{{ cairn_plan.speaker }}"
      run_once: true
      register: _verify_ha
      when: cairn_plan.ha is not none

    - name: Get the state of OVN
      cairn.hci.ovn_info:
        wait: "{{ lookup('cairn.hci.checked', 'verify_timeout') }}"
        ignore: "{{ _verify_later }}"
      delegate_to: "{{ cairn_plan.speaker }}"
      run_once: true
      register: _verify_ovn
      when: cairn_plan.ovn is not none

    - name: Get the expiry dates of the certificates
      cairn.hci.tls_certificate_info:
        name: "{{ cairn_plan.nodes | list }}"
      delegate_to: "{{ cairn_plan.speaker }}"
      run_once: true
      register: _verify_tls
      when: _libvirt_tls.certificates is not defined

    - name: Verify that the cluster matches the inventory
      ansible.builtin.assert:
        that: _verify_problems | length == 0
        fail_msg: "{{ _verify_problems | join('\n') }}"
        success_msg: "{{ _verify_summary }}"
      run_once: true

    # AWX keeps it with the job. The callback cairn.hci.brief shows it at the end of a run that changed something.
    - name: Save the state of the cluster
      ansible.builtin.set_stats:
        data:
          cairn_cluster: "{{ hostvars | cairn.hci.status_table(_verify_groups, _verify_state) }}"
      run_once: true

    - name: Show warnings
      ansible.builtin.debug:
        msg: "{{ _verify_warnings }}"
      run_once: true
      when: _verify_warnings | length > 0
