---
# Only for the lab: a machine that the cluster doesn't know.
nodes:
  hosts:
    spare: {ansible_host: 10.87.0.14, lab_empty: bios, lab_medium: manager}
