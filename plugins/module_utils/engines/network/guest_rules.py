# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each node has of the guests' networks: the rules of security groups, routes, and the names of isolated VMs.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from pathlib import Path

from ...base.command import run, unit_states
from ...base.config_file import UNITS, ConfigFile, to_dict
from ...base.resource import NotInstalled, Object, ResourceError, converge
from .protection import LOADED, RULES, UNIT

HOSTS = Path("/etc/hosts")
BEGIN = "# BEGIN cairn.hci VMs\n"
END = "# END cairn.hci VMs\n"
NETWORKD = "systemd-networkd.service"
# Deleting a table that doesn't exist would fail, so create it first.
UNLOAD = "; ".join(
    f"{verb}table {family} cairn_protection" for family in ("bridge", "inet") for verb in ("", "delete ")
)
FILE: Object = {"owner": "root", "group": "root", "mode": None}


def with_names(text: str, addresses: Mapping[str, Sequence[str]]) -> str:
    """Return the text of /etc/hosts with these VMs, as Ansible's blockinfile writes it for the role vm. Pure."""
    lines = "".join(f"{one} {vm}\n" for vm in sorted(addresses, key=str.lower) for one in addresses[vm])
    block = f"{BEGIN}{lines}{END}" if lines else ""
    if found := re.search(f"(?ms)^{re.escape(BEGIN)}.*?^{re.escape(END)}", text):
        return text[: found.start()] + block + text[found.end() :]
    return text + ("\n" if block and text and not text.endswith("\n") else "") + block


def write(files: Mapping[Path, str | None], check_mode: bool, unit: str | None = None) -> Object:
    """Write files, and remove those without a text. One that `unit` hasn't read yet counts as changed."""
    wanted = [
        FILE | {"path": str(path), "content": text, "unit": unit, "state": "absent" if text is None else "present"}
        for path, text in files.items()
    ]
    return converge(ConfigFile({}), wanted, check_mode)


def protect(rules: str | None, interfaces: str | None, check_mode: bool) -> list[Object]:
    """Write the rules of the security groups, and have the kernel use them. Without `rules`, remove them."""
    own = RULES["protection"]
    if rules is not None and not Path(UNITS, UNIT).exists():
        raise NotInstalled(f"This node has no {UNIT}; run site.yml.")
    done = [write({own.file: rules}, check_mode, UNIT), write({own.file.with_suffix(".json"): interfaces}, check_mode)]
    if check_mode:
        return done
    if rules is None:
        if done[0]["changed"] or own.digest("") is not None:
            # First, because it would put the rules back.
            run("systemctl", "restart", UNIT)
            run("nft", UNLOAD)
            done[0]["changed"] = True
    elif done[0]["changed"] or own.state() != LOADED or not unit_states(UNIT)[UNIT]["running"]:
        run("systemctl", "restart", UNIT)
        done[0]["changed"] = True
        if own.state() != LOADED:
            raise ResourceError(f"The rules of the security groups are not loaded; see 'journalctl -u {UNIT}'.")
    return done


def route(files: Mapping[str, str], check_mode: bool) -> Object:
    """Write the routes to the networks behind routers, and have systemd-networkd set them."""
    done = write({Path(path): text for path, text in files.items()}, check_mode, NETWORKD)
    if done["changed"] and not check_mode:
        run("systemctl", "reload", NETWORKD)
    return done


def name(addresses: Mapping[str, Sequence[str]], check_mode: bool) -> Object:
    """Write the VMs' names into /etc/hosts."""
    before = (to_dict(str(HOSTS)) or {}).get("content", "")
    after = with_names(before, addresses)
    if after != before and not check_mode:
        # In place, because a container has it as a mount.
        with HOSTS.open("r+" if before else "w", encoding="utf-8") as file:
            file.write(after)
            file.truncate()
    return {"changed": after != before, "diff": {"after_header": str(HOSTS)}}


def establish(params: Object, check_mode: bool) -> Object:
    """Return the result of the step guest_rules."""
    done = protect(params["rules"], params["interfaces"], check_mode)
    done.append(route(params["routes"], check_mode))
    if params["addresses"] is not None:
        done.append(name(params["addresses"], check_mode))
    diffs = [{"module": "config_file"} | one["diff"] for one in done if one["changed"]]
    return {"changed": bool(diffs), "diff": diffs}
