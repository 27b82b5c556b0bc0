---
- name: Mount the pools on NFS
  cairn.hci.step:
    nfs_pool:
      pools: "{{ pools_wanted | cairn.hci.named }}"
      cluster: "{{ cairn_plan.fsid }}"
      claim: "{{ pools_creator }}"
      exclusive: true
