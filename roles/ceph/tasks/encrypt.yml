---
# A connection keeps its mode. After a reset, Ceph connects again at once, and repeats the requests that had no answer.
- name: Reset the connections to the OSDs of this host
  ansible.builtin.command: ss --kill --tcp --numeric state established ( sport >= 6800 and sport <= 7568 and not src 127.0.0.1 )
  changed_when: true
  when: cairn_plan.ceph.encrypted and ceph_encrypted_mark not in cairn_node.files

- name: Note whether the connections are encrypted
  cairn.hci.config_file:
    files:
      - path: "{{ ceph_encrypted_mark }}"
        content: "# Written by cairn.hci: the unencrypted connections to the OSDs of this host have been reset.\n"
        state: "{{ cairn_plan.ceph.encrypted | ternary('present', 'absent') }}"
