---
argument_specs:
  main:
    short_description: Keep the records of a cluster without Ceph in etcd
    description:
      - Gives each node a certificate, and runs etcd on three or five of them, on the ports 2379 and 2380 of the storage network.
      - C(ceph_monitors) names these members; by default, they are chosen like Ceph's monitors. The role adds, replaces and removes members
        one at a time, so the store keeps its majority.
    options: {}
