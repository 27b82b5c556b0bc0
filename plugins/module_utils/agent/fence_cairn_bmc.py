# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fence agent: power a node off and on through its BMC, even a slow one.

If something else can fence the node, too, VMs should not wait for a slow BMC. Pacemaker's timeout for `off` is short
then, and only ends this process. A child process carries on.

Nor do they wait for a BMC that fence_cairn_storage has just asked in vain. And a server that is still booting is left
on. In both cases this agent fails, and the next level fences the node.

A node whose BMC has just said that it is off can't have been given a VM since. It is not switched off again, unless
only the switch makes it harmless: a BMC can be wrong.

Whoever has powered a node off also powers it on again, and nobody waits for that. The metadata hides `on` from
Pacemaker, which asks only one node for it, even one that it has just fenced (its daemons/fenced/fenced_remote.c).

VMs wait for this agent, so it imports nothing of ours but the client of Redfish.

The API: https://github.com/ClusterLabs/fence-agents/blob/main/doc/FenceAgentAPI.md
"""

# pylint: disable=ansible-bad-function

from __future__ import annotations

import importlib
import os
import re
import subprocess
import sys
import syslog
import time
from collections.abc import Callable
from contextlib import closing, suppress

# Imported when it is needed: TLS and HTTP take longer to load than all the rest, and VMs wait for this agent.
REDFISH = "ansible_collections.cairn.hci.plugins.module_utils.node.redfish"
# How long to retry a BMC that has stopped answering, to power its node on again.
ON_SECONDS = 600.0
# How long to wait between attempts: VMs wait for `off`, but nobody waits for `on`.
PAUSE = {"off": 0.2, "on": 5.0}
IPMITOOL = "/usr/bin/ipmitool"
# Interval and number of ipmitool's retries: more than enough, because we set the time limit ourselves.
REPEAT = ("-N", "2", "-R", "30")
OFF, FAILED = 2, 1
# The attribute in which fence_cairn_storage leaves its advice (silence.py), and the seconds for which that holds.
ADVICE, ADVICE_SECONDS = "cairn-fence-{node}", 10.0
# Has the time of the last question that a node's BMC has answered with `off`, by the monotonic clock. That holds for
# fewer seconds than any server needs to boot, lift its fence and join the cluster.
SEEN_OFF, OFF_SECONDS = "/run/cairn/off-{node}", 5.0
METADATA = """<?xml version="1.0" ?>
<resource-agent name="fence_cairn_bmc" shortdesc="Powers a node off and on through its BMC">
<longdesc>Controls a BMC with IPMI or Redfish. A node that is powered off is always powered on again, even after
Pacemaker's timeout.</longdesc>
<parameters>
<parameter name="action" unique="0" required="1"><content type="string" default="off"/>
<shortdesc lang="en">Fencing action</shortdesc></parameter>
<parameter name="plug" unique="0" required="0"><content type="string"/>
<shortdesc lang="en">Name of the node</shortdesc></parameter>
<parameter name="protocol" unique="0" required="0"><content type="string" default="ipmi"/>
<shortdesc lang="en">ipmi or redfish</shortdesc></parameter>
<parameter name="ip" unique="0" required="1"><content type="string"/>
<shortdesc lang="en">Address of the BMC</shortdesc></parameter>
<parameter name="ipport" unique="0" required="1"><content type="integer"/>
<shortdesc lang="en">Port of the BMC</shortdesc></parameter>
<parameter name="username" unique="0" required="1"><content type="string"/>
<shortdesc lang="en">User of the BMC</shortdesc></parameter>
<parameter name="password_script" unique="0" required="1"><content type="string"/>
<shortdesc lang="en">Program that prints the password</shortdesc></parameter>
<parameter name="cipher" unique="0" required="0"><content type="integer" default="3"/>
<shortdesc lang="en">Cipher suite of IPMI</shortdesc></parameter>
<parameter name="privlvl" unique="0" required="0"><content type="string" default="operator"/>
<shortdesc lang="en">Privilege level of IPMI: operator or administrator</shortdesc></parameter>
<parameter name="ssl_insecure" unique="0" required="0"><content type="boolean" default="0"/>
<shortdesc lang="en">Accept any certificate for Redfish</shortdesc></parameter>
<parameter name="system" unique="0" required="0"><content type="string"/>
<shortdesc lang="en">ID of the node's system, if Redfish lists several</shortdesc></parameter>
<parameter name="patience" unique="0" required="0"><content type="integer" default="20"/>
<shortdesc lang="en">Seconds that the BMC may take</shortdesc></parameter>
<parameter name="off_seconds" unique="0" required="0"><content type="integer" default="0"/>
<shortdesc lang="en">Seconds for which the node stays off</shortdesc></parameter>
<parameter name="fallback" unique="0" required="0"><content type="boolean" default="0"/>
<shortdesc lang="en">Whether the node can also be fenced without its BMC</shortdesc></parameter>
<parameter name="optional" unique="0" required="0"><content type="boolean" default="0"/>
<shortdesc lang="en">Whether the node is harmless even if it stays on</shortdesc></parameter>
</parameters>
<actions>
<action name="off"/>
<action name="status"/>
<action name="monitor"/>
<action name="metadata"/>
<action name="validate-all"/>
</actions>
</resource-agent>"""


def password(given: dict[str, str]) -> str:
    """Return the BMC's password."""
    done = subprocess.run((given["password_script"],), capture_output=True, text=True, check=True)
    return done.stdout.removesuffix("\n")


