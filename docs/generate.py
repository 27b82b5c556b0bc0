"""Write what can be derived: a page for each role and public plugin, those of variables and playbooks, and metadata.

``python docs/generate.py`` writes the files, ``--check`` only says which are stale (status 1).
"""

from __future__ import annotations

import argparse
import json
import re
import runpy
import subprocess
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import changelog
import failover_table
import results_page
import verb_playbooks
import yaml

ROOT = Path(__file__).resolve().parent.parent
MADE = "<!-- Made by `make docs`; edit the source, not this page. -->\n"
AT_ONCE = ROOT / "docs/handbook/maintenance/lock.md"
PAIRS = "<!-- `make docs` writes this table from plugins/module_utils/cluster/operations/conflicts.py. -->\n"
PORTS_PAGE = ROOT / "docs/handbook/setup/firewalls.md"
PORTS = "<!-- `make docs` writes this table from plugins/plugin_utils/cluster/ports.py. -->\n"
KINDS_PAGE = ROOT / "docs/handbook/setup/local-nas-san.md"
CAPABILITIES = "<!-- `make docs` writes this table from plugins/module_utils/engines/pools/capabilities.py. -->\n"
# The rows of that table: a capability, and the words for a kind with it and without it.
ABILITIES = (
    ("failover", "local", "no", "yes"),
    ("live migration", "local", "copies the disks", "yes"),
    ("a VM can run", "paired", "on its pair", "where the pool is"),
    ("a disk takes", "thin", "its data", "its size"),
    ("snapshots", "snapshots", "yes", "no"),
    ("a clone", "linked_clones", "shares data", "is a copy"),
    ("a VM runs during its restore", "instant_restore", "yes", "no"),
    ("a backup after a restart or migration reads", "changed_blocks", "the changes", "all data"),
    ("fencing without BMC or watchdog", "fences", "yes", "no"),
    ("copies in a second cluster", "mirroring", "yes", "no"),
)
STEPS = yaml.safe_load((ROOT / "docs/steps.yml").read_text())
# The modules that share the action of config_file, which spares a call if the node's report has the answer.
REPORTED = ("ceph_config", "ceph_mgr", "ceph_pool")
PROMISE = "These keep working. If a release breaks one, its changelog has the upgrade step.\n"
# The modules that the reference lists first, in this order.
EVERYDAY = (
    "wanted",
    *("vm", "vm_power", "vm_migration", "vm_snapshot", "vm_snapshot_info", "vm_backup", "vm_clone", "vm_rename"),
    *("vm_disk", "vm_export", "cluster_node", "cluster_node_info", "ha_info", "ceph_info", "node_info"),
)
PLAY = """\
- hosts: {group}
  gather_facts: false
  roles:
{roles}"""
META = """\
---
# Made by `make docs`.
galaxy_info:
  author: The cairn.hci authors
  {description}
  license: GPL-3.0-or-later
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
dependencies: {dependencies}
"""
RUNTIME = """\
---
# Made by `make docs`.
requires_ansible: ">=2.19.0"
plugin_routing:
  modules:
{routes}action_groups:
  all:
{names}"""
VERBS = """\
# Playbooks and their variables

The playbooks for operators. The manager and AWX ask for the same variables.
"""
KINDS = {
    "module": "modules",
    "filter": "filters",
    "callback": "callback plugins",
    "inventory": "inventory plugins",
    "lookup": "lookup plugins",
    "vars": "vars plugins",
}


def markdown(text: str | list[str] | None) -> str:
    """Ansible's markup (its developer guide, "Ansible markup") as Markdown that fits in a cell of a table."""
    lines = text if isinstance(text, list) else [text or ""]
    joined = "<br>".join(" ".join(str(line).split()) for line in lines)
    joined = re.sub(r"\bL\(([^,)]+),\s*([^)]+)\)", r"[\1](\2)", joined)
    joined = re.sub(r"\bU\(([^)]+)\)", r"<\1>", joined)
    joined = re.sub(r"\b(?:RV|[BCEIMOPV])\(((?:[^)\\]|\\.)*)\)", r"`\1`", joined)
    return joined.replace("\\)", ")").replace("|", "\\|")


