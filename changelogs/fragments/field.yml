---
bugfixes:
  - adopt.yml - The proposed inventory names each option of Ceph that also applies to new disks, OSDs and pools, and the modules that the managers stop loading.
    The nodes get Ceph's defaults for ``rbd_default_features`` and ``rbd_blocklist_on_break_lock``. If you have adopted a cluster with other values, set the
    defaults in the section ``client`` of ``ceph_local_config``.
  - adopt.yml - A device class that Ceph would not detect becomes ``ceph_osd_class``, also ``ssd`` and ``hdd``. Links of Open vSwitch, InfiniBand and other
    kinds are named, and used for Ceph's networks.
  - bootstrap.yml, adopt.yml - An NVMe disk is named by the link with the number of its namespace, because the other link moves between namespaces.
  - bootstrap.yml - A network card below a macvlan or VXLAN no longer counts as unused.
  - vm/import.yml - Interfaces from OVF and libvirt keep the order of their slots. A guest of Xen whose clock is in a time zone gets ``vm_clock=localtime``.
  - vm/import.yml - Another chipset, graphics card, model of interface or number of sockets is named, as is an operating system that isn't recognised.
    The refusal of a file with a VM's settings, such as a ``.vmx``, says what to import instead.
  - preflight - A variable whose value is ``omit`` counts as not set, except for ``ansible_host``.
breaking_changes:
  - preflight - A comment that an INI file makes part of a value is refused; move it to a line of its own. So is a name for the user of a new VM that
    ``useradd`` would refuse.
