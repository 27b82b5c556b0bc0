---
DOCUMENTATION:
  name: proxy_command
  short_description: Reach hosts behind the nodes with SSH
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Returns the argument of C(ssh) with which a host is reached through a node. If a node is down, the next one is tried.
    - The plugin P(cairn.hci.isolated_vms#vars) sets it for all virtual machines that need it.
  positional: nodes
  options:
    _input:
      description: The variables of all hosts.
      type: dict
      required: true
    nodes:
      description: Names of the nodes. The first three are used.
      type: list
      elements: str
      required: true

EXAMPLES: |
  - name: Wait for a VM in an isolated network
    ansible.builtin.wait_for_connection:
    vars:
      ansible_ssh_common_args: "{{ hostvars | cairn.hci.proxy_command(groups['nodes']) }}"

RETURN:
  _value:
    description: The argument, for C(ansible_ssh_common_args) or similar variables.
    type: str