def paragraphs(text: str | list[str]) -> str:
    """A description, which is one paragraph or a list of them."""
    return "\n\n".join(markdown(line) for line in (text if isinstance(text, list) else [text])) + "\n"


def shape(option: dict[str, Any]) -> str:
    """Type, choices and default of an option."""
    kind = str(option.get("type", "str"))
    if "elements" in option:
        kind += f" of {option['elements']}"
    if "choices" in option:
        kind = ", ".join(f"`{choice}`" for choice in option["choices"])
    if option.get("required"):
        return f"{kind}, required"
    if option.get("default") is not None:
        return f"{kind}; default `{json.dumps(option['default'])}`"
    return kind


def rows(options: dict[str, Any], prefix: str = "") -> Iterator[str]:
    """A table row for each option, then those within it, unless the page has them already (the bulk form)."""
    for name, option in sorted(options.items(), key=lambda item: (not item[1].get("required"), item[0])):
        yield f"| `{prefix}{name}` | {shape(option)} | {markdown(option.get('description'))} |"
        inner = option.get("suboptions") or option.get("options") or option.get("contains") or {}
        if prefix or not inner.keys() <= options.keys():
            yield from rows(inner, f"{prefix}{name}{'[]' if option.get('type') == 'list' else ''}.")


def table(head: str, options: dict[str, Any]) -> str:
    """The options as a Markdown table."""
    return "\n".join([f"| {head} | Type | Meaning |", "|---|---|---|", *rows(options)]) + "\n"


def list_page(kind: str, plugins: dict[str, Any]) -> str:
    """The plugins of a kind, with the everyday modules first."""

    def listed(names: Iterable[str]) -> str:
        purposes = {name: markdown(plugins[name]["doc"]["short_description"]) for name in names}
        lines = (f"| [`{name}`]({name}.md) | {text} |\n" for name, text in purposes.items())
        return "| Name | Purpose |\n|---|---|\n" + "".join(lines)

    parts = [MADE, f"# {KINDS[kind].capitalize()}\n", PROMISE]
    if kind != "module":
        return "\n".join([*parts, listed(sorted(plugins))])
    others = listed(sorted(plugins.keys() - EVERYDAY))
    return "\n".join([*parts, "## Everyday modules\n", listed(EVERYDAY), "## Other modules\n", others])


def plugin_page(name: str, entry: dict[str, Any]) -> str:
    """The page of one module or other plugin."""
    doc = entry["doc"]
    parts = [
        MADE,
        f"# cairn.hci.{name}\n",
        f"{doc['short_description']}.\n",
        paragraphs(doc["description"]),
    ]
    if doc.get("options"):
        parts += ["## Options\n", table("Option", doc["options"])]
    if doc.get("notes"):
        parts += ["## Notes\n", "\n".join(f"- {markdown(note)}" for note in doc["notes"]) + "\n"]
    if entry.get("examples"):
        parts += ["## Examples\n", f"```yaml\n{entry['examples'].strip()}\n```\n"]
    if entry.get("return"):
        parts += ["## Return values\n", table("Key", entry["return"])]
    return "\n".join(parts)


def played(playbook: Path) -> Iterator[str]:
    """The roles of a playbook and of those that it imports, in the order in which they run."""
    for match in re.finditer(r"import_playbook: (\S+\.yml)|(?:cairn\.hci\.|_site_part: )(\w+)", playbook.read_text()):
        if match[1]:
            yield from played(playbook.parent / match[1])
        else:
            yield match[2]


def roles() -> dict[str, dict[str, Any]]:
    """The argument specs of all roles, in the order in which site.yml runs the roles; others come last."""
    site = [*played(ROOT / "playbooks/site.yml")]
    found = {path.parts[-3]: path for path in sorted(ROOT.glob("roles/*/meta/argument_specs.yml"))}
    order = sorted(found, key=[*site, *found].index)
    return {name: yaml.safe_load(found[name].read_text())["argument_specs"] for name in order}


def variables(spec: dict[str, Any]) -> str:
    """The variables of a role; the other entry points have the options of what a variable holds by name."""
    options = spec["main"].get("options") or {}
    text = table("Variable", options) if options else ""
    for name, entry in spec.items():
        if name != "main":
            text += f"\nEach value of `{name}`:\n\n{table('Option', entry['options'])}"
    return text


