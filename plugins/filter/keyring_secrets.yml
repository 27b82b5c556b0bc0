---
DOCUMENTATION:
  name: keyring_secrets
  short_description: Read the keys in a keyring of Ceph
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Finds the key of each client in the output of C(ceph auth get), or of several such commands.
  options:
    _input:
      description: Text of the keyring.
      type: str
      required: true

EXAMPLES: |
  - name: Show the clients in a keyring
    ansible.builtin.debug:
      msg: "{{ ceph_external.keyring | cairn.hci.keyring_secrets | list }}"

RETURN:
  _value:
    description: The keys, by name of the client.
    type: dict
