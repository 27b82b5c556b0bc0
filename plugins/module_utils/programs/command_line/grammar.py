# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The words of `cairn` on a node. They are those of the manager's command, as far as a node can do the same.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from argparse import ArgumentParser, ArgumentTypeError, BooleanOptionalAction, Namespace, RawDescriptionHelpFormatter
from collections.abc import Callable
from functools import partial
from typing import Any

from ...verbs import migrations, nodes
from ...verbs.snapshots import SHUTDOWN_HELP
from ...verbs.table import VERBS
from ...verbs.verb import REQUIRED, Answer, Parameter, Verb, names_in
from . import selection, show, vms

ABOUT = """\
Look at this cairn.hci cluster and operate it, as root on any node. This needs no manager.
It never changes the inventory, so it can't create, change or remove a VM."""
MORE = """\
examples:
  cairn vm list
  cairn vm console web1
  cairn vm stop --tag test
  cairn vm migrate web1 db1 --to node3
  cairn run snapshot --vms web1 --snapshot before-upgrade
  cairn node drain node2

exit status: 0 done, 1 failed, 2 wrong usage, 3 refused, 4 no quorum or no answer, 5 not root"""
POWERS = {
    "start": ("running", "Start or resume VMs."),
    "stop": ("stopped", "Shut VMs down."),
    "pause": ("paused", "Pause VMs. They keep their memory."),
    "restart": ("restarted", "Restart VMs."),
    "power-off": ("powered_off", "Cut the power of VMs. They lose what they have not written yet."),
    "reset": ("reset", "Reset VMs. They lose what they have not written yet."),
}
STATES = ("running", "paused", "migrating", "starting", "stopping", "stopped", "failed", "unknown")
# What would change the inventory, each with what to do there.
EDITS = {
    ("vm", "add"): "add the VM to the group vms, and run site.yml",
    ("vm", "edit"): "change the variables of the VM, and run site.yml",
    ("vm", "tag"): "change vm_tags, and run site.yml",
    ("vm", "remove"): "give the VM vm_state: absent, and run site.yml",
    ("vm", "declare"): "add the VM to the group vms, and run site.yml",
    ("vm", "rename"): "rename the VM, and run playbooks/vm/rename.yml",
    ("vm", "clone"): "run playbooks/vm/clone.yml, and add the new VM",
    ("node", "confirm"): "add the node to the group nodes, and run site.yml",
    ("node", "remove"): "run playbooks/remove_node.yml, and take the node out",
    ("group",): "change the groups, and run site.yml",
    ("image",): "change vm_images, and run site.yml",
    ("network",): "change the variables of the networks, and run site.yml",
    ("changes",): "commit your change, and run site.yml",
}
# Words of the manager's command that leave the inventory alone, and that a node doesn't have.
ELSEWHERE = {
    ("alerts",),
    ("changes", "list"),
    ("changes", "show"),
    ("group", "list"),
    ("image", "list"),
    ("image", "uploads"),
    ("network", "list"),
    ("networks",),
    ("node", "show"),
    ("runs",),
    ("trash",),
    ("vm", "backup"),
    ("vm", "settings"),
    ("vm", "show"),
    ("vm", "tags"),
}
SNAPSHOTS = ("snapshot", "snapshots", "rollback")
# Other words that people will try for these.
SYNONYMS = {"create": "add", "set": "edit", "modify": "edit", "delete": "remove"}


def way_to(words: list[str]) -> str:
    """Return why a node doesn't do something, and who does; empty for its own commands, and for unknown ones."""
    plain = [SYNONYMS.get(word, word) for word in words if not word.startswith("-")]
    if plain[:1] == ["vm"] and plain[1:] and plain[1] in SNAPSHOTS:
        return f"That is below 'run'; see 'cairn run {plain[1]} --help'."
    if plain[:1] == ["run"] and len(plain) > 1:
        plain = ["node", "remove"] if plain[1] == "remove_node" else ["vm", plain[1]]
    if plain[:2] == ["node", "add"]:
        plain = ["node", "confirm"]
    if {tuple(plain[:2]), tuple(plain[:1])} & ELSEWHERE:
        return "Only the manager's command cairn has that. 'cairn --help' lists what a node can do by itself."
    if how := EDITS.get(tuple(plain[:2])) or EDITS.get(tuple(plain[:1])):
        return (
            "Nothing was changed: that would change the inventory, which the nodes don't have. Use the manager's "
            f"console or its command cairn. Or, where the inventory is, {how}."
        )
    return ""


def names(text: str) -> list[str]:
    """Return the names in a text with commas."""
    if found := names_in(text):
        return found
    raise ArgumentTypeError("give at least one name")


def seconds(text: str) -> int:
    """Return a timeout."""
    if text.isdecimal() and int(text):
        return int(text)
    raise ArgumentTypeError("give a number of seconds, at least 1")


def group(parent: Any, name: str, text: str) -> Any:
    """Add a word that has commands below it."""
    own = parent.add_parser(name, help=text, description=text)
    return own.add_subparsers(title="commands", metavar="COMMAND", required=True)


