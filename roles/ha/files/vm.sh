#!/bin/sh
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Resource agent ocf:cairn:vm for a virtual machine. Its definition is in RADOS; the resource only has its name.
#
# The monitor runs every few seconds for every VM, so it is pure shell. It starts no process and asks no daemon. That way, a
# libvirt that is slow, stopped or restarting is never mistaken for a dead guest. The rest is in vm.py.
#
# No action copies a guest, because Pacemaker decides nothing new until an action has ended. cairn-migrate.service does that.

HELPER=/usr/local/lib/cairn/vm.py
TPM=/usr/local/lib/cairn/tpm.py
TPM_STATE=/var/lib/libvirt/swtpm/$OCF_RESKEY_tpm
RUN=/run/libvirt/qemu
POWER=/sys/fs/cgroup/system.slice/cairn-power.service
SHUT=/run/cairn/power
MOVER=/sys/fs/cgroup/system.slice/cairn-migrate.service
MOVES=/run/cairn/migrations
OCF_SUCCESS=0 OCF_ERR_GENERIC=1 OCF_ERR_UNIMPLEMENTED=3 OCF_ERR_CONFIGURED=6 OCF_NOT_RUNNING=7
name=$OCF_RESKEY_name
# Pacemaker may stop a removed resource without its parameters, and would fence the node if that failed.
[ "$1" = stop ] && name=${name:-${OCF_RESOURCE_INSTANCE#vm-}}

helper() { exec /usr/bin/python3 -I "$HELPER" "$@"; }

# Copy the state of the guest's TPM to the cluster if it has changed. Otherwise, this starts no process.
save_tpm() {
    [ -n "$OCF_RESKEY_tpm" ] && [ -e "$TPM_STATE/tpm2/tpm2-00.permall" ] || return 0
    [ -e "$TPM_STATE/saved" ] && ! [ "$TPM_STATE/tpm2/tpm2-00.permall" -nt "$TPM_STATE/saved" ] && return 0
    /usr/bin/python3 -I "$TPM" save "$name" "$OCF_RESKEY_tpm"
}

# Get the state of the guest's TPM from the cluster. Without it, the guest could not open its disks.
fetch_tpm() {
    [ -z "$OCF_RESKEY_tpm" ] || /usr/bin/python3 -I "$TPM" fetch "$name" "$OCF_RESKEY_tpm" || exit $OCF_ERR_GENERIC
}

# Whether a process is QEMU. Its ID may have been reused since.
is_qemu() {
    [ -n "$1" ] && read -r command 2>/dev/null < "/proc/$1/comm" || return 1
    case $command in qemu* | kvm*) return 0 ;; esac
    return 1
}

# Read libvirt's status file of the guest, whose first tag has the state, reason and PID.
read_status() {
    state='' reason='' pid='' incoming=''
    [ -r "$RUN/$name.xml" ] || return 1
    while read -r tag rest; do
        case $tag in
            "<domstatus")
                pid=${rest##*pid=\'} pid=${pid%%\'*}
                state=${rest#*state=\'} state=${state%%\'*}
                reason=${rest#*reason=\'} reason=${reason%%\'*}
                [ "$state" = paused ] || return 0 ;;
            # The rest is only read if the guest is paused: the copy on the target of a migration is not the guest yet.
            "<job") case $rest in *"async='migration in'"*) incoming=yes ;; esac ;;
            "<memory") return 0 ;;
            *) case $rest in *urn:cairn:migration*) incoming=yes ;; esac ;;
        esac
    done < "$RUN/$name.xml"
}

# Whether the guest's process runs. Sets state and reason.
alive() {
    read_status || { [ -r "$RUN/$name.pid" ] && read -r pid < "$RUN/$name.pid"; }
    is_qemu "$pid" && [ -z "$incoming" ]
}

# Take charge of a guest that runs. If the source of its migration was lost just after starting it, it still has the mark of a copy.
adopt() {
    # In a subshell, because the helper replaces it.
    if grep -qs urn:cairn:migration "$RUN/$name.xml"; then (helper unmark "$name"); fi
    return 0
}

# Whether the guest is being migrated away, or has been. Sets its target and the stage.
leaving() {
    [ -r "$MOVES/$name" ] && read -r target stage rest < "$MOVES/$name"
}

# Confirm a migration that is complete, and decline any other. That is an error, so Pacemaker leaves the VM alone (on-fail=block).
migrate_to() {
    # During an upgrade, this agent is installed before the CIB has that option.
    [ "$OCF_RESKEY_CRM_meta_on_fail" = block ] || helper migrate "$name" "$OCF_RESKEY_CRM_meta_migrate_target"
    if ! alive && leaving && [ "$target $stage" = "$OCF_RESKEY_CRM_meta_migrate_target switched" ]; then
        # The service may not get to it: it stops with Pacemaker.
        rm -f "$MOVES/$name"
        exit $OCF_SUCCESS
    fi
    echo > "$MOVES.bell"
    echo "ocf-exit-reason:not an error: the VM runs on, and cairn-migrate.service takes over its migration" >&2
    exit $OCF_ERR_GENERIC
}

