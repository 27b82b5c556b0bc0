"""Edits of inventories as people write them: only what is asked for changes, and what can't be edited is said."""

from __future__ import annotations

from difflib import unified_diff
from typing import Any

import pytest
from cairn.models import Edit

from .conftest import Bring


def edit(**settings: Any) -> list[Edit]:
    """An edit of the VM web1."""
    return [Edit(host="web1", settings=settings)]


NEW = [
    Edit(host="web9", new=True, settings={"ansible_host": "192.0.2.9", "vm_disks": [{"size": "9GiB", "pool": None}]})
]
GONE = [Edit(host="web1", remove=True)]
DISKS = """\
vms:
  hosts:
    web1:
      vm_disks:
        # the system
        - size: 20GiB
        # the data, see ticket 12
        - {size: 100GiB, iops: 500}
"""
# What the inventory says, what is asked for, and the lines that go and come.
CASES: dict[str, tuple[str, list[Edit], list[str]]] = {
    "flow": (
        "vms: {hosts: {web1: {vm_memory: 2GiB, vm_vcpus: 2}, web2: }}",
        edit(vm_memory="4GiB"),
        [
            "-vms: {hosts: {web1: {vm_memory: 2GiB, vm_vcpus: 2}, web2: }}",
            "+vms: {hosts: {web1: {vm_memory: 4GiB, vm_vcpus: 2}, web2: }}",
        ],
    ),
    "comment": (
        "vms:\n  hosts:\n    web1:\n      vm_memory: 2GiB  # ticket 12\n      vm_vcpus: 2\n",
        edit(vm_memory="4GiB", vm_priority=5),
        ["-      vm_memory: 2GiB  # ticket 12", "+      vm_memory: 4GiB  # ticket 12", "+      vm_priority: 5"],
    ),
    "from a group": (
        "vms:\n  children: {small: {vars: {vm_memory: 1GiB}, hosts: {web1: }}}\n",
        edit(vm_memory="4GiB"),
        [
            "-  children: {small: {vars: {vm_memory: 1GiB}, hosts: {web1: }}}",
            "+  children: {small: {vars: {vm_memory: 1GiB}, hosts: {web1: {vm_memory: 4GiB}}}}",
        ],
    ),
    "all of a group": (
        "vms:\n  children:\n    shop:\n      hosts: {web1: }\n      vars:\n        vm_memory: 1GiB # enough\n",
        [Edit(host="shop", settings={"vm_memory": "2GiB", "vm_vcpus": 2}, whole_group=True)],
        [
            "-        vm_memory: 1GiB # enough",
            "+        vm_memory: 2GiB # enough",
            "+        vm_vcpus: 2",
        ],
    ),
    "a group without settings": (
        "vms:\n  hosts:\n    web1:\n",
        [Edit(host="vms", settings={"vm_memory": "2GiB"}, whole_group=True)],
        ["+  vars:", "+    vm_memory: 2GiB"],
    ),
    "an image more": (
        "vms:\n  hosts: {web1: }\n  vars:\n    vm_images:\n      a: {path: '{{ inventory_dir }}/a'}\n",
        [
            Edit(
                host="vms",
                settings={"vm_images": {"a": {"path": "{{ inventory_dir }}/a"}, "b": {"url": "https://b"}}},
                whole_group=True,
            )
        ],
        ["+      b: {url: 'https://b'}"],
    ),
    "back to the default": (
        "vms:\n  hosts:\n    web1:\n      vm_memory: 2GiB\n    web2:\n",
        edit(vm_memory=None),
        ["-      vm_memory: 2GiB"],
    ),
    "one disk of two": (
        DISKS,
        edit(vm_disks=[{"size": "20GiB", "bus": "virtio"}, {"size": "200GiB", "iops": 500, "name": None}]),
        ["-        - {size: 100GiB, iops: 500}", "+        - {size: 200GiB, iops: 500}"],
    ),
    "a disk more": (
        DISKS,
        edit(vm_disks=[{"size": "20GiB"}, {"size": "100GiB", "iops": 500}, {"size": "1GiB"}]),
        ["+        - {size: 1GiB}"],
    ),
    "another disk": (
        DISKS.replace("- {size: 100GiB, iops: 500}", "- size: 100GiB"),
        edit(vm_disks=[{"size": "20GiB"}, {"image": "debian-13"}]),
        ["-        - size: 100GiB", "+        - image: debian-13"],
    ),
    "merge key": (
        "x-web: &web {vm_memory: 2GiB}\nvms:\n  hosts:\n    web1: {<<: *web, vm_vcpus: 2}\n    web2: *web\n",
        edit(vm_memory="4GiB"),
        ["-    web1: {<<: *web, vm_vcpus: 2}", "+    web1: {<<: *web, vm_vcpus: 2, vm_memory: 4GiB}"],
    ),
    "alias": (
        "vms:\n  hosts:\n    web2: &web {vm_memory: 2GiB}\n    web1: *web\n",
        edit(vm_memory="4GiB"),
        ["-    web1: *web", "+    web1: {<<: *web, vm_memory: 4GiB}"],
    ),
    "alias of a value": (
        "vms:\n  hosts:\n    web2: {vm_memory: &much 2GiB}\n    web1: {vm_memory: *much}\n",
        edit(vm_memory="4GiB"),
        ["-    web1: {vm_memory: *much}", "+    web1: {vm_memory: 4GiB}"],
    ),
    "range": (
        "vms:\n  hosts:\n    web[1:3]: {vm_memory: 2GiB}\n",
        edit(vm_memory="4GiB"),
        ["+    web1: {vm_memory: 4GiB}"],
    ),
    "template": (
        'vms:\n  hosts:\n    web1: {vm_memory: "{{ size }}", size: 2GiB}\n',
        edit(vm_memory="4GiB"),
        ['-    web1: {vm_memory: "{{ size }}", size: 2GiB}', "+    web1: {vm_memory: 4GiB, size: 2GiB}"],
    ),
    "no template from a form": (
        "vms:\n  hosts:\n    web1:\n",
        edit(vm_user_data={"motd": "{{ lookup('pipe', 'id') }}"}),
        ["+      vm_user_data: {motd: !unsafe \"{{ lookup('pipe', 'id') }}\"}"],
    ),
    "no template with marks of its own": (
        "vms:\n  hosts:\n    web1:\n",
        edit(vm_user="#jinja2:variable_start_string:'[['\n[[ lookup('pipe', 'id') ]]"),
        [
            "-    web1:",
            "+    web1: {vm_user: !unsafe \"#jinja2:variable_start_string:'[['\\n[[ lookup('pipe', 'id') ]]\"}",
        ],
    ),
    "Windows": (
        "vms:\r\n  hosts:\r\n    web1:\r\n      vm_vcpus: 2\r\n    web2:\r\n",
        edit(vm_memory="4GiB"),
        ["+      vm_memory: 4GiB\r"],
    ),
    "no newline at the end": (
        "vms:\n  hosts:\n    web1:\n      vm_vcpus: 2",
        edit(vm_memory="4GiB"),
        ["+      vm_memory: 4GiB"],
    ),
    "Unicode": (
        "vms:\n  hosts:\n    web1: {x: Grüße 🐧, vm_memory: 2GiB} # für Jürgen\n",
        edit(vm_memory="4GiB"),
        [
            "-    web1: {x: Grüße 🐧, vm_memory: 2GiB} # für Jürgen",
            "+    web1: {x: Grüße 🐧, vm_memory: 4GiB} # für Jürgen",
        ],
    ),
    "in two groups": (
        "web:\n  hosts: {web1: }\nvms:\n  hosts:\n    web1: {vm_memory: 2GiB}\n",
        edit(vm_memory="4GiB"),
        ["-    web1: {vm_memory: 2GiB}", "+    web1: {vm_memory: 4GiB}"],
    ),
    "new, like its neighbours": (
        "vms:\n  hosts:\n    web1:\n      vm_vcpus: 2\n    # the last one\n    web2:\n\n  vars: {}\n",
        NEW,
        ["+    web9:", "+      ansible_host: 192.0.2.9", "+      vm_disks: [{size: 9GiB}]"],
    ),
    "new, in one line": (
        "vms:\n  hosts:\n    web1: {vm_vcpus: 2}\n",
        NEW,
        ["+    web9: {ansible_host: 192.0.2.9, vm_disks: [{size: 9GiB}]}"],
    ),
    "the first one": (
        "vms:\n  vars: {vm_vcpus: 2}\n",
        NEW,
        ["+  hosts:", "+    web9: {ansible_host: 192.0.2.9, vm_disks: [{size: 9GiB}]}"],
    ),
    "removed": (
        "web:\n  hosts: {web1: , web2: }\nvms:\n  hosts:\n    web1:\n      vm_vcpus: 2\n    web2:\n",
        GONE,
        ["-  hosts: {web1: , web2: }", "+  hosts: {web2: }", "-    web1:", "-      vm_vcpus: 2"],
    ),
}


def changed(old: str, new: str) -> list[str]:
    """The lines that go and come."""
    lines = unified_diff(old.split("\n"), new.split("\n"), lineterm="", n=0)
    return [line for line in lines if line[:1] in {"+", "-"} and line[:3] not in {"+++", "---"}]


@pytest.mark.parametrize("name", CASES)
def test_edit(bring: Bring, name: str) -> None:
    text, edits, expected = CASES[name]
    draft = bring({"hosts": text}).draft(edits)
    assert changed(text, draft.files["hosts"] or "") == expected
    there = draft.after.vms.keys() | draft.after.groups.keys()
    for one in edits:
        assert (one.host in there) != one.remove
