"""The verbs of the operator: whether the catalogue is complete, and how answers are checked."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest
from cairn.errors import Refused
from cairn.models import Question, Role, Verb
from cairn.server.runs.catalogue import TYPES, Catalogue, title_of
from cairn.server.settings import Settings

from tests.unit.programs import ROOT

CATALOGUE = Catalogue(Settings(collections=ROOT / "collections"))
# They set up AWX, or come before there is a manager.
OTHERS = {"adopt.yml", "awx.yml", "bootstrap.yml", "xcp.yml", "vm/move_to_cluster.yml"}


def files_of(file: Path, known: set[Path]) -> set[Path]:
    """Return a playbook or task file with all files that it imports, includes or reads, and those of its roles."""
    if file in known or not file.is_file():
        return known
    known.add(file)
    text = file.read_text(encoding="utf-8")
    for name in re.findall(r"[\w./]+\.yml", text):
        files_of((file.parent / name).resolve(), known)
    for role in re.findall(r"cairn\.hci\.(\w+)", text):
        for tasks in (ROOT / "roles" / role / "tasks").glob("*.yml"):
            files_of(tasks, known)
    return known


def test_every_playbook_is_in_the_catalogue() -> None:
    folder = ROOT / "playbooks"
    playbooks = {str(path.relative_to(folder)) for kind in ("*.yml", "vm/*.yml") for path in folder.glob(kind)} - OTHERS
    assert {verb.playbook for verb in CATALOGUE.verbs()} == playbooks


@pytest.mark.parametrize("verb", CATALOGUE.verbs(), ids=lambda verb: verb.name)
def test_a_verb_is_complete(verb: Verb) -> None:
    text = "".join(file.read_text(encoding="utf-8") for file in files_of(ROOT / "playbooks" / verb.playbook, set()))
    text += "".join(file.read_text(encoding="utf-8") for file in ROOT.glob("plugins/plugin_utils/verbs/*.py"))
    names = [question.name for question in verb.questions]
    assert [name for name in names if not re.search(rf"\b{name}\b(?!:)", text)] == [], "variables that aren't used"
    assert all(question.type in TYPES for question in verb.questions)
    assert all(bool(question.choices) == (question.type == "choice") for question in verb.questions)
    assert verb.role in set(Role)
    assert verb.about in {"cluster", "node", "vm", "disk"}
    assert title_of(verb, dict.fromkeys(names, "x"))


@pytest.mark.parametrize(
    ("verb", "given", "found"),
    [
        ("drain", {"node": " node2 ", "leave_vms": "on"}, {"node": "node2", "leave_vms": True}),
        ("drain", {"node": "node2", "leave_vms": "on"}, {"node": "node2", "leave_vms": True}),
        # AWX sends every question of a survey, and "" for those without an answer.
        ("drain", {"node": "node2", "leave_vms": "", "drain_timeout": ""}, {"node": "node2"}),
        ("migrate", {"vms": "web1, web2,web1", "to": None}, {"vms": ["web1", "web2"]}),
        ("migrate", {"vms": ["web1"], "migrate_timeout": 60}, {"vms": ["web1"], "migrate_timeout": 60}),
        ("migrate", {"vms": "web1 db1"}, {"vms": ["web1", "db1"]}),
        ("snapshot", {"vms": "web1", "snapshot": "before update"}, {"vms": ["web1"], "snapshot": "before-update"}),
        ("replace_disk", {"osd": "3,4", "later": False}, {"osd": [3, 4], "later": False}),
        ("power", {"vms": "web1", "power": "stopped"}, {"vms": ["web1"], "power": "stopped"}),
    ],
)
def test_answers(verb: str, given: dict[str, Any], found: dict[str, Any]) -> None:
    assert CATALOGUE.answers(verb, given) == found


@pytest.mark.parametrize(
    ("verb", "given", "problems"),
    [
        ("drain", {"node": ""}, {"node": "Node: an answer is missing."}),
        ("drain", {"node": "node1,node2"}, {"node": "Node: enter one name."}),
        ("drain", {"node": "all:!node1"}, {"node": "Node: all:!node1 is not a name."}),
        (
            "power",
            {"vms": "web1", "power": "off"},
            {"power": "Power: choose running, stopped, paused, restarted, from_cd, powered_off or reset."},
        ),
        (
            "import",
            {"vm": "web9", "source": "https://root:secret@esxi1/web9.ova"},
            {"source": "Old machine: leave the password out of the URL, which all users can see."},
        ),
        (
            "list_vmware",
            {"source": "vmware://admin@vsphere.local:secret@vcenter1", "url_password": "secret"},
            {"source": "vCenter or ESXi: leave the password out of the URL, which all users can see."},
        ),
        ("status", {"node": "x"}, {"node": "node is not a question of status; remove it."}),
        (
            "replace_disk",
            {"osd": "osd.3", "later": "perhaps"},
            {
                "osd": "OSD: enter a whole number.",
                "later": "The new disk needs the slot of the old one: answer yes or no.",
            },
        ),
    ],
)
def test_wrong_answers_are_reported_at_their_questions(
    verb: str, given: dict[str, Any], problems: dict[str, str]
) -> None:
    with pytest.raises(Refused) as refused:
        CATALOGUE.answers(verb, given)
    assert {problem.field: problem.text for problem in refused.value.problems} == problems


def test_titles_name_the_object_but_no_secret() -> None:
    assert title_of(CATALOGUE.verb("migrate"), {"vms": ["web1", "web2"]}) == "web1, web2: moved to another node"
    assert title_of(CATALOGUE.verb("migrate"), {"vms": ["web1"], "to": "node2"}) == "web1: moved to node2"
    assert title_of(CATALOGUE.verb("snapshot"), {"vms": ["web1"]}) == "web1: snapshot"
    assert title_of(CATALOGUE.verb("replace_disk"), {"osd": [3, 4]}) == "OSD 3, 4: disk replaced"
    verb = Verb(name="x", title="X", playbook="x.yml", questions=[Question(name="key", title="Key", type="secret")])
    assert "hidden" not in title_of(verb, {"key": "hidden"})
