"""Reads inventories with Ansible and the collection's own checks, in a process of its own: importing Ansible is slow.

`reader.py` starts it. Each line of its input is a question, and each line of its output an answer.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import sys
import tempfile
import traceback
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Any, TextIO

import yaml
from ansible import constants
from ansible.cli import CLI
from ansible.errors import AnsibleError
from ansible.inventory.helpers import sort_groups
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import AnsibleVaultError, EncryptedString, VaultLib, is_encrypted
from ansible.vars.hostvars import HostVars, HostVarsVars
from ansible.vars.manager import VariableManager
from ansible_collections.cairn.hci.plugins.module_utils.base.problem import Problem
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.common.specs import schema_of
from ansible_collections.cairn.hci.plugins.plugin_utils.internals.inventory import parsed_files
from ansible_collections.cairn.hci.plugins.plugin_utils.internals.quick_hostvars import QuickHostVars
from ansible_collections.cairn.hci.plugins.plugin_utils.planning import preflight
from ansible_collections.cairn.hci.plugins.plugin_utils.planning.controller import schema
from ansible_collections.cairn.hci.plugins.plugin_utils.planning.footprint import footprints
from ansible_collections.cairn.hci.plugins.plugin_utils.read.checked import without_unset
from ansible_collections.cairn.hci.plugins.plugin_utils.read.inventory_sources import files_of
from ansible_collections.cairn.hci.plugins.plugin_utils.read.vars_files import SYNTAX, in_file
from jinja2 import Environment, TemplateError, meta

from cairn.limits import FILE_BYTES, BeyondLimit, check_yaml
from cairn.server.inventory.files.text import TEMPLATE
from cairn.values import for_json

# A shorter secret is only recognized as a whole, because it is part of many words.
LONG = 6
# With these, a template can depend on other hosts. So can any lookup but those of a file and of the environment.
REACHING = re.compile(
    r"""hostvars|\b(groups|vars)\b|play_(hosts|batch)|\b(lookup|query|q)\b(?!\(['"](ansible\.builtin\.)?(file|env)['"])"""
)


class Findings(Problems):
    """What preflight says, sentence by sentence."""

    def listed(self) -> list[dict[str, Any]]:
        """Return each problem with its hosts. The cluster may have an image without a file; only the nodes know."""
        return [
            one.record() | {"hosts": hosts, "among": list(one.among), "value": one.value}
            for one, hosts in self.each()
            if one.code != "no_file"
        ]


class TooComplex(AnsibleError):
    """A file exceeds a limit. The message names the line."""


class Loader(DataLoader):
    """Gives out what it has loaded itself: copying it takes longer than all else. It remembers what was encrypted."""

    def __init__(self) -> None:
        super().__init__()
        self.secrets: set[str] = set()
        self.entangled = False  # a host's variables may depend on those of any other

    def load_from_file(self, file_name: str, cache: str = "all", **options: Any) -> Any:
        """Return the content of a file."""
        with open(file_name, "rb") as file:
            whole = is_encrypted(file.read(32))
        check_limits(file_name)
        try:
            found = super().load_from_file(file_name, cache=cache, **(options | {"unsafe": True}))
        except AnsibleVaultError:
            raise AnsibleError(f"{file_name} is encrypted with another password than manager_vault_password.") from None
        texts = list(strings(found))
        with suppress(AnsibleError):  # Without the password, nobody can read them.
            self.secrets |= {str(text) for text in texts if whole or isinstance(text, EncryptedString)}
        readable = (*self.secrets, *(text for text in texts if isinstance(text, str)))
        self.entangled = self.entangled or any(TEMPLATE.search(text) and REACHING.search(text) for text in readable)
        return found


class Hosts(QuickHostVars):
    """The hosts' variables. What means the same for a thousand hosts is templated once."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(HostVars(*arguments))
        self.known: dict[Any, Any] = {}
        self.values: dict[str, Values] = {}

    def __getitem__(self, host: str) -> Any:
        """Return the variables of a host."""
        if host not in self.values:
            self.values[host] = Values(self.raw_get(host), self._loader, host, self.known)
        return self.values[host]


class Values(HostVarsVars):
    """The variables of a host. `known` has the results that other hosts share."""

    def __init__(self, raw: dict[str, Any], loader: DataLoader, host: str, known: dict[Any, Any]) -> None:
        super().__init__(raw, loader, host)
        self.raw = raw
        self.known = known

    def __getitem__(self, name: str) -> Any:
        """Return the templated value of a variable."""
        sources = list(self.sources(name, set()))
        key = tuple(map(id, sources))
        if key not in self.known:
            # Together with its sources, whose IDs would be used again without them.
            self.known[key] = (super().__getitem__(name), sources)
        return self.known[key][0]

    def sources(self, name: str, seen: set[str]) -> Iterator[Any]:
        """Yield the values on which that of a variable depends."""
        if name in self.raw and name not in seen:
            seen.add(name)
            yield self.raw[name]
            for text in strings(self.raw[name]):
                if isinstance(text, EncryptedString):
                    continue
                if "{" in text and "var" in text:  # Such as hostvars, or lookup('vars', ...): it may be anything.
                    yield self.raw
                for other in sorted(names_in(str(text))):
                    yield from self.sources(other, seen)


@cache
def check_limits(file: str) -> None:
    """Raise AnsibleError for a file that would crash the parser, or keep it busy for ever."""
    with suppress(OSError, yaml.YAMLError), open(file, "rb") as opened:
        try:
            check_yaml(yaml.parse(opened.read(FILE_BYTES), getattr(yaml, "CSafeLoader", yaml.SafeLoader)))
        except BeyondLimit as error:
            raise TooComplex(f"{file}, {error}") from None


def strings(value: Any) -> Iterator[str]:
    """Yield the texts in a value."""
    if isinstance(value, str | EncryptedString):
        yield value
    elif isinstance(value, Mapping):
        for item in value.values():
            yield from strings(item)
    elif isinstance(value, list):
        for item in value:
            yield from strings(item)


@cache
def names_in(text: str) -> set[str]:
    """Return the variables that a template refers to."""
    if "{" not in text:
        return set()
    try:
        return meta.find_undeclared_variables(Environment().parse(text))
    except TemplateError:
        return set()


def with_vault() -> Loader:
    """Return a loader that has the vault's password. Ansible allows one in a process."""
    loader = Loader()
    CLI.setup_vault_secrets(loader, vault_ids=list(constants.DEFAULT_VAULT_IDENTITY_LIST), auto_prompt=False)
    return loader


def load(
    sources: Sequence[str], loader: Loader, kind: type[InventoryManager] = InventoryManager
) -> tuple[InventoryManager, Hosts]:
    """Return an inventory, and the variables of its hosts."""
    for file in files_of(sources):
        check_limits(file)
    found = kind(loader, sources=list(sources))
    return found, Hosts(found, VariableManager(loader, found), loader)


@preflight.without_collector()
def answer(question: Mapping[str, Any], root: Path, specs: DataLoader) -> dict[str, Any]:
    """Return what an inventory declares, and what preflight says about it before it asks the nodes."""
    lay_out(question["tree"], question["files"], root)
    loader = with_vault()
    found, hostvars = load([str(root / question["inventory"])], loader)
    groups = found.get_groups_dict()
    if refused := preflight.refused(hostvars, groups):
        return dict(hide(unreadable(*refused), loader.secrets))
    options, problems = preflight.Options(limited=True, read_images=False), Findings()
    inventory = preflight.declared(hostvars, groups, schema(specs), options, problems)
    # A node without facts is one that the checks know nothing about.
    preflight.read(inventory, {name: {"node": {}} for name in inventory.nodes}, options, problems)
    inventory.ssh_keys = inventory.ssh_keys or ["of the manager"]
    machines = {**inventory.vms, **inventory.nodes}
    hosts = {
        name: {"values": for_json(dict(describe(one))), "groups": order(found, name)} for name, one in machines.items()
    }
    sources = parsed_files(found)
    outline = {"footprints": footprints(inventory, str(root)), "sources": sources}
    preflight.check(inventory, options, problems)
    said = {"hosts": hosts, "problems": problems.listed(), "warnings": problems.warnings()}
    known = {"groups": groups, "manager": of_manager(found, inventory.managers), **hide(said, loader.secrets)}
    return known if loader.entangled else known | outline


def of_manager(found: InventoryManager, managers: Mapping[str, Any]) -> dict[str, Any]:
    """Return the manager's groups, users and clusters. Logins need the hashes, also those that are encrypted."""
    for name, host in managers.items():
        lists = {one: f"manager_{one}" for one in ("users", "clusters", "trusts")}
        values = {one: without_unset(schema_of(key).spec(key), host.get(key) or []) for one, key in lists.items()}
        return {"groups": order(found, name), "given": sorted(host.given), **for_json(values)}
    return {}


def unreadable(*found: Problem) -> dict[str, Any]:
    """Return the answer about an inventory that can't be read."""
    return {"errors": [{"text": one.text, "in_line": one.code == SYNTAX} for one in found]}


def hide(value: Any, secrets: set[str]) -> Any:
    """Return a value without what is encrypted in the inventory."""
    if isinstance(value, dict):
        return {name: hide(item, secrets) for name, item in value.items()}
    if isinstance(value, list):
        return [hide(item, secrets) for item in value]
    if not secrets or not isinstance(value, str) or value in secrets:
        return "secret" if value in secrets else value
    for secret in secrets:
        value = value.replace(secret, "secret") if len(secret) >= LONG else value
    return value


def lay_out(tree: str, files: Mapping[str, str | None], root: Path) -> None:
    """Copy the inventory, with `files` in place of those of the tree. None leaves out a file or a folder."""
    replaced = {os.path.join(tree, name) for name in files}

    def ignore(folder: str, names: list[str]) -> list[str]:
        return [name for name in names if f"{folder}/{name}" in replaced]

    shutil.copytree(tree, root, symlinks=True, ignore=ignore, copy_function=os.link, dirs_exist_ok=True)
    for name, text in files.items():
        if text is not None:
            path = root / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8", errors="surrogateescape", newline="")


def describe(machine: Any) -> Iterator[tuple[str, Any]]:
    """Yield the variables that the inventory sets."""
    yield from (
        (name, machine.vars[name]) for name in sorted(machine.given - machine.flavoured) if name in machine.vars
    )
    if machine.reached != machine.name:
        yield "ansible_host", machine.reached
    if machine.user:
        yield "ansible_user", machine.user


def order(found: InventoryManager, name: str) -> list[str]:
    """Return the groups of a host; each overrides the variables of those before it."""
    return [group.name for group in sort_groups(found.get_host(name).get_groups())]


def reply(question: Mapping[str, Any], specs: DataLoader) -> str:
    """Return the answer to a question as JSON, with paths as they are in the repository."""
    with tempfile.TemporaryDirectory(dir=question["scratch"]) as scratch:
        root = Path(scratch, "inventory")
        try:
            found = answer(question, root, specs)
        except AnsibleError as error:
            found = unreadable(located(error))
        except (TypeError, ValueError, LookupError, AttributeError, ArithmeticError, RecursionError) as error:
            traceback.print_exc()  # Its message may quote a secret, so only the journal gets it.
            text = f"This inventory can't be checked ({type(error).__name__}); see the manager's journal."
            found = unreadable(Problem("unread", text=text))
        return json.dumps(found, ensure_ascii=False).replace(f"{root}/", "")


def located(error: AnsibleError) -> Problem:
    """Return an error of Ansible with its file and line, if it or one of its causes knows them."""
    text = " ".join(str(error).split())
    cause: BaseException | None = error
    while cause:
        if isinstance(cause, TooComplex):
            return Problem(SYNTAX, text=str(cause))
        origin = getattr(cause, "obj", None)
        if path := getattr(origin, "path", None):
            return in_file(path, getattr(origin, "line_num", None), text)
        cause = cause.__cause__ or cause.__context__
    return Problem("unread", text=text)


def encrypt(text: str) -> str:
    """Return a text as Ansible Vault encrypts it with the manager's password, as JSON."""
    known = CLI.setup_vault_secrets(Loader(), vault_ids=list(constants.DEFAULT_VAULT_IDENTITY_LIST), auto_prompt=False)
    return json.dumps({"encrypted": VaultLib(known).encrypt(text).decode()})


def respond(question: Mapping[str, Any], specs: DataLoader, output: TextIO) -> str:
    """Return the answer to a question of any kind."""
    if "module" in question:
        return detach(question, output)
    return encrypt(question["encrypt"]) if "encrypt" in question else reply(question, specs)


def detach(question: Mapping[str, Any], output: TextIO) -> str:
    """Start the work of a module in a process that outlives the server, and has none of its pipes."""
    work = import_module(question["module"]).start(question["argument"])
    if os.fork() == 0:
        try:
            os.setsid()
            output.close()
            os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
            work()
        except BaseException:
            traceback.print_exc()
        finally:
            os._exit(0)
    return json.dumps({"started": True})


def serve() -> None:
    """Answer until the input ends. Each answer comes from a child, because Ansible remembers files that it has read."""
    specs = Loader()
    known = schema(specs)
    output = os.fdopen(os.dup(1), "w", encoding="utf-8", errors="replace")
    os.dup2(2, 1)  # Whatever Ansible prints is no answer.
    print(json.dumps({"options": known.options, "named": known.named}), file=output, flush=True)
    for module in sys.argv[4:]:
        with suppress(Exception):  # Whoever needs it gets the error. Inventories can be read without it.
            import_module(module)
    for line in sys.stdin:
        child = os.fork()
        if child == 0:
            question = json.loads(line)
            print(respond(question, specs, output), file=output, flush=True)
            os._exit(0)
        if os.waitpid(child, 0)[1]:
            print("{}", file=output, flush=True)


if __name__ == "__main__":
    serve()
