---
# Everything is in Debian 13. pacemaker-cli-utils has crm_simulate, which shows what would happen if a node were lost.
manager_packages:
  - ansible-core
  - git
  - libjs-htmx
  - libjs-xterm
  - nftables
  - novnc
  - pacemaker-cli-utils
  - python3-ansible-runner
  - python3-apt
  - python3-authlib
  - python3-cryptography
  - python3-fastapi
  - python3-httpx
  - python3-itsdangerous
  - python3-jinja2
  - python3-netaddr
  - python3-passlib
  - python3-pydantic
  - python3-python-multipart
  - python3-rich
  - python3-segno
  - python3-sse-starlette
  - python3-typer
  - python3-uvicorn
  - python3-websockets
  - python3-xxhash
  - python3-zstandard
manager_directory: "{{ lookup('cairn.hci.checked', 'manager_ldap') or {} }}"
manager_order: "{{ lookup('cairn.hci.checked', 'manager_acme') or {} }}"
# Only for those who use them.
manager_optional_packages: >-
  {{ (['python3-ldap', 'ca-certificates'] if manager_directory else []) + (['certbot'] if manager_order else [])
     + (['python3-certbot-dns-' ~ manager_order.dns] if manager_order.dns is defined else [])
     + (['ca-certificates', 'rsyslog', 'rsyslog-openssl'] if lookup('cairn.hci.checked', 'base_syslog', host=groups['nodes'] | first) else []) }}

# With the playbook's own key, files that are right need no connection.
manager_digest_key: "{{ preflight_digest_key | default('manager') }}"

manager_collections: /usr/share/ansible/collections
manager_collection: "{{ manager_collections }}/ansible_collections/cairn/hci"
manager_collection_parts: [CHANGELOG.md, README.md, docs, manager, meta, playbooks, plugins, roles]
# Controllers differ in these, and would reinstall the manager after each other: what builds the docs, and what tests, pip and editors leave.
manager_collection_others: [docs/*.py, docs/results/*, manager/build/*, "*.egg-info/*", "*.pyc", "*.retry", "*.orig", "*.rej", "*.bak", "*~", "*#"]
manager_archive: "{{ lookup('cairn.hci.archive', role_path ~ '/../..', parts=manager_collection_parts, without=manager_collection_others) }}"
manager_digests: "{{ dict(cairn_node.files | zip(cairn_node.files.values() | map(attribute='digest'))) }}"

# The manager logs in as root to nodes, storage VMs and itself. Its key isn't bound to its address (from=), because it would lock itself out
# when that changes.
manager_login: cairn-manager@{{ inventory_hostname }}
manager_old_key: "{{ cairn_node.ssh.manager_keys | select('search', manager_login | regex_escape ~ '$') | first | default('') }}"
manager_has_key: "{{ manager_digests['/var/lib/cairn/.ssh/manager.pub'] | default('') == (manager_digest_key ~ manager_old_key ~ '\n') | hash('sha256') }}"
# An age of 0 also renews a key from the future, as after a clock was set back.
manager_renews: "{{ _manager_aged.matched is defined and (_manager_aged.matched > 0 or manager_renew_age | int == 0) }}"
manager_key_line: "{{ _manager_user.ssh_public_key | default(manager_old_key) }}"
manager_reached: >-
  {{ ([inventory_hostname] + cairn_plan.nodes | list + groups['storage_vms'] | default([])) | map('extract', hostvars)
     | selectattr('ansible_facts.cairn_node', 'defined') }}
manager_closed: >-
  {{ manager_reached | rejectattr('ansible_facts.cairn_node.ssh.manager_keys', 'contains', manager_key_line) | map(attribute='inventory_hostname') }}

# The role libvirt has just issued it with those of the nodes, or site.yml has found it unchanged, unless --tags left that role out.
manager_speaker: "{{ hostvars[cairn_plan.speaker] }}"
manager_tls: >-
  {{ ((manager_speaker._libvirt_tls | default(manager_speaker._site_speaker.shared._libvirt_tls)).certificates | default([])
      + _manager_tls.certificates | default([])) | selectattr('name', 'equalto', inventory_hostname) | first | default({}) }}
# With the authority's own certificate, because programs ask for it when they first connect. While it is being replaced, there are others.
manager_chain: "{{ manager_tls.certificate | default('') ~ manager_tls.authority | default('') | regex_search('(?s)^.*?END CERTIFICATE-----\n') }}"

manager_has_users: "{{ lookup('cairn.hci.checked', 'manager_users') | length > 0 or lookup('cairn.hci.checked', 'manager_oidc') is truthy }}"
# Only users who see everything may clone the inventory. The first user has the keys of whoever runs this.
manager_git_users: >-
  {{ lookup('cairn.hci.checked', 'manager_users') | selectattr('ssh_keys') | rejectattr('vms', 'defined') if manager_has_users
     else [{'name': 'admin', 'role': 'change', 'ssh_keys': cairn_plan.ssh_keys}] }}
manager_url: https://{{ ansible_host | default(inventory_hostname) }}{{ (':' ~ lookup('cairn.hci.checked', 'manager_port')) | regex_replace('^:443$', '') }}
manager_login_hint: >-
  {{ '' if manager_has_users else ', user admin, password ' ~ _manager_password.stdout if _manager_password is defined
     else ', user admin, password in /etc/cairn/first-password on ' ~ inventory_hostname }}
manager_first_user: {name: admin, role: change, password: "{{ _manager_hash.stdout | default('') }}"}

# A run of the manager itself has its inventory anyway.
manager_compares: "{{ _manager_is_here is not defined and inventory_dir is string }}"
# A job of AWX runs with a script that prints what AWX has imported. The files are in its project.
manager_source: "{{ awx_inventory_source | default(inventory_dir ~ '/hosts' if awx_job_id is defined else ansible_inventory_sources | first) }}"
manager_person: "{{ awx_user_name | default('AWX', true) if awx_job_id is defined else lookup('ansible.builtin.env', 'USER') or 'somebody' }}"
# Other files in the directory of an inventory file are only taken if it mentions them.
manager_parts: "{{ ['.'] if manager_source is directory else [manager_source | basename, 'group_vars', 'host_vars'] }}"
manager_incoming: /var/lib/cairn/incoming.tar
manager_inventory: "{{ lookup('cairn.hci.archive', inventory_dir, parts=manager_parts, for_git=true) }}"
# Without these files, the manager would run with a part of the inventory.
manager_lacking: >-
  {{ manager_inventory.left_out | select('match', '(.*/)?(group|host)_vars/(.*/)?([^./]+|.*[.](ya?ml|json))$')
     | union(manager_inventory.left_out | select('match', manager_source_pattern)) | sort }}
