"""What an edit would take out of a file without meaning to: secrets, templates and encrypted values."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Any

import yaml

from cairn.server.inventory.files.document import Document, name_of, nodes_in, pairs
from cairn.server.inventory.files.steps import Step
from cairn.server.inventory.files.text import TEMPLATE, Encrypted
from cairn.server.texts import HIDDEN, lacks_login
from cairn.values import BINARY, NOT_FINITE


def words_in(value: Any) -> Iterator[str]:
    """Yield all texts in a value."""
    items = value.values() if isinstance(value, dict) else value if isinstance(value, list) else []
    for item in items:
        yield from words_in(item)
    if isinstance(value, str):
        yield value


def replaced(document: Document | None, steps: Iterable[Step], *verbs: str) -> Iterator[yaml.Node]:
    """Yield the values that some kinds of steps take out of a file."""
    for step in steps:
        if document and step.verb in verbs and (found := document.pair(step.path)):
            yield from nodes_in(found[1])


def stand_in(document: Document | None, steps: list[Step], old: Any) -> str:
    """Return what the steps would replace with the word that stands for it, such as "a secret"; empty if nothing."""
    written = Counter(word for step in steps for word in words_in(step.value))
    written -= Counter(node.value for node in replaced(document, steps, "put", "drop") if isinstance(node.value, str))
    if BINARY in written or NOT_FINITE in written:
        return "binary data" if BINARY in written else "a number that isn't finite"
    if any(map(lacks_login, written)):  # Also if the rest of the URL was edited.
        return "a secret"
    return "a secret" if any(HIDDEN in word and word in written for word in words_in(old)) else ""


def warnings(document: Document | None, steps: list[Step]) -> Iterator[str]:
    """Yield what the steps replace with a plain value, as the rest of a sentence about the setting."""
    steps = [step for step in steps if not any(isinstance(word, Encrypted) for word in words_in(step.value))]
    for node in replaced(document, steps, "put", *(["drop"] if any(step.verb == "add" for step in steps) else [])):
        line = node.start_mark.line + 1
        if node.tag.startswith("!vault") or any(name_of(key) == "__ansible_vault" for key, _other in pairs(node)):
            yield f"line {line} has an encrypted value, and the one that replaces it is not encrypted."
        elif isinstance(node.value, str) and node.tag != "!unsafe" and TEMPLATE.search(node.value):
            yield f"line {line} has a template, which is replaced with a fixed value."
