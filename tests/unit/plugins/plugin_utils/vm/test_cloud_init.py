"""The login and the network that cloud-init sets up, in images of any system."""

from __future__ import annotations

import subprocess
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import cloud_init

VM = SimpleNamespace(name="web1", user="admin", get=lambda _name: None)


def first_boot(root, shell, *files):
    """Run the commands of the cloud-config on a system in a folder, which has these files."""
    texts = {"etc/passwd": f"admin:x:1:1::/home/admin:{shell}\n", "etc/shadow": "root:!:1\nadmin:!:1\n"}
    texts |= {"bin/usermod": f'#!/bin/sh\necho "$*" > {root}/changed\n'} | dict.fromkeys(files, "")
    for name, text in texts.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
        (root / name).chmod(0o755)
    (command,) = cloud_init.user_data(VM, ["key"])["runcmd"]
    command = [word.replace("/etc/", f"{root}/etc/").replace("-x /bin", f"-x {root}/bin") for word in command]
    subprocess.run(command, check=True, env={"PATH": f"{root}/bin:/usr/bin:/bin"})
    return (root / "changed").read_text() if (root / "changed").exists() else ""


@pytest.mark.parametrize(
    ("shell", "files", "changed"),
    [("/bin/sh", ["bin/bash"], "-s /bin/bash admin\n"), ("/bin/zsh", ["bin/bash"], ""), ("/bin/sh", [], "")],
)
def test_the_user_gets_bash_only_if_the_image_has_it(tmp_path, shell, files, changed):
    assert "shell" not in cloud_init.user_data(VM, ["key"])["users"][0]
    assert first_boot(tmp_path, shell, *files) == changed
    assert "admin:!:" in (tmp_path / "etc/shadow").read_text()


def test_alpine_accepts_the_key_and_gives_root_rights(tmp_path):
    first_boot(tmp_path, "/bin/sh", "etc/alpine-release", "etc/doas.d/other.conf")
    assert (tmp_path / "etc/shadow").read_text() == "root:!:1\nadmin:*:1\n"
    assert (tmp_path / "etc/doas.d/cairn.conf").read_text() == "permit nopass admin\n"


def test_the_gateway_of_ipv6():
    nic = {"mac": "m", "address": "2001:db8::10/64", "gateways": ["2001:db8::1"], "dns": [], "mtu": 0}
    found = cloud_init.network_config([nic])["ethernets"]["nic0"]
    assert (found["gateway6"], found.get("routes")) == ("2001:db8::1", None)
