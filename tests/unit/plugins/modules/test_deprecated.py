"""The modules and defaults of 0.1. `make last-release` runs those that need a cluster."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Callable
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

import pytest
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import Cluster
from ansible_collections.cairn.hci.plugins.module_utils.libvirt import domain
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import cli
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.vm import Vms

Run = Callable[..., dict[str, Any]]
URI = "test:///default"


@pytest.fixture(autouse=True)
def warnings(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """What the modules warn of."""
    found: list[str] = []
    monkeypatch.setattr(domain, "warn", found.append)
    monkeypatch.setattr(AnsibleModule, "warn", lambda _module, text: found.append(text))
    return found


def test_a_file_is_described_without_text_or_digest(run_module: Run, tmp_path: Path, warnings: list[str]) -> None:
    (tmp_path / "key").write_text("hunter2")
    (tmp_path / "key").chmod(0o640)
    result = run_module("config_file_info", path=[str(tmp_path / "key"), str(tmp_path / "none")])
    assert [(one["path"], one["mode"]) for one in result["files"]] == [(str(tmp_path / "key"), "0640")]
    assert "hunter2" not in str(result)
    assert hashlib.sha256(b"hunter2").hexdigest() not in str(result)
    assert "cairn.hci.config_file_info is deprecated" in " ".join(warnings)


@pytest.mark.parametrize("module", ["config_file_info", "image_file_info"])
def test_a_path_is_required(run_module: Run, module: str) -> None:
    assert run_module(module)["msg"] == "missing required arguments: path"


def test_an_image_has_its_size(run_module: Run, tmp_path: Path) -> None:
    path = str(tmp_path / "disk.qcow2")
    assert run_module("image_file", path=path, size="1GiB")["changed"]
    [image] = run_module("image_file_info", path=path)["images"]
    assert (image["size"], image["kind"], image["in_use"]) == ("1GiB", "qcow2", False)


def test_a_seed_has_no_digest(run_module: Run, tmp_path: Path) -> None:
    seed = {"name": "web1", "file": str(tmp_path / "seed.iso")}
    assert run_module("cloud_init_seed_info", **seed)["seeds"] == []
    assert run_module("cloud_init_seed", **seed, user_data={"password": "x"})["changed"]
    assert run_module("cloud_init_seed_info", **seed)["seeds"] == [seed | {"mode": "0600", "complete": True}]


def test_ceph_s_options_have_no_secrets(run_module: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    secret = ["rgw_keystone_admin_password", "mgr/dashboard/RGW_API_ACCESS_KEY", "rgw_crypt_default_encryption_key"]
    plain = {"osd_memory_target": "4096", "keyring": "/etc/ceph/keyring", "rgw_crypt_vault_token_file": "/etc/token"}
    options = dict.fromkeys(secret, "hunter2") | {"mgr/influx/url": "https://me:hunter2@db"} | plain
    dump = [{"section": "global", "mask": "", "name": name, "value": value} for name, value in options.items()]
    monkeypatch.setattr(Cluster, "open", lambda _self: None)
    monkeypatch.setattr(Cluster, "command", lambda _self, _command: dump)
    result = run_module("ceph_config_info")
    assert result["sections"] == [{"name": "global", "options": dict.fromkeys(options, "********") | plain}]
    assert run_module("ceph_config_info", name="osd")["sections"] == []


def test_the_cib_has_no_secrets(run_module: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    cib = """<cib><configuration><resources><primitive id="pdu"><instance_attributes id="a">
      <nvpair id="b" name="passwd" value="hunter2"/><nvpair id="c" name="password_script" value="/etc/pdu"/>
    </instance_attributes></primitive><primitive id="vm-web1"/></resources></configuration></cib>"""
    monkeypatch.setattr(cli, "wait_ready", lambda _seconds: None)
    monkeypatch.setattr(cli, "query", lambda: ET.fromstring(cib))
    assert [one["name"] for one in run_module("cib_info")["elements"]] == ["pdu", "vm-web1"]
    text = json.dumps(run_module("cib_info", name=["pdu", "none"])["elements"])
    assert ("/etc/pdu" in text, "hunter2" in text, "vm-web1" in text) == (True, False, False)


@pytest.mark.parametrize(("given", "told"), [({}, True), ({"vnc": False}, False), ({"warn_of_defaults": False}, False)])
def test_a_screen_that_nobody_asked_for_gets_a_warning(
    run_module: Run, given: dict[str, Any], told: bool, warnings: list[str]
) -> None:
    pytest.importorskip("libvirt")
    assert run_module("domain", uri=URI, name="new", vcpus=1, memory="1GiB", check_mode=True, **given)["changed"]
    assert ("a new guest gets a VNC screen" in " ".join(warnings)) == told


@pytest.mark.parametrize("power", [None, "stopped", "running"])
def test_a_new_vm_that_stays_stopped_by_default_gets_a_warning(power: str | None, warnings: list[str]) -> None:
    vms = Vms({"warn_of_defaults": True, "uri": URI, "conf": "", "client": "client.admin", "timeout": 1})
    vms.wanted = [{"name": "new", "power": power, "vnc": True}]
    vms.warn_of_defaults("new")
    assert ("a new VM stays stopped" in " ".join(warnings)) == (power is None)
