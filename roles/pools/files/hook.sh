#!/bin/sh
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
#
# libvirt's hook: a guest gets its volumes outside Ceph before it starts, and gives them up when it has ended.

case $2 in migrate | prepare | release) ;; *) exit 0 ;; esac
xml=$(cat)
case $xml in
    *"'/dev/cairn-"* | *"'/var/lib/cairn/pools/"*) printf '%s' "$xml" | /usr/bin/python3 -I /usr/local/lib/cairn/volumes.py "$@" ;;
esac
