---
DOCUMENTATION:
  name: import_source
  short_description: Find out where a VM to import is
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Splits a source, such as C(/srv/web9.ova), C(node1:/srv/web9.ova), C(https://example.com/web9.ova), C(libvirt://root@old1/web9),
      C(proxmox://root@pve1/100) or C(xcpng://root@xcp1/web9). Fails for anything else.
  positional: nodes
  options:
    _input:
      description: The source.
      type: str
      required: true
    nodes:
      description: The names of the nodes.
      type: list
      elements: str
      required: true

EXAMPLES: |
  - name: Show the host of a VM
    ansible.builtin.debug:
      msg: "{{ ('libvirt://root@old1/web9' | cairn.hci.import_source(groups['nodes'])).host }}"

RETURN:
  _value:
    description: Its C(kind) (C(controller), C(node), C(url), C(libvirt), C(proxmox) or C(xcpng)), C(host), and C(path) or C(name).
    type: dict
