# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a verb is: a typed function whose parameters are its questions in playbooks/vars/verbs.yml.

The function has the defaults, takes the claims and words the result. Playbooks and the manager call it through the step
run_verb, and the command cairn on a node calls it directly.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import inspect
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Concatenate, Generic, Literal, ParamSpec, get_args, get_origin, get_type_hints

from ..base import basics, calls
from ..base.applying import Applied
from ..base.problem import Problem
from ..base.resource import Object, Refusal, ResourceError
from ..cluster.operations.conflicts import Operation
from ..cluster.operations.stamps import Wish

P = ParamSpec("P")
# The code of an error that has changed nothing.
REFUSED = "refused"
REQUIRED = inspect.Parameter.empty
TRUTH = dict.fromkeys(("true", "yes", "on", "1"), True) | dict.fromkeys(("false", "no", "off", "0"), False)


@dataclass(frozen=True)
class Context:
    """What every verb gets beside its answers: who asks, and what the inventory says about the cluster."""

    by: str
    nodes: Sequence[str]
    storage_vms: Sequence[str]
    check: bool = False  # only predict
    client: str = basics.ADMIN
    timeout: int = 30  # the seconds in which the store and the cluster must answer

    def options(self, **more: object) -> Object:
        """Return the options that the resources have in common."""
        store = {"conf": basics.CONF, "client": self.client, "keyring": None, "pool": None, "timeout": self.timeout}
        cluster = {"uri": "qemu:///system", "nodes": list(self.nodes), "storage_vms": list(self.storage_vms)}
        return {**store, **cluster, "by": self.by, **more}


@dataclass
class Answer:
    """The result of a verb. A command prints `data` with --json, and `lines` without. With `problems`, it failed."""

    data: Any
    lines: list[str]
    problems: list[Problem] = field(default_factory=list)
    changed: bool = False
    diff: Object = field(default_factory=dict)
    notes: list[str] = field(default_factory=list)  # what the manager's history says beside the diff


def answer_of(applied: Applied, module: str, lines: list[str]) -> Answer:
    """Return what a resource has done. The manager's history names its objects after their `module`."""
    return Answer(applied.objects, lines, changed=applied.changed, diff=applied.diff | {"module": module})


def names_in(value: object) -> list[str]:
    """Return the names in a list, or in a text such as `web1,web2`."""
    parts = value if isinstance(value, (list, tuple)) else [value]
    return list(dict.fromkeys(filter(None, (word.strip() for part in parts for word in str(part).split(",")))))


@dataclass(frozen=True)
class Parameter:
    """A question of a verb. `kind` is str, int, bool, list[str] or a Literal, and `help` what Annotated adds to it."""

    name: str
    kind: Any
    default: Any
    help: str

    def convert(self, given: object) -> object:
        """Return an answer in its type. AWX and the forms pass an empty text for a question without one."""
        text = "" if given is None else str(given).strip()
        if not text or (self.kind == list[str] and not names_in(given)):
            if self.default is REQUIRED:
                raise ResourceError(f"Nothing was changed, because {self.name} is not given.", code=REFUSED)
            return self.default
        if self.kind == list[str]:
            return names_in(given)
        if self.kind is bool:
            if text.lower() not in TRUTH:
                raise ResourceError(f"{self.name} is {text!r}; give true or false.", code=REFUSED)
            return TRUTH[text.lower()]
        if self.kind is int and not text.isdecimal():
            raise ResourceError(f"{self.name} is {text!r}; give a whole number.", code=REFUSED)
        if get_origin(self.kind) is Literal and text not in (choices := get_args(self.kind)):
            raise ResourceError(f"{self.name} is {text!r}; choose one of {', '.join(choices)}.", code=REFUSED)
        return int(text) if self.kind is int else text


@dataclass(frozen=True)
class Verb(Generic[P]):
    """A function with what its front ends need to know; see `verb`."""

    function: Callable[Concatenate[Context, P], Answer]
    step: str
    operation: Operation | None
    consent: str
    below_run: bool

    def __call__(self, context: Context, *arguments: P.args, **named: P.kwargs) -> Answer:
        """Do it."""
        return self.function(context, *arguments, **named)

    @property
    def name(self) -> str:
        """Its name in playbooks/vars/verbs.yml."""
        return self.function.__name__

    @property
    def path(self) -> str:
        """Its file and its name, such as snapshots:rollback. A node only loads that file."""
        return calls.name_of(self.function).removeprefix(f"{__package__}.")

    def parameters(self) -> list[Parameter]:
        """Return its questions. A parameter such as `id_` stands for a name that Python has taken."""
        kinds, extras = get_type_hints(self.function), get_type_hints(self.function, include_extras=True)
        _context, *own = inspect.signature(self.function).parameters.values()
        helps = {name: "".join(getattr(kind, "__metadata__", ())) for name, kind in extras.items()}
        return [Parameter(one.name.removesuffix("_"), kinds[one.name], one.default, helps[one.name]) for one in own]

    def perform(self, context: Context, answers: Mapping[str, object]) -> Answer:
        """Do it with answers as people give them. Those that only concern a front end are ignored."""
        function: Callable[..., Answer] = self.function
        return function(context, *(one.convert(answers.get(one.name)) for one in self.parameters()))


def verb(
    step: str, operation: Operation | None = None, *, consent: str = "", below_run: bool = True
) -> Callable[[Callable[Concatenate[Context, P], Answer]], Verb[P]]:
    """Make a function a verb. `step` is the name of its task.

    `operation` is what it claims its VMs for; by that, the manager keeps the tasks of a VM in order. On a node,
    `cairn run` offers it if it is `below_run`, and first asks the question `consent`, with the answers in its braces.
    """
    return lambda function: Verb(function, step, operation, consent, below_run)


def run_verb(params: Object, check_mode: bool) -> Object:
    """Return the result of the step run_verb."""
    context = Context(Wish().by, params["nodes"], params["storage_vms"], check_mode)
    answer: Answer = calls.named(f"{__package__}.{params['verb']}").perform(context, params["answers"])
    result = {"changed": answer.changed, "objects": answer.data}
    result |= {key: value for key, value in (("diff", answer.diff), ("moved", answer.notes)) if value}
    return result | (calls.failure(Refusal(answer.problems)) if answer.problems else {})