manager_source_pattern: "{{ '(.*/)?(hosts|.*[.](ya?ml|json|ini))$' if manager_source is directory else manager_source | basename | regex_escape ~ '$' }}"
# The latest commit, and what made it. The manager follows the runs of people until somebody changes its inventory in another way.
manager_last: "{{ _manager_last.stdout | default('') }}"
manager_is_ahead: "{{ manager_compares and manager_last | length > 0 and 'run of site.yml' not in manager_last }}"
# This role also runs after a node has become unreachable, and in rotate_secrets.yml.
manager_unverified: "{{ groups['nodes'] | map('extract', hostvars) | rejectattr('_verify_domains', 'defined') | length }}"
manager_applied: "{{ 'all' in ansible_run_tags and not ansible_skip_tags and ansible_limit is undefined and manager_unverified == 0 }}"
manager_listed: "{{ dict(_manager_listed.stdout_lines | map('split', '\t')) }}"
# With the files that were pushed to the manager, although the inventory doesn't mention them.
manager_pushed: "{{ lookup('cairn.hci.archive', inventory_dir, parts=manager_listed | list, for_git=true).files }}"
manager_ours: "{{ manager_inventory.files | combine(manager_pushed | dict2items | selectattr('key', 'in', manager_listed) | items2dict) }}"
manager_differences: >-
  {{ manager_ours | dict2items | symmetric_difference(manager_listed | dict2items) | map(attribute='key') | unique
     | reject('match', '(.*/)?[.]') | sort }}
# A job of AWX has taken the manager's files when it began, so they only differ after a change since then.
manager_commit_is_here: >-
  {{ manager_ignored | default(false) | bool
     or awx_job_id is not defined and lookup('ansible.builtin.pipe', 'git -C ' ~ inventory_dir | quote ~ ' merge-base --is-ancestor '
     ~ manager_last.split() | first ~ ' HEAD 2>/dev/null && echo yes || true') == 'yes' }}

# The service reads these when it starts.
manager_files:
  - path: /etc/cairn/collection
    content: "{{ manager_archive.sha256 }}"
  - path: /etc/cairn/manager.json
    content: "{{ lookup('ansible.builtin.template', 'manager.json.j2') }}"
  - path: /etc/cairn/certificate.pem
    content: "{{ lookup('cairn.hci.checked', 'manager_certificate') or manager_chain }}"
  - path: /etc/cairn/key.pem
    secret: "{{ lookup('cairn.hci.checked', 'manager_key') or manager_tls.key | default('') }}"
    group: cairn
    mode: "0640"
  - path: /etc/systemd/system/cairn-manager.service
    content: "{{ lookup('ansible.builtin.template', 'cairn-manager.service.j2') }}"
