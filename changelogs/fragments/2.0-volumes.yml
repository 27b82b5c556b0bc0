---
bugfixes:
  - >-
    rbd_image_info - Outside Ceph, a volume that is being rolled back or renamed was reported as missing. The module now fails and says so, as it
    does in Ceph.
  - trash.yml - In a cluster with Ceph, it only listed the local pools of one node.
