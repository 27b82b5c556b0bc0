"""What preflight says about an inventory, for the people and forms that it concerns."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass

from ansible_collections.cairn.hci.plugins.plugin_utils.schema import some

from cairn.models import Edit, Problem
from cairn.server.sentences import explain


@dataclass(frozen=True)
class Finding:
    """A sentence of preflight, and the hosts that share it."""

    text: str
    hosts: Sequence[str] = ()

    @property
    def marks(self) -> set[tuple[str, str]]:
        """What another finding has in common with it."""
        return {(host, self.text) for host in self.hosts or [""]}


def tell(text: str, hosts: Sequence[str]) -> Problem:
    """Return a finding as preflight prints it."""
    return explain(f"{some(hosts)}: {text}" if hosts else text)


def added(before: Iterable[Finding], after: Iterable[Finding], own: Collection[str] = ()) -> Iterator[Problem]:
    """Yield what an edit has made worse: a problem for each of its `own` hosts, and one for all others together."""
    known = {mark for finding in before for mark in finding.marks}
    for finding in after:
        hosts = [host for host, _other in sorted(finding.marks - known)]
        for host in hosts:
            if host in own:
                yield tell(finding.text, [host])
        if others := [host for host in hosts if host not in own]:
            yield tell(finding.text, [host for host in others if host])


def locate(problem: Problem, edits: Iterable[Edit]) -> Problem:
    """Find the host and the field of a problem that concerns several hosts, such as an address that two have."""
    for edit in edits:
        if not problem.about and re.search(rf"(?<![\w.-]){re.escape(edit.host)}(?![\w-])", problem.text):
            named = (name for name, value in edit.settings.items() if str(value) and str(value) in problem.text)
            return problem.model_copy(update={"about": edit.host, "field": problem.field or next(named, "")})
    return problem
