# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""ifupdown's files, from which systemd-networkd takes over links. Pure: no I/O. Format: interfaces(5).

ifquery can't replace this reader: it doesn't tell where an option is written, and it leaves out the method.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from fnmatch import fnmatchcase

MARK = "#cairn.hci# "
# The line before a stanza that leaves the link to networkd, and only has what ifupdown still does for it.
KEPT = "# systemd-networkd configures this link (cairn.hci). ifupdown only runs the following at boot."
STARTS = frozenset(
    {"auto", "iface", "mapping", "rename", "template", "vlan", "no-auto-down", "no-scripts"}
    | {"source", "source-directory", "source-dir"}
)


@dataclass(frozen=True)
class Line:
    """A line with its continuations: where it begins, its text as written, its first word and the rest."""

    place: str
    raw: str
    word: str
    value: str

    @property
    def key(self) -> str:
        """The name of an option, which may be written with `_` or `-`."""
        return self.word.lower().replace("_", "-")


@dataclass
class Stanza:
    """A stanza with all lines up to the next one. The text before the first one is a stanza without a word."""

    head: Line
    body: list[Line] = field(default_factory=list)
    kept: bool = False

    @property
    def fields(self) -> list[str]:
        """The words after the first."""
        return self.head.value.split()

    @property
    def link(self) -> str | None:
        """The link of an `iface` stanza."""
        return physical(self.fields[0]) if self.head.word == "iface" and self.fields else None

    @property
    def method(self) -> str:
        """Family and method, such as `inet dhcp`; ifupdown2 needs neither."""
        return " ".join(self.fields[1:]).partition("inherits")[0].strip()

    @property
    def template(self) -> str | None:
        """The name of the stanza from which this one inherits."""
        return self.fields[-1] if self.fields[-2:-1] == ["inherits"] else None

    @property
    def options(self) -> list[Line]:
        """The lines that are neither empty nor comments."""
        return [line for line in self.body if line.word]


def starts(word: str) -> bool:
    """Whether a word begins a new stanza."""
    return word in STARTS or word.startswith("allow-")


def lists(word: str) -> bool:
    """Whether the stanza is one line of interface names."""
    return word in {"auto", "no-auto-down", "no-scripts"} or word.startswith("allow-")


def physical(name: str) -> str:
    """The link of a stanza: `eno1:0` is an alias of `eno1`."""
    return name.partition(":")[0]


def lines(text: str, path: str = "") -> Iterator[Line]:
    """The lines of a file. A comment can't be continued."""
    raw, number = "", 1
    for part in re.findall(r"[^\n]*\n|[^\n]+", text):
        raw += part
        if raw.lstrip().startswith("#") or not part.rstrip("\r\n").endswith("\\"):
            yield line_of(raw, f"{path}:{number}")
            raw, number = "", number + raw.count("\n")
    if raw:
        yield line_of(raw, f"{path}:{number}")


def line_of(raw: str, place: str) -> Line:
    """A line from its text."""
    words = [] if raw.lstrip().startswith("#") else re.sub(r"\\\r?(\n|$)", "", raw).strip().split(None, 1)
    word, value = [*words, "", ""][:2]
    return Line(place, raw, word, value)


def stanzas(text: str, path: str = "") -> list[Stanza]:
    """The stanzas of a file; together they have all of its text."""
    found, before = [Stanza(line_of("", path))], ""
    for line in lines(text, path):
        if starts(line.word):
            found.append(Stanza(line, kept=before == KEPT))
        else:
            found[-1].body.append(line)
        before = line.raw.strip()
    return found


def all_stanzas(texts: dict[str, str]) -> list[Stanza]:
    """The stanzas of all files."""
    return [stanza for path, text in texts.items() for stanza in stanzas(text, path)]


def with_inherited(texts: dict[str, str], stanza: Stanza) -> Stanza:
    """A stanza with the options of its templates before its own, and with their method unless it has one."""
    body, method, template, seen = stanza.options, stanza.method, stanza.template, set()
    while template and template not in seen:
        seen.add(template)
        parents = [one for one in all_stanzas(texts) if one.head.word == "iface" and one.fields[:1] == [template]]
        parent = next((one for one in parents if one.method.split()[:1] == method.split()[:1]), None)
        if (parent := parent or next(iter(parents), None)) is None:
            break
        method = method if " " in method else parent.method
        body, template = parent.options + body, parent.template
    head = Line(stanza.head.place, stanza.head.raw, "iface", f"{stanza.fields[0]} {method}")
    return Stanza(head, body, stanza.kept)


def stanzas_of(texts: dict[str, str], name: str) -> list[Stanza]:
    """The stanzas that configure a link, with what they inherit."""
    return [with_inherited(texts, one) for one in all_stanzas(texts) if one.link == name and not one.kept]


