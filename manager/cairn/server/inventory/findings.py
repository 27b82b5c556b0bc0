"""What preflight says about an inventory, for the people and forms that it concerns."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import some

from cairn.errors import Refused
from cairn.models import Edit, Problem


class Quoted(Refused):
    """A refusal in the words of Ansible or preflight, which may be about more than the `hosts` of the request."""

    def __init__(self, *problems: Problem | str, hosts: Collection[str] = ()) -> None:
        super().__init__(*problems)
        self.hosts = hosts


@dataclass(frozen=True)
class Finding:
    """A sentence of preflight, and the hosts that share it."""

    text: str
    hosts: Sequence[str] = ()
    fatal: bool = False  # the inventory can't be read, so it declares nothing
    in_line: bool = False  # a mistake in a line is why
    about: str = ""  # whom it concerns, if no hosts share it
    field: str = ""
    among: Sequence[str] = ()  # the hosts that cause it together
    value: str = ""  # what they have in common, such as an address

    @property
    def marks(self) -> set[tuple[str, str]]:
        """What another finding has in common with it."""
        return {(host, self.text) for host in self.hosts or [""]}

    def tell(self, hosts: Sequence[str]) -> Problem:
        """Return it as preflight prints it for these hosts."""
        text = f"{some(hosts)}: {self.text}" if hosts else self.text
        return Problem(text=text, about=some(hosts) or self.about, field=self.field)

    def locate(self, edits: Iterable[Edit]) -> Finding:
        """Return it as one about the edited host that helps to cause it, at the setting that has the value."""
        edit = next((one for one in edits if one.host in self.among), None)
        if edit is None or self.about:
            return self
        named = (name for name, value in edit.settings.items() if self.value and _has(value, self.value))
        return replace(self, about=edit.host, field=self.field or next(named, ""))


def _has(setting: Any, value: str) -> bool:
    """Whether a value is anywhere in a setting. An address may be written with its prefix, a MAC in capitals."""
    if isinstance(setting, Mapping | list):
        return any(_has(one, value) for one in (setting.values() if isinstance(setting, Mapping) else setting))
    return value.lower() in (str(setting).lower(), str(setting).lower().partition("/")[0])


def findings_in(answer: Mapping[str, Any]) -> list[Finding]:
    """Return those in an answer of the reader."""
    if "errors" in answer:
        return [Finding(**one, fatal=True) for one in answer["errors"]]
    names = ("text", "hosts", "about", "field", "among", "value")
    return [Finding(**{name: one[name] for name in names}) for one in answer["problems"]]


def check_read(findings: Iterable[Finding]) -> None:
    """Raise Refused if an inventory could not be read."""
    if reasons := [finding.text for finding in findings if finding.fatal]:
        raise Quoted(*reasons)


def check_lines(findings: Iterable[Finding]) -> None:
    """Raise Refused if a mistake in a line is why. What the manager lacks, such as a vault's password, is none."""
    check_read(finding for finding in findings if finding.in_line)


def added(before: Iterable[Finding], after: Iterable[Finding], own: Collection[str] = ()) -> Iterator[Problem]:
    """Yield what an edit has made worse: a problem for each of its `own` hosts, and one for all others together.

    That an inventory can't be read always counts, because it hides all other problems.
    """
    known = {mark for finding in before if not finding.fatal for mark in finding.marks}
    own = set(own)
    for finding in after:
        hosts = [host for host, _other in sorted(finding.marks - known)]
        for host in hosts:
            if host in own:
                yield finding.tell([host])
        if others := [host for host in hosts if host not in own]:
            yield finding.tell([host for host in others if host])