def variables_page() -> str:
    """All variables of all roles."""
    parts = [
        MADE,
        "# Variables\n",
        "Set on a host or a group of the inventory. Every variable is optional unless it says required.\n",
    ]
    for name, spec in roles().items():
        parts += [f"## {name}\n", f"{markdown(spec['main']['short_description'])}.\n", variables(spec)]
    return "\n".join(part for part in parts if part)


def question_row(question: dict[str, Any]) -> str:
    """A question of the operator as a table row."""
    kind = ", ".join(f"`{choice}`" for choice in question.get("choices", [])) or question.get("type", "text")
    if question.get("required"):
        kind += ", required"
    elif "default" in question:
        kind += f"; default `{json.dumps(question['default'])}`"
    text = f"{question['title']}. {question.get('help', '')}".strip()
    return f"| `{question['name']}` | {kind} | {markdown(text)} |"


def verbs_page() -> str:
    """The operator's playbooks with their variables."""
    verbs = yaml.safe_load((ROOT / "playbooks/vars/verbs.yml").read_text())["verbs"]
    parts = [MADE, VERBS]
    for verb in verbs:
        questions = verb.get("questions", [])
        needed = "".join(f" -e {one['name']}=..." for one in questions if one.get("required"))
        parts += [f"## {verb['title']}\n", f"    ansible-playbook playbooks/{verb['playbook']}{needed}\n"]
        parts += [f"{verb['help']} [More]({verb['page']}.md)\n"]
        if questions:
            parts += [
                "\n".join(["| Variable | Type | Meaning |", "|---|---|---|", *map(question_row, questions)]) + "\n"
            ]
    return "\n".join(parts)


def example(name: str) -> str:
    """A playbook that runs only one role, after the plan was made."""
    plays = {"nodes": ["preflight"]}
    if name != "preflight":
        plays.setdefault("manager" if name == "manager" else "nodes", []).append(name)
    text = (
        PLAY.format(group=group, roles="".join(f"    - cairn.hci.{role}\n" for role in roles))
        for group, roles in plays.items()
    )
    return "```yaml\n" + "\n".join(text) + "```\n"


def role_page(name: str, spec: dict[str, Any]) -> str:
    """The README of a role, which Ansible Galaxy shows."""
    parts = [
        MADE,
        f"# cairn.hci.{name}\n",
        f"{markdown(spec['main']['short_description'])}.\n",
        paragraphs(spec["main"]["description"]),
    ]
    if name != "selftest":
        parts += ["`playbooks/site.yml` runs this role with all others. To run only this one:\n", example(name)]
    if found := variables(spec):
        parts += ["## Variables\n", found]
    return "\n".join(parts)


def role_meta(name: str, spec: dict[str, Any]) -> str:
    """meta/main.yml of a role. Most need the plan, and the role cairn says so where it is missing."""
    description = yaml.safe_dump({"description": spec["main"]["short_description"]}, width=sys.maxsize).strip()
    return META.format(description=description, dependencies="[]" if name == "preflight" else "[cairn.hci.cairn]")


def pairs_page() -> str:
    """The page on working at once, with the table of pairs between its two marks."""
    pairs = runpy.run_path(str(ROOT / "plugins/module_utils/cluster/operations/conflicts.py"))
    operations, words = list(pairs["Operation"]), {".": "", "w": "waits", "R": "refused"}
    lines = [["under way", *operations], ["---"] * (len(operations) + 1)]
    lines += [[f"**{first}**", *(words[pairs["meeting"](first, one)] for one in operations)] for first in operations]
    return with_table(AT_ONCE, PAIRS, lines)


def kinds_page() -> str:
    """The page on pools outside Ceph, with the table of what each kind can do."""
    known = runpy.run_path(str(ROOT / "plugins/module_utils/engines/pools/capabilities.py"))["CAPABILITIES"]
    kinds = ["ceph", *roles()["pools"]["storage_pools"]["options"]["kind"]["choices"]]
    lines = [["", *kinds], ["---"] * (len(kinds) + 1)]
    for title, name, yes, no in ABILITIES:
        cells = {kind: yes if getattr(known[kind], name) else no for kind in kinds}
        cells |= {kind: "within its pair" for kind in kinds if name == "shared" and known[kind].paired}
        lines.append([title, *cells.values()])
    return with_table(KINDS_PAGE, CAPABILITIES, lines)


