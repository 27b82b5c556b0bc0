---
breaking_changes:
  - AWX - Jobs check the host keys of the nodes, the manager and the storage VMs. Run ``awx.yml`` again, which pins them, and give your own job
    templates the new credential ``Host keys``. Until then, jobs refuse to run, unless the inventory sets ``ansible_host_key_checking`` for
    these hosts.
  - AWX - Jobs read the inventory's files, so that each variable has the same value as with ``ansible-playbook`` and in the console. Move hosts and
    variables that you have added in AWX's web interface to these files.
minor_changes:
  - AWX - After a change in the console or a push to the manager, jobs fetch the manager's inventory themselves. Nobody copies its files to AWX's project.
bugfixes:
  - The ``ssh`` commands that reach VMs in isolated networks and address pools use the user, key and arguments of the command line, as AWX passes them,
    and follow ``ansible_host_key_checking``.
  - Cancelling a job of AWX, or killing a run with all its processes, cancels its migrations and its drain within 20 s.
  - manager - A clone, an installed collection and AWX's project of the same commit no longer reinstall and restart the manager after each other, and
    a job of AWX no longer removes the SSH keys with which the first user clones the inventory.
  - The files on the nodes no longer depend on ``ansible_managed`` in a controller's ``ansible.cfg``.
  - An address such as ``192.168.010.020``, which the resolver reads as another one, is refused in ``ansible_host``, and for BMCs, vCenter, Xen pools, backups,
    and servers for time, mail, UPS and LDAP. Write it without leading zeros.
