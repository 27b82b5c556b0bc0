"""Do what docs/handbook/first-evening.md says, word for word, but with the addresses of the lab `default`."""

from __future__ import annotations

import os
import re
import subprocess
import textwrap

import yaml

from tests.lab.harness import ROOT
from tests.lab.harness.machines import Machines

PAGE = (ROOT / "docs/handbook/first-evening.md").read_text().replace("10.77.", "10.90.")
# The indented blocks of each step, by its title.
STEPS = {
    title: [textwrap.dedent(block) for block in re.findall(r"(?:^    .*\n)+", text, re.MULTILINE)]
    for title, text in re.findall(r"^## \d\. (.*)\n((?:(?!## ).*\n)*)", PAGE, re.MULTILINE)
}
# Molecule has done that, and another test runs the self-test.
DONE = ("make demo", ". build/venv/bin/activate", "ansible-playbook playbooks/selftest.yml")


def merge(tree, lines):
    """Add lines to an inventory."""
    for key, value in lines.items():
        if isinstance(tree.get(key), dict):
            merge(tree[key], value)
        else:
            tree[key] = value


class Reader:
    """Follows steps, and keeps what each command has printed last."""

    def __init__(self, site):
        self.site = site
        self.printed = {}

    def follow(self, title, until=None):
        """Follow a step, up to the command with a word. Each command must succeed."""
        for block in STEPS[title]:
            if block.splitlines()[0].endswith(":"):
                merge(self.site.tree, yaml.safe_load(block))
                continue
            for command in block.splitlines():
                if until and until in command:
                    return
                if not command.startswith(DONE):
                    self.run(command)

    def run(self, command):
        """Run a command that must succeed, and return its output."""
        self.site.save()
        line = re.sub(r"lab\.py \w+", lambda found: f"{found[0]} -i {self.site.path}", command)
        if "NODE" in line:
            line = line.replace("NODE", Machines(self.site.path).where()["web3"])
        environment = os.environ | {"ANSIBLE_INVENTORY": str(self.site.path)}
        options = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        done = subprocess.run(line, shell=True, cwd=ROOT, env=environment, text=True, check=False, **options)
        print(f"$ {line}", done.stdout, sep="\n", flush=True)
        assert not done.returncode, line
        self.printed[command] = done.stdout
        return done.stdout


def set_up_backups(site, *options):
    """Give the backups a place as the page does, unless they have one. The options are for site.yml."""
    if "backup_repository" not in site.tree["nodes"]["vars"]:
        Reader(site).follow("Back it up", until="site.yml")
        site.succeed("site", *options)
