# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a node can use the BMC of another one, exactly as it would to fence it.

Private to the collection.
"""

from __future__ import annotations

import re
import subprocess
from collections.abc import Mapping
from contextlib import suppress
from xml.etree.ElementTree import Element

from ...base.command import run, start
from ...base.resource import Object, ResourceError
from ...cluster.pacemaker import cli
from ...engines.node import bmc as node_bmc
from ...engines.node.redfish import NOT_THE_PINNED, REFUSED, SILENT
from .results import WARNING, failed, held, record

AGENT = "fence_cairn_bmc"
SECONDS = 120
# IPMI 2.0, section 22.14.
GET_SYSTEM_GUID = ("raw", "0x06", "0x37")
REMEDIES = {
    REFUSED: ("bmc_password", "Correct user and password in ha_bmc of {node}, or in the BMC, and run site.yml."),
    SILENT: ("bmc_silent", "Check its cable and address, and that {asker} may reach its network."),
    NOT_THE_PINNED: ("bmc_certificate", "Run site.yml, which shows the command that accepts it."),
}
UNUSABLE = ("bmc_unusable", "Change that in the BMC; see docs/handbook/setup/fencing.md.")


def fence_device(cib: Element, node: str) -> dict[str, str]:
    """Return the parameters with which Pacemaker calls the fence agent for a node's BMC; empty without one. Pure."""
    for device in cib.iterfind(f"configuration/resources/primitive[@type='{AGENT}']"):
        given = {pair.get("name", ""): pair.get("value", "") for pair in device.iterfind("instance_attributes/nvpair")}
        if given.get("pcmk_host_list") == node:
            return given | {"plug": node}
    return {}


def run_agent(device: Mapping[str, str], action: str) -> str:
    """Call the fence agent; return why it has failed, or nothing."""
    lines = "".join(f"{name}={value}\n" for name, value in {**device, "action": action}.items())
    with start(f"/usr/sbin/{AGENT}", stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as agent:
        try:
            said = agent.communicate(lines, SECONDS)[0]
        except subprocess.TimeoutExpired:
            agent.kill()
            return f"no answer within {SECONDS} s"
    return (" ".join(said.split()) or f"exit status {agent.returncode}") if agent.returncode else ""


def login_of(device: Mapping[str, str]) -> Object:
    """Return a fence device in the form of ha_bmc."""
    return {
        "type": device["protocol"],
        "address": device["ip"],
        "port": int(device["ipport"]),
        "user": device["username"],
        "password": run(device["password_script"]).removesuffix("\n"),
        "privilege": device.get("privlvl", "operator"),
        "verify": "fingerprint" not in device,
        "fingerprint": device.get("fingerprint"),
        "system": device.get("system"),
        "timeout": int(device["patience"]),
    }


def system_guid(login: Object, cipher: str) -> str:
    """Return the UUID of the server that an IPMI BMC controls; empty if it doesn't tell."""
    place = ("-H", login["address"], "-p", str(login["port"]), "-U", login["user"], "-C", cipher)
    command = ("ipmitool", "-I", "lanplus", "-L", login["privilege"].upper(), *place, "-E", *GET_SYSTEM_GUID)
    with suppress(ResourceError):
        return run(*command, seconds=30, environment={"IPMI_PASSWORD": login["password"]})
    return ""


def probe_bmc(node: str, declared: Object) -> Object:
    """Log in to a node's BMC as the cluster would, and as the inventory says if that differs."""
    device = fence_device(cli.query(), node)
    # A device that accepts any certificate is from before the first site.yml that pins it.
    if not device or "ssl_insecure" in device:
        return {"node": node, "address": declared["address"], "applied": False}
    login = login_of(device)
    answer = node_bmc.check(login)
    differs = any(str(declared[key]) != login[key] for key in ("address", "user", "password"))
    found = {"node": node, "address": login["address"], "applied": True, "differs": differs, "error": answer["error"]}
    if differs:
        found["declared_error"] = node_bmc.check(login | declared)["error"]
    # Ansible masks the password in the words of the error, too, and it may well be "password".
    found["refused"] = (found["error"] or found.get("declared_error")) == REFUSED
    # BMCs lock a user out after a few wrong passwords.
    if not answer["error"]:
        found["agent"] = run_agent(device, "status")
        found["system"] = answer["uuid"] if "uuid" in answer else system_guid(login, device.get("cipher", "3"))
    return found


def same_server(one: str, other: str) -> bool:
    """Whether two UUIDs have the same bytes. Vendors disagree about their order. Pure."""
    first, second = (sorted(re.findall("[0-9a-f]{2}", text.lower())) for text in (one, other))
    return first == second and len(set(first)) > 1


def is_telling(identity: str) -> bool:
    """Whether a UUID can identify a server. Placeholders repeat a few bytes. Pure."""
    return len(set(re.findall("[0-9a-f]{2}", identity.lower()))) > 3


def bmc_fault(asker: str, found: Object, servers: Mapping[str, str]) -> tuple[str, str, str] | None:
    """Return code, cause and remedy for what is wrong with a BMC. `servers` has the UUID of each node. Pure."""
    node = found["node"]
    what = f"The BMC of {node} ({found['address']})"
    if not found["applied"]:
        return "bmc_not_applied", f"{what} is in the inventory, but the cluster doesn't use it.", "Run site.yml."
    error = REFUSED if found["refused"] else found["error"] or found.get("declared_error")
    if found["error"] and found["differs"] and not found["declared_error"]:
        cause = f"{what} {error} as {asker} has it, but accepts the inventory's login."
        return "bmc_outdated", cause, "Run site.yml, which gives that to the nodes."
    if error:
        cause = f"{what} {error}, asked by {asker}{'' if found['error'] else ' with the login of the inventory'}."
        code, remedy = next((one for words, one in REMEDIES.items() if error.startswith(words)), UNUSABLE)
        return code, cause, remedy.format(node=node, asker=asker)
    if found["agent"]:
        cause = f"{what} accepts the login, but the fence agent on {asker} fails: {found['agent']}."
        return "bmc_agent", cause, "Run site.yml, and see docs/handbook/setup/fencing.md."
    owners = [name for name, identity in servers.items() if same_server(identity, found["system"])]
    if owners and node not in owners:
        cause = f"{what} controls {owners[0]}, so fencing would switch off the wrong server."
        return "bmc_swapped", cause, "Correct the addresses in ha_bmc, and run site.yml."
    return None


def bmc_result(asker: str, found: Object, servers: Mapping[str, str]) -> Object:
    """Judge what `probe_bmc` has found. Pure."""
    node = found["node"]
    if fault := bmc_fault(asker, found, servers):
        return failed("bmc", node, *fault)
    told, own = "".join(found["system"].split()), servers.get(node, "")
    if not (is_telling(told) and is_telling(own)):
        return held("bmc", node, f"asked by {asker}; can't tell which server it controls")
    if same_server(told, own):
        return held("bmc", node, f"asked by {asker}")
    # Only a warning, because some BMCs have a UUID of their own. It is enough to prevent the power cut.
    cause = f"The BMC of {node} ({found['address']}) reports the server {told}, but {node} is {own}."
    remedy = f"Make sure that ha_bmc names the BMC of {node}, or fencing would switch off another server."
    return record("bmc", node, WARNING, "bmc_unproven", cause, remedy=remedy)
