---
# ansible-playbook playbooks/awx.yml -i inventories/mine/hosts -e @inventories/mine/awx.yml   (docs/handbook/setup/awx.md explains the variables)
- name: Fail if Ansible has read only a part of the inventory
  ansible.builtin.import_playbook: steps/read.yml

# Your own ssh checks these connections.
- name: Read the host keys that jobs will trust
  hosts: "{{ ['nodes', 'manager', 'storage_vms'] | select('in', groups) }}"
  gather_facts: false
  ignore_unreachable: true
  tasks:
    - name: Read the host keys # A new server may have no Python.
      ansible.builtin.raw: cat /etc/ssh/ssh_host_*_key.pub
      vars:
        ansible_become: false
      register: awx_read
      changed_when: false
      check_mode: false

- name: Set up AWX for this cluster
  hosts: localhost
  connection: local
  gather_facts: false
  vars_files: [vars/localhost.yml, vars/verbs.yml]
  vars:
    ansible_become: false
    awx_source: "{{ ansible_inventory_sources[0] | relpath(playbook_dir | dirname) }}"
    awx_cluster: "{{ awx_name | default(awx_source | dirname | basename) }}"
    awx_owner: "{{ awx_organization | default('Default') }}"
    awx_templates: "{{ verbs | cairn.hci.job_templates(awx_cluster) }}"
    awx_servers: "{{ groups['all'] | map('extract', hostvars) | selectattr('awx_read', 'defined') }}"
    awx_known_hosts: |
      {% for host in awx_servers %}
      {% for key in host.awx_read.stdout | default('') | regex_findall('(?m)^(?:ssh|ecdsa)-\\S+ \\S+') %}
      {{ host.inventory_hostname }} {{ key }}
      {% endfor %}
      {% endfor %}
    awx_inputs: "{{ awx_credentials | combine({'Host keys': {'known_hosts': awx_known_hosts}}) }}"
    awx_keys: "{{ awx_inputs | difference(['Container Registry', 'Source Control']) | map('regex_replace', '^', awx_cluster ~ ': ') }}"
    awx_mail: "{{ (awx_notification is defined) | ternary([awx_cluster ~ ': notification'], []) }}"
  tasks:
    - name: Find encrypted files
      ansible.builtin.find:
        paths: "{{ ansible_inventory_sources[0] | dirname }}"
        recurse: true
        size: -1m
        contains: ^\$ANSIBLE_VAULT
      register: awx_encrypted

    - name: Fail if AWX can't read the inventory
      ansible.builtin.assert:
        that: awx_unreadable | length == 0
        fail_msg: >-
          Nothing was changed: AWX reads the inventory without a vault password, and {{ awx_unreadable | join(', ') }} is encrypted as a whole.
          Encrypt only the values, or move the file out of group_vars and host_vars and look it up; see docs/handbook/setup/awx.md#secrets.
        quiet: true
      vars:
        awx_unreadable: "{{ awx_encrypted.files | map(attribute='path') | select('search', '/(group|host)_vars/') | map('relpath', playbook_dir | dirname) }}"

    - name: Name the servers whose host keys are unknown
      ansible.builtin.debug:
        msg: >-
          Jobs won't trust {{ awx_silent | join(', ') }}, which did not answer with a known host key. Log in there with ssh, and run this again.
      vars:
        awx_silent: "{{ awx_servers | selectattr('awx_read.unreachable', 'defined') | map(attribute='inventory_hostname') }}"
      when: awx_silent | length > 0
      failed_when: awx_known_hosts | trim | length == 0

    - name: Create the organization
      awx.awx.organization:
        name: "{{ awx_owner }}"

    - name: Create the type of credential for BMCs
      awx.awx.credential_type:
        name: BMC
        description: User and password for fencing, as the variables bmc_user and bmc_password
        kind: cloud
        inputs:
          fields:
            - {id: user, label: User, type: string}
            - {id: password, label: Password, type: string, secret: true}
          required: [user, password]
        injectors:
          extra_vars:
            bmc_user: "{% raw %}{{ user }}{% endraw %}"
            bmc_password: "{% raw %}{{ password }}{% endraw %}"

    - name: Create the type of credential for host keys
      awx.awx.credential_type:
        name: Host keys
        description: The SSH host keys of a cluster's servers, as the variable awx_host_keys
        kind: cloud
        inputs:
          fields:
            - {id: known_hosts, label: Known hosts, type: string, multiline: true}
          required: [known_hosts]
        injectors:
          extra_vars:
            awx_host_keys: "{% raw %}{{ known_hosts }}{% endraw %}"

    - name: Create the credentials
      awx.awx.credential:
        name: "{{ awx_cluster }}: {{ item }}"
        organization: "{{ awx_owner }}"
        credential_type: "{{ item }}"
        inputs: "{{ awx_inputs[item] }}"
        update_secrets: "{{ awx_update_secrets | default(false) | bool }}"
      loop: "{{ awx_inputs | list }}"

    - name: Create the execution environment
      awx.awx.execution_environment:
        name: "{{ awx_cluster }}"
        organization: "{{ awx_owner }}"
        image: "{{ awx_image }}"
        credential: "{{ ('Container Registry' in awx_credentials) | ternary(awx_cluster ~ ': Container Registry', omit) }}"

    - name: Create the project
      awx.awx.project:
        name: "{{ awx_cluster }}"
        organization: "{{ awx_owner }}"
        scm_type: git
        scm_url: "{{ awx_project }}"
        scm_branch: "{{ awx_branch | default('') }}"
        scm_update_on_launch: true
        # AWX only accepts a template for a playbook that it has seen in the project's last update.
        update_project: true
        credential: "{{ ('Source Control' in awx_credentials) | ternary(awx_cluster ~ ': Source Control', omit) }}"
        default_environment: "{{ awx_cluster }}"

    - name: Create the inventory
      awx.awx.inventory:
        name: "{{ awx_cluster }}"
        organization: "{{ awx_owner }}"

    - name: Read the inventory from the project before each job
      awx.awx.inventory_source:
        name: "{{ awx_cluster }}"
        organization: "{{ awx_owner }}"
        inventory: "{{ awx_cluster }}"
        source: scm
        source_project: "{{ awx_cluster }}"
        source_path: "{{ awx_source }}"
        execution_environment: "{{ awx_cluster }}"
        # AWX fails an import only if no file at all can be parsed. It passes these variables as the environment.
        source_vars: {ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED: "true"}
        overwrite: true
        overwrite_vars: true
        update_on_launch: true

    - name: Create the notification
      awx.awx.notification_template:
        name: "{{ awx_mail[0] }}"
        organization: "{{ awx_owner }}"
        notification_type: "{{ awx_notification.type }}"
        notification_configuration: "{{ awx_notification.configuration }}"
      when: awx_mail | length > 0

    - name: Create the job templates
      awx.awx.job_template:
        name: "{{ item.value.name }}"
        description: "{{ item.value.description }}"
        organization: "{{ awx_owner }}"
        project: "{{ awx_cluster }}"
        playbook: "{{ item.value.playbook }}"
        inventory: "{{ awx_cluster }}"
        execution_environment: "{{ awx_cluster }}"
        credentials: "{{ awx_keys }}"
        # In a job, the inventory is a file somewhere else, but its variables may look for files beside it.
        extra_vars:
          inventory_dir: /runner/project/{{ awx_source if ansible_inventory_sources[0] is directory else awx_source | dirname }}
          awx_inventory_source: /runner/project/{{ awx_source }}
        diff_mode: true
        ask_job_type_on_launch: "{{ item.value.can_check }}"
        job_slice_count: 1
        survey_enabled: "{{ item.value.survey | length > 0 }}"
        survey_spec: "{{ item.value.survey }}"
        notification_templates_error: "{{ awx_mail if item.key == 'verify' else [] }}"
      loop: "{{ awx_templates | dict2items }}"
      loop_control: {label: "{{ item.value.name }}"}

    - name: Compare the cluster with the inventory every night
      awx.awx.schedule:
        name: "{{ awx_cluster }}: every night"
        organization: "{{ awx_owner }}"
        unified_job_template: "{{ awx_templates.verify.name }}"
        rrule: "{{ awx_nightly | default('DTSTART:20260101T030000Z RRULE:FREQ=DAILY;INTERVAL=1') }}"

    - name: Create the workflow that asks before it applies the inventory
      awx.awx.workflow_job_template:
        name: "{{ awx_cluster }}: Check, approve, apply"
        organization: "{{ awx_owner }}"
        notification_templates_approvals: "{{ awx_mail }}"

    - name: Create the steps of the workflow, the last one first
      awx.awx.workflow_job_template_node:
        identifier: "{{ item.name }}"
        workflow_job_template: "{{ awx_cluster }}: Check, approve, apply"
        organization: "{{ awx_owner }}"
        lookup_organization: "{{ awx_owner }}"
        unified_job_template: "{{ item.runs | default(omit) }}"
        job_type: "{{ item.type | default(omit) }}"
        approval_node: "{{ item.asks | default(omit) }}"
        success_nodes: "{{ item.next | default(omit) }}"
      loop:
        - {name: apply, runs: "{{ awx_templates.site.name }}"}
        - {name: approve, asks: {name: "{{ awx_cluster }}: Apply these changes", timeout: 86400}}
        # The module can't link the approval that it creates.
        - {name: approve, next: [apply]}
        - {name: check, runs: "{{ awx_templates.site.name }}", type: check, next: [approve]}
      loop_control: {label: "{{ item.name }}"}

    - name: Create the teams
      awx.awx.team:
        name: "{{ awx_cluster }}: {{ item }}"
        organization: "{{ awx_owner }}"
      loop: [look, operate, change]

    - name: Let each team run what it may
      awx.awx.role:
        teams: "{{ item.teams | map('regex_replace', '^', awx_cluster ~ ': ') }}"
        role: execute
        job_templates: "{{ awx_templates.values() | selectattr('role', 'equalto', item.teams[0]) | map(attribute='name') }}"
      loop:
        - {teams: [look, operate, change]}
        - {teams: [operate, change]}
        - {teams: [change]}
      loop_control: {label: "{{ item.teams[0] }}"}

    - name: Let a team approve changes
      awx.awx.role:
        team: "{{ awx_cluster }}: change"
        role: "{{ item }}"
        workflows: ["{{ awx_cluster }}: Check, approve, apply"]
      loop: [execute, approval]
