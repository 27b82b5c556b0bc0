---
ha_has_ceph: "{{ cairn_plan.ceph is not none }}"
# The daemons that the nodes run for the store, the units after which Pacemaker starts, and the file with the guard's access.
ha_store: "{{ ha_in_ceph if ha_has_ceph else ha_in_etcd }}"
ha_in_ceph:
  daemons: "{{ [] if cairn_external else ['mon', 'mgr', 'osd'] }}"
  units: ceph.target ceph-mon.target ceph-osd.target
  access: /etc/ceph/ceph.{{ cairn_fence_client }}.keyring
ha_in_etcd: {daemons: [etcd], units: etcd.service, access: /etc/cairn/etcd.json}
ha_store_files: "{{ ha_ceph_files if ha_has_ceph else [] }}"
ha_store_key_files: "{{ ha_guard_key_files if ha_has_ceph else [] }}"
ha_key: >-
  {{ cairn_external_keys[cairn_fence_client] if cairn_external
     else ((_ha_key.ceph_keys | first | default({})).secret if ha_has_ceph else _ha_authority.authorities[0].token)
          | default(ansible_check_mode | ternary('to be made', '')) }}
# A remote node has no vote. The full members run VMs on it, over a connection with a key.
ha_remote: "{{ inventory_hostname in cairn_plan.ha.remotes }}"
# Ansible evaluates this even if the role is skipped because of ha_enabled: false.
ha_member: "{{ (cairn_plan.ha.members | default([]) | rejectattr('remote') | first | default(cairn_plan.monitors | first)).name }}"
ha_service: "{{ ha_remote | ternary('pacemaker_remote.service', 'pacemaker.service') }}"
ha_sbd: "{{ ha_remote | ternary('sbd_remote.service', 'sbd.service') }}"
ha_moved: "{{ cairn_plan.nodes | dict2items | selectattr('value.moved') | map(attribute='key') }}"
ha_corosync_files:
  - path: /etc/corosync/corosync.conf
    content: "{{ lookup('ansible.builtin.template', 'corosync.conf.j2') }}"
  # At least 128 bytes, and the same on all nodes: https://manpages.debian.org/corosync.conf (keyfile).
  - path: /etc/corosync/authkey
    secret: "{{ ('corosync ' ~ ha_key) | ansible.builtin.hash('sha512') }}"
    mode: "0400"
# A member whose key differs is cut off and fenced when the others next reload. So keys only change on all nodes at once, and a run
# with --limit after an interrupted rotate_secrets.yml leaves them alone.
ha_kept_keys: >-
  {{ ['/etc/corosync/authkey', '/etc/pacemaker/authkey']
     if (cairn_node.ha.running or cairn_node.ha.remote) and groups['nodes'] | difference(ansible_play_hosts) else [] }}

# The role base writes these before it installs the packages; otherwise their services would start as a cluster of their own.
ha_units:
  - path: /etc/systemd/system/corosync.service.d/cairn.conf
    content: "{{ lookup('ansible.builtin.template', 'corosync.service.j2') }}"
    state: "{{ ha_remote | ternary('absent', 'present') }}"
  - path: /etc/systemd/system/{{ ha_service }}.d/cairn.conf
    content: "{{ lookup('ansible.builtin.template', 'pacemaker.service.j2') }}"

# By default, systemd cuts a shutdown short after 30 minutes, and with it the guests that have not moved yet.
ha_shutdown_unit: |
  # Written by cairn.hci.
  [Unit]
  JobTimeoutSec={{ cairn_plan.ha.shutdown_minutes + 30 }}min

ha_slice_unit: |
  # Written by cairn.hci.
  [Slice]
  CPUWeight=1000

ha_ceph_files:
  - path: /etc/systemd/system/ceph-mon@.service.d/cairn.conf
    content: "{{ lookup('ansible.builtin.template', 'ceph.service.j2') }}"
  - path: /etc/systemd/system/ceph-osd@.service.d/cairn.conf
    content: "{{ lookup('ansible.builtin.template', 'ceph.service.j2') }}"
  - path: /etc/systemd/system/system-ceph\x2dmon.slice.d/cairn.conf
    content: "{{ ha_slice_unit }}"
  - path: /etc/systemd/system/system-ceph\x2dosd.slice.d/cairn.conf
    content: "{{ ha_slice_unit }}"

