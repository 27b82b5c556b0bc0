# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait until Pacemaker has started or stopped VMs, and say why it hasn't.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable
from xml.etree import ElementTree as ET

from ...base.command import LOOK, wait
from ...base.resource import ResourceError
from . import cli, failed_starts, progress
from .cib import resource_id

IDLE = {"stopped": "Pacemaker has not stopped it yet; if 'crm_mon -1r' says that it has, run 'crm_resource --refresh'"}
STARTING = "Pacemaker is still starting it; see 'crm_mon -1'"
NOWHERE = "no node can take it; see 'crm_mon -1'"
# Seconds of idleness after which Pacemaker has finished: on a busy node it notices changes late.
CALM = 30.0
# Seconds between two polls, for each VM. Each poll has Pacemaker send the whole CIB twice, just when it is busiest.
PAUSE = 0.025
# Most starts end within these seconds, and somebody waits for them. So long, a poll is smaller and comes sooner.
SOON_SECONDS = 2.0


def unsettled(powers: dict[str, str], shown: ET.Element, failed: dict[str, str]) -> dict[str, str]:
    """Return the VMs that are not yet in their wanted state; for those that won't get there, with what has `failed`."""
    there = cli.resources(shown)
    late = {}
    for name, power in powers.items():
        now = there.get(resource_id(name), {"role": "Stopped", "pending": None, "blocked": False})
        arrived = now["role"] == "Stopped" if power == "stopped" else progress.runs(now)
        if not arrived or now["pending"]:
            late[name] = failed.get(name, "") if now["blocked"] or not now["pending"] else ""
    return late


def await_powers(
    powers: dict[str, str], since: float, seconds: float, running: Callable[[], Iterable[str]] = tuple
) -> None:
    """Wait until VMs are running or off. Raise ResourceError with Pacemaker's reason for those that are not.

    Failures before `since` are cleared: their cause may be gone. Hundreds of VMs take their turns, so the
    wait goes on until `seconds` pass without progress, be it a probe or a start that begins. Pacemaker also shows a VM
    as stopped if it has yet to probe it, so `running`, the names of libvirt's domains, has the last word.
    """
    if powers and not _arrive_soon(powers, running):
        _follow(powers, since, seconds, running)


def _follow(powers: dict[str, str], since: float, seconds: float, running: Callable[[], Iterable[str]]) -> None:
    """Follow Pacemaker for as long as it makes progress."""
    late, silent = dict.fromkeys(powers, ""), ""
    old: dict[str, str] = {}
    left: list[int] = []  # Falls with each start that begins, and each VM and probe that is done.
    busy, uncleared = time.monotonic(), {name for name, power in powers.items() if power != "stopped"}

    def done() -> bool:
        nonlocal late, old, busy, silent
        try:
            cib, shown = cli.query(), cli.monitor()
        except ResourceError as error:
            # Pacemaker restarts its daemons if hundreds of new VMs keep them from answering.
            silent, busy = str(error), time.monotonic()
            return False
        silent = ""
        if barred := uncleared & failed_starts.off_after_failures(cib, shown, since):
            uncleared.difference_update(barred)
            failed_starts.try_again(barred)
            busy = time.monotonic()
            return False
        new = {name: progress.sentence(name, one) for name, one in progress.failed(cib, since)}
        late, old = unsettled(powers, shown, new), cli.latest_failures(shown) | (starting := _starting(shown))
        if not late and "stopped" in powers.values():
            late = {name: "" for name in running() if powers.get(name) == "stopped"}
        work = 2 * len(late) - len(cib.findall(".//lrm_resource"))
        left.extend((work, work - sum(resource_id(name) in starting for name in late)))
        # After a failure, it tries again, and then on other nodes.
        is_idle = not late or cli.is_idle(shown)
        busy = busy if is_idle else time.monotonic()
        return is_idle and (all(late.values()) or time.monotonic() - busy > CALM)

    while not wait(done, seconds, pause=max(LOOK, PAUSE * len(powers))) and any(now < left[0] for now in left):
        left = [min(left)]
    if silent:
        raise ResourceError(f"Pacemaker no longer answers; see 'journalctl -u pacemaker' on the node. ({silent})")
    if late:
        raise ResourceError("\n".join(_reason(name, powers[name], late, old) for name in sorted(late)))


def _arrive_soon(powers: dict[str, str], running: Callable[[], Iterable[str]]) -> bool:
    """Return whether all VMs get their power within SOON_SECONDS."""

    def there() -> bool:
        try:
            late = unsettled(powers, cli.monitor(), {})
        except ResourceError:
            return False
        return not late and ("stopped" not in powers.values() or "stopped" not in map(powers.get, running()))

    return wait(there, SOON_SECONDS, pause=PAUSE * (len(powers) + 1))


def _starting(shown: ET.Element) -> dict[str, str]:
    """Return a sentence for each resource whose start is under way, which may take as long as ha_start_timeout."""
    return {one: STARTING for one, now in cli.resources(shown).items() if "Starting" in (now["role"], now["pending"])}


def _reason(name: str, power: str, new: dict[str, str], old: dict[str, str]) -> str:
    """Explain why a VM is not in its wanted state: what failed just now, else what failed before."""
    return f"{name} is not {power}: {new[name] or old.get(resource_id(name)) or IDLE.get(power, NOWHERE)}"
