---
minor_changes:
  - An installed collection says which lines your ``ansible.cfg`` lacks, and names playbooks as you call them, such as ``cairn.hci.status``.
  - "``requirements.txt`` installs the newest ansible-core that the controller's Python allows, and is part of the artifact."
  - The execution environment has ansible-core 2.22.
