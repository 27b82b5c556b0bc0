# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs modules and steps from the library on a node, which spares packing, sending and compiling them. Pure.

Whoever has a connection sends `request` to `command`, and reads the output with `results`.

Private to the collection.
"""

from __future__ import annotations

import importlib
import json
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ...module_utils.base import calls, library
from ...module_utils.base.module import Entry
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.programs import steps
from ..internals.tasks import has_remarks, secrets_of
from ..read.host_variables import plain

MODULES = "ansible_collections.cairn.hci.plugins.modules"
# The internal modules, which tasks call through cairn.hci.step.
STEPS = frozenset(path.stem for path in Path(steps.__file__).parent.glob("[a-z]*.py"))
# The steps that Ansible always packs and sends, and that a rehearsal takes for work. Most are rare, or run where there
# is no library. The probes leave a process behind, the imports start one from their packed code, and selftest imports
# Ansible's code.
ALWAYS_SENT = frozenset(
    (
        *("awake_node", "benchmark_probe", "ceph_ansible_disks", "ceph_host", "ceph_purge", "ceph_release"),
        *("debian_release", "installation", "mirrored_vm", "node_library", "rbd_import"),
        *("selftest", "selftest_probe", "support_info", "tiny_guest", "vm_logins", "vsphere_import", "xapi_vm"),
    )
)
# Once, before Ansible forks for each task.
DIGEST = library.digest()
# The exit status of a node that doesn't have this version of the library. It has done nothing.
MISSING = 97
# With these keys, a node would give orders to Ansible.
RESERVED = ("_ansible_", "ansible_facts", "add_host", "add_group")
# The steps whose objects somebody needs. Those of the others would take long to return for a thousand VMs.
RETURNED = {"vm": "vms", "domain": "domains", "restored_vm": "vms", "vm_backup": "backups", "ovn_network": "addresses"}
# It reads all input first: if ssh can't get rid of that, Ansible calls the node unreachable.
PROGRAM = f"""
import json, sys
request = sys.stdin.buffer.read()
sys.path.insert(0, sys.argv[1])
try:
    from {calls.__name__} import prepare, serve
    if not serve.__code__.co_filename.startswith(sys.argv[1]):
        sys.exit({MISSING})
    calls = prepare(json.loads(request))
except Exception:
    sys.exit({MISSING})
serve(calls)
"""


@dataclass(frozen=True)
class Call:
    """One run of a module, with checked parameters."""

    entry: Entry
    params: Object
    check_mode: bool
    secrets: frozenset[str]


def called(action: str, arguments: Object) -> tuple[str, Object]:
    """The module or step that a task calls, and its options. Raise ResourceError unless cairn.hci.step has one step."""
    if (module := action.rpartition(".")[2]) != "step":
        return module, arguments
    name, options = next(iter(arguments.items()), ("", None))
    if len(arguments) != 1 or name not in STEPS or not isinstance(options or {}, Mapping):
        raise ResourceError(
            f"cairn.hci.step got {', '.join(map(str, arguments)) or 'nothing'}; "
            "give it one step of plugins/module_utils/programs/steps, with a dictionary of that step's options."
        )
    return name, dict(options or {})


def entry_of(module: str) -> Entry | None:
    """What a module or step of the collection does; None if it can't run from the library."""
    if module in ALWAYS_SENT:
        return None
    package = steps.__name__ if module in STEPS else MODULES
    entry: Entry | None = getattr(importlib.import_module(f"{package}.{module}"), "ENTRY", None)
    return entry


def call(module: str, arguments: Object, *, check_mode: bool) -> Call | None:
    """The call of a module; None if only Ansible can run it, or say what is wrong with the arguments."""
    if (entry := entry_of(module)) is None or _needs_the_shell(entry.options, arguments):
        return None
    checked = ArgumentSpecValidator(entry.options, **entry.rules).validate(arguments)
    if checked.error_messages or has_remarks(checked):
        return None
    try:
        json.dumps(checked.validated_parameters)
    except TypeError:  # YAML has more types, such as dates.
        return None
    return Call(entry, checked.validated_parameters, check_mode, secrets_of(checked))


def step(module: str, arguments: Object) -> Object:
    """The call of a module as a step for vm_steps. Raise ResourceError if an argument is wrong."""
    if (entry := entry_of(module)) is None:
        raise ResourceError(f"The module {module} can't be a step.")
    checked = ArgumentSpecValidator(entry.options, **entry.rules).validate(plain(arguments))
    if checked.error_messages:
        raise ResourceError(f"{module}: {calls.masked(' '.join(checked.error_messages), secrets_of(checked))}")
    found = _written(Call(entry, checked.validated_parameters, False, secrets_of(checked)))
    return found | {"module": module, "returns": RETURNED.get(module, "")}


def _needs_the_shell(options: Object, arguments: object) -> bool:
    """Whether a path has a ~ or a variable, which only the node can expand."""
    if isinstance(arguments, list):
        return any(_needs_the_shell(options, item) for item in arguments)
    given = arguments.items() if isinstance(arguments, dict) else ()
    return any(
        any(sign in str(value) for sign in "~$")
        if "path" in (options[name].get("type"), options[name].get("elements"))
        else _needs_the_shell(options[name].get("options", {}), value)
        for name, value in given
        if name in options
    )


def command() -> str:
    """The shell command that takes a request on a node."""
    return shlex.join(["/usr/bin/python3", "-BI", "-c", PROGRAM, str(library.VERSIONS / DIGEST)])


def _written(one: Call) -> Object:
    """A call as a node gets it."""
    names = {"work": calls.name_of(one.entry.work), "target": calls.name_of(one.entry.target)}
    given = {"detail": one.entry.detail, "params": one.params, "check_mode": one.check_mode}
    return names | given | {"secrets": sorted(one.secrets)}


def request(wanted: Sequence[Call], environment: Mapping[str, str] | None = None) -> bytes:
    """The input of `command`."""
    return json.dumps([_written(one) | {"environment": dict(environment or {})} for one in wanted]).encode()


def results(wanted: Sequence[Call], output: str) -> list[Object]:
    """The results in the output of `command`. There are fewer than calls after a failure."""
    lines = [line for line in output.splitlines() if line.startswith("{") and line.endswith("}")]
    found = map(json.loads, lines[: len(wanted)])
    return [{name: value for name, value in one.items() if not name.startswith(RESERVED)} for one in found]
