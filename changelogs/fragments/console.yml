---
minor_changes:
  - manager - Console and command line show what a run ends with, such as the plan of ``balance.yml`` or the figures of ``report.yml``.
  - manager - Console, API and command line show sleeping nodes, witnesses and an external Ceph as such.
bugfixes:
  - manager - A form that is shown again, after a wrong answer or by "Run again", keeps its answers. It used to turn each "no" into "yes".
  - manager - The cluster's page opens even if a node with VMs has not answered since the manager started.
