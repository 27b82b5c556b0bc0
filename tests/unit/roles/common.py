"""What the tests of several roles need."""

from __future__ import annotations

import base64
import json
import re
from pathlib import Path
from typing import Any

from tests.unit.programs import LOCAL, ROOT, run_playbook


def evaluate(folder: Path, role: str, expression: str, variables: dict[str, Any], host: str, **groups: Any) -> Any:
    """The value of an expression in a role, on a host. `groups` are the rest of the inventory."""
    for name in ("files", "templates"):
        (folder / name).symlink_to(ROOT / "roles" / role / name)
    files = [path for name in ("defaults", "vars") for path in (ROOT / "roles" / role).glob(f"{name}/main.yml")]
    # Unlike copy, debug starts no module.
    tasks = [{"ansible.builtin.debug": {"msg": f"value={{{{ ({expression}) | to_json | b64encode }}}}"}}]
    play = {"hosts": host, "gather_facts": False, "vars_files": list(map(str, files)), "tasks": tasks}
    done = run_playbook(folder, {"all": {"hosts": {host: LOCAL}}} | groups, [play], "-e", json.dumps(variables))
    return json.loads(base64.b64decode(re.search(r"value=(\S+)", done.stdout)[1]))