def stanza_options(texts: dict[str, str], name: str) -> list[tuple[str, str]]:
    """The options of all stanzas of a link, with (`method`, `inet dhcp`) for each stanza."""
    return [
        option
        for stanza in stanzas_of(texts, name)
        for option in (("method", stanza.method), *((line.key, line.value) for line in stanza.options))
    ]


def includes(text: str) -> list[tuple[str, bool]]:
    """The patterns that a file includes, and whether each is one of folders."""
    found = [stanza for stanza in stanzas(text) if stanza.head.word.startswith("source")]
    return [(word.strip("\"'"), stanza.head.word != "source") for stanza in found for word in stanza.fields]


def indirections(texts: dict[str, str], name: str) -> list[Line]:
    """The lines by which a link may get a stanza of another name, or by which another link gets the link's stanza."""
    found = []
    for stanza in all_stanzas(texts):
        word, fields = stanza.head.word, stanza.fields
        mapped = word == "mapping" and any(fnmatchcase(name, pattern) for pattern in fields)
        pairs = [entry.split("=", 1) for entry in fields if "=" in entry and lists(word)]
        logical = any(name == right or could_be(left, name) for left, right in pairs if left != right)
        shared = word == "iface" and stanza.template == name and stanza.link != name
        found += [stanza.head] if mapped or logical or shared else []
        # ifupdown2's Mako templates can generate stanzas.
        found += [line for line in stanza.options if line.word.startswith(("%", "<%"))][:1]
    return found


def could_be(pattern: str, name: str) -> bool:
    """Whether a name or pattern of an `auto` line may stand for a link, such as `/en*` or `mac/52:54:*`."""
    variable, slash, value = pattern.partition("/")
    return (bool(variable) or fnmatchcase(name, value.partition("/")[0])) if slash else pattern == name


def uses_dhcp(texts: dict[str, str], name: str) -> bool:
    """Whether ifupdown runs a DHCP client on the link."""
    return ("method", "inet dhcp") in stanza_options(texts, name)


def words_of(texts: dict[str, str], name: str, *keys: str) -> list[str]:
    """The words of some options of a link."""
    return [word for key, value in stanza_options(texts, name) if key in keys for word in value.split()]


def resolvconf_servers(texts: dict[str, str], name: str) -> list[str]:
    """The name servers that a link's stanzas pass to resolvconf."""
    return words_of(texts, name, "dns-nameservers", "dns-nameserver")


def marked(line: Line) -> str:
    """A line as a comment."""
    return re.sub(r"(?m)^(?=.)", MARK, line.raw) if line.word else line.raw


def ended(text: str) -> str:
    """A text after which a line can follow."""
    return text if text.endswith("\n") or not text else f"{text}\n"


def without_names(line: Line, names: set[str]) -> str:
    """Remove names from a line of names: returns the original as a comment, then the rest of the line."""
    fields = line.value.split()
    left = [entry for entry in fields if entry not in names]
    if left == fields:
        return line.raw
    return ended(marked(line)) + (f"{line.word} {' '.join(left)}\n" if left else "")


def disable(
    text: str, names: set[str], rest: Callable[[Stanza], list[str]] | None = None, staying: frozenset[str] = frozenset()
) -> str:
    """Comment out the stanzas of the links `names`; removing the mark restores them.

    `rest` returns the options that ifupdown still needs. They follow in a stanza that leaves the link alone, and
    replace those of such a stanza. `staying` are the names of these stanzas in all files, which remain in `auto` lines.
    """
    result = []
    for stanza in stanzas(text):
        head, body = stanza.head.raw, [line.raw for line in stanza.body]
        options = "".join(f"    {option}\n" for option in rest(stanza)) if rest and stanza.link in names else ""
        if stanza.link in names and stanza.kept and options:
            head, body = ended(head) + options, [line.raw for line in stanza.body if not line.word]
        elif stanza.link in names and not stanza.kept:
            head, body = marked(stanza.head), [marked(line) for line in stanza.body]
            family = "inet6" if "inet6" in stanza.fields else "inet"
            if options:
                last = max((number + 1 for number, line in enumerate(stanza.body) if line.word), default=0)
                head = (
                    ended(head + "".join(body[:last])) + f"{KEPT}\niface {stanza.fields[0]} {family} manual\n{options}"
                )
                body = body[last:]
        elif lists(stanza.head.word):
            head = without_names(stanza.head, {one for one in stanza.fields if physical(one) in names} - staying)
            # Misplaced options would become those of the stanza before.
            body = body if head == stanza.head.raw else [marked(line) for line in stanza.body]
        result += [head, *body]
    return "".join(result)
