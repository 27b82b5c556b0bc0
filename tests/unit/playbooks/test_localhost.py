"""Ansible gives localhost the variables of the group all, but not the inventory_dir that they may refer to."""

from __future__ import annotations

import pytest
import yaml

from tests.unit.programs import ROOT, ansible

HOSTS = "vms: {hosts: {db1: }}\n"


@pytest.mark.parametrize(
    ("playbook", "hosts", "words"),
    [
        ("support", HOSTS, "The archive is /"),
        ("awx", HOSTS, "other.yml is encrypted as a whole"),
        ("bootstrap", HOSTS, "-e servers="),
        ("status", "nodes: {hosts: [\n", "Nothing was changed."),
    ],
    ids=["support", "awx", "bootstrap", "unread"],
)
def test_the_group_all_may_use_inventory_dir(tmp_path, playbook, hosts, words):
    (tmp_path / "hosts.yml").write_text(hosts)
    (tmp_path / "key").write_text("a key")
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars/other.yml").write_text("$ANSIBLE_VAULT;1.1;AES256\n")  # It ends awx.yml early.
    (tmp_path / "group_vars/all.yml").write_text(
        "ansible_ssh_private_key_file: '{{ inventory_dir }}/key'\n"
        "ansible_password: \"{{ lookup('file', inventory_dir ~ '/key') }}\"\n"
    )
    options = ("-i", tmp_path / "hosts.yml", "-e", f"to={tmp_path}/out inventory={tmp_path}/new")
    done = ansible("playbook", f"playbooks/{playbook}.yml", *options, CONTROLLER_HOST="http://127.0.0.1:1")
    assert "'inventory_dir' is undefined" not in done.stdout + done.stderr
    assert words in " ".join(done.stdout.split())


def test_each_play_on_localhost_gets_inventory_dir():
    lacking = [
        f"{path.name}: {play['name']}"
        for path in (ROOT / "playbooks").rglob("*.yml")
        if "'localhost'" in (text := path.read_text()) or "hosts: localhost" in text
        for play in yaml.safe_load(text)
        if isinstance(play, dict)
        and "localhost" in str(play.get("hosts")).replace("hostvars['localhost']", "")
        and not any(file.endswith("vars/localhost.yml") for file in play.get("vars_files", []))
    ]
    assert lacking == []


def test_each_host_that_a_playbook_adds_gets_inventory_dir():
    """Otherwise, it is null there. The exception only changes hosts that exist."""
    texts = {
        path.name: path.read_text() for path in (ROOT / "playbooks").rglob("*.yml") if "add_host" in path.read_text()
    }
    tasks = [(name, part.partition("\n\n")[0]) for name, text in texts.items() for part in text.split("add_host:")[1:]]
    assert {name for name, task in tasks if "inventory_dir" not in task} == {"cds.yml"}