# The guest's process is gone. That is a failure, unless the guest was shut down from inside and should stay off.
gone() {
    # The service is about to tell Pacemaker what has become of it.
    [ "${OCF_RESKEY_CRM_meta_interval:-0}" != 0 ] && [ -d "$MOVER" ] && leaving && exit $OCF_SUCCESS
    # A probe also runs on nodes where the guest has been before, with an outdated TPM.
    [ "${OCF_RESKEY_CRM_meta_interval:-0}" = 0 ] || save_tpm
    if [ "${OCF_RESKEY_CRM_meta_interval:-0}" != 0 ] && [ -e "$SHUT/$name" ]; then
        # power.py has shut it down, because the power fails. While that runs, Pacemaker must not start it again.
        [ -d "$POWER" ] && exit $OCF_SUCCESS
    elif [ "${OCF_RESKEY_CRM_meta_interval:-0}" != 0 ] && [ "${OCF_RESKEY_guest_shutdown:-stop}" = stop ]; then
        case $(tail -n 1 "/var/log/libvirt/qemu/$name.log" 2>/dev/null) in
            *"shutting down, reason=shutdown")
                crm_resource --resource "$OCF_RESOURCE_INSTANCE" --meta --set-parameter target-role --parameter-value Stopped ;;
        esac
    fi
    exit $OCF_NOT_RUNNING
}

monitor() {
    alive || gone
    [ "${OCF_RESKEY_CRM_meta_interval:-0}" != 0 ] || adopt
    save_tpm
    case "$state $reason" in
        "paused ioerror") helper resume "$name" "$pid" ;;
        "paused unknown") helper revive "$name" "$pid" ;;
        pmsuspended*) helper wake "$name" ;;
        crashed*) exit $OCF_ERR_GENERIC ;;
    esac
    exit $OCF_SUCCESS
}

validate() {
    case $name in
        '' | *[!A-Za-z0-9._-]*) echo "name: '$name' is not a valid name of a VM" >&2; exit $OCF_ERR_CONFIGURED ;;
    esac
    case ${OCF_RESKEY_guest_shutdown:-stop} in
        stop | restart) ;;
        *) echo "guest_shutdown: must be 'stop' or 'restart'" >&2; exit $OCF_ERR_CONFIGURED ;;
    esac
}

meta_data() {
    cat <<'END'
<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="vm" version="0.1.0">
<version>1.1</version>
<longdesc lang="en">Runs a libvirt domain whose definition cairn.hci keeps in RADOS. Adopts a domain that already runs, resumes
one that an I/O error has paused, wakes one that sleeps, and fails if QEMU has stopped one with an internal error. When it starts a
domain, it cuts off previous users of its disks.</longdesc>
<shortdesc lang="en">Virtual machine of a cairn.hci cluster</shortdesc>
<parameters>
<parameter name="name" unique="1" required="1">
<longdesc lang="en">The name of the VM in the registry.</longdesc>
<shortdesc lang="en">Name of the VM</shortdesc>
<content type="string"/>
</parameter>
<parameter name="guest_shutdown" unique="0" required="0" reloadable="1">
<longdesc lang="en">What to do after the guest was shut down from inside: 'stop' leaves it off (its target-role becomes
Stopped), 'restart' starts it again.</longdesc>
<shortdesc lang="en">After a shutdown from inside</shortdesc>
<content type="string" default="stop"/>
</parameter>
<parameter name="tpm" unique="0" required="0" reloadable="1">
<longdesc lang="en">The UUID of a VM with a TPM, whose state follows it to the node on which it starts.</longdesc>
<shortdesc lang="en">UUID of a VM with a TPM</shortdesc>
<content type="string"/>
</parameter>
</parameters>
<actions>
<action name="start" timeout="120s"/>
<action name="stop" timeout="240s"/>
<action name="monitor" depth="0" timeout="60s" interval="10s"/>
<action name="migrate_to" timeout="20s"/>
<action name="migrate_from" timeout="120s"/>
<action name="reload-agent" timeout="5s"/>
<action name="meta-data" timeout="5s"/>
<action name="validate-all" timeout="5s"/>
</actions>
</resource-agent>
END
}

case $1 in
    meta-data) meta_data; exit $OCF_SUCCESS ;;
    usage | help) echo "usage: $0 start|stop|monitor|migrate_to|migrate_from|validate-all|meta-data"; exit $OCF_SUCCESS ;;
esac
validate
case $1 in
    monitor | status) monitor ;;
    start) alive && adopt && exit $OCF_SUCCESS; rm -f "$SHUT/$name" "$MOVES/$name"; fetch_tpm; helper start "$name" ;;
    stop)
        # In a subshell, because the helper replaces it.
        if alive; then (helper stop "$name" "$pid"); result=$?; save_tpm; exit $result; fi
        [ -n "$incoming" ] && is_qemu "$pid" && helper end "$name" "$pid"
        exit $OCF_SUCCESS ;;
    migrate_to) migrate_to ;;
    migrate_from) rm -f "$SHUT/$name"; alive && adopt && exit $OCF_SUCCESS; helper arrived "$name" ;;
    validate-all | reload-agent) exit $OCF_SUCCESS ;;
    *) exit $OCF_ERR_UNIMPLEMENTED ;;
esac
