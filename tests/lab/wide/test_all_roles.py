"""The search for work misses nothing: the roles that site.yml leaves out would change nothing."""

from __future__ import annotations

import re

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.plugin_utils.work.parts import parts_of

from tests.lab.harness import ROOT

pytestmark = pytest.mark.lab("default")


def test_no_role_has_work(site):
    """A task that only running can judge would make each run of site.yml slow."""
    work = re.findall(r"\S+ \S+ has work: .*", site.play("site", "-v").stdout)
    # The manager gets the tests' copy of the inventory, which has another name than Molecule's.
    assert [line for line in work if "console: manager/work " not in line] == []
    assert "Run the role" not in "".join(re.findall(r"^TASK .*", site.shown, re.MULTILINE))


def test_all_roles_change_nothing_after_those_with_work(site):
    site.succeed("site")
    # Only -v shows the tasks that change nothing.
    done = site.play("site", "-v", "-e", "preflight_all_roles=true")
    assert (done.status, done.changed) == (0, [])
    parts = parts_of(yaml.safe_load((ROOT / "playbooks/site.yml").read_text()))
    assert re.findall(r"^TASK \[Run the role (\S+)\]", done.stdout, re.MULTILINE) == [part.name for part in parts]
    assert re.search(r"^included: \S+/roles/manager/tasks/work\.yml for console", done.stdout, re.MULTILINE)
    assert re.search(r"^included: cairn\.hci\.monitoring for console", done.stdout, re.MULTILINE)
