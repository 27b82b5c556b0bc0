# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks variables against the roles' argument specs, and describes each error in a sentence. Pure.

Private to the collection.
"""

from __future__ import annotations

import difflib
import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from itertools import takewhile
from operator import eq
from typing import Any

from ansible.module_utils.common.text.converters import to_text
from ansible.module_utils.common.validation import check_type_bool, check_type_float, check_type_int

from ...module_utils.base.problem import Problem, mistake, record_of
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.base.units import format_size, parse_size
from .renamed import RENAMED, new_name

PREFIXES = (
    *("base_", "network_", "ceph_", "libvirt_", "vm_", "ha_", "backup_"),
    *("installer_", "manager_", "mirror_", "monitoring_", "preflight_", "services_", "verify_"),
)
# Other roles have variables with this name or a similar one, so inventories may, too.
POOLS = "storage_pools"
DEFAULT_POOL = "storage_default_pool"
SIZES = {
    "vm_memory",
    "vm_memory_max",
    "backup_rate",
    "backup_memory",
    "vm_hugepages",
    "memory",
    "size",
    "quota",
    "bandwidth",
    "size_min",
    "size_max",
    "ceph_osd_memory",
    "ceph_osd_db_size",
    "libvirt_reserved_memory",
}
LIMITS: dict[str, tuple[float, float]] = {
    "vm_vcpus": (1, 4096),
    "vm_vcpus_max": (1, 4096),
    "vcpus": (1, 4096),
    "vm_shutdown_timeout": (1, 86400),
    "ceph_osds_per_device": (1, 32),
    "ceph_out_after": (0, 604800),
    "vlan": (1, 4094),
    "mtu": (576, 65535),
    "queues": (1, 256),
    "iops": (1, 2**31),
    "boot_order": (1, 1000),
    "miimon": (10, 10000),
    "vni": (1, 2**24 - 1),
    "asn": (1, 2**32 - 1),
    "libvirt_cpu_overcommit": (0.1, 1000),
    "libvirt_memory_overcommit": (1, 4),
    "ceph_overcommit": (0.1, 1000),
    "network_rollback_timeout": (20, 3600),
    "ha_watchdog_timeout": (2, 300),
    "ha_silence_seconds": (0, 120),
    "ha_token_ms": (300, 60000),
    "ha_storage_timeout": (1, 60),
    "services_nfs_lease": (5, 120),
    "ha_remote_timeout": (5, 900),
    "ha_start_timeout": (60, 300),
    "ha_members_max": (3, 32),
    "ha_migrations": (1, 100),
    "ha_migration_pause_ms": (10, 60_000),
    "ha_migration_streams": (0, 64),
    "ha_node_id": (1, 2**31 - 1),
    "backup_check_days": (0, 256),
    "mirror_interval": (60, 86400),
    "ha_ups_seconds": (120, 3600),
    "port": (1, 65535),
    "vm_priority": (-99999, 99999),
}
# Many inventories have these for their own templates, so they only get a hint.
AMERICAN = {"vm_flavor": "vm_flavour", "vm_flavors": "vm_flavours"}
ALIKE = 0.6  # similarity of two names, as measured by difflib
SLIP = 0.88
NAMES = {
    "int": "a whole number",
    "float": "a number",
    "bool": "true or false",
    "list": "a list; write it in brackets, such as [this, that]",
    "dict": "a dictionary; write it in braces, such as {name: value}",
    "str": "a string",
    "path": "a string",
}


class Problems:
    """The problems found. If several hosts have the same one, it is a single sentence."""

    def __init__(self) -> None:
        """Start without any."""
        self._hosts: dict[str, list[str]] = {}
        self._seen: set[tuple[str, str]] = set()
        self._warned: dict[str, dict[str, None]] = {}
        self._records: dict[str, Problem] = {}

    def add(self, host: str, text: str | Problem) -> None:
        """Add a problem of `host`; an empty host stands for the whole cluster. A mere sentence has the code invalid."""
        problem = text if isinstance(text, Problem) else record_of(text)
        text = problem.text
        self._records.setdefault(text, problem)
        hosts = self._hosts.setdefault(text, [])
        if host and (host, text) not in self._seen:
            self._seen.add((host, text))
            hosts.append(host)

    def warn(self, host: str, text: str) -> None:
        """Add a doubt, which doesn't stop the run."""
        self._warned.setdefault(str(text), {}).update({host: None} if host else {})

    def warnings(self) -> list[str]:
        """All doubts, as shown to the user."""
        return [f"{some(hosts)}: {text}" if hosts else text for text, hosts in self._warned.items()]

    def extend(self, host: str, texts: Iterable[str | Problem]) -> None:
        """Add several problems of `host`."""
        for text in texts:
            self.add(host, text)

    def take(self, other: Problems) -> None:
        """Add all problems of `other`."""
        for problem, hosts in other.each():
            for host in hosts or [""]:
                self.add(host, problem)

    def hosts(self) -> set[str]:
        """The hosts that have problems."""
        return {host for hosts in self._hosts.values() for host in hosts}

    def mentions(self, path: str) -> bool:
        """Whether there is a problem at a place in a variable, or below it."""
        return any(f"{one.path}.".startswith(f"{path}.") for one in self._records.values())

    def __bool__(self) -> bool:
        """Whether there are any problems."""
        return bool(self._hosts)

    def sentences(self) -> list[str]:
        """All problems, as shown to the user."""
        return [one.text for one in self.told()]

    def each(self) -> Iterator[tuple[Problem, list[str]]]:
        """Each problem with its hosts."""
        return ((self._records[text], hosts) for text, hosts in self._hosts.items())

    def told(self) -> list[Problem]:
        """All problems, each with the sentence that is shown to the user."""
        return [
            replace(one, about=some(hosts), text=f"{some(hosts)}: {one.text}") if hosts else one
            for one, hosts in self.each()
        ]

    def records(self, reword: Callable[[str], str] = str) -> list[dict[str, str]]:
        """All problems, as a module returns them."""
        return [one.record() | {"text": reword(one.text)} for one in self.told()]


