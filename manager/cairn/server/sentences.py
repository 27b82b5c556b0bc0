"""The sentences of preflight and of the modules, as problems."""

from __future__ import annotations

import re

from ansible_collections.cairn.hci.plugins.plugin_utils.schema import PREFIXES

from cairn.models import Problem

# A sentence begins with its hosts, its variable or both: "web1, web2: vm_memory: ...", "vm_images.debian: ...".
HOSTS = re.compile(r"([\w.-]+(?:, [\w.-]+)*(?: and \d+ more)?): (?=\S)")
VARIABLE = re.compile(rf"((?:ansible_|storage_|{'|'.join(PREFIXES)})[a-z_]+)")


def explain(sentence: str) -> Problem:
    """Return one of the collection's sentences as a problem, with the host and the variable that it concerns."""
    hosts, rest = "", sentence
    start = HOSTS.match(sentence)
    if start and not VARIABLE.match(sentence):
        hosts, rest = start[1], sentence[start.end() :]
    variable = VARIABLE.match(rest)
    return Problem(text=sentence, about=hosts, field=variable[1] if variable else "")
