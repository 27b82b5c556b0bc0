---
# Removes everything that a node has of its cluster, but not its packages, its network settings and its name.
- name: Stop Pacemaker and Corosync
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: stopped
  loop: "{{ ansible_facts.cairn_node.ha.services | reverse }}"

# Its BMC would switch it on when the mains are back, although another node may have its address by then.
- name: Forget the UPS
  when: ansible_facts.cairn_node.services['nut-monitor.service'].enabled
  block:
    - name: Stop monitoring the UPS
      ansible.builtin.systemd_service:
        name: nut-monitor.service
        state: stopped
        enabled: false

    - name: Have the BMC leave the node off if it was off
      ansible.builtin.command: "{{ item }}"
      loop: [modprobe --all ipmi_si ipmi_devintf, ipmitool chassis policy previous]
      register: erase_policy
      changed_when: erase_policy.rc | default(1) == 0
      # There may be no such BMC.
      failed_when: false

- name: Disable cairn-maintenance
  ansible.builtin.systemd_service:
    name: cairn-maintenance.service
    state: stopped
    enabled: false
  when: ansible_facts.cairn_node.services['cairn-maintenance.service'].enabled

- name: Stop cairn-lookout
  ansible.builtin.systemd_service:
    name: cairn-lookout.service
    state: stopped
  when: ansible_facts.cairn_node.services['cairn-lookout.service'].enabled

- name: Remove the configuration of Pacemaker and Corosync
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop:
    - /etc/corosync/authkey
    - /etc/corosync/corosync.conf
    - /etc/pacemaker/authkey
    - /etc/pacemaker/cairn
    - /usr/local/lib/cairn/ha.json
    - /usr/local/lib/cairn/lookout.json
    - /var/lib/cairn-lookout
    - /var/lib/pacemaker/cib

- name: Stop and undefine the VMs
  cairn.hci.domain:
    domains: "{{ erase_names | cairn.hci.named({'state': 'absent', 'shutdown_timeout': 5, 'force_after': true}) }}"
  vars:
    erase_names: "{{ ansible_facts.cairn_node.domains | map(attribute='name') }}"
  when: ansible_facts.cairn_node.domains | length > 0

# The volumes stay in their volume group, like those of a local pool.
- name: Disconnect the copies of mirrored volumes
  when: ansible_facts.cairn_node.services['cairn-mirrored.service'].enabled
  block:
    - name: Stop cairn-mirrored
      ansible.builtin.systemd_service:
        name: cairn-mirrored.service
        state: stopped

    - name: Take the copies down
      ansible.builtin.command: /usr/bin/python3 -BI /usr/local/lib/cairn/mirrored.py down
      changed_when: true

    # Last, so that a run that is repeated comes here again.
    - name: Disable cairn-mirrored
      ansible.builtin.systemd_service:
        name: cairn-mirrored.service
        enabled: false

- name: Find out whether OVN belongs to this cluster
  ansible.builtin.stat:
    path: /etc/systemd/system/ovn-controller.service.d/cairn-ovn.conf
  register: erase_ovn

- name: Remove OVN
  ansible.builtin.include_role:
    name: cairn.hci.ovn
    tasks_from: remove
  when: erase_ovn.stat.exists

- name: Find out whether Knot serves the zone of this cluster
  ansible.builtin.stat:
    path: /etc/knot/cairn.zone
  register: erase_zone

- name: Stop serving the zone
  ansible.builtin.include_role:
    name: cairn.hci.dns
    tasks_from: stop
  when: erase_zone.stat.exists

# Their keys and the metadata server go with the storage.
- name: Remove the units of the storage services
  cairn.hci.config_file:
    files: "{{ erase_units | map('regex_replace', '^', '/etc/systemd/system/') | cairn.hci.named({'state': 'absent'}, 'path') }}"
  vars:
    erase_units:
      - cairn-s3.service
      - cairn-nfs.service
      - ceph-mds@.service.d/cairn.conf
      - pacemaker.service.d/cairn-services.conf
      - pacemaker_remote.service.d/cairn-services.conf

- name: Return the PCI devices to the node
  cairn.hci.pci_device:
    device: "{{ item }}"
    state: absent
  loop: "{{ ansible_facts.cairn_node.pci_devices | selectattr('kept_for') | map(attribute='address') }}"

- name: Remove the files of the storage VM
  ansible.builtin.include_tasks: ../rolling/forget_storage_vm.yml
  when: ansible_facts.cairn_node.domains | map(attribute='name') | intersect(groups['storage_vms'] | default([])) | length > 0

- name: Remove the Ceph key from libvirt
  cairn.hci.libvirt_secret:
    uuid: "{{ 'client.libvirt' | ansible.builtin.to_uuid(namespace=ansible_facts.cairn_node.ceph.fsid) }}"
    state: absent
  when: ansible_facts.cairn_node.ceph.fsid is not none

- name: Remove the certificates, and the copies of the inventory
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: [/etc/pki/libvirt, /etc/pki/qemu, /etc/pki/CA/cacert.pem, /var/lib/cairn-inventory, /etc/cairn/addresses.json, /etc/cairn/pools.json]

- name: Disable the timers that settle interrupted work and empty the trash
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: stopped
    enabled: false
  loop: [cairn-settle.timer, cairn-trash.timer]
  when: ansible_facts.cairn_node.services[item].running

- name: Stop cairn-guard, which would keep asking the store
  ansible.builtin.systemd_service:
    name: cairn-guard.service
    state: stopped
  when: ansible_facts.cairn_node.services['cairn-guard.service'].running

- name: Erase the storage with all its data
  cairn.hci.step:
    ceph_purge:
      fsid: "{{ ansible_facts.cairn_node.ceph.fsid }}"
  when: ansible_facts.cairn_node.ceph.fsid is not none

- name: Stop cairn-stored
  ansible.builtin.systemd_service:
    name: cairn-stored.service
    state: stopped
    enabled: false
  when: ansible_facts.cairn_node.services['cairn-stored.service'].enabled

- name: Stop cairn-tpm
  ansible.builtin.systemd_service:
    name: cairn-tpm.service
    state: stopped
    enabled: false
  when: ansible_facts.cairn_node.services['cairn-tpm.service'].enabled

- name: Erase etcd with all its records
  ansible.builtin.include_role:
    name: cairn.hci.etcd
    tasks_from: erase
  when: ansible_facts.cairn_node.etcd.fsid is not none or ansible_facts.cairn_node.etcd.member is not none

- name: Remove the firewall
  ansible.builtin.include_role:
    name: cairn.hci.network
    tasks_from: remove_firewall
    rolespec_validate: false

- name: Remove the other nodes from /etc/hosts
  ansible.builtin.blockinfile:
    path: /etc/hosts
    marker: "# {mark} cairn.hci"
    state: absent