def some(names: Iterable[str], most: int = 4) -> str:
    """The names; of a long list, the first ones and the number of the others."""
    listed = list(names)
    rest = len(listed) - most
    return ", ".join(listed) if rest <= 1 else f"{', '.join(listed[:most])} and {rest} more"


def nearest(name: str, known: Iterable[str], if_none: str = "remove it.") -> str:
    """The remedy for an unknown name: the most similar known one, or all of them if they are few."""
    choices = sorted(known)
    if not choices:
        return if_none
    ratios = [difflib.SequenceMatcher(None, name, choice).ratio() for choice in choices]
    if max(ratios) >= ALIKE:
        return f"did you mean {choices[ratios.index(max(ratios))]}?"
    return f"available: {', '.join(choices)}." if len(choices) <= 12 else "remove it."


def _shared(one: str, other: str) -> int:
    """The length of the beginning that two texts share."""
    return len(list(takewhile(bool, map(eq, one, other))))


def slip(name: str, meant: str) -> bool:
    """Whether a name has one letter too many, too few or wrong, or two swapped."""
    start = _shared(name, meant)
    one, other = name[start:], meant[start:]
    end = _shared(one[::-1], other[::-1])
    one, other = one[: len(one) - end], other[: len(other) - end]
    return max(len(one), len(other)) <= 1 or (len(one) == 2 and one == other[::-1])


Report = Callable[[str], None]


def _scalar(spec: Object, value: Any) -> Any:
    """Convert `value` to the type of its option. Raise TypeError or ValueError if that is impossible."""
    kind = spec.get("type", "str")
    if kind in ("list", "dict"):
        if not isinstance(value, list if kind == "list" else dict):
            raise TypeError
        return value
    if kind == "raw":
        return value
    if isinstance(value, (list, dict)) or (kind in ("int", "float") and isinstance(value, bool)):
        raise TypeError
    convert = {"int": check_type_int, "float": check_type_float, "bool": check_type_bool}.get(kind, to_text)
    return convert(value)


def secret(spec: Object) -> bool:
    """Whether an option, or one of its suboptions, must not be shown."""
    return bool(spec.get("no_log") or any(map(secret, (spec.get("options") or {}).values())))


def _wrong_type(path: str, spec: Object, value: Any) -> str:
    """The sentence about a value that can't be converted."""
    kind = spec.get("type", "str")
    if isinstance(value, str) and value.lstrip().startswith({"list": "[", "dict": "{"}.get(kind, ())):
        return mistake(
            path,
            f"{path} is a text that only looks like {NAMES[kind].partition(';')[0]}; in an INI file, put each word in "
            'quotes and write True and False; with -e, pass JSON, such as -e \'{"name": ["value"]}\'.',
        )
    shown = "" if secret(spec) else f" {value!r}, which is"
    return mistake(path, f"{path} is{shown} not {NAMES.get(kind, kind)}.")


def check_value(name: str, path: str, spec: Object, value: Any, report: Report) -> Any:
    """Return `value` in the type of its option, with the defaults of its suboptions; the default if it is unusable."""
    if value is None:
        return spec.get("default")
    try:
        value = _scalar(spec, value)
    except (TypeError, ValueError, ArithmeticError):
        report(_wrong_type(path, spec, value))
        return spec.get("default")
    if spec.get("choices") and value not in spec["choices"]:
        report(mistake(path, f"{path} is {value!r}; choose one of {', '.join(map(str, spec['choices']))}."))
    if name in SIZES and spec.get("type", "str") == "str" and (name, value) != ("backup_rate", "0"):
        value = _size(path, value, report) or spec.get("default")
    if name in LIMITS and isinstance(value, (int, float)) and not LIMITS[name][0] <= value <= LIMITS[name][1]:
        report(mistake(path, f"{path} is {value}; it must be from {LIMITS[name][0]} to {LIMITS[name][1]}."))
    if isinstance(value, list):
        return _items(path, spec, value, report)
    if isinstance(value, dict) and spec.get("options"):
        return check_options(f"{path}.", spec["options"], value, report)
    return value


