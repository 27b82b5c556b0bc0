"""The fields of forms for a VM's settings, made from the argument spec of the role `vm`."""

from __future__ import annotations

import re
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cache
from itertools import count, dropwhile, takewhile
from pathlib import Path
from typing import Any

import yaml

from cairn.errors import Refused
from cairn.models import Problem
from cairn.server.inventory.declared import SHARED
from cairn.server.runs.catalogue import WORDS, words
from cairn.server.web import typed
from cairn.server.web.wording import HELP
from cairn.words import size_parts

# Labels that the variable's name doesn't give.
LABELS = {
    "vm_vcpus": "CPUs",
    "vm_vcpus_max": "CPUs, at most",
    "vm_memory_max": "Memory, at most",
    "vm_cpu_model": "CPU model",
    "vm_nics": "Networks",
    "vm_cdroms": "CDs",
    "vm_os": "Operating system",
    "vm_from": "Copy of",
    "vm_hardware": "Hardware version",
    "vm_secure_boot_update": "Add the Secure Boot certificates of 2023",
    "vm_tpm": "TPM",
    "vm_hyperv": "Hyper-V interfaces",
    "vm_user_data": "First-start settings (cloud-config)",
    "vm_ssh_keys": "SSH keys",
    "vm_node": "Bound to node",
    "vm_ha": "Restarts on another node",
    "vm_prefer": "Preferred nodes",
    "vm_apart": "Kept apart by label",
    "vm_apart_by": "Kept apart by",
    "vm_together": "Kept together by label",
    "vm_affinity_strict": "Apart and together are mandatory",
    "vm_balance": "Balancing may migrate it",
    "vm_guest_shutdown": "After a shutdown from inside",
    "vm_autostart": "Starts with its node",
    "vm_wait": "Seconds to wait for a login",
    "vm_pci_devices": "PCI devices",
    "vm_rng": "Random number generator",
    "vm_vnc": "Screen",
    "network_bridges": "Networks of the nodes (bridges)",
    "network_absent": "Networks to remove from the nodes",
    "vm_console_log": "Log of the serial console",
    "vm_restart": "Restarts to apply changes",
    "vm_shutdown_timeout": "Seconds for a clean shutdown",
    "vm_pair": "Pair of nodes",
    "vm_nodes": "Limited to nodes",
    "vm_start_after": "Starts after",
    "vm_machine": "Machine type",
    "vm_secure_boot": "Secure Boot",
    "vm_state": "Exists",
    "vm_snapshots": "Snapshots by schedule",
    "vm_backup": "Backups",
    "vm_backup_keep": "Backups to keep",
    "vm_backup_test": "Tests of the backup",
    "vm_monitoring": "Watched from inside",
    "vm_usb_devices": "USB devices",
    "vm_pinned_cpus": "Pinned CPUs",
    "vm_numa_nodes": "NUMA nodes",
    "vm_hugepages": "Huge pages",
    "vm_mirror": "Copied to the second cluster",
    "vm_reuse_disks": "Gets the disks of a removed VM with its name",
    "vm_delete_disks": "Disks go to the trash when it is removed",
    "discard": "Gives free space back",
    "floating": "Address from outside",
    "groups": "Security groups",
    "link": "Cable plugged in",
    "iops": "I/O operations per second, at most",
    "bandwidth": "Bytes per second, at most",
    "vlan": "VLAN",
    "vlans": "Tagged VLANs",
    "mac": "MAC address",
    "mtu": "MTU",
    "dns": "Name servers",
}
SIZES = {"vm_memory", "vm_memory_max", "size", "bandwidth"}
UNITS = ("MiB", "GiB", "TiB")
# Settings for which an empty text means none, and what that is called.
NONE = {"vm_image": "None: an empty disk", **dict.fromkeys(("vm_node", "vm_cdroms", "vm_flavour", "cut_power"), "None")}
# What stands between the items of a list.
LISTS = {"list": ", ", "names": " ", "lines": "\n"}
MARKUP = re.compile(r"[A-Z]\(([^)]*)\)")


