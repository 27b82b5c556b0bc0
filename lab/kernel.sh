#!/bin/sh
# Gives a node a kernel in /boot. libguestfs boots that to read single files from a backup, and a container has none.
ls /boot/vmlinuz-* || INITRD=No apt-get install -qq --no-install-recommends linux-image-cloud-amd64 > /dev/null
