DOCUMENTATION:
  name: with_user_data
  short_description: Add the user data of the inventory to parts of the plan
  version_added: 1.0.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Adds C(vm_user_data) of each VM to its seed. This data may contain passwords, so it is not part of the plan, which is displayed and cached.
    - Also adds C(vm_user_data) and C(vm_answer_files) to the variables of VMs, for their backups and for the second cluster.
  positional: hostvars
  options:
    _input:
      description: A list of seeds in the format of M(cairn.hci.cloud_init_seed), or a dictionary with the variables of each VM.
      type: raw
      required: true
    hostvars:
      description: Variables of all hosts.
      type: dict
      required: true

EXAMPLES: |
  - name: Create the seeds
    cairn.hci.cloud_init_seed:
      seeds: "{{ cairn_plan.seeds | cairn.hci.with_user_data(hostvars) }}"

RETURN:
  _value:
    description: The same with the user data.
    type: raw
