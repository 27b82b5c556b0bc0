"""Inventories that others wrote: what can't be read is refused with its line, and the rest is edited as it is."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from cairn.errors import Refused
from cairn.models import Edit
from cairn.server.inventory import Inventory
from cairn.server.inventory.first import adopt, check_syntax
from cairn.server.inventory.receive import check_push

from .conftest import HOSTS, OPS1, Bring

LAUGHS = "a0: &a0 [x, x]\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}, *a{n}]\n" for n in range(40))
BROKEN = {
    "a host like in INI": ({"hosts": HOSTS.replace("db1: {", "db1: ansible_host=x #")}, "hosts, line 12: "),
    "a tab": ({"hosts": HOSTS.replace("    db1", "\tdb1")}, "hosts, line 12: "),
    "Latin-1": ({"hosts": HOSTS.replace("enough", "f\udcfcr")}, "hosts, line 15: "),
    "host_vars": ({"host_vars/db1.yml": "vm_vcpus: 2\nvm_memory: [\n"}, "host_vars/db1.yml, line 3: "),
    "too deep": ({"host_vars/db1.yml": "x: " + "[" * 200_000}, "host_vars/db1.yml, line 1: this is nested more"),
    "too many aliases": ({"group_vars/all.yml": LAUGHS}, "group_vars/all.yml, line 19: with its aliases"),
    "its own child": ({"hosts": "vms: &a\n  children: {b: *a}\n"}, "hosts, line 2: with its aliases"),
    "too large": ({"hosts": HOSTS + "#" * (1 << 20)}, "hosts is larger than 1 MiB"),
}


def push(inventory: Inventory, old: str, files: dict[str, str]) -> tuple[str, str]:
    content = {name: text.encode(errors="surrogateescape") for name, text in files.items()}
    new = inventory.git.write(old, content, "a push", "ops2", inventory.settings.home / "index")
    return new, " ".join(problem.text for problem in check_push(inventory, old, new))


def refusal(inventory: Inventory, *edits: Edit) -> str:
    with pytest.raises(Refused) as refused:
        inventory.draft(edits)
    return str(refused.value)


def web1(**settings: Any) -> Edit:
    return Edit(host="web1", settings=settings)


@pytest.mark.parametrize("name", BROKEN)
def test_a_push_that_is_read_in_part(inventory: Inventory, name: str) -> None:
    files, start = BROKEN[name]
    assert push(inventory, inventory.head(), files)[1].startswith(start)


def test_nothing_builds_on_an_inventory_that_is_read_in_part(bring: Bring) -> None:
    files, start = BROKEN["a tab"]
    inventory = bring(files)
    assert inventory.declared().vms == {}
    assert refusal(inventory, web1(vm_vcpus=4)).startswith(start)
    assert push(inventory, inventory.head(), {"notes.md": "more"})[1].startswith(start)
    with pytest.raises(Refused, match=start):
        inventory.tree(inventory.head())
    assert push(inventory, inventory.head(), {"hosts": HOSTS})[1] == ""


@pytest.mark.parametrize("name", ["a tab", "too large"])
def test_site_yml_brings_no_such_inventory(inventory: Inventory, tmp_path: Path, name: str) -> None:
    files, start = BROKEN[name]
    head = inventory.head()
    (tmp_path / "laptop/hosts").write_text(files["hosts"])
    with pytest.raises(Refused, match=start):
        adopt(inventory.settings, tmp_path / "laptop", check=check_syntax)
    assert inventory.head() == head


def test_values_are_read_as_by_preflight(inventory: Inventory) -> None:
    nics = "net: lan\nvm_nics: [{network: '{{ net }}', vlan: 0100}]\n"
    assert "0100 (host_vars/web1.yml, line 2)" in push(inventory, inventory.head(), {"host_vars/web1.yml": nics})[1]
    commit, said = push(inventory, inventory.head(), {"host_vars/web1.yml": "vm_user_data: {zip: 0123}\n"})
    assert said == ""
    assert "put it in quotes" in " ".join(inventory.doubts(commit))


ODD = "{day: 2024-02-29, at: 2024-02-29 10:00:00, raw: !!binary /w==, set: !!set {a}, n: .nan, on: 1, 16: x}"
SHOWN = {
    "day": "2024-02-29",
    "at": "2024-02-29 10:00:00",
    "raw": "(binary data)",
    "set": ["a"],
    "n": "(not a finite number)",
    "True": 1,
    "16": "x",
}


def test_what_json_has_not_is_shown_and_kept(bring: Bring) -> None:
    inventory = bring({"hosts": HOSTS, "host_vars/web1.yml": f"vm_user_data: {ODD}\n"})
    assert inventory.declared().vms["web1"]["vm_user_data"] == SHOWN
    draft = inventory.draft([web1(vm_user_data=SHOWN | {"True": 2, "16": "y"})])
    assert draft.problems == []
    assert draft.files == {"host_vars/web1.yml": f"vm_user_data: {ODD.replace('1, 16: x', '2, 16: y')}\n"}
    assert "contains binary data" in refusal(inventory, Edit(host="db1", settings={"vm_user_data": SHOWN}))


@pytest.mark.parametrize("start", ["\ufeff", "# Grüße 🐧 日本\n", "\ufeff# é\r\n"])
def test_text_before_the_edited_place(bring: Bring, start: str) -> None:
    inventory = bring({"hosts": start + HOSTS})
    draft = inventory.draft([Edit(host="db1", settings={"vm_memory": "8GiB"})])
    assert draft.files == {"hosts": start + HOSTS.replace("4GiB", "8GiB")}
    assert "password: secret}}" in inventory.secrets.hide_lines(start + HOSTS)[2 + start.count("\n")]


INI = "# f\udcfcr uns\r\n[vms]\r\nweb1 vm_vcpus=2\r\nweb10:2222\r\n\r\n[vms:vars]\r\nvm_memory=1GiB\r\n"


def test_ini(bring: Bring) -> None:
    inventory = bring({"hosts": INI})
    new = Edit(host="web9", new=True, settings={"vm_vcpus": 4})
    draft = inventory.draft([new, Edit(host="web1", remove=True)])
    assert draft.files == {
        "hosts": INI.replace("web1 vm_vcpus=2\r\n", "").replace("2222\r\n", "2222\r\nweb9\r\n"),
        "host_vars/web9.yml": "---\nvm_vcpus: 4\n",
    }
    assert {name: vm["vm_vcpus"] for name, vm in draft.after.vms.items()} == {"web10": 1, "web9": 4}
    assert " # f\ufffdr uns" in inventory.diff(inventory.head(), inventory.write(draft, "", OPS1))
    draft = inventory.draft([Edit(host="vms", whole_group=True, settings={"vm_memory": "2GiB"})])
    assert draft.files == {"group_vars/vms.yml": "---\nvm_memory: 2GiB\n"}
    assert draft.after.vms["web10"]["vm_memory"] == "2GiB"


@pytest.mark.parametrize("indent", [None, 2, "\t"])
def test_json_stays_json(bring: Bring, indent: Any) -> None:
    hosts = {"web1": {"note": "🐧", "vm_vcpus": 2, "vm_memory": "2GiB"}, "web2": {}, "web3": None}
    inventory = bring({"hosts": json.dumps({"vms": {"hosts": hosts}}, indent=indent)})
    edits = [web1(vm_memory=None, vm_user="{{ 6 * 7 }}"), Edit(host="web3", remove=True), Edit(host="web9", new=True)]
    draft = inventory.draft(edits)
    assert json.loads(draft.files["hosts"] or "")["vms"]["hosts"] == {
        "web1": {"note": "🐧", "vm_vcpus": 2, "vm_user": {"__ansible_unsafe": "{{ 6 * 7 }}"}},
        "web2": {},
        "web9": None,
    }
    assert draft.after.vms["web1"]["vm_user"] == "{{ 6 * 7 }}"
    assert "Ansible reserves" in refusal(inventory, web1(vm_user_data={"a": {"__ansible_vault": "x"}}))


def test_no_template_is_replaced_without_a_word(bring: Bring) -> None:
    inventory = bring({"hosts": HOSTS, "host_vars/web1.yml": "n: 2\nvm_vcpus: '{{ n }}'\n"})
    assert [one.text for one in inventory.draft([web1(vm_vcpus=4, vm_memory="3GiB")]).warnings] == [
        "web1: vm_vcpus: host_vars/web1.yml, line 2 has a template, which is replaced with a fixed value."
    ]


def test_a_file_outside_git_is_not_hidden_by_a_new_one(bring: Bring) -> None:
    key = "vm_memory: 8GiB\nkey: |\n  -----BEGIN PRIVATE KEY-----\n"
    inventory = bring({"hosts": "[vms]\nweb1\n", "host_vars/web1.yaml": key})
    assert refusal(inventory, web1(vm_vcpus=4)).startswith("host_vars/web1.yaml is not in git, because")


def test_an_edit_keeps_a_file_below_the_limit(bring: Bring) -> None:
    inventory = bring({"hosts": HOSTS.ljust((1 << 20) - 5, "#")})
    assert "hosts is larger than 1 MiB" in refusal(inventory, web1(vm_vcpus=4))


def test_a_new_vm_may_bring_an_image_of_its_own(inventory: Inventory) -> None:
    images = {"cd": {"path": "/srv/cd.iso"}}
    draft = inventory.draft([Edit(host="web9", new=True, settings={"vm_images": images})])
    assert draft.after.vms["web9"]["vm_images"]["cd"]["path"] == "/srv/cd.iso"
    assert "vm_images is not a setting" in refusal(inventory, web1(vm_images=images))
