"""libvirt finds a mount for each size of huge pages that a node has reserved."""

from __future__ import annotations

import re
import subprocess

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar, trust_as_template

from tests.unit.programs import ROOT


@pytest.mark.parametrize(
    ("small", "large", "mounted", "wanted"),
    [(0, 0, "2M", []), (0, 16, "2M", ["1024M"]), (512, 10, "1024M", ["2M"]), (512, 0, "2M", [])],
)
def test_only_reserved_sizes_without_a_mount_get_one(tmp_path, small, large, mounted, wanted):
    for size, count in ((2048, small), (1048576, large)):
        (tmp_path / f"hugepages-{size}kB").mkdir()
        (tmp_path / f"hugepages-{size}kB/nr_hugepages").write_text(f"{count}\n")
    template = (ROOT / "roles/libvirt/templates/libvirtd.service.j2").read_text()
    unit = Templar(DataLoader(), {"ansible_managed": ""}).template(trust_as_template(template)).replace("\\\n", " ")
    commands = "\n".join(re.findall(r"^ExecStartPre=-/bin/sh -c '(.*)'$", unit, re.MULTILINE))
    programs = f'findmnt() {{ [ "$4" = pagesize={mounted} ]; }}; mount() {{ echo "$@"; }}\n'
    script = programs + commands.replace("/sys/kernel/mm/hugepages", str(tmp_path))
    printed = subprocess.run(["sh", "-c", script], capture_output=True, text=True, check=True).stdout
    assert re.findall(r"pagesize=(\w+) hugetlbfs /dev/", printed) == wanted
