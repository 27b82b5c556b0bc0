---
first_folder: "{{ inventory | default('inventories/mine') | expanduser }}"
first_image_url: https://cloud.debian.org/images/cloud/trixie/latest/debian-13-genericcloud-amd64.qcow2
first_image: "{{ first_folder }}/{{ first_image_url | basename }}"
first_is_new: "{{ hostvars['localhost'].first_entered.new | default(false) }}"
first_cluster: "{{ hostvars['localhost'][(restore is defined) | ternary('first_restored', 'first_agreed')] }}"
first_passphrase: "{{ lookup('ansible.builtin.file', first_cluster.passphrase_file) }}"
# People may have removed servers from the proposal.
first_chosen: "{{ first_cluster.nodes | default(groups['first_servers']) | default([]) | list }}"

# Of one server.
first_name: "{{ first_cluster.nodes[inventory_hostname] }}"
first_fencing_file: "{{ first_cluster.folder }}/host_vars/{{ first_name }}/fencing.yml"
first_trouble: "{{ first_user.msg | default(first_tried.node.ha.bmc.error) | default('', true) | split | join(' ') | trim('.') }}"
first_watchdog: "{{ first_server.server.watchdogs | map(attribute='path') | first | default('') }}"
