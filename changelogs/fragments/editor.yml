---
minor_changes:
  - The manager adds and removes VMs in an INI inventory, and keeps a JSON inventory JSON.
  - A change in the manager warns if it replaces a template or an encrypted value.
  - The manager's API takes up to 1,000 edits and 32 levels of nesting in a request.
  - Many edits in one request no longer take quadratic time.
  - "``cairn --version`` and ``cairn-manager --version`` exist."
  - "``man cairn`` exists on the manager, and comes with the Python package."
  - "``man cairn-backup`` exists on the nodes."
  - "``cairn vm declare`` adds an imported or restored VM to the inventory. ``cairn vm stop`` and ``remove`` work for such a VM."
  - "``cairn vm remove`` has ``--delete-disks``."
  - "``cairn-manager`` says what to install if the server's packages are missing."
  - The manager's data has a format version. Data of a newer manager is refused.
bugfixes:
  - The manager refuses a push, an edit or a run if Ansible can read only a part of the inventory, with file and line.
  - The manager reads inventories with dates, binary data or NaN, and edits files that begin with a byte order mark.
  - The manager refuses an inventory file of more than 1 MiB, instead of working without it.
  - "``cairn vm add`` and ``cairn vm edit`` pass on ``0100``, MAC addresses of digits and dates as typed."
