# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the commands do that a network configuration runs at boot. Pure: no I/O.

Those that only add addresses, routes and rules are replaced by networkd's files, which are made from their effect. All
others have to keep running.

Private to the collection.
"""

from __future__ import annotations

import os
import re
from collections.abc import Callable
from dataclasses import dataclass

UP = frozenset({"pre-up", "up", "post-up"})
OPTIONS = UP | {"pre-down", "down", "post-down"}
# Commands whose effect the kernel shows as an address, a route, a rule or an MTU.
ROUTING = re.compile(
    r"ip( -\S+( inet6?)?)* (a|ad|add|addr|address|r|ro|route|ru|rule) (a|d|rep|ch|pre|f)\S*( .*)?"
    r"|route( -\S+| inet6?)* (add|del)\S* .*"
    r"|ifconfig \S+ (inet6? )?((add|del) )?[\d.:a-f]+[.:][\d.:a-f/]*( .*)?"
    r"|ip l\S* set( dev)? \S+( up)? mtu \d+( up)?|ifconfig \S+ mtu \d+( up)?"
)
# Commands, and parts of the shell's syntax, that have no effect of their own.
IDLE = re.compile(r"(true|:|exit|sleep|set|test|\[\[?|for|case|fi|done|esac|\}|\S+\))( .*)?|\w+=\S*|")
# Commands that refer to the link that has the addresses. On a port, they have no effect.
LAYER3 = re.compile(
    r"\b(ip6?tables\S*|nft|arp|arping|ip( -\S+)* n\S*|dhclient|dhcpcd)\s|net[./]ipv[46][./](conf|neigh)"
)
WRITES = re.compile(r">>? *(?!/dev/null)[^&> ]")
SEPARATOR = re.compile(r"&&|\|\||[;|\n]|(?<![>&])&(?!>)")
LEADING = re.compile(r"^((if|then|else|elif|do|while|exec|!|\{|\(|(/usr)?(/bin/)?(ba)?sh( -\w+)*|[^\s(]+\)) +)*[\"'(]?")


@dataclass(frozen=True)
class Effect:
    """The commands of a hook: those that networkd's files replace, and the others."""

    routing: list[str]
    other: list[str]


def commands(text: str) -> list[str]:
    """The simple commands of a line or script."""
    code = re.sub(r"(?m)(^|\s)#.*", "", text.replace("\\\n", " "))
    parts = [LEADING.sub("", " ".join(part.split())) for part in SEPARATOR.split(code)]
    return [part for part in parts if not IDLE.fullmatch(part) or WRITES.search(part)]


def programs(text: str) -> list[str]:
    """The programs that a line runs by their paths."""
    return [command.split()[0] for command in commands(text) if command.startswith("/")]


def effect(text: str, scripts: dict[str, str], elsewhere: Callable[[str], bool] = lambda _command: False) -> Effect:
    """What a line or script does.

    `scripts` has the text of the scripts that it may run, by path. `elsewhere` tells whether a command is for a link
    that isn't taken over.
    """
    found: list[str] = []
    for command in commands(text):
        program = command.partition(" ")[0]
        found += commands(scripts[program]) if program in scripts else [command]
    short = [re.sub(r"^\S+", lambda word: os.path.basename(word[0]), command) for command in found]
    routing = [one for one in short if ROUTING.fullmatch(one) and not elsewhere(one)]
    return Effect(routing, [one for one in short if one not in routing])


def is_rule(command: str) -> bool:
    """Whether a command is `ip rule`."""
    return re.match(r"ip( -\S+( inet6?)?)* ru", command) is not None


def names(text: str, link: str) -> bool:
    """Whether a text has the name of a link, but not as a part of another, such as that of a VLAN."""
    return re.search(rf"(?<![\w-]){re.escape(link)}(?![\w-]|\.\d)", text) is not None


def needs_addresses(command: str, link: str, *, own: bool) -> bool:
    """Whether a command works only while `link` has the addresses. In the link's `own` hooks, $IFACE is its name."""
    named = names(command, link) or (own and re.search(r"\$\{?(IFACE|LOGICAL)\b", command) is not None)
    return named and bool(LAYER3.search(command) or ROUTING.fullmatch(command))
