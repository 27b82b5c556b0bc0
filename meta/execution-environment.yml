---
# What an execution environment (AWX, ansible-builder) adds for this collection. Only the nodes need the bindings of libvirt and Ceph, and
# the roles install them there.
version: 3
dependencies:
  python: meta/ee-requirements.txt