def ipmi(given: dict[str, str], action: str, seconds: float) -> str:
    """Send a command by IPMI. The password is in the environment, because anyone can read the command line."""
    place = ("-H", given["ip"], "-p", given["ipport"], "-U", given["username"], "-C", given.get("cipher", "3"))
    level = given.get("privlvl", "operator").upper()
    command = (IPMITOOL, "-I", "lanplus", "-L", level, *place, "-E", *REPEAT, "chassis", "power", action)
    done = subprocess.run(
        command,
        env={"IPMI_PASSWORD": password(given)},
        capture_output=True,
        text=True,
        check=False,
        timeout=seconds,
    )
    # Some BMCs let an operator log in and read, but not switch.
    if done.returncode and "privlvl" not in given and "privilege" in done.stderr.lower():
        return ipmi(given | {"privlvl": "administrator"}, action, seconds)
    return done.stdout.strip().lower().removeprefix("chassis power is ")


def redfish(given: dict[str, str], action: str, seconds: float) -> str:
    """Send a command by Redfish. Of several systems, none is switched unless `system` names it."""
    login = (given["username"], password(given))
    verify = given.get("ssl_insecure", "0").lower() not in {"1", "yes", "on", "true"}
    client, place = importlib.import_module(REDFISH), (given["ip"], int(given["ipport"]))
    try:
        with closing(client.Redfish(*place, login, verify=verify, seconds=seconds)) as service:
            link = service.find(given.get("system"))
            if action == "status":
                return str(client.power_state(service.get(link)))
            service.switch(link, action)
    except client.BmcError as error:
        print(f"the BMC at {given['ip']} {error}", file=sys.stderr)
    return ""


def ask(given: dict[str, str], action: str, seconds: float) -> str:
    """Power the node `on` or `off`, or return its `status`. Return an empty string after a timeout or error."""
    try:
        return (redfish if given.get("protocol") == "redfish" else ipmi)(given, action, seconds)
    except subprocess.TimeoutExpired:
        return ""
    except (OSError, subprocess.CalledProcessError) as error:
        print(error, file=sys.stderr)
        return ""


def switch(given: dict[str, str], wanted: str, seconds: float) -> bool:
    """Power the node on or off; return whether it got there in time."""
    end = time.monotonic() + seconds
    while (left := end - time.monotonic()) > 0:
        ask(given, wanted, left)
        if ask(given, "status", max(end - time.monotonic(), 0.1)) == wanted:
            return True
        time.sleep(PAUSE[wanted])
    return False


