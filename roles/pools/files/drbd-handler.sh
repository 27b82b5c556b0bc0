#!/bin/sh
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
#
# The kernel calls this with an event of DRBD, and cairn-NUMBER or minor-NUMBER. See pools/mirrored/handler.py.

RUN=/run/cairn/mirrored
number=${2##*-}

case $2 in
    cairn-1[1-4]??? | minor-1[1-4]???) ;;
    *) exec drbdadm "$@" ;; # Somebody else's resource.
esac

case $1 in
    fence-peer)
        pipe=$RUN/questions/$number.$$
        rm -f "$pipe"
        mkfifo -m 600 "$pipe" || exit 1
        read -r verdict <>"$pipe"
        exit "${verdict:-1}"
        ;;
    split-brain) : >"$RUN/split/$number" ;;
esac
