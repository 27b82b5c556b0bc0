# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pacemaker's tools: read and patch the CIB, and show the state of nodes and resources.

Pacemaker has no Python binding, but its tools print XML.

Private to the collection.
"""

from __future__ import annotations

import html
import os
import re
import tempfile
from collections.abc import Callable
from xml.etree import ElementTree as ET

from ...base import basics
from ...base.command import CommandFailed, run, wait
from ...base.resource import NotInstalled, Object, ResourceError
from .cib import WITNESS

SECONDS = 60
AMEND_ATTEMPTS = 3
# The exit code of cibadmin for something that doesn't exist.
NO_SUCH = 105
SETTINGS = str(basics.SETTINGS)


def ask_pacemaker(*command: str, expected: tuple[int, ...] = (0,)) -> str:
    """Run one of Pacemaker's tools, and return its output."""
    return run(*command, seconds=SECONDS, expected=expected)


def query(*options: str) -> ET.Element:
    """Return the CIB, or the part that cibadmin's options select. Raise NotInstalled if Pacemaker was never started."""
    if not os.path.exists(SETTINGS):
        raise NotInstalled("This node is not in a cluster yet; run the role ha first.")
    return ET.fromstring(ask_pacemaker("cibadmin", "--query", *options))


def configuration() -> ET.Element:
    """Return the CIB without its status."""
    found = query("--no-children")
    found.append(query("--scope", "configuration"))
    return found


def sections(*names: str) -> ET.Element:
    """Return a CIB with only two or more sections of the configuration, which is much smaller."""
    found = ET.Element("cib")
    ET.SubElement(found, "configuration").extend(
        query("--xpath", "|".join(f"/cib/configuration/{one}" for one in names))
    )
    return found


def find(path: str) -> list[ET.Element]:
    """Return the elements of the CIB that an XPath selects."""
    if not (answer := ask_pacemaker("cibadmin", "--query", "--xpath", path, expected=(0, NO_SUCH)).strip()):
        return []
    found = ET.fromstring(answer)
    return list(found) if found.tag == "xpath-query" else [found]


def is_ready(cib: ET.Element) -> bool:
    """Whether the cluster has a quorum and a coordinator, so that a change takes effect."""
    return cib.get("have-quorum") == "1" and bool(cib.get("dc-uuid"))


def wait_ready(seconds: float) -> None:
    """Wait until the cluster is ready. Raise ResourceError if that takes too long."""

    def ready() -> bool:
        try:
            return is_ready(query("--no-children"))
        except NotInstalled:
            raise
        except ResourceError:
            return False

    if not wait(ready, seconds):
        raise ResourceError(
            f"Pacemaker has no quorum after {seconds:g} s: see 'corosync-quorumtool' and 'crm_mon -1' on this node.",
            code="quorum",
        )


def patch(before: ET.Element, after: ET.Element) -> None:
    """Change the configuration from `before` to `after` in one step; what both have in common is not touched."""
    with tempfile.TemporaryDirectory(prefix="cairn-") as directory:
        names = [os.path.join(directory, name) for name in ("before", "after", "patch")]
        for name, tree in zip(names, (before, after), strict=False):
            # crm_diff chooses its format by these attributes.
            part = ET.Element("cib", tree.attrib)
            part.extend(tree.findall("configuration"))
            ET.ElementTree(part).write(name, encoding="utf-8")
        # Exit code 1 means that they differ.
        difference = ask_pacemaker(
            "crm_diff", "--original", names[0], "--new", names[1], "--no-version", expected=(0, 1)
        )
        if difference.strip():
            with open(names[2], "w", encoding="utf-8") as file:
                file.write(difference)
            ask_pacemaker("cibadmin", "--patch", "--xml-file", names[2])


def amend(change: Callable[[ET.Element], ET.Element]) -> None:
    """Change the CIB as it is now. If somebody else's change makes that fail, begin again."""
    for attempts_left in reversed(range(AMEND_ATTEMPTS)):
        before = query()
        try:
            patch(before, change(before))
        except CommandFailed:
            if not attempts_left:
                raise
        else:
            return


def set_attribute(node: str, name: str, value: str | None) -> None:
    """Set or remove a permanent attribute of a node. A patch of the nodes would make Pacemaker 3 elect its DC again."""
    ask_pacemaker("crm_attribute", f"--node={node}", f"--name={name}", f"--update={value}" if value else "--delete")


def monitor() -> ET.Element:
    """Return nodes, resources and failures, as crm_mon reports them."""
    return ET.fromstring(ask_pacemaker("crm_mon", "--one-shot", "--inactive", "--output-as=xml"))