def off(given: dict[str, str], caller: int) -> int:
    """Power the node off, and on again in the background, unless Pacemaker will hear of a failure and try again."""
    done = switch(given, "off", float(given.get("patience", "20")))
    if os.getppid() != caller:
        syslog.syslog(f"The BMC of {given.get('plug')} took too long to power it off; powering it on again.")
    elif not done:
        return FAILED
    return act(given, "on")


def on(given: dict[str, str]) -> int:
    """Power the node on. Keep trying while the BMC does not answer."""
    time.sleep(float(given.get("off_seconds", "0")))
    if switch(given, "on", ON_SECONDS):
        return 0
    syslog.syslog(syslog.LOG_ERR, f"The BMC of {given.get('plug')} does not power it on; do it by hand.")
    return FAILED


def apart(work: Callable[[], int]) -> int:
    """Run `work` in a session that outlives this process; return its process ID."""
    if child := os.fork():
        return child
    os.setsid()
    nothing = os.open(os.devnull, os.O_RDWR)
    for stream in range(3):  # Pacemaker reads the output to its end.
        os.dup2(nothing, stream)
    os._exit(work())


def advice(given: dict[str, str]) -> str:
    """Return `booting` or `dead` if fence_cairn_storage has just said so, and another level can fence the node."""
    if given.get("fallback") != "1":
        return ""
    command = ("attrd_updater", "--name", ADVICE.format(node=given.get("plug")), "--query", "--all", "--output-as=xml")
    try:
        shown = subprocess.run(command, capture_output=True, text=True, check=False, timeout=1).stdout
    except (OSError, subprocess.TimeoutExpired):
        return ""
    found = re.findall(r'value="(\w+):(\d+)"', shown)
    return next((str(word) for word, when in found if abs(time.time() - int(when)) < ADVICE_SECONDS), "")


def note_off(node: str, asked: float | None) -> None:
    """Write down when a node was off, or that it isn't."""
    with suppress(OSError), open(SEEN_OFF.format(node=node), "w", encoding="ascii") as file:
        file.write(str(asked))


def just_off(node: str) -> bool:
    """Whether a node was off a moment ago."""
    try:
        with open(SEEN_OFF.format(node=node), encoding="ascii") as file:
            return 0 <= time.monotonic() - float(file.read()) < OFF_SECONDS
    except (OSError, ValueError):
        return False


def fence(given: dict[str, str]) -> int:
    """Power the node off and on again, or leave it to the next level; return the agent's exit status."""
    if given.get("optional") == "1" and just_off(given.get("plug", "")):
        return act(given, "on")
    advised, caller = advice(given), os.getpid()
    child = apart(lambda: on(given) if advised == "booting" else off(given, caller))
    if advised:
        why = "the node seems to be booting" if advised == "booting" else "the BMC does not answer"
        print(f"{why}; the next level fences {given.get('plug')}", file=sys.stderr)
        return FAILED
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])


def act(given: dict[str, str], action: str) -> int:
    """Carry out an action; return the agent's exit status."""
    if action == "on":
        apart(lambda: on(given))
        return 0
    if action in {"off", "reboot"}:
        return fence(given)
    asked = time.monotonic()
    state = ask(given, "status", float(given.get("patience", "20")))
    if "plug" in given:
        note_off(given["plug"], asked if state == "off" else None)
    if state not in {"on", "off"}:
        print(f"the BMC at {given['ip']} port {given['ipport']} does not report its node's state", file=sys.stderr)
        return FAILED
    return OFF if state == "off" and action == "status" else 0


def main() -> int:
    """Entry point."""
    syslog.openlog("fence_cairn_bmc")
    pairs = (line.strip().partition("=") for line in ([] if "metadata" in sys.argv[1:] else sys.stdin))
    given = {name: value for name, equals, value in pairs if equals and not name.startswith("#")}
    action = given.pop("action", "metadata")
    if action == "metadata":
        print(METADATA)
    return 0 if action in {"metadata", "validate-all"} else act(given, action)