manager_acme_file: >-
  {{ [{'path': '/etc/cairn/acme.json', 'secret': manager_order | to_json(sort_keys=true), 'group': 'cairn', 'mode': '0640'}] if manager_order
     else [{'path': '/etc/cairn/acme.json', 'state': 'absent'}] }}

# It reads these when it needs them.
manager_access_files:
  - path: /etc/cairn/connection.yml
    content: "{{ lookup('ansible.builtin.template', 'connection.yml.j2') }}"
  - path: /etc/cairn/known_hosts
    content: "{{ lookup('ansible.builtin.template', 'known_hosts.j2') }}"
  - path: /etc/cairn/nodes
    content: |
      {% for name in cairn_plan.nodes %}
      {{ hostvars[name].ansible_host | default(name) }}
      {% endfor %}
  - path: /etc/cairn/hooks/pre-receive
    content: "#!/bin/sh\nexec /usr/bin/python3 -P -m cairn.server.inventory.receive\n"
    mode: "0755"
  - path: /etc/cairn/hooks/post-receive
    content: "#!/bin/sh\nexec /usr/bin/python3 -P -m cairn.server.inventory.received\n"
    mode: "0755"
  - path: /etc/ssh/ssh_config.d/cairn.conf
    content: "{{ lookup('ansible.builtin.template', 'ssh.conf.j2') }}"
  - path: /etc/ssh/sshd_config.d/cairn.conf
    content: "{{ lookup('ansible.builtin.template', 'sshd.conf.j2') }}"
  - path: /usr/local/lib/cairn/git.sh
    content: "{{ lookup('ansible.builtin.template', 'git.sh.j2') }}"
    mode: "0755"
  - path: /usr/local/bin/cairn
    content: "{{ lookup('ansible.builtin.template', 'cairn.j2') }}"
    mode: "0755"
  - path: /usr/local/share/man/man1/cairn.1
    content: "{{ lookup('ansible.builtin.file', (role_path | realpath) ~ '/../../manager/cairn.1', rstrip=false) }}"

# AWX has nobody's keys, so it leaves those of the first user alone.
manager_git_file: "{{ [manager_git_keys] if manager_has_users or awx_job_id is not defined else [] }}"
manager_git_keys: {path: /etc/cairn/authorized_keys, content: "{{ lookup('ansible.builtin.template', 'authorized_keys.j2') }}"}
# VMs get the same keys from a run of the manager as from this one, unless this is AWX.
manager_people_file: "{{ [] if awx_job_id is defined else [manager_people_keys] }}"
manager_people_keys: {path: /var/lib/cairn/.ssh/id_people.pub, content: "{{ cairn_plan.ssh_keys | map('regex_replace', '$', '\n') | join }}"}
manager_users_file:
  - path: /etc/cairn/users.json
    secret: "{{ {'users': lookup('cairn.hci.checked', 'manager_users'), 'oidc': lookup('cairn.hci.checked', 'manager_oidc')} | to_json }}"
    group: cairn
    mode: "0640"
  - {path: /etc/cairn/first-password, state: absent}
# Not with the users, so that the first user stays while a directory is tried out.
manager_ldap_file: >-
  {{ [{'path': '/etc/cairn/ldap.json', 'secret': manager_directory | to_json(sort_keys=true), 'group': 'cairn', 'mode': '0640'}] if manager_directory
     else [{'path': '/etc/cairn/ldap.json', 'state': 'absent'}] }}
# Without the variable, the manager keeps the one that it has.
manager_vault_file: >-
  {{ [{'path': '/etc/cairn/vault-password', 'secret': lookup('cairn.hci.checked', 'manager_vault_password'), 'owner': 'cairn', 'mode': '0400'}]
     if lookup('cairn.hci.checked', 'manager_vault_password') else [] }}

manager_pxe_source: "{{ (role_path | realpath) ~ '/../../build/installer' }}"
manager_pxe_program: "{{ lookup('ansible.builtin.file', role_path ~ '/../installer/files/cairn_pxe.py', rstrip=false) }}"
manager_pxe_folder: /usr/local/share/cairn-installer
manager_pxe_unit: /etc/systemd/system/cairn-pxe.service
manager_pxe_members: >-
  {{ cairn_plan.nodes | map('extract', hostvars, ['ansible_facts', 'cairn_node', 'interfaces']) | flatten | selectattr('kind', 'equalto', 'ether')
     | map(attribute='permanent_mac') | select('match', '[0-9a-f:]{17}$') | sort }}
manager_pxe_link: >-
  {{ lookup('cairn.hci.checked', 'manager_pxe_interface')
     or cairn_node.routes | selectattr('to', 'equalto', 'default') | map(attribute='interface') | first
     | default(undef(hint='The manager has no default route; set manager_pxe_interface.')) }}