def in_maintenance(shown: ET.Element) -> bool:
    """Whether the whole cluster is in maintenance mode."""
    return shown.find("summary/cluster_options[@maintenance-mode='true']") is not None


def is_idle(shown: ET.Element) -> bool:
    """Whether the coordinator has nothing to do: `pending` alone would miss what it is about to start."""
    current = shown.find("summary/current_dc")
    if current is None or not current.get("name") or any(one["pending"] for one in resources(shown).values()):
        return False
    return rests(current.get("name", ""))


def rests(node: str) -> bool:
    """Whether a node answers, is the coordinator, and neither plans nor waits for an action."""
    try:
        answer = ask_pacemaker("crmadmin", "--status", node, "--output-as=xml")
    except ResourceError:
        return False
    return any(one.get("state") == "S_IDLE" for one in ET.fromstring(answer).iter())


def _ignored(shown: ET.Element) -> dict[str, bool]:
    """Return the resources whose failures Pacemaker ignores, each with whether its latest operation has succeeded."""
    found = {}
    for one in shown.iterfind("resources//resource[@failure_ignored='true']"):
        for node in one.iterfind("node"):
            path = f"node_history/node[@name='{node.get('name')}']/resource_history[@id='{one.get('id')}']/*"
            results = [operation.get("rc") for operation in shown.iterfind(path) if operation.get("call") != "-1"]
            found[one.get("id", "")] = not results or results[-1] == "0"
    return found


def resources(shown: ET.Element) -> dict[str, Object]:
    """Return the resources by ID: agent, current and target role, nodes, and whether Pacemaker has given up (blocked),
    has yet to recover from a failure (failed), or is working on it (pending). A dead BMC counts as stopped.
    """
    found: dict[str, Object] = {
        one.get("id", ""): {
            "agent": one.get("resource_agent"),
            "role": one.get("role"),
            "target_role": one.get("target_role", "Started"),
            "nodes": [node.get("name") for node in one.iterfind("node")],
            "blocked": one.get("blocked") == "true",
            "failed": one.get("failed") == "true",
            # A monitor that has never succeeded stays pending, even after the resource has left that node.
            "pending": None if one.get("failure_ignored") == "true" else one.get("pending"),
        }
        for one in shown.iterfind("resources//resource")
    }
    for name, works in _ignored(shown).items():
        if not works:
            found[name]["role"] = "Stopped"
            for node in found[name]["nodes"]:
                # What fence_cairn_bmc was shown there in place of the pinned certificate.
                path = f"node_attributes/node[@name='{node}']/attribute[@name='cairn-certificate-{name}']"
                if (attribute := shown.find(path)) is not None:
                    found[name]["certificate"] = attribute.get("value")
    return found


def nodes(shown: ET.Element) -> dict[str, Object]:
    """Return the nodes by name, with `online`, `standby`, `maintenance`, `unclean` and so on, and `witness`."""
    found = {
        node.get("name", ""): {key: value == "true" for key, value in node.items() if value in {"true", "false"}}
        for node in shown.iterfind("nodes/node")
    }
    for node in shown.iterfind(f"node_attributes/node/attribute[@name='{WITNESS}']/.."):
        found[node.get("name", "")]["witness"] = True
    return found


def fencings(shown: ET.Element) -> list[dict[str, str]]:
    """Return the fencings that have succeeded, as crm_mon describes them."""
    done = shown.iterfind("fence_history/fence_event[@status='success']")
    return [one.attrib for one in done if one.get("action") != "on"]


def last_fenced(shown: ET.Element) -> dict[str, str]:
    """Return when each node was last fenced, to the second. Pacemaker forgets that when the whole cluster stops."""
    done = fencings(shown)
    return dict(sorted((one.get("target", ""), re.sub(r"\.\d+", "", one.get("completed", ""))) for one in done))


def latest_failures(shown: ET.Element) -> dict[str, str]:
    """Return the latest failure of each resource, in Pacemaker's words; but not of a BMC that answers again."""
    # crm_mon escapes a reason twice.
    found = {
        failure.get("op_key", "").rsplit("_", 2)[0]: f"{failure.get('task')} on {failure.get('node')}: "
        f"{html.unescape(failure.get('exitreason', '')) or failure.get('exitstatus')}"
        for failure in shown.iterfind("failures/failure")
    }
    works = _ignored(shown)
    return {name: text for name, text in found.items() if not works.get(name)}
