---
bugfixes:
  - cairn - ``cairn run`` has ``--check``, ``--yes`` and ``--no-wait`` also with the newest typer, which pip installs.
  - cairn - On a laptop and on a node, a filter such as ``--node``, ``--vm`` or ``--who`` refuses a name that doesn't exist, instead of listing nothing.
  - cairn - Each no to a question, and the end of the input, exits with 3. The commands of ``cairn trash`` end when the next one sees their effect.
  - manager - The first VM of a group without ``hosts`` can be added, and is written beside the group's settings.
  - manager - VMs, images and networks that are added to an empty dictionary each get a line, so that their changes don't conflict in git.
  - manager - An edit that names a group which its VM is not in is refused. The group was ignored.
