# Three nodes with isolated networks. Stand-ins take the places of the VMs, which are off.
lab:
  children: {nodes: {}, vms: {}}
  vars:
    lab_name: networks
    # Like Debian's own image.
    lab_environment: {LAB_GUEST_PACKAGES: netplan.io}
    ansible_ssh_private_key_file: "{{ inventory_dir }}/../../build/lab/id_ed25519"
    ansible_ssh_common_args: -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
    vm_images:
      tiny: {path: "{{ inventory_dir }}/../../build/lab/guest-tiny.img"}
      debian-13: {path: "{{ inventory_dir }}/../../build/lab/guest-debian-13-packages.qcow2"}
nodes:
  hosts:
    node1: {ansible_host: 10.97.0.11, ha_bmc: {address: 10.97.0.1, port: 6231, user: admin, password: Power-of-node1}}
    node2: {ansible_host: 10.97.0.12, ha_bmc: {address: 10.97.0.1, port: 6232, user: admin, password: Power-of-node2}}
    node3: {ansible_host: 10.97.0.13, ha_bmc: {address: 10.97.0.1, port: 6233, user: admin, password: Power-of-node3}}
  vars:
    ansible_user: root
    base_packages: [busybox, knot-dnsutils]
    network_bridges: {lan: {ports: [eno1]}}
    network_storage: {interface: eno2, cidr: 10.97.1.0/24}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_osd_memory: 1GiB
    network_isolated:
      blue: {cidr: [10.1.0.0/24, "fd00:1::/64"], router: main}
      green: {cidr: [10.2.0.0/24, "fd00:2::/64"], router: main}
      lonely: {cidr: 10.1.0.0/24}
      open: {cidr: [198.51.100.0/24, "2001:db8:1::/64"], router: plain}
    network_routers:
      main: {uplink: lan, address: [10.97.0.50, "fd97::50/64"], gateway: [10.97.0.1, "fd97::53"]}
      plain: {uplink: lan, address: [10.97.0.51, "fd97::51/64"], gateway: [10.97.0.1, "fd97::53"], nat: false}
    network_bgp: {asn: 65010, neighbors: [{address: 10.97.0.53, asn: 65000, password: Secret-of-BGP}]}
    network_security_groups:
      web: {allow: [tcp/80, icmp]}
      db: {allow: [{port: tcp/5432, from: web}]}
    network_balancers: {www: {address: 10.97.0.70, port: tcp/80, vms: [web1, web2]}}
    network_dns: {zone: vms.example.com, secondaries: [10.97.0.53]}
vms:
  hosts:
    web1: {vm_nics: [{network: blue, floating: 10.97.0.60, groups: [web]}]}
    web2: {vm_nics: [{network: blue, groups: [web]}]}
    db1: {vm_nics: [{network: green, groups: [db]}]}
    alone1: {vm_nics: [{network: lonely}]}
    open1: {vm_nics: [{network: open}]}
    lan1: {vm_nics: [{network: lan, address: 10.97.0.101, groups: [web]}]}
  vars: {vm_cpu_model: Nehalem, ansible_user: root, vm_power: stopped, vm_vcpus: 1, vm_memory: 128MiB, vm_disks: [{size: 1GiB}]}
