"""Print what the checkout in the current folder offers to programs, as one tree of JSON.

It also runs in the files of each release, so it may use only what all of them have.
"""

from __future__ import annotations

import json
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import yaml

Tree = dict[str, Any]
KINDS = ("module", "filter", "lookup", "inventory", "callback", "vars")


def load(path: Path) -> Any:
    """Return the content of a YAML file; nothing if there is none."""
    return yaml.load(path.read_text(), yaml.CSafeLoader) if path.exists() else {}


def names(things: Any) -> Tree:
    """Return names as a tree."""
    return {str(name): {} for name in things or ()}


def option(spec: Tree) -> Tree:
    """Describe an option, a variable, a question or a return value."""
    inner = spec.get("suboptions") or spec.get("options") or spec.get("contains")
    found = {field: spec.get(field) for field in ("type", "default")} | {"required": bool(spec.get("required"))}
    return found | {"choices": names(spec.get("choices")), "aliases": names(spec.get("aliases"))} | options(inner)


def options(specs: Tree | None) -> Tree:
    """Describe options by name."""
    return {f"option {name}": option(spec) for name, spec in (specs or {}).items()}


def plugins() -> Tree:
    """Ask ansible-doc; the sanity tests hold the documentation equal to the code."""
    dump = json.loads(subprocess.check_output(("ansible-doc", "--metadata-dump", "cairn.hci")))["all"]
    steps = load(Path("docs/steps.yml"))
    return {
        f"{kind} {short}": options(entry["doc"].get("options")) | {"returns": options(entry.get("return"))}
        for kind in KINDS
        for name, entry in dump.get(kind, {}).items()
        if (short := name.removeprefix("cairn.hci.")) not in steps.get(kind, ()) or "--steps" in sys.argv
    }


def roles() -> Tree:
    """Describe the roles, and the variables of the inventory, whichever role declares them."""
    found = names(f"role {path.parts[1]}" for path in Path().glob("roles/*/tasks/main.yml"))
    for path in sorted(Path().glob("roles/*/meta/argument_specs.yml")):
        entries = load(path)["argument_specs"]
        for name, spec in (entries["main"].get("options") or {}).items():
            found[f"variable {name}"] = option(spec) | options(entries.get(name, {}).get("options"))
    return found


def playbooks() -> Tree:
    """Describe the playbooks, the questions of the verbs, and the targets of make."""
    files = [
        path for path in Path("playbooks").rglob("*.yml") if re.search(r"hosts:|import_playbook:", path.read_text())
    ]
    found = names(f"playbook {path.relative_to('playbooks')}" for path in files)
    for verb in load(Path("playbooks/vars/verbs.yml")).get("verbs", ()):
        found[f"verb {verb['name']}"] = options({one["name"]: one for one in verb.get("questions", ())})
    return found | names(f"make {name}" for name in re.findall(r"^([a-z-]+):.*##", Path("Makefile").read_text(), re.M))


if __name__ == "__main__":
    print(json.dumps(plugins() | roles() | playbooks()))
