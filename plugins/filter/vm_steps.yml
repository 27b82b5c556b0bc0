DOCUMENTATION:
  name: vm_steps
  short_description: The calls of one stage of the role vm
  version_added: 1.2.0
  author: The cairn.hci authors (!UNKNOWN)
  description:
    - Turns the plan into the steps that the module M(cairn.hci.vm_steps) makes. They have the user data of the VMs, so don't display them.
  positional: stage, node, hostvars
  options:
    _input: {description: The plan., type: dict, required: true}
    stage: {description: The stage., type: str, choices: [disks, local_disks, seeds, cluster, node, remove, local_remove], required: true}
    node: {description: The node that makes the calls., type: str, required: true}
    hostvars: {description: Variables of all hosts., type: dict, required: true}
    timeout: {description: Seconds that Ceph has to answer., type: int, default: 30}
    check_mode: {description: Whether the run only predicts., type: bool, default: false}
    spared: {description: The VMs to leave out., type: list, elements: str, default: []}
    only: {description: The only VMs that may change; all by default., type: list, elements: str}
    powered: {description: The only VMs that may be started or stopped; all by default., type: list, elements: str}
    restored: {description: What the stage V(disks) has returned of the module C(restored_vm)., type: list, elements: dict, default: []}

EXAMPLES: |
  - name: Prepare the disks and seeds
    cairn.hci.vm_steps:
      steps: "{{ cairn_plan | cairn.hci.vm_steps('disks', cairn_plan.speaker, hostvars) }}"

RETURN:
  _value:
    description: The steps.
    type: list
    elements: dict
