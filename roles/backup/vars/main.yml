---
# Units that each node needs: timers and sockets are started, services are started by them. Their files are in files/.
backup_timers: >-
  {{ backup_scheduled | ternary(['cairn-snapshots.timer'], [])
     + backup_wanted | ternary(['cairn-restore.socket'] + backup_jobs, []) }}
backup_services: >-
  {{ backup_scheduled | ternary(['cairn-snapshots.service'], [])
     + backup_wanted | ternary(['cairn-backup.service', 'cairn-restore.service', 'cairn-restore-fetch.service',
                                                   'cairn-restore-proof.service'], []) }}
# A witness is too small to copy disks or to boot backups.
backup_jobs: "{{ [] if lookup('cairn.hci.checked', 'ha_witness') else ['cairn-restore-fetch.timer', 'cairn-backup.timer', 'cairn-restore-proof.timer'] }}"
# Whether there is a repository. Somebody may have emptied the variable.
backup_wanted: "{{ lookup('cairn.hci.checked', 'backup_repository') is truthy }}"
# Whether a VM has vm_snapshots.
backup_scheduled: "{{ (cairn_plan.backup or {'vms': {}}).vms.values() | selectattr('snapshots') | length > 0 }}"

backup_digests: "{{ dict(cairn_node.files | zip(cairn_node.files.values() | map(attribute='digest'))) }}"
backup_digest_key: "{{ preflight_digest_key | default('') }}"

# As the manager gets it: other files in the directory of an inventory file are only taken if it mentions them.
# In a job of AWX, Ansible's own source is always called hosts.
backup_source: "{{ awx_inventory_source | default(ansible_inventory_sources | first) }}"
backup_parts: "{{ ['.'] if backup_source is directory else [backup_source | basename, 'group_vars', 'host_vars'] }}"
backup_inventory: "{{ lookup('cairn.hci.archive', inventory_dir, parts=backup_parts, for_git=true) }}"
backup_inventory_there: >-
  {{ inventory_dir is not string
     or backup_digests['/usr/local/lib/cairn/inventory.sha256'] | default('') == (backup_digest_key ~ backup_inventory.sha256) | hash('sha256') }}
# What it takes to open the repository, and whether this node has done so.
backup_trial:
  repository: "{{ lookup('cairn.hci.checked', 'backup_repository') }}"
  password: "{{ lookup('cairn.hci.checked', 'backup_password') }}"
  environment: "{{ lookup('cairn.hci.checked', 'backup_environment') }}"
  key: "{{ lookup('cairn.hci.checked', 'backup_ssh_key', default='') }}"
  certificate: "{{ lookup('cairn.hci.checked', 'backup_certificate', default='') }}"
  cache: "{{ lookup('cairn.hci.checked', 'backup_cache') }}"
backup_access: "{{ backup_trial.values() | list | to_json | hash('sha256') }}"
backup_opened: "{{ backup_digests['/etc/cairn/backup.opened'] | default('') == (backup_digest_key ~ backup_access) | hash('sha256') }}"
backup_ids: >-
  {{ ansible_play_hosts | map('extract', hostvars) | selectattr('_backup_opened.stdout', 'defined') | map(attribute='_backup_opened.stdout')
     | unique }}

backup_settings:
  pool: "{{ cairn_plan.vm_pool }}"
  nodes: "{{ cairn_plan.nodes | list }}"
  repository: "{{ lookup('cairn.hci.checked', 'backup_repository') or none }}"
  password: "{{ lookup('cairn.hci.checked', 'backup_password') }}"
  environment: "{{ lookup('cairn.hci.checked', 'backup_environment') }}"
  append_only: "{{ lookup('cairn.hci.checked', 'backup_append_only') }}"
  replaces: "{{ lookup('cairn.hci.checked', 'backup_replaces') }}"
  window: "{{ lookup('cairn.hci.checked', 'backup_window') }}"
  rate: "{{ lookup('cairn.hci.checked', 'backup_rate') }}"
  check_days: "{{ lookup('cairn.hci.checked', 'backup_check_days') }}"
  cache: "{{ lookup('cairn.hci.checked', 'backup_cache') or none }}"
  memory: "{{ cairn_plan.backup.memory }}"
  vms: "{{ cairn_plan.backup.vms | cairn.hci.with_user_data(hostvars) }}"

# Between apostrophes, Ansible takes it for a backslash and an n.
backup_newline: "\n"

backup_command_files:
  - {path: /usr/local/sbin/cairn-backup, mode: "0755", content: "{{ 'programs.agent.cairn_backup' | cairn.hci.launcher }}"}
  - {path: /usr/local/share/man/man8/cairn-backup.8, content: "{{ lookup('ansible.builtin.file', 'cairn-backup.8', rstrip=false) }}"}
backup_files: >-
  {{ [{'path': '/etc/cairn/backup.json', 'secret': backup_settings | to_json(sort_keys=true) ~ backup_newline}]
     + backup_secret_files + backup_unit_files }}
backup_secret_files: >-
  {{ [{'path': '/etc/cairn/backup.key', 'secret': lookup('cairn.hci.checked', 'backup_ssh_key', default='') | trim ~ backup_newline},
      {'path': '/etc/cairn/backup.pem', 'secret': lookup('cairn.hci.checked', 'backup_certificate', default='') | trim ~ backup_newline}]
     | rejectattr('secret', 'equalto', backup_newline) }}
backup_unit_files: >-
  {% set files = [] %}{% for name in backup_timers + backup_services %}{{
    files.append({'path': '/etc/systemd/system/' ~ name, 'content': lookup('ansible.builtin.file', name, rstrip=false)}) }}{% endfor %}{{ files }}
backup_units_are_due: >-
  {{ _backup_files.files | selectattr('changed') | map(attribute='path') | select('match', '/etc/systemd/') | length > 0
     or not backup_timers | map('extract', cairn_node.services, 'ready') is all }}
# Those of an inventory that once declared more.
backup_unwanted: >-
  {{ cairn_node.files | select('match', '/etc/systemd/system/cairn-(backup|snapshots|restore)[^/]*$') | map('basename')
     | difference(backup_timers + backup_services) }}
