"""What an operator can do: the playbooks of the collection with their questions."""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import cached_property
from typing import Any

import yaml
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.take import check_name

from cairn.errors import Missing, Refused
from cairn.models import Problem, Question, Verb
from cairn.server.settings import Settings

WORDS = {"true": True, "yes": True, "on": True, "1": True, "false": False, "no": False, "off": False, "0": False}
# Names of inventory hosts. A pattern such as "all" or "node*" would mean more than one.
NAME = re.compile(r"[A-Za-z0-9_]([A-Za-z0-9_.-]*[A-Za-z0-9_])?")
# How a title says these choices.
DEEDS = {"running": "started", "from_cd": "started from CD"}


def words(value: Any) -> list[str]:
    """Return the parts of a list, or of a text such as "web1, web2" or "web1 web2"."""
    parts = value if isinstance(value, list | tuple) else [value]
    return list(dict.fromkeys(word for part in parts for word in re.findall(r"[^\s,;]+", str(part))))


def to_bool(value: Any) -> bool:
    """Convert an answer, also from a checkbox or an AWX survey."""
    if str(value).strip().lower() not in WORDS:
        raise ValueError("answer yes or no")
    return WORDS[str(value).strip().lower()]


def to_integer(value: Any) -> int:
    """Convert a number that counts something."""
    if not re.fullmatch(r"[0-9]{1,9}", str(value).strip()):
        raise ValueError("enter a whole number")
    return int(value)


def to_names(value: Any) -> list[str]:
    """Convert the names of hosts."""
    names = words(value)
    if wrong := [name for name in names if not NAME.fullmatch(name)]:
        raise ValueError(f"{wrong[0]} is not a name")
    return names


def to_name(value: Any) -> str:
    """Convert the name of one host."""
    names = to_names(value)
    if len(names) != 1:
        raise ValueError("enter one name")
    return names[0]


def to_text(value: Any) -> str:
    """Convert a text of one line."""
    text = str(value).strip()
    if not text.isprintable():
        raise ValueError("write it in one line")
    if re.search(r"://[^/]*:[^/@]*@", text):
        raise ValueError("leave the password out of the URL, which all users can see")
    return text


def to_label(value: Any) -> str:
    """Convert the name of a new snapshot. Its spaces become hyphens."""
    name = "-".join(str(value).split())
    try:
        check_name(name)
    except ResourceError:
        raise ValueError("begin with a letter or digit, and use up to 100 of a-z, A-Z, 0-9 and _.:+-") from None
    return name


TYPES: dict[str, Callable[[Any], Any]] = {
    "text": to_text,
    "secret": str,
    "choice": to_text,
    "snapshot": to_text,
    "point": to_text,
    "integer": to_integer,
    "bool": to_bool,
    "node": to_name,
    "vm": to_name,
    "nodes": to_names,
    "vms": to_names,
    "osd": lambda value: [to_integer(word) for word in words(value)],
}


def is_given(value: Any) -> bool:
    """Whether there is an answer: a form or an AWX survey sends an empty text if there is none."""
    return value is not None and value != [] and str(value).strip() != ""


def convert(question: Question, value: Any) -> Any:
    """Return an answer in the type of its question. Raise ValueError with what to do about it."""
    found = to_label(value) if question.label else TYPES[question.type](value)
    if question.type == "choice" and found not in question.choices:
        raise ValueError(f"choose {', '.join(question.choices[:-1])} or {question.choices[-1]}")
    return found


class Catalogue:
    """The verbs, from the collection's playbooks/vars/verbs.yml."""

    def __init__(self, settings: Settings) -> None:
        self.file = settings.collection / "playbooks/vars/verbs.yml"

    @cached_property
    def _verbs(self) -> dict[str, Verb]:
        entries = yaml.load(self.file.read_bytes(), getattr(yaml, "CSafeLoader", yaml.SafeLoader))["verbs"]
        return {entry["name"]: Verb.model_validate(entry) for entry in entries}

    def verbs(self) -> list[Verb]:
        """Return all verbs, the everyday ones first."""
        return list(self._verbs.values())

    def verb(self, name: str) -> Verb:
        """Return a verb. Raise Missing if there is none with this name."""
        if name not in self._verbs:
            raise Missing(f"There is no action {name}; choose one of {', '.join(self._verbs)}.")
        return self._verbs[name]

    def answers(self, verb: str, given: dict[str, Any]) -> dict[str, Any]:
        """Return the playbook's variables for the answers. Raise Refused with a problem for each wrong one."""
        questions = {question.name: question for question in self.verb(verb).questions}
        problems = [
            Problem(text=f"{name} is not a question of {verb}; remove it.", field=name)
            for name in given
            if name not in questions
        ]
        found = {}
        for name, question in questions.items():
            value = given.get(name)
            if not is_given(value):
                if question.required:
                    problems.append(Problem(text=f"{question.title}: an answer is missing.", field=name))
                continue
            try:
                found[name] = convert(question, value)
            except ValueError as error:
                problems.append(Problem(text=f"{question.title}: {error}.", field=name))
        if problems:
            raise Refused(*problems)
        return found


def hosts_in(verb: Verb, answers: dict[str, Any]) -> list[str]:
    """Return the VMs and nodes that the answers name."""
    kinds = {"node", "nodes", "vm", "vms"}
    return [name for one in verb.questions if one.type in kinds for name in words(answers.get(one.name, []))]


def title_of(verb: Verb, answers: dict[str, Any]) -> str:
    """Return a run's title in the history."""
    shown = {one.name: _said(one, answers.get(one.name, one.default)) for one in verb.questions if one.type != "secret"}
    return (verb.done or verb.title).format_map(shown).strip()


def _said(question: Question, answer: Any) -> str:
    """Return an answer as a title has it."""
    if not is_given(answer):
        return question.instead
    if question.type == "choice":
        return DEEDS.get(answer, str(answer).replace("_", " "))
    return ", ".join(map(str, answer)) if isinstance(answer, list) else str(answer)
