---
bugfixes:
  - import - A VM from vCenter keeps its VLAN after its switch was restored. It is refused if its host can't be read, and an unknown VLAN is named.
  - import - A system disk on IDE comes first from vCenter, too, and all imports from VMware say so if the boot disk is a guess.
  - import - Datastores with ``+``, ``&`` or brackets in their names can be read, and so can disks of a few MiB.
  - import - A ``.vmx`` may have remarks, empty values, a Korean encoding, the host's CD drive, or a TPM beside plain disks. A disk with sectors of
    4096 bytes is refused.
  - import - The size of a disk is rounded up to whole MiB, so that it fits into every kind of pool.
  - pools - Preflight checks a SAN's settings as the nodes do. It refuses a WWID that is cut off, and addresses such as ``192.168.010.020``, which
    would resolve to another one.
  - network - A route target may have an IPv4 address. An FRR without BGP is reported.
  - An NVMe disk that is only hot no longer counts as failing.