def label(name: str) -> str:
    """Return a variable's name as people read it."""
    return LABELS.get(name) or name.removeprefix("vm_").replace("_", " ").capitalize()


@dataclass(frozen=True)
class Field:
    """A question about one variable."""

    name: str
    # text, integer, size, bool, choice, prose or yaml; a list with commas, of names or of lines;
    # slots: a list with a choice for each place; numbers: one for each of the options
    type: str
    label: str
    help: str = ""
    default: Any = None
    choices: list[str] = field(default_factory=list)
    titles: dict[str, str] = field(default_factory=dict)  # what people read instead of a choice
    options: dict[str, Field] = field(default_factory=dict)  # of each item, if it is a list of disks or networks
    required: bool = False
    quota: str = ""  # what is left for it
    secret: bool = False  # the browser keeps no copy of it

    @property
    def nothing(self) -> Any:
        """The value that overrides a group's with nothing; None if there is no such value."""
        if self.type in (*LISTS, "slots", "yaml", "numbers"):
            return {} if isinstance(self.default, dict) else []
        return "" if self.name in NONE or self.default == "" else None

    def text(self, value: Any) -> str:
        """Write a value as the form shows it."""
        if value in (None, ""):
            return ""
        if self.type == "bool":  # A form that is shown again has texts.
            return "yes" if WORDS.get(str(value).lower()) else "no"
        if self.type in (*LISTS, "slots") and isinstance(value, list):
            return LISTS.get(self.type, ", ").join(str(item) for item in value)
        if self.type == "yaml":
            return str(yaml.safe_dump(value, allow_unicode=True, sort_keys=False)).strip()
        return str(value)

    def summary(self, value: Any) -> str:
        """Write a value for somebody who only reads it."""
        if isinstance(value, list):
            parts = [self.summary(item) if isinstance(item, dict) else str(item or "empty") for item in value]
            return ("; " if self.options else ", ").join(parts) or "none"
        if isinstance(value, dict) and self.options:
            known = [(one, value[key]) for key, one in self.options.items() if value.get(key) is not None]
            return ", ".join(f"{one.name.replace('_', ' ')} {one.summary(own)}" for one, own in known) or "none"
        if isinstance(value, dict):
            return ", ".join(map(str, value)) or "none"
        return " ".join(self.parts(value)[:2]) if self.type == "size" and value else self.text(value)

    def parts(self, value: Any) -> tuple[str, str, list[str]]:
        """Return the number and the unit of a size, and the units to choose from."""
        text = self.text(value)
        number, unit = (text[:-1].strip(), "B") if re.fullmatch(r"\d+\s*B", text) else size_parts(text)
        if self.name == "bandwidth" and not text:
            unit = "MiB"
        return number, unit, [*([] if unit in UNITS else [unit]), *UNITS]

    def offered(self, value: Any) -> list[tuple[str, str, bool]]:
        """Return the choices with their titles, and which one is chosen. The present value is always among them."""
        slot = self.type == "slots"
        now = str(value or "") if slot else self.text(value) or self.text(self.default)
        choices = ["yes", "no"] if self.type == "bool" else self.choices
        empty = [""] if slot or (self.default is None and not (self.required and now)) else []
        titles = {"": NONE.get(self.name) or ("Choose one" if self.required else "Default")} | self.titles
        return [(one, titles.get(one, one), one == now) for one in dict.fromkeys([*empty, *choices, now])]

    def shows(self, old: Any, sent: Any) -> bool:
        """Whether a form that showed a value has come back as it was."""
        if self.type == "size" and old:
            with suppress(ValueError):
                return bool(sent == typed.size(*self.parts(old)[:2]))
            return False
        if self.type == "slots":
            return bool((sent or []) == _trimmed(old or []))
        if self.type == "numbers":
            return bool((sent or {}) == (old if isinstance(old, dict) else {}))
        return bool(sent == self.read(self.text(old) or self.text(self.default) * (self.type in ("choice", "bool"))))

    def answer(self, given: Mapping[str, str]) -> Any:
        """Return the value that a form has sent. See `read`."""
        text = given.get(self.name, "").strip()
        if self.type == "slots":
            others = takewhile(given.__contains__, (f"{self.name}.{place}" for place in count(1)))
            return _trimmed([text, *(given[name] for name in others)]) or None
        if self.type == "numbers":
            texts = {key: given.get(f"{self.name}.{key}", "") for key in self.options}
            each = replace(self, type="integer")
            return {key: each.read(one) for key, one in texts.items() if one.strip()} or None
        return self.read(text, given.get(f"{self.name}.unit", ""))

    def read(self, text: str, unit: str = "") -> Any:
        """Return the value of what was typed; None means the default. Raise Refused if it is none."""
        text = text.strip()
        if not text:
            return None
        if self.type in ("integer", "size"):
            try:
                return typed.size(text, unit) if self.type == "size" else typed.whole_number(text)
            except ValueError as error:
                raise Refused(Problem(text=f"{self.label}: {error}.", field=self.name)) from None
        if self.type in LISTS:
            parts = words(text) if self.type == "names" else text.split("," if self.type == "list" else "\n")
            return [part.strip() for part in parts if part.strip()]
        if self.type == "yaml":
            return self._yaml(text)
        # A browser sends each line break as CR LF.
        return text == "yes" if self.type == "bool" else text.replace("\r\n", "\n")

    def _yaml(self, text: str) -> Any:
        try:
            return yaml.safe_load(text)
        except yaml.YAMLError as error:
            where = getattr(error, "problem_mark", None)
            line = f" in line {where.line + 1}" if where else ""
            raise Refused(Problem(text=f"{self.label}: this is not YAML{line}.", field=self.name)) from error


