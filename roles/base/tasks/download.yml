---
# Included by playbooks/upgrade.yml, like upgrade.yml and upgraded.yml.
- name: Check and download Debian 13
  cairn.hci.step:
    debian_release:
      name: trixie
      add: "{{ lookup('cairn.hci.node_option', 'release_packages').trixie if inventory_hostname in groups['nodes'] else base_osd_release_packages.trixie }}"
      keep: >-
        {{ base_required_packages + base_ha_packages + base_backup_packages + base_mirror_packages + base_monitoring_packages
           + base_etcd_packages + ['linux-image-amd64', 'openssh-server', 'sbd'] }}
      timeout: "{{ rolling_timeout | default(3600) | int(3600) }}"
  register: base_download
