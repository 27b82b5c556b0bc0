---
argument_specs:
  main:
    short_description: Restart virtual machines on other nodes when theirs fails
    description:
      - Sets up a Pacemaker cluster, which fences a lost node, and the service on each node that runs the VMs and restarts those of a lost one.
      - Set the variables on the group C(nodes). Those that describe one node (C(ha_bmc), C(ha_ups), C(ha_watchdog), C(ha_failure_domain), C(ha_witness),
        C(ha_node_id), C(ha_sleep)) can also be set on a host.
    options:
      ha_enabled:
        type: bool
        default: true
        description:
          - Whether VMs restart on another node when theirs is lost. With V(false), each VM stays on the node where it was placed.
          - VMs with C(vm_node) or C(vm_ha=false) always belong to one node.
      ha_fencing:
        type: bool
        default: true
        description:
          - Whether a lost node is fenced before its VMs start elsewhere. Each node needs at least one of O(ha_bmc), O(ha_watchdog) and
            O(ha_storage_fencing=alone) for that.
          - With V(false), the VMs of a node that is only cut off from the others may run twice, which destroys their data.
      ha_bmc:
        type: dict
        description: The management controller (BMC) that powers the node off. The password isn't part of the plan and is never logged.
        options:
          type:
            type: str
            choices: [ipmi, redfish]
            default: ipmi
            description: The protocol, IPMI 2.0 over LAN or Redfish over HTTPS.
          address:
            type: str
            required: true
            description: The address or hostname of the BMC.
          port:
            type: int
            description: The UDP port for V(ipmi) (default 623), or the TCP port for V(redfish) (default 443).
          user:
            type: str
            required: true
            description: A user who may power the node off and on.
          password:
            type: str
            required: true
            no_log: true
            description: The user's password.
          privilege:
            type: str
            choices: [operator, administrator]
            default: operator
            description: The privilege level that V(ipmi) asks for. Only some BMCs need V(administrator) to switch the power.
          verify:
            type: bool
            default: false
            description: Whether V(redfish) requires a certificate that the nodes trust. Otherwise, the first one is pinned.
          system:
            type: str
            version_added: 1.1.0
            description: The ID of the node's system below C(/redfish/v1/Systems). V(redfish) needs it if the BMC has several systems.
          timeout:
            type: int
            description:
              - Seconds that the BMC may take to power the node off. The default is 20.
              - With O(ha_storage_fencing=alone), VMs don't wait for that. With a watchdog, they wait at most as long as that would take.
                The BMC carries on meanwhile, and the node is powered on again in any case.
      ha_ups:
        type: list
        elements: dict
        description:
          - The UPSs that power the node. It keeps running as long as one of them lasts. Without this variable, nodes don't notice a power
            failure before they are off. An empty list stops monitoring.
          - VMs, the cluster and the nodes shut down when O(ha_ups_seconds) are left. C(docs/handbook/setup/ups.md) has an example for each kind of
            installation.
        options:
          name:
            type: str
            default: ups
            description: The name of the UPS in NUT (Network UPS Tools).
          server:
            type: str
            description:
              - The host whose NUT server knows the UPS, such as the node that has it on its USB port. The default is the node itself.
              - For a host that isn't in the group C(nodes), set C(user) and C(password), too.
          driver:
            type: str
            default: usbhid-ups
            description: NUT's driver for the UPS, such as V(snmp-ups) for one with a network card. Only used on the server of the UPS.
          port:
            type: str
            default: auto
            description: Where the driver finds the UPS. For V(snmp-ups), this is its address.
          options:
            type: dict
            no_log: true
            description: "Other settings of the driver, as in C(ups.conf), for example V({community: private}). A flag has the value V(true)."
          user:
            type: str
            description: The user of a NUT server that isn't a node.
          password:
            type: str
            no_log: true
            description: That user's password.
      ha_ups_seconds:
        type: int
        default: 300
        description:
          - Seconds for which the UPS must still last when the shutdown begins. VMs get all but the last minute.
          - A server that isn't a node decides itself when the battery is low.
      ha_watchdog:
        type: str
        default: auto
        description:
          - The device of the watchdog, such as V(/dev/watchdog0). It resets the node when that loses the others or its cluster software hangs.
          - V(auto) uses the node's first watchdog with O(ha_storage_fencing=with), and otherwise none. V(none) never uses one.
          - C(softdog) doesn't count, because it can't reset a node whose kernel hangs.
          - If the whole network is down for longer than O(ha_watchdog_timeout), for example while a switch restarts, all nodes with a
            watchdog are reset.
      ha_watchdog_timeout:
        type: int
        default: 5
        description:
          - Seconds until the watchdog resets a node that hangs. Its VMs start elsewhere after twice that time.
          - The watchdog gets at least 4 s more than O(ha_silence_seconds), so that it resets no node that only pauses.
      ha_storage_fencing:
        type: str
        choices: [with, alone]
        default: alone
        description:
          - A lost node is always cut off from the storage first, so that Ceph recovers at once and the node can't write any more.
          - V(alone) accepts this as the only fence if O(ha_bmc) is unset or doesn't answer. The node may still run. It keeps its VMs off the
            network, and ends them when it is back.
          - With V(with), no VM starts elsewhere before O(ha_bmc) or O(ha_watchdog) has switched the node off.
          - In a cluster without Ceph, that holds in any case, except for a witness. V(with) then only makes O(ha_watchdog=auto) use a watchdog.
      ha_silence_seconds:
        type: int
        default: 8
        version_added: 1.1.0
        description:
          - Seconds for which a node may be silent without losing its VMs, for example while a network card resets. Its OSDs are marked down
            meanwhile, so that the VMs of other nodes don't wait.
          - A node whose BMC says that it has no power is fenced at once. The VMs of any other lost node wait this long, and 2 s more.
          - With V(0), a node is fenced as soon as Corosync has lost it.
      ha_token_ms:
        type: int
        default: 1000
        description:
          - Milliseconds of silence after which a node is considered lost, in a cluster of up to three nodes. Each further full member adds 200.
          - Increase it for slow or overloaded nodes. When a node is lost, all disks then wait longer, by 2.2 times the increase.
      ha_remote_timeout:
        type: int
        default: 10
        description:
          - Seconds that a remote node may be silent on the storage network before it is fenced. If that network has no second switch,
            set more than the switch needs to restart. The VMs of a lost remote node wait this long, too.
          - It is at least what TCP needs to get over O(ha_silence_seconds), which is 14 s for 8 s.
      ha_start_timeout:
        type: int
        default: 120
        description:
          - Seconds in which a node must start the QEMU of a VM, from 60 to 300. Otherwise the start has failed. The guest's boot doesn't count.
          - A live migration waits as long for the QEMU of its target. Increase it for very slow nodes.
      ha_storage_timeout:
        type: int
        default: 1
        description:
          - Seconds in which Ceph's monitors must answer a node. A node without quorum doesn't join the others until they do.
          - Increase it, along with O(ha_token_ms), for very slow nodes. A node that has lost its storage then gives up its VMs that many times
            later, and one that is cut off needs up to 1.5 times this long to take its VMs off the network.
          - It also multiplies the time after which a frozen OSD, a hanging disk or a broken link is noticed.
      ha_members_max:
        type: int
        default: 16
        description:
          - The maximum number of full members, which vote. Further nodes (the last ones by name, or those added later) run VMs, too, but have
            no vote, as Pacemaker remote nodes. A full member stays one. New ones are spread over the failure domains.
          - A remote node needs O(ha_bmc) or O(ha_watchdog). Its loss is noticed after up to 5 s and O(ha_remote_timeout), whatever O(ha_token_ms) is.
      ha_spare:
        type: bool
        default: true
        description: Refuse VMs that couldn't all run after the loss of any one node, or of what O(ha_survive) says.
      ha_failure_domain:
        type: str
        description: The node's failure domain, such as its rack or room, for O(ha_survive) and C(vm_apart_by=domain). By default, each node is its own.
      ha_survive:
        type: str
        choices: [node, domain]
        default: node
        description:
          - Whether data and VMs survive the loss of one node, or of all nodes with the same O(ha_failure_domain).
          - With V(domain), Ceph keeps its copies in different domains, and no domain may have half of the monitors or votes.
          - Changing this makes Ceph move most of the data, while the VMs run. See C(docs/handbook/setup/rooms.md).
      ha_witness:
        type: bool
        default: false
        description:
          - Whether the node only has a vote and a monitor, and neither VMs nor OSDs. Such a small machine decides between two servers or two rooms.
          - See C(docs/handbook/setup/witness.md).
      ha_migration_network:
        type: str
        choices: [storage, management]
        default: storage
        description: The network for live migrations.
      ha_migrations:
        type: int
        default: 2
        description: The maximum number of concurrent live migrations per node.
      ha_migration_pause_ms:
        type: int
        default: 2000
        description:
          - The longest pause of a guest at the end of a live migration, in milliseconds.
          - A migration aims at 20, and raises that in steps only while the guest changes its memory faster than it is copied.
      ha_migration_streams:
        type: int
        default: 0
        description: The number of connections of a live migration. With 0, it follows the speed of the link. Debian 12 always uses one.
      ha_drain_restarts:
        type: bool
        default: false
        description: Whether a drain may shut down a VM whose live migration fails, and start it on another node. Otherwise, the drain stops.
      ha_balance:
        type: dict
        description: Lets the cluster do by itself what C(playbooks/balance.yml) does.
        options:
          hours:
            type: list
            elements: str
            description: When a balance may begin, written like O(ha_sleep), such as V(Sun 04:00-05:00). There is one in each of these windows.
          threshold:
            type: int
            description: The imbalance, in percentage points, above which the cluster balances itself at any hour. It must be more than the tolerance.
          hold_minutes:
            type: int
            default: 10
            description: For how long the imbalance must have been above the threshold.
          most:
            type: int
            description: The maximum number of migrations. By default, there is no limit.
          tolerance:
            type: int
            default: 5
            description: The imbalance that is left alone, in percentage points.
          measure_seconds:
            type: int
            default: 10
            description: For how long the load is measured.
      ha_sleep:
        type: list
        elements: str
        description:
          - The hours in which the node is emptied and switched off if the others can do without it, such as V(22:00-06:00) or
            V(Sat-Sun 00:00-24:00), in the nodes' local time. The days are those on which the hours begin.
          - The node needs O(ha_bmc), and must have neither OSDs nor a monitor.
      ha_node_id:
        type: int
        description: The node's ID in Corosync. The default is the smallest free one. A node keeps it for the life of the cluster.