ha_files:
  - path: /etc/systemd/system/poweroff.target.d/cairn.conf
    content: "{{ ha_shutdown_unit }}"
  - path: /etc/systemd/system/reboot.target.d/cairn.conf
    content: "{{ ha_shutdown_unit }}"
  # sbd counts as started only once the cluster software runs. That waits for the network, and on a remote node for the storage.
  # If systemd gave up on it, the node would stay out of the cluster.
  - path: /etc/systemd/system/{{ ha_sbd }}.d/cairn.conf
    content: |
      # Written by cairn.hci.
      [Service]
      TimeoutStartSec=infinity
  # A weight only counts among the units of one slice, and no unit gets more protected memory than its slice. Guests are in
  # machine.slice, and systemd gives the monitors and the OSDs a slice each.
  - path: /etc/systemd/system/system.slice.d/cairn.conf
    content: "{{ ha_slice_unit }}# The sum of Corosync, Pacemaker, cairn-guard and cairn-lookout.\nMemoryMin=640M\n"
  # On a full member, a daemon of this group connects to the remote nodes.
  - path: /etc/pacemaker/authkey
    secret: "{{ ('pacemaker ' ~ ha_key) | ansible.builtin.hash('sha512') }}"
    group: haclient
    mode: "0640"
  - path: /usr/local/lib/cairn/ha.json
    content: "{{ lookup('ansible.builtin.template', 'ha.json.j2') }}"
  # Pacemaker may run an agent at any time. The power.py of 1.0.0 imports vm.py, so it is replaced before that.
  - {path: /usr/local/lib/cairn/power.py, content: "{{ 'programs.agent.power' | cairn.hci.launcher }}", mode: "0755"}
  - {path: /usr/sbin/fence_cairn_storage, content: "{{ 'programs.agent.fence_cairn_storage' | cairn.hci.launcher(flags='BI') }}", mode: "0755"}
  - {path: /usr/sbin/fence_cairn_bmc, content: "{{ 'programs.agent.fence_cairn_bmc' | cairn.hci.launcher(flags='BIS') }}", mode: "0755"}
  - {path: /usr/lib/ocf/resource.d/cairn/vms, content: "{{ 'programs.vms.ocf' | cairn.hci.launcher(flags='BI') }}", mode: "0755"}
# The guard reads these only when it starts. With an outdated key, it would mistake the next restart of a monitor for a loss of the
# storage, and kill the guests.
ha_guard_key_files:
  - path: /etc/ceph/ceph.{{ cairn_fence_client }}.keyring
    secret: "[{{ cairn_fence_client }}]\n\tkey = {{ ha_key }}\n"
    unit: cairn-guard.service
ha_guard_files:
  - path: /usr/local/lib/cairn/guard.py
    content: "{{ 'programs.agent.guard' | cairn.hci.launcher(daemon=true) }}"
    unit: cairn-guard.service
  - path: /etc/systemd/system/cairn-guard.service
    content: "{{ lookup('ansible.builtin.template', 'cairn-guard.service.j2') }}"
    unit: cairn-guard.service
  # Last, because the programs of 1.0.0 import these two.
  - {path: /usr/local/lib/cairn/unfence.py, content: "{{ 'programs.agent.unfence' | cairn.hci.launcher }}"}
  - {path: /usr/local/lib/cairn/elections.py, state: absent}

# A sleeping node that the inventory leaves out must wake up, too.
ha_scheduled: >-
  {{ cairn_plan.ha.balance is truthy or cairn_plan.ha.sleep is truthy or cairn_node.ha.peers.values() | selectattr('asleep', 'defined') | length > 0 }}
ha_schedule_files:
  - {path: /usr/local/lib/cairn/schedule.py, content: "{{ 'programs.schedule.job' | cairn.hci.launcher }}"}
  - path: /etc/systemd/system/cairn-move.service
    content: "{{ lookup('ansible.builtin.file', 'cairn-move.service', rstrip=false) }}"
  - path: /etc/systemd/system/cairn-schedule.service
    content: "{{ lookup('ansible.builtin.file', 'cairn-schedule.service', rstrip=false) }}"
  - path: /etc/systemd/system/cairn-schedule.timer
    content: "{{ lookup('ansible.builtin.file', 'cairn-schedule.timer', rstrip=false) }}"

# The UPSs of this node. It runs the drivers and the server for its own ones.
ha_ups_list: "{{ cairn_plan.ha.ups[inventory_hostname] | default([], true) }}"
ha_ups_local: "{{ ha_ups_list | selectattr('own') | length > 0 }}"
ha_ups_ready: "{{ cairn_node.services['nut-monitor.service'].ready and (not ha_ups_local or cairn_node.services['nut-server.service'].ready) }}"
# It only allows other nodes to log in, which changes nothing.
ha_ups_password: "{{ ('nut ' ~ ha_key) | ansible.builtin.hash('sha256') }}"
# upsmon starts last. If a run ends before that, because a UPS does not answer, the next one begins again.
ha_ups_files: >-
  {{ (ha_ups_monitor_files + ha_ups_local | ternary(ha_ups_server_files, []))
     | map('combine', {'group': 'nut', 'mode': '0640', 'unit': 'nut-monitor.service'}) }}
ha_ups_monitor_files:
  - path: /etc/nut/nut.conf
    content: |
      # Written by cairn.hci.
      MODE={{ ha_ups_local | ternary('netserver', 'netclient') }}
  - path: /etc/nut/upsmon.conf
    secret: "{{ lookup('ansible.builtin.template', 'upsmon.conf.j2') }}"
ha_ups_server_files:
  - path: /etc/nut/ups.conf
    secret: "{{ lookup('ansible.builtin.template', 'ups.conf.j2') }}"
  - path: /etc/nut/upsd.conf
    content: |
      # Written by cairn.hci.
      LISTEN {{ (':' in cairn_plan.storage_cidr) | ternary('::', '0.0.0.0') }}
  - path: /etc/nut/upsd.users
    secret: |
      # Written by cairn.hci.
      [cairn]
          password = {{ ha_ups_password }}
          upsmon secondary
