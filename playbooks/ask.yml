---
# Deprecated, with no date of removal: use playbooks/steps/ask.yml. This one only takes the cluster's lock with -e cluster_lock=true.
- name: Get the state of the nodes (deprecated name of cairn.hci.steps.ask)
  import_playbook: steps/ask.yml
  vars:
    cluster_lock: false
