# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fence agent: power a node off and on through its BMC, even a slow one.

No VM waits for a BMC that its safety doesn't need. If the fence at the storage is enough (`optional`), a child process
switches the node off, and this agent succeeds at once: Pacemaker only calls it after that fence. If the next level is a
watchdog, the agent fails at once for a BMC that has just not answered fence_cairn_storage. Pacemaker's timeout, too,
ends only this process, and not the child. A server that is still booting is left on.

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
REDFISH = "ansible_collections.cairn.hci.plugins.module_utils.engines.node.redfish"
# How long to retry a BMC that has stopped answering, to power its node on again.
ON_SECONDS = 600.0
# How long to wait between attempts: VMs wait for `off`, but nobody waits for `on`.
PAUSE = {"off": 0.2, "on": 5.0}
# Seconds until a command that was accepted is repeated. Not sooner, because `on` may be a press of the button.
EFFECT_SECONDS = 20.0
# How long a power-off may still take effect after the time for it is over.
LATE_OFF_SECONDS = 60.0
# What a BMC answers to `on` and `off`, and to anything with a wrong login.
ACCEPTED = "accepted"
DECLINED = "declined"
REJECTED = "rejected"
# Has the time of the last login that was rejected. BMCs lock an account after a few, so the same login is not tried
# again before Pacemaker's next monitor.
SEEN_REJECTED = "/run/cairn/rejected-{node}"
REJECTED_SECONDS = 50.0
# The attribute with the fingerprint of a certificate that is not the pinned one; see cluster/pacemaker/cli.py.
CERTIFICATE = "cairn-certificate-fence-bmc-{node}"
IPMITOOL = "/usr/bin/ipmitool"
# Interval and number of ipmitool's retries: more than enough, because we set the time limit ourselves.
REPEAT = ("-N", "2", "-R", "30")
# What it prints if the command has arrived, but makes no sense as things stand; not if the BMC is busy.
IPMI_DECLINES = "Power Control to .* failed: (Command not supported in present state|Invalid data field|Unspecified)"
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
<parameter name="fingerprint" unique="0" required="0"><content type="string"/>
<shortdesc lang="en">SHA-256 of the only certificate that gets the password</shortdesc></parameter>
<parameter name="ssl_insecure" unique="0" required="0"><content type="boolean" default="0"/>
<shortdesc lang="en">Accept any certificate, until site.yml has pinned one</shortdesc></parameter>
<parameter name="system" unique="0" required="0"><content type="string"/>
<shortdesc lang="en">ID of the node's system, if Redfish lists several</shortdesc></parameter>
<parameter name="link" unique="0" required="0"><content type="string"/>
<shortdesc lang="en">Link of that system, which saves the search for it</shortdesc></parameter>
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
    command = (IPMITOOL, "-I", "lanplus", "-L", level, *place, "-E", *REPEAT, "-v", "chassis", "power", action)
    done = subprocess.run(
        command,
        env={"IPMI_PASSWORD": password(given)},
        capture_output=True,
        text=True,
        check=False,
        timeout=seconds,
    )
    # Some BMCs let an operator log in and read, but not switch.
    if done.returncode and "privlvl" not in given and re.search("Chassis Power .* privilege", done.stderr):
        return ipmi(given | {"privlvl": "administrator"}, action, seconds)
    # It only tells a wrong login from silence with -v.
    if re.search("RAKP 2 HMAC is invalid|unauthorized name", done.stderr):
        return REJECTED
    if action == "status":
        return "".join(re.findall("chassis power is (on|off)", done.stdout.lower()))
    return DECLINED if re.search(IPMI_DECLINES, done.stderr) else "" if done.returncode else ACCEPTED


def redfish(given: dict[str, str], action: str, seconds: float) -> str:
    """Send a command by Redfish. Of several systems, none is switched unless `system` names it."""
    login, client = (given["username"], password(given)), importlib.import_module(REDFISH)
    pin = given.get("fingerprint") or (client.UNCHECKED if given.get("ssl_insecure") == "1" else client.TRUSTED)
    try:
        with closing(client.Redfish(given["ip"], int(given["ipport"]), login, pin=pin, seconds=seconds)) as service:
            _link, system = service.system(given.get("system"), given.get("link"))
            if action == "status":
                return str(client.power_state(system))
            return ACCEPTED if service.switch(system, action) else DECLINED
    except client.BmcError as error:
        print(f"the BMC at {given['ip']} {error}", file=sys.stderr)
        if isinstance(error, client.OtherCertificate):
            return str(error.fingerprint)
        return REJECTED if isinstance(error, client.LoginRejected) else ""


def note(path: str, given: dict[str, str], text: object) -> None:
    """Write something about a node down for the other processes on this one."""
    with suppress(OSError), open(path.format(node=given.get("plug")), "w", encoding="utf-8") as file:
        file.write(str(text))


def login_version(given: dict[str, str]) -> str:
    """What changes with the login, without telling the password."""
    return f"{given['ip']} {given['username']} {os.stat(given['password_script']).st_mtime_ns}"


