"""Within an included file, Ansible looks beside the playbook first. A new playbook must not hide a file of tasks."""

from __future__ import annotations

import re
from pathlib import Path

PLAYBOOKS = Path(__file__).parents[3] / "playbooks"


def test_no_file_of_tasks_is_mistaken_for_a_playbook():
    included = [
        (path, name)
        for path in PLAYBOOKS.rglob("*.yml")
        for name in re.findall(r"(?:include|import)_tasks: ([\w./]+)", path.read_text("utf-8"))
    ]
    assert included
    assert [
        f"{path.relative_to(PLAYBOOKS)}: {name}"
        for path, name in included
        for folder in (PLAYBOOKS, PLAYBOOKS / "vm")
        if (own := path.parent / name).exists() and (folder / name).exists() and not own.samefile(folder / name)
    ] == []