def command(parent: Any, name: str, work: Callable[[Namespace], Answer], text: str = "") -> ArgumentParser:
    """Add a command. By default, its help is the docstring of its function."""
    own: ArgumentParser = parent.add_parser(name, help=text or work.__doc__, description=text or work.__doc__)
    own.add_argument("--json", action="store_true", help="Print JSON for programs.")
    own.set_defaults(work=work)
    return own


def verb_command(parent: Any, name: str, verb: Verb[Any]) -> ArgumentParser:
    """Add a command that does a verb. Its arguments must have the names of the verb's parameters."""
    own = command(parent, name, partial(vms.run, verb), verb.function.__doc__ or "")
    own.set_defaults(check=False)
    return own


def with_timeout(own: ArgumentParser, parameter: str) -> ArgumentParser:
    """Add the option of commands that wait for migrations."""
    text = "How long to wait while nothing is copied; by default an hour."
    own.add_argument("--timeout", dest=parameter, type=seconds, metavar="SECONDS", help=text)
    return own


def with_shutdown(own: ArgumentParser) -> None:
    """Add the option of commands that shut VMs down."""
    own.add_argument("--shutdown-timeout", type=seconds, metavar="SECONDS", help=SHUTDOWN_HELP)


def with_vms(own: ArgumentParser) -> None:
    """Add the arguments of commands that need VMs."""
    own.add_argument("vms", nargs="*", metavar="VM")
    selection.add_options(own)
    own.set_defaults(needs_vms=own)


def add_vms(top: Any) -> None:
    """Add `cairn vm`."""
    parent = group(top, "vm", "Virtual machines: list, console, power, migrate.")
    own = command(parent, "list", show.list_vms)
    own.add_argument("--node", help="Only those on this node.")
    own.add_argument("--state", choices=STATES, help="Only those in this state.")
    selection.add_options(own)
    own.set_defaults(vms=None)
    command(parent, "console", vms.console).add_argument("vm", metavar="VM")
    for name, (power, text) in POWERS.items():
        own = command(parent, name, vms.power, text)
        with_vms(own)
        own.set_defaults(power=power)
        if name == "start":
            own.add_argument("--from-cd", action="store_true", help="From the first CD, this time only.")
        if name in ("start", "stop", "restart"):
            with_shutdown(own)
    own = with_timeout(verb_command(parent, "migrate", migrations.migrate), "migrate_timeout")
    with_vms(own)
    own.add_argument("--to", metavar="NODE", help="The default is the cluster's choice.")
    with_vms(verb_command(parent, "cancel-migration", migrations.cancel_migration))


def add_nodes(top: Any) -> None:
    """Add `cairn node`."""
    parent = group(top, "node", "Servers of the cluster: list, drain, undrain.")
    command(parent, "list", show.list_nodes)
    own = with_timeout(verb_command(parent, "drain", nodes.drain), "drain_timeout")
    own.add_argument("node", metavar="NODE")
    own.add_argument("--leave-vms", action="store_true", help="VMs that belong to this node alone may stay.")
    with_timeout(verb_command(parent, "undrain", nodes.undrain), "undrain_timeout").add_argument("node", metavar="NODE")


def add_option(own: ArgumentParser, one: Parameter) -> None:
    """Add the option for a parameter of a verb. Without it, the verb has the default."""
    details: dict[str, Any] = {"dest": one.name, "help": one.help or None, "required": one.default is REQUIRED}
    if one.kind is bool:
        details["action"] = BooleanOptionalAction
    elif one.name.endswith("timeout"):
        details |= {"type": seconds, "metavar": "SECONDS"}
    elif one.kind == list[str]:
        details["type"] = names
    own.add_argument(f"--{one.name.replace('_', '-')}", **details | ({"required": False} if one.name == "vms" else {}))
    if one.name == "vms":
        selection.add_options(own)
        own.set_defaults(needs_vms=own if details["required"] else None)


def add_verbs(top: Any) -> None:
    """Add `cairn run`, with the verbs that have no words of their own."""
    verbs = [verb for verb in VERBS.values() if verb.below_run]
    parent = group(top, "run", f"Other tasks: {', '.join(['snapshots', *(verb.name for verb in verbs)])}.")
    own = command(parent, "snapshots", vms.list_snapshots)
    own.add_argument("--vms", type=names, help="All by default.")
    selection.add_options(own)
    for verb in verbs:
        own = verb_command(parent, verb.name, verb)
        for parameter in verb.parameters():
            add_option(own, parameter)
        own.add_argument("--yes", "-y", action="store_true", help="Don't ask.")
        own.add_argument("--check", action="store_true", help="Only predict what it would change.")


def build() -> ArgumentParser:
    """Return the parser. Its result has the function of the command as `work`."""
    parser = ArgumentParser(prog="cairn", description=ABOUT, epilog=MORE, formatter_class=RawDescriptionHelpFormatter)
    top = parser.add_subparsers(title="commands", metavar="COMMAND", required=True)
    command(top, "status", show.status)
    add_vms(top)
    add_nodes(top)
    add_verbs(top)
    command(top, "tasks", show.list_tasks).add_argument("--vm", help="Only those of this VM.")
    return parser


def parse(words: list[str]) -> Namespace:
    """Return what the words say, or end with their usage."""
    given = build().parse_args(words)
    if (own := getattr(given, "needs_vms", None)) and not (given.vms or given.tag or given.group):
        own.error("name a VM, or give --tag or --group")
    return given
