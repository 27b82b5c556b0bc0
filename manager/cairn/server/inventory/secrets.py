"""Keeps secrets out of values and diffs. They are recognized by the names of their variables, and in URLs."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from functools import cache, lru_cache
from typing import Any

import yaml
from ansible_collections.cairn.hci.plugins.plugin_utils.common.renamed import new_name

from cairn.server.inventory.files.document import CannotEdit, parse
from cairn.server.inventory.files.text import Encrypted
from cairn.server.texts import HIDDEN, hide_logins

# These say nothing, whatever their names, such as cloud-init's lock_passwd.
NOTHING: tuple[object, ...] = (None, True, False, [], {})
NAME = re.compile(
    r"(.*[_-])?((ch)?pass(word|wd|phrase)?|secret|token|credentials?|(private|api|secret|access)[_-]?key)s?", re.I
)
# How names end in comments, and in files that are not YAML, such as inventories in INI format.
ENDINGS = r"(?:pass(?:word|wd|phrase)?|secret|token|private_key|api_key)s?"
COMMENT = re.compile(r"(^|\s)#.*")
VAULT = "$ANSIBLE_VAULT"
# Written for all who see the VM, with its links as they are.
NOTES = "vm_notes"


class Secrets:
    """Knows which variables are secret: those that the collection never logs, and those with a telling name."""

    def __init__(self, options: Mapping[str, Any]) -> None:
        self.names = set(_unlogged(options))
        self.others = options.keys() - self.names
        names = "|".join([ENDINGS, *(rf"\b{name}" for name in sorted(self.names))])
        self._line = re.compile(rf"(?i)((?:{names})[\"']?\s*[=:]\s*)(\S.*)")
        self.is_secret = cache(self._is_secret)
        self.hide_lines = lru_cache(maxsize=8)(self._hide_lines)

    def _is_secret(self, name: object) -> bool:
        """Whether a variable's value must not be shown."""
        return name in self.names or (new_name(str(name)) not in self.others and bool(NAME.fullmatch(str(name))))

    def hide(self, value: Any) -> Any:
        """Return a value without the secrets in it."""
        if isinstance(value, Mapping):
            return {
                name: HIDDEN if self.is_secret(name) and item not in NOTHING else self.hide(item)
                for name, item in value.items()
            } | ({NOTES: value[NOTES]} if isinstance(value.get(NOTES), str) else {})
        if isinstance(value, str):
            return hide_logins(value)
        return [self.hide(item) for item in value] if isinstance(value, list) else value

    def sealed(self, name: str, value: Any, encrypt: Callable[[str], str]) -> Any:
        """Return the value of a variable or option with its new secrets encrypted."""
        if isinstance(value, Mapping):
            return {key: self.sealed(key, item, encrypt) for key, item in value.items()}
        if isinstance(value, list):
            return [self.sealed(name, item, encrypt) for item in value]
        is_new = isinstance(value, str) and value not in ("", HIDDEN)
        return Encrypted(encrypt(value)) if is_new and self.is_secret(name) else value

    def _hide_lines(self, text: str) -> list[str]:
        """Return the lines of a file without the secrets in it."""
        if text.startswith(VAULT):
            return ["(encrypted)" for _other in text.splitlines()]
        try:
            document = parse(text)
        except CannotEdit:
            document = None
        if not document or not isinstance(document.root, yaml.CollectionNode):
            return [self._line.sub(rf"\1{HIDDEN}", hide_logins(line)) for line in text.split("\n")]
        parts, done = [document.mark], 0
        spans = {(node.start_mark.index, node.end_mark.index) for node in self._find(document.root, set())}
        for start, end in sorted(spans):
            if start >= done:
                whole = document.text[start:end].rstrip()
                # Each line stays, so that the diff still knows it.
                parts += [document.text[done:start], HIDDEN, f"\n  {HIDDEN}" * whole.count("\n")]
                done = start + len(whole)
        lines = map(hide_logins, "".join([*parts, document.text[done:]]).split("\n"))
        return [COMMENT.sub(lambda found: self._line.sub(rf"\1{HIDDEN}", found[0]), line) for line in lines]

    def _find(self, node: yaml.Node, seen: set[int]) -> Iterator[yaml.Node]:
        """Yield the values to hide."""
        if id(node) in seen:
            return
        seen.add(id(node))
        if node.tag in ("!vault", "!vault-encrypted"):
            yield node
        elif isinstance(node, yaml.SequenceNode):
            for item in node.value:
                yield from self._find(item, seen)
        elif isinstance(node, yaml.MappingNode):
            for name, item in node.value:
                secret = self.is_secret(name.value if isinstance(name, yaml.ScalarNode) else "")
                if secret and item.value and not item.tag.endswith(":bool"):
                    yield item
                else:
                    yield from self._find(item, seen)


def _unlogged(options: Mapping[str, Any]) -> Iterator[str]:
    """Yield the names of all options that the collection never logs."""
    for name, option in options.items():
        if option.get("no_log"):
            yield name
        yield from _unlogged(option.get("options") or {})
