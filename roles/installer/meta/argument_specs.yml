---
argument_specs:
  main:
    short_description: Install Debian on servers that run the installer from memory
    description:
      - Copies the system of C(make installer) to the node's disks, and reboots into it. A node that runs from a disk is left alone.
      - Run the role C(preflight) before it, and again afterwards. No disk is written unless those of all nodes are fit.
    options:
      installer_disks:
        type: list
        elements: str
        default: []
        description:
          - The disk for the node's system, or two for a mirror, by their paths in C(/dev/disk/by-id).
          - They must not match C(ceph_osd_devices) or C(ceph_osd_db_devices).
      installer_wipe:
        type: list
        elements: str
        default: []
        description:
          - Contents of these disks that may be erased, such as V(ata-Samsung_S4X2@3f2a91c07d5e). A disk that is not empty is refused, and the
            error message contains the value to enter here.
          - An entry is only valid for what is on the disk now, so you can leave it here. It never erases newer data.
      installer_reboot_timeout:
        type: int
        default: 1200
        description: Seconds that a node may take to boot from its disk.