def ports_page() -> str:
    """The page on the firewall, with the table of our ports."""
    known = runpy.run_path(str(ROOT / "plugins/plugin_utils/cluster/ports.py"))
    lines = [["on", "what", "port", "who reaches it", "key"], ["---"] * 5]
    for place, table in (("nodes", "ON_NODES"), ("manager", "ON_MANAGER")):
        for port in known[table]:
            numbers = f"{' and '.join(map(str.upper, port.protocols))} {', '.join(port.numbers).replace('-', ' to ')}"
            lines.append([place, port.what, numbers, port.who, port.key and f"`{port.key}`"])
    return with_table(PORTS_PAGE, PORTS, lines)


def with_table(page: Path, mark: str, lines: list[list[str]]) -> str:
    """A page with a table between its two marks."""
    before, _old, after = page.read_text().split(mark)
    return mark.join([before, "\n" + "".join(f"| {' | '.join(line)} |\n" for line in lines) + "\n", after])


def runtime() -> str:
    """meta/runtime.yml: the action of each module that has an ENTRY and none of its own, and a group of all modules."""
    modules = sorted(ROOT.glob("plugins/modules/*.py"))
    routes = "".join(
        f"    {path.stem}: {{action_plugin: cairn.hci.{'config_file' if path.stem in REPORTED else 'step'}}}\n"
        for path in modules
        if "\nENTRY = " in path.read_text() and not (ROOT / "plugins/action" / path.name).exists()
    )
    return RUNTIME.format(routes=routes, names="".join(f"    - {path.stem}\n" for path in modules))


def files() -> dict[Path, str]:
    """Every generated file with its text."""
    command = ["ansible-doc", "--metadata-dump", "cairn.hci"]
    dump = subprocess.run(command, cwd=ROOT, check=False, stdout=subprocess.PIPE, text=True)
    if dump.returncode:
        sys.exit("ansible-doc could not read the documentation of the collection; its error is above.")
    plugins = json.loads(dump.stdout)["all"]
    made = {
        ROOT / "docs/variables.md": variables_page(),
        ROOT / "docs/handbook/playbooks.md": verbs_page(),
        ROOT / "docs/results.md": f"{MADE}\n{results_page.page()}",
        failover_table.README: failover_table.page(),
        ROOT / "CHANGELOG.md": f"{MADE}\n{changelog.page()}",
        ROOT / "meta/runtime.yml": runtime(),
        AT_ONCE: pairs_page(),
        KINDS_PAGE: kinds_page(),
        PORTS_PAGE: ports_page(),
        **verb_playbooks.playbooks(),
    }
    for name, spec in roles().items():
        made |= {ROOT / "roles" / name / "README.md": role_page(name, spec)}
        made |= {ROOT / "roles" / name / "meta/main.yml": role_meta(name, spec)}
    for kind, title in KINDS.items():
        found = {name.removeprefix("cairn.hci."): entry for name, entry in plugins.get(kind, {}).items()}
        public = {name: entry for name, entry in found.items() if name not in STEPS.get(kind, ())}
        folder = ROOT / "docs" / title.replace(" ", "_")
        made |= {folder / f"{name}.md": plugin_page(name, entry) for name, entry in public.items()}
        if kind in STEPS:
            made[folder / "README.md"] = list_page(kind, public)
    return made


def main() -> int:
    """Write, or with --check compare."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="write nothing; fail when a page is stale")
    check = parser.parse_args().check
    made = files()
    old = {
        path for title in KINDS.values() for path in (ROOT / "docs" / title.replace(" ", "_")).glob("*.md")
    } - made.keys()
    stale = [path for path, text in made.items() if not path.exists() or path.read_text() != text]
    if check:
        for path in sorted(old | set(stale)):
            print(f"{path.relative_to(ROOT)} is stale; run `make docs`", file=sys.stderr)
        return 1 if old or stale else 0
    for path in old:
        path.unlink()
    for path in stale:
        path.parent.mkdir(exist_ok=True)
        path.write_text(made[path])
    return 0


if __name__ == "__main__":
    sys.exit(main())
