#!/bin/sh
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
#
# libvirt's hook: a guest that is defined on this node gets its TPM from the cluster before it starts, and saves it when it has ended.

cat > /dev/null
grep -qs '<tpm ' "/etc/libvirt/qemu/$1.xml" || exit 0
case $2 in
    prepare | release) exec /usr/bin/python3 -I /usr/local/lib/cairn/bound_tpm.py "$1" "$2" ;;
    started | reconnect) systemctl --no-block start cairn-tpm.service ;;
esac
# libvirt would kill a running guest if this failed.
exit 0
