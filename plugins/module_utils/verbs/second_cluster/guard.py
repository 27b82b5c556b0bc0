# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Never start a VM that the other cluster may run.

The other cluster is asked before each start. If it is silent, a VM may still fail over from node to node, as long as
the cluster has not been down as a whole since it last had contact: nobody takes over VMs that run. Each node with a
monitor remembers that in a temporary attribute of Pacemaker, which is gone when the cluster or its Ceph was down.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from ...base.command import ANY, run
from ...base.formats import UnknownFormat
from ...base.resource import Object, ResourceError
from ...cluster.ha.orders import retry_starts
from ...cluster.sites.record import Held, read_side, reason_to_stay_off
from ...cluster.sites.site import SECONDS, SILENT, load_settings, other_site
from ...engines.ceph.connection import Cluster

CONTACT, ANSWERS, QUIET = "cairn-contact", "answers", "quiet"
# To ask for its disks shows whether a cluster answers, and reads none.
NO_VM = "/"
# The guests' user, which every node has.
GUESTS: Object = {"conf": "/etc/ceph/ceph.conf", "client": "client.libvirt", "timeout": 20}


def ask_other_site(settings: Object, vm: str, seconds: int) -> list[Held] | None:
    """Return the disks that the other cluster has of a VM; None if it does not answer.

    Raise UnknownFormat if its answer can't be read: it may have taken the VM over.
    """
    try:
        with other_site(settings, seconds) as other, other.ioctx(settings["pool"]) as pool:
            return read_side(pool, vm).get(vm, [])
    except UnknownFormat:
        raise
    except ResourceError:
        return None


def contact() -> str | None:
    """Return what the nodes that are up remember of the other cluster: ANSWERS or QUIET; None if nothing."""
    text = run("attrd_updater", "--name", CONTACT, "--query", "--all", expected=ANY)
    return next((value for value in (ANSWERS, QUIET) if f'value="{value}"' in text), None)


def remember_contact(value: str) -> None:
    """Note on this node whether the other cluster answers. VMs that were held back start at its first answer."""
    before = contact()
    if before is None and value == QUIET:
        return
    # While Pacemaker starts, it can't remember anything; the next round tells it.
    run("attrd_updater", "--name", CONTACT, "--update", value, expected=ANY)
    if before is None:
        retry_starts()


def share_contact(settings: Object) -> None:
    """Remember on this node, too, that there has been contact, so that this outlives the node that made it.

    The value is this node's own finding. If the nodes copied it from each other, an outdated one would never end.
    """
    answers = ask_other_site(settings, NO_VM, SECONDS) is not None
    # The first contact is for the node that stops the VMs which were taken over.
    if contact() is not None:
        remember_contact(ANSWERS if answers else QUIET)


def forget_contact() -> None:
    """Forget on this node that the other cluster has ever answered."""
    run("attrd_updater", "--name", CONTACT, "--delete", expected=ANY)


def refuse_start(vm: str) -> str | None:
    """Return why a VM must not start in this cluster; None if it may. The resource agent asks this."""
    try:
        settings = load_settings()
        with Cluster(GUESTS) as cluster, cluster.ioctx(settings["pool"]) as pool:
            here = read_side(pool, vm).get(vm, [])
    except ResourceError as error:
        return str(error)
    if not any(disk.site for disk in here):
        return None
    peer, known = settings["peer"], contact()
    try:
        there = ask_other_site(settings, vm, SILENT if known == QUIET else SECONDS)
    except UnknownFormat as error:
        return f"{peer}: {error}"
    if there is None and known is None:
        return (
            f"{peer} does not answer, and this cluster or its Ceph was down, so {peer} may have taken over {vm}. If it "
            f"has not, run playbooks/vm/promote.yml -e vms={vm} -e lost={peer}"
        )
    return reason_to_stay_off(vm, settings["site"], peer, here, there or [])
