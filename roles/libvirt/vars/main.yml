---
libvirt_tls_pair: "{{ _libvirt_tls.certificates | selectattr('name', 'equalto', inventory_hostname) | first }}"

libvirt_files:
  - path: /etc/libvirt/libvirtd.conf
    content: "{{ lookup('ansible.builtin.template', 'libvirtd.conf.j2') }}"
  - path: /etc/libvirt/qemu.conf
    content: "{{ lookup('ansible.builtin.template', 'qemu.conf.j2') }}"
  - path: /etc/default/libvirt-guests
    content: "{{ lookup('ansible.builtin.template', 'libvirt-guests.j2') }}"
  - path: /etc/systemd/system/libvirtd.service.d/cairn.conf
    content: "{{ lookup('ansible.builtin.template', 'libvirtd.service.j2') }}"
  - path: /etc/systemd/system/libvirt-guests.service.d/cairn.conf
    content: "{{ lookup('ansible.builtin.template', 'libvirt-guests.service.j2') }}"
  - path: /etc/systemd/system/cairn-guests.service
    content: "{{ lookup('ansible.builtin.template', 'cairn-guests.service.j2') }}"
  - path: /usr/local/lib/cairn/guests.py
    content: "{{ 'programs.agent.guests' | cairn.hci.launcher }}"
  - path: /etc/tmpfiles.d/cairn-guests.conf
    content: "{{ lookup('ansible.builtin.file', 'tmpfiles.conf') }}\n"
libvirt_ceph_files:
  - path: /etc/ceph/ceph.{{ cairn_guest_client }}.keyring
    secret: "[{{ cairn_guest_client }}]\n\tkey = {{ libvirt_key_value }}\n"

# Here, because every node has libvirt, with or without Pacemaker. The manager, which has its own command, is never a node.
libvirt_command_files:
  - {path: /usr/local/lib/cairn/command.json, content: "{{ libvirt_command_settings | to_json(sort_keys=true) }}\n"}
  - {path: /usr/local/bin/cairn, content: "{{ 'programs.command_line.main' | cairn.hci.launcher(flags='BI') }}", mode: "0755"}
libvirt_settle_files:
  - {path: /usr/local/sbin/cairn-settle, content: "{{ 'programs.agent.settle' | cairn.hci.launcher(flags='BI') }}", mode: "0755"}
  - {path: /etc/systemd/system/cairn-settle.service, content: "{{ lookup('ansible.builtin.file', 'cairn-settle.service', rstrip=false) }}"}
  - {path: /etc/systemd/system/cairn-settle.timer, content: "{{ lookup('ansible.builtin.file', 'cairn-settle.timer', rstrip=false) }}"}
libvirt_trash_expires: "{{ lookup('cairn.hci.checked', 'libvirt_trash_days') > 0 }}"
libvirt_trash_files:
  - {path: /etc/systemd/system/cairn-trash.service, content: "{{ lookup('ansible.builtin.template', 'cairn-trash.service.j2') }}"}
  - {path: /etc/systemd/system/cairn-trash.timer, content: "{{ lookup('ansible.builtin.file', 'cairn-trash.timer', rstrip=false) }}"}
libvirt_command_settings:
  nodes: "{{ cairn_plan.addresses | sort }}"
  monitors: "{{ cairn_plan.monitors | map(attribute='name') | sort }}"
  storage_vms: "{{ dict(cairn_plan.storage_vms | zip(cairn_plan.storage_vms.values() | map(attribute='node'))) }}"

# The profile of each guest includes this file. Debian 12 has only one, which may have the administrator's rules, too.
libvirt_apparmor_additions:
  "12": /etc/apparmor.d/local/abstractions/libvirt-qemu
  "13": /etc/apparmor.d/abstractions/libvirt-qemu.d/cairn

# The paths are documented in https://libvirt.org/kbase/tlscerts.html and https://www.qemu.org/docs/master/system/tls.html
libvirt_certificate_files:
  - {path: /etc/pki/CA/cacert.pem, content: "{{ libvirt_tls_pair.authority | default('') }}"}
  - {path: /etc/pki/libvirt/servercert.pem, content: "{{ libvirt_tls_pair.certificate | default('') }}"}
  - {path: /etc/pki/libvirt/clientcert.pem, content: "{{ libvirt_tls_pair.certificate | default('') }}"}
  - {path: /etc/pki/libvirt/private/serverkey.pem, secret: "{{ libvirt_tls_pair.key | default('') }}"}
  - {path: /etc/pki/libvirt/private/clientkey.pem, secret: "{{ libvirt_tls_pair.key | default('') }}"}
  - {path: /etc/pki/qemu/ca-cert.pem, content: "{{ libvirt_tls_pair.authority | default('') }}"}
  - {path: /etc/pki/qemu/server-cert.pem, content: "{{ libvirt_tls_pair.certificate | default('') }}"}
  - {path: /etc/pki/qemu/client-cert.pem, content: "{{ libvirt_tls_pair.certificate | default('') }}"}
  # The public group of RFC 7919. Without it, QEMU searches for primes before it receives a migration.
  - {path: /etc/pki/qemu/dh-params.pem, content: "{{ lookup('ansible.builtin.file', 'ffdhe2048.pem', rstrip=false) }}"}
  - path: /etc/pki/qemu/server-key.pem
    secret: "{{ libvirt_tls_pair.key | default('') }}"
    group: libvirt-qemu
    mode: "0640"
  - path: /etc/pki/qemu/client-key.pem
    secret: "{{ libvirt_tls_pair.key | default('') }}"
    group: libvirt-qemu
    mode: "0640"

# On bare nodes, check mode has no key yet.
libvirt_key_value: >-
  {{ cairn_external_keys[cairn_guest_client] if cairn_external
     else (_libvirt_key.ceph_keys | first | default({})).secret | default(ansible_check_mode | ternary('to be made' | b64encode, '')) }}
