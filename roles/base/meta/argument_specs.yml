---
argument_specs:
  main:
    short_description: Install packages, and set the time and kernel options of a node
    description:
      - Installs all packages that the roles need, in one transaction, and configures the clock and the kernel.
    options:
      base_packages:
        type: list
        elements: str
        default: []
        description: Additional Debian packages to install. They are never removed.
      base_ssh_keys:
        type: list
        elements: str
        default: []
        description:
          - Public SSH keys that may log in as root. One that leaves the list is removed. Other keys of root's stay.
          - They also open the manager and the storage VMs, unless those have C(vm_ssh_keys).
      base_timezone:
        type: str
        description: The time zone, such as C(Europe/Berlin). If unset, it isn't changed.
      base_ntp_servers:
        type: list
        elements: str
        default: []
        description:
          - Names or addresses of time servers, in addition to those that Debian configures.
          - If no time server can be reached, the nodes follow the clock of one node, so that Ceph's monitors agree on the time.
          - The nodes serve the time to each other and to Ceph's network, on UDP port 123.
      base_syslog:
        type: dict
        version_added: 2.0.0
        description:
          - A syslog server to which the nodes send their journals over TLS. The manager sends its journal, with the audit log, where the first node does.
          - While the server can't be reached, up to 256 MiB of lines wait on each machine's disk.
        options:
          server:
            type: str
            required: true
            description: Its name or IP address.
          port:
            type: int
            default: 6514
            description: Its TCP port.
          name:
            type: str
            description: The name that its certificate must have. The default is C(server), which then can't be an IP address.
          authority:
            type: str
            description: The certificate of the authority that has signed the server's, as PEM text. By default, Debian's public authorities count.
      base_sysctl:
        type: dict
        default: {}
        description: Sysctl settings, such as C(vm.overcommit_memory), in addition to those that cairn.hci needs.
      base_kernel_options:
        type: list
        elements: str
        default: []
        description:
          - Options for the kernel command line, such as C(intel_iommu=on). They are added to the GRUB configuration.
          - They take effect after a reboot. See O(base_reboot).
      base_reboot:
        type: str
        choices: [never, allowed]
        default: never
        description:
          - Whether a run may reboot nodes to apply O(base_kernel_options). With V(never), it only reports which nodes must be rebooted.
          - Nodes are rebooted one at a time, and only if they run no VM and aren't part of a running cluster. For the others, use
            C(playbooks/rolling_reboot.yml).
