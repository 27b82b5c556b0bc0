---
# All Debian packages that the roles need, because one apt transaction is much faster than one per role.
base_required_packages:
  - chrony
  - driverctl
  - nftables
  - python3-apt
  # pools
  - python3-libnbd
  # ceph
  - ceph-common
  - ceph-mgr
  - ceph-mon
  - ceph-osd
  - lvm2
  - python3-rados
  - python3-rbd
  # libvirt
  - libvirt-clients
  - libvirt-daemon-system
  - ovmf
  - python3-cryptography
  - python3-libvirt
  - qemu-block-extra
  - qemu-system-x86
  - qemu-utils
  - swtpm
  - swtpm-tools
  # vm
  - python3-pycdlib
  - python3-pyvmomi
  - python3-xxhash
  - python3-yaml
  - python3-zstandard

# A cluster without Ceph leaves out these of the lists here, and has the others instead.
base_ceph_packages: [ceph-common, ceph-mgr, ceph-mon, ceph-osd, ceph-volume, python3-rados, python3-rbd, qemu-block-extra]
base_etcd_packages: [etcd-server]

# The packages that a storage VM needs.
base_osd_packages: [ceph-osd, chrony, lvm2, python3-apt, python3-rados]
base_osd_release_packages:
  trixie: [ceph-volume]

# Installed only with ha_enabled, because Debian starts them as a cluster of their own.
base_ha_packages: [corosync, ipmitool, pacemaker, pacemaker-cli-utils, pacemaker-remote]

# Installed only if the nodes are monitored.
base_monitoring_packages: [openssl, prometheus-exporter-exporter, prometheus-node-exporter, smartmontools]
base_ha_monitoring_packages: [prometheus-hacluster-exporter]

# Installed only if there is a repository for backups.
# restic needs fuse3 to show backups as files, and libguestfs reads the guests' file systems in them.
base_backup_packages: [fuse3, libguestfs-xfs, python3-fusepy, python3-guestfs, restic]

# Installed only if there is a second cluster.
base_mirror_packages: [rbd-mirror]
base_pool_packages:
  local: [lvm2, thin-provisioning-tools]
  mirrored: [drbd-utils, lvm2, thin-provisioning-tools]
  nfs: [nfs-common]
  san: [lvm2, multipath-tools]

# Installed only if there are isolated networks.
base_ovn_packages: [openvswitch-switch, ovn-central, ovn-host, python3-openvswitch]
# For network_bgp, and for overlays with EVPN.
base_bgp_packages: [frr, frr-pythontools]

# Installed only with base_syslog.
base_syslog_packages: [ca-certificates, rsyslog, rsyslog-openssl]

# A node is either a full member of the cluster or a remote node; the packages of the two conflict.
base_missing_packages: >-
  {{ cairn_node.missing_packages
     | difference((cairn_plan.ha is not none and inventory_hostname in cairn_plan.ha.remotes)
                  | ternary(['corosync', 'pacemaker'], ['pacemaker-remote'])) }}

# Debian 13 has moved ceph-volume out of ceph-osd, and has a package for each fence agent.
base_release_packages:
  bookworm: [fence-agents]
  trixie: [ceph-volume, fence-agents-redfish]

# They must not start while their packages are being replaced, nor before the reboot that follows.
base_upgrade_held: [ceph-mon@, ceph-osd@, ceph-volume@, corosync, pacemaker, pacemaker_remote, sbd, sbd_remote]
base_upgrade_hold: |
  # Written by cairn.hci for the time of an upgrade.
  [Unit]
  ConditionPathExists=!/var/lib/cairn/upgrade/unfinished
  ConditionPathExists=!/run/cairn-upgraded
base_upgrade_holds: "{{ base_upgrade_held | map('regex_replace', '^(.+)$', '/etc/systemd/system/\\1.service.d/cairn-upgrade.conf') }}"
base_upgrade_files:
  - {path: /usr/local/sbin/cairn-upgrade, content: "{{ lookup('ansible.builtin.file', 'cairn-upgrade', rstrip=false) }}", mode: "0755"}
  - {path: /etc/systemd/system/cairn-upgrade.service, content: "{{ lookup('ansible.builtin.file', 'cairn-upgrade.service', rstrip=false) }}"}
  # Also after the reboot, because all its modules would crash until the role ceph has adapted it to the new Python.
  - path: /etc/systemd/system/ceph-mgr@.service.d/cairn-upgrade.conf
    content: |
      # Written by cairn.hci for the time of an upgrade.
      [Unit]
      ConditionPathExists=!/usr/local/sbin/cairn-upgrade

base_sysctl_defaults:
  fs.aio-max-nr: 1048576  # one OSD on NVMe uses up to 64k contexts, each guest's disk some more
  kernel.pid_max: 4194304  # Ceph's threads: https://docs.ceph.com/en/reef/start/hardware-recommendations/
  kernel.panic: 10  # seconds from a kernel panic to the reboot, also of storage VMs
  # For live migrations. If an outgoing connection has taken its port, QEMU silently listens on IPv6 only.
  "net.ipv4.ip_local_reserved_ports": 49152-49215
  vm.swappiness: 10

__base_hosts: |
  {% for name, node in cairn_plan.addresses.items() %}
  {{ node.storage_ip }} {{ name }}
  {% endfor %}
__base_syslog: "{{ lookup('cairn.hci.checked', 'base_syslog', host=inventory_hostname if inventory_hostname in groups['nodes'] else groups['nodes'] | first) }}"
__base_kernel: "{{ cairn_plan.nodes[inventory_hostname].kernel }}"
