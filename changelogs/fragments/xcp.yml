---
minor_changes:
  - The playbook ``xcp`` gives a pool of XCP-ng 8.3 a shared storage repository from its own disks, with Ceph in a storage VM on each host. It has only met
    a stand-in of XAPI. For it, ``requirements.txt`` has ``XenAPI`` and ``pycdlib``.
  - libvirt - With ``libvirt_guests=false``, a cluster only serves storage. VMs are refused, and the console offers nothing for them.