def _trimmed(slots: list[str]) -> list[str]:
    """Return a list without the empty places at its end."""
    return list(reversed(list(dropwhile(lambda one: not one, reversed(slots)))))


def field_of(name: str, spec: Mapping[str, Any]) -> Field:
    """Return the field of an option of an argument spec."""
    kinds = {"int": "integer", "bool": "bool", "dict": "yaml", "list": "list"}
    kind = kinds.get(spec.get("type", "str"), "text")
    if spec.get("elements") == "dict":
        kind = "yaml"
    kind = "choice" if spec.get("choices") else "size" if name in SIZES else kind
    texts = spec.get("description", "")
    text = " ".join([texts] if isinstance(texts, str) else texts)
    return Field(
        name=name,
        type=kind,
        label=label(name),
        help=MARKUP.sub(r"\1", text),
        default=spec.get("default"),
        choices=[str(choice) for choice in spec.get("choices", [])],
        options={key: field_of(key, option) for key, option in spec.get("options", {}).items()},
        required=bool(spec.get("required")),
    )


def _for_a_form(one: Field, key: str) -> Field:
    """Return a field of a VM with the help of `wording`, and in a shape that needs no YAML if there is one."""
    kind = "prose" if key == "vm_notes" else one.type
    if kind == "list":
        kind = "lines" if key == "vm_ssh_keys" else "names"
    elif one.options and all(option.type == "integer" for option in one.options.values()):
        kind = "numbers"
    options = {name: _for_a_form(option, f"{key}.{name}") for name, option in one.options.items()}
    return replace(one, type=kind, help=HELP.get(key, one.help), options=options)


@cache
def vm_fields(collection: Path) -> dict[str, Field]:
    """Return the fields of all variables of a VM, by name."""
    file = collection / "roles/vm/meta/argument_specs.yml"
    options = yaml.safe_load(file.read_text(encoding="utf-8"))["argument_specs"]["main"]["options"]
    return {name: _for_a_form(field_of(name, spec), name) for name, spec in options.items() if name not in SHARED}