def just_rejected(given: dict[str, str]) -> bool:
    """Whether the BMC has rejected the same login a moment ago."""
    try:
        with open(SEEN_REJECTED.format(node=given.get("plug")), encoding="utf-8") as file:
            when, login = file.read().split(" ", 1)
        return 0 <= time.monotonic() - float(when) < REJECTED_SECONDS and login == login_version(given)
    except (OSError, ValueError):
        return False


def ask(given: dict[str, str], action: str, seconds: float) -> str:
    """Power the node `on` or `off`, or ask for its `status`.

    Return the state, ACCEPTED, DECLINED, REJECTED, the fingerprint of a certificate that is not the pinned one, or
    nothing after a timeout or another error.
    """
    if just_rejected(given):
        return REJECTED
    try:
        answer = (redfish if given.get("protocol") == "redfish" else ipmi)(given, action, seconds)
        if answer == REJECTED:
            note(SEEN_REJECTED, given, f"{time.monotonic()} {login_version(given)}")
    except subprocess.TimeoutExpired:
        return ""
    except (OSError, subprocess.CalledProcessError) as error:
        print(error, file=sys.stderr)
        return ""
    return answer


def switch(given: dict[str, str], wanted: str, seconds: float) -> tuple[bool, bool]:
    """Power the node on or off; return whether the BMC has accepted that, and whether the node got there in time.

    The state only counts when the command has arrived. A BMC may decline it, if the node is in that state already.
    """
    end = time.monotonic() + seconds
    answer, accepted, due = "", False, 0.0
    while (now := time.monotonic()) < end:
        if now >= due:
            answer = ask(given, wanted, end - now)
            if answer == ACCEPTED:
                accepted, due = True, time.monotonic() + EFFECT_SECONDS
            # The node must not stay off, so `on` waits for a corrected password.
            elif answer == REJECTED and wanted == "off":
                break
        if (accepted or answer == DECLINED) and ask(given, "status", max(end - time.monotonic(), 0.1)) == wanted:
            return accepted, True
        time.sleep(PAUSE[wanted])
    return accepted, False


def off(given: dict[str, str], caller: int | None) -> int:
    """Power the node off, and on again in the background. If a `caller` hears of a failure, Pacemaker tries again."""
    accepted, done = switch(given, "off", float(given.get("patience", "20")))
    if done:
        return act(given, "on")
    if accepted or os.getppid() != caller:
        syslog.syslog(
            f"The BMC of {given.get('plug')} has not powered it off in time; it is powered on if that follows."
        )
        apart(lambda: on_after_off(given))
    return FAILED


def on_after_off(given: dict[str, str]) -> int:
    """Wait for a power-off that may still be under way: until it is over, a BMC ignores `on`."""
    end = time.monotonic() + LATE_OFF_SECONDS
    while (left := end - time.monotonic()) > 0 and ask(given, "status", left) != "off":
        time.sleep(PAUSE["on"])
    return on(given)


def on(given: dict[str, str]) -> int:
    """Power the node on. Keep trying while the BMC does not answer."""
    time.sleep(float(given.get("off_seconds", "0")))
    if switch(given, "on", ON_SECONDS)[1]:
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


def just_off(node: str) -> bool:
    """Whether a node was off a moment ago."""
    try:
        with open(SEEN_OFF.format(node=node), encoding="ascii") as file:
            return 0 <= time.monotonic() - float(file.read()) < OFF_SECONDS
    except (OSError, ValueError):
        return False


def fence(given: dict[str, str]) -> int:
    """Power the node off and on again, or leave it to the next level; return the agent's exit status."""
    optional = given.get("optional") == "1"
    if optional and just_off(given.get("plug", "")):
        return act(given, "on")
    advised = "" if optional else advice(given)
    if optional or advised:
        apart(lambda: on(given) if (advised or advice(given)) == "booting" else off(given, None))
        if optional:
            return 0
        why = "the node seems to be booting" if advised == "booting" else "the BMC does not answer"
        print(f"{why}; the next level fences the node", file=sys.stderr)
        return FAILED
    caller = os.getpid()
    return os.waitstatus_to_exitcode(os.waitpid(apart(lambda: off(given, caller)), 0)[1])


def report_certificate(given: dict[str, str], answer: str) -> None:
    """Tell the status of a certificate that is not the pinned one, or that there is none."""
    change = ("--update", answer) if ":" in answer else ("--delete",)
    command = ("attrd_updater", "--name", CERTIFICATE.format(node=given.get("plug")), *change)
    with suppress(OSError, subprocess.TimeoutExpired):
        subprocess.run(command, capture_output=True, check=False, timeout=5)


def act(given: dict[str, str], action: str) -> int:
    """Carry out an action; return the agent's exit status."""
    if action == "on":
        apart(lambda: on(given))
        return 0
    if action in {"off", "reboot"}:
        return fence(given)
    asked = time.monotonic()
    state = ask(given, "status", float(given.get("patience", "20")))
    if action == "status":
        note(SEEN_OFF, given, asked if state == "off" else None)
    elif "fingerprint" in given:
        report_certificate(given, state)
    if state not in {"on", "off"}:
        why = "rejects the user or password" if state == REJECTED else "does not report its node's state"
        print(f"the BMC at {given['ip']} port {given['ipport']} {why}", file=sys.stderr)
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
