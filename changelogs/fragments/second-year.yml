---
minor_changes:
  - >-
    status.yml - Says why a node doesn't answer, and reports full disks, certificates that expire, paused VMs, maintenance modes, and VMs
    that were moved or banned by hand. The handbook has an index by symptom.
  - preflight - Refuses a node with no more than 5 % of its system disk left.
bugfixes:
  - preflight - A node with a full file system is no longer reported as having no Python, or as not answering.
  - verify - Fails while Pacemaker or a node is in maintenance mode, in which no VM is restarted.
  - vm, vm_power - Wait as long as Pacemaker makes progress with starting or stopping many VMs.
