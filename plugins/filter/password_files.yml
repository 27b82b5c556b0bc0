DOCUMENTATION:
  name: password_files
  short_description: Create scripts that print the passwords of BMCs
  version_added: 0.1.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Creates a script for each node with a password in C(ha_bmc), in the format of M(cairn.hci.config_file). Fence agents run these scripts.
  positional: nodes
  options:
    _input:
      description: Variables of all hosts.
      type: dict
      required: true
    nodes:
      description: Names of the nodes.
      type: list
      elements: str
      required: true

EXAMPLES: |
  - name: Write the password scripts
    cairn.hci.config_file:
      files: "{{ hostvars | cairn.hci.password_files(groups['nodes']) }}"

RETURN:
  _value:
    description: Files for M(cairn.hci.config_file).
    type: list
    elements: dict
