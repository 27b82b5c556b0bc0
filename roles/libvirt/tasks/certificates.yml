---
- name: Issue the nodes' certificates
  cairn.hci.tls_certificate:
    certificates: "{{ cairn_plan.certificates }}"
    with_key: true
    replace: "{{ _libvirt_replace | default(omit) }}"
    replace_before: "{{ _libvirt_replace_before | default(omit) }}"
  delegate_to: "{{ cairn_plan.speaker }}"
  run_once: true
  no_log: true
  register: _libvirt_tls

- name: Install the certificates
  cairn.hci.config_file:
    files: "{{ libvirt_certificate_files | map('combine', {'unit': 'libvirtd.service'}) }}"
  # With pipelining, no key is written to a file on the controller.
  vars:
    ansible_pipelining: true
  notify: Reload the certificates
