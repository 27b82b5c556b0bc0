---
argument_specs:
  main:
    short_description: Validate the inventory, check the nodes and plan the changes
    description:
      - Changes nothing. Reports all problems at once, a sentence each, before anything is changed.
      - Sets the facts C(cairn_node) (the state of the node) and C(cairn_plan) (what the other roles do).
    options:
      preflight_all_roles:
        type: bool
        default: false
        description: >-
          Let C(site.yml) run all roles, instead of only those that have work. This takes longer, and should end with the same cluster. Pass it with C(-e)
          if a run leaves something unrepaired.
      preflight_allow_few_nodes:
        type: bool
        default: false
        description: Allow a cluster of one or two nodes. It doesn't survive the loss of a node.
      preflight_max_clock_skew:
        type: float
        default: 0.5
        description: The maximum difference between the nodes' clocks, in seconds. Ceph's monitors warn above 0.05 s, and respond late above 0.8 s.
      preflight_new_defaults:
        type: bool
        default: false
        description: >-
          Accept today's defaults for a cluster that cairn.hci 0.1 has set up. Without it, the first run stops where they would change fencing or Ceph,
          install a manager or start backups, and says how to keep each. Pass it once, with C(-e).
      preflight_quotas:
        type: dict
        default: {}
        version_added: 1.2.0
        description:
          - What the VMs of a group or of a tenant may take together, by the name of that group or user. Set it for the group C(nodes).
          - Only new VMs and growth are refused, never what exists. Each value has the options of the entry point C(preflight_quotas).
  preflight_quotas:
    short_description: One quota of preflight_quotas
    description: The limits of a group or a tenant. What it leaves out is unlimited. Stopped VMs count, too.
    version_added: 1.2.0
    options:
      vms:
        type: int
        description: The number of VMs.
      cpus:
        type: int
        description: The sum of their C(vm_vcpus).
      memory:
        type: str
        description: The sum of their C(vm_memory), with a unit.
      disks:
        type: dict
        description: "The sum of the sizes of their disks in each pool, such as C({vms: 2TiB, fast: 200GiB}). With V(0), a pool takes no disk."
