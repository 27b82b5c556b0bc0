# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A filter that makes job templates of AWX from playbooks/vars/verbs.yml."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any

# Names of nodes and VMs are text: a list to choose from would be outdated with the next change of the inventory.
TYPES = {"integer": "integer", "bool": "multiplechoice", "choice": "multiplechoice", "secret": "password"}


def survey_question(one: Mapping[str, Any]) -> dict[str, Any]:
    """Return a question with all fields that AWX stores, so that a comparison with them finds no difference."""
    asked = one.get("type", "text")
    default = one.get("default")
    # A question with two answers needs no empty one.
    required = asked == "bool" or one.get("required", False)
    return {
        "variable": one["name"],
        "question_name": one["title"],
        "question_description": one.get("help", ""),
        "required": required,
        "type": TYPES.get(asked, "text"),
        "default": "" if default is None else str(default).lower() if asked == "bool" else default,
        "choices": ["true", "false"] if asked == "bool" else one.get("choices", []),
        # Of a number, or of the length of a text.
        "min": int(required and asked != "integer"),
        "max": 999_999_999 if asked == "integer" else 65536 if one["name"] == "ticket" else 1024,
    }


def job_templates(verbs: Iterable[Mapping[str, Any]], cluster: str) -> dict[str, dict[str, Any]]:
    """Return a job template for each verb, by the verb's name."""
    found = {}
    for verb in verbs:
        questions = [survey_question(one) for one in verb.get("questions", [])]
        found[verb["name"]] = {
            "name": f"{cluster}: {verb['title']}",
            "description": verb.get("help", ""),
            "playbook": f"playbooks/{verb['playbook']}",
            "role": verb.get("role", "operate"),
            "can_check": verb.get("changes", True),
            "survey": {"name": "", "description": "", "spec": questions} if questions else {},
        }
    return found


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filter."""
        return {"job_templates": job_templates}