def _items(path: str, spec: Object, values: list[Any], report: Report) -> list[Any]:
    """Return the usable items of a list. An empty one among dictionaries may be a disk or a NIC that lacks its text."""
    inner = {"type": spec.get("elements", "raw"), "options": spec.get("options"), "no_log": spec.get("no_log")}
    for number, item in enumerate(values):
        if item is None and inner["type"] == "dict":
            report(
                mistake(path, f"{path}[{number}] is empty; remove its '-', or write {{}} for one with the defaults.")
            )
    items = [check_value("", f"{path}[{number}]", inner, item, report) for number, item in enumerate(values)]
    return [item for item in items if item is not None]


def _size(path: str, value: str, report: Report) -> str | None:
    """Return a size in the spelling that all programs understand: 4GiB for 4gb."""
    try:
        size = parse_size(value, path)
    except ResourceError as error:
        report(mistake(path, str(error)))
        return None
    written = re.match(r"\s*([0-9.]+)\s*([KMGTP])", value.upper())
    return f"{written[1]}{written[2]}iB" if written else format_size(size)


def check_options(prefix: str, options: Object, values: Object, report: Report) -> Object:
    """Check a dictionary with fixed keys, and return it with the defaults."""
    for key in sorted(map(str, values.keys() - options.keys())):
        # In braces, a comma ends a password, and the rest of it becomes a key.
        if values.get(key) is None and secret({"options": options}):
            report(
                mistake(
                    prefix[:-1],
                    f"{prefix[:-1]} has an unknown key without a value; put a password with a comma in quotes.",
                )
            )
        else:
            report(mistake(f"{prefix}{key}", f"{prefix}{key} is unknown; {nearest(key, options)}"))
    for key, spec in options.items():
        if spec.get("required") and values.get(key) is None:
            report(mistake(f"{prefix}{key}", f"{prefix}{key} is missing."))
    return {key: check_value(key, f"{prefix}{key}", spec, values.get(key), report) for key, spec in options.items()}


def check_named(variable: str, options: Object, values: Object, report: Report) -> Object:
    """Check a dictionary with free keys, such as network_bridges."""
    checked = {}
    for key, value in values.items():
        if value is not None and not isinstance(value, dict):
            report(_wrong_type(f"{variable}.{key}", {"type": "dict", "options": options}, value))
            continue
        checked[str(key)] = check_options(f"{variable}.{key}.", options, value or {}, report)
    return checked


class Schema:
    """The variables of all roles."""

    def __init__(self, specs: Iterable[Object]) -> None:
        """Take the `argument_specs` of every role: the entry point main, and one for each dictionary with free keys."""
        self.options: Object = {}
        self.named: Object = {}
        self._meant: dict[str, str | None] = {}
        for spec in specs:
            entries = spec["argument_specs"]
            self.options |= entries["main"].get("options") or {}
            self.named |= {name: entry.get("options") or {} for name, entry in entries.items() if name != "main"}

    def meant(self, name: str) -> str | None:
        """The variable that an unknown name is a typo of. Cached."""
        if name not in self._meant:
            self._meant[name] = self._find_meant(name)
        return self._meant[name]

    def _find_meant(self, name: str) -> str | None:
        """Compare a name with all variables."""
        if name in self.options or name in RENAMED or name in AMERICAN or name.startswith(("ansible_", "_")):
            return None
        ours = name.startswith(PREFIXES)
        matcher = difflib.SequenceMatcher(None, b=name)
        for option in (one for one in (*self.options, *RENAMED) if one not in (POOLS, DEFAULT_POOL)):
            matcher.set_seq1(option)
            if (ours and slip(name, option)) or (matcher.quick_ratio() > SLIP and matcher.ratio() > SLIP):
                return new_name(option)
        return None

    def check_names(self, host: str, names: Iterable[str], problems: Problems) -> None:
        """Report typos in the names of a host's variables. Your own variables may have our prefixes."""
        for name in names:
            if option := self.meant(name):
                problems.add(
                    host, mistake(name, f"{name} is unknown; did you mean {option}? Rename it if it is your own.")
                )

    def spec(self, name: str) -> Object:
        """The option of a variable. If its keys are free, `values` is the option of each."""
        free = {"values": {"type": "dict", "options": self.named[name]}} if name in self.named else {}
        return {**self.options[name], **free}

    def value(self, name: str, value: Any, report: Report) -> Any:
        """Return the value of one variable with types and defaults, and report what is wrong with it."""
        checked = check_value(name, name, self.options[name], value, report)
        if name in self.named and isinstance(checked, dict):
            return check_named(name, self.named[name], checked, report)
        return checked
