"""vm/import.yml, from real files and from the answers of an old host to what Ceph is asked for."""

from __future__ import annotations

import gzip
import hashlib
import json
import os
from functools import partial
from http.server import HTTPServer, SimpleHTTPRequestHandler
from pathlib import Path
from threading import Thread

import pytest

from tests.unit.plugins.module_utils.engines.image.appliances import MIB, disk, drive, envelope, item, ova, raw, system
from tests.unit.plugins.module_utils.engines.image.pool import PASSWORD, Host
from tests.unit.plugins.module_utils.engines.image.xvas import xva

pytestmark = pytest.mark.slow

INVENTORY = {"nodes": {"hosts": {"node1": {"network_bridges": {"lan": {}}}}}}


@pytest.fixture
def run(play, tmp_path):
    plugins = tmp_path / "ansible_collections/cairn/hci/plugins"
    for name in ("appliance_info", "xapi_vm"):
        (plugins / f"action/{name}.py").unlink()
    for name in ("preflight", "rbd_import"):
        (plugins / f"action/{name}.py").unlink()
        (plugins / f"action/{name}.py").symlink_to(Path(__file__).with_name("fake_import.py"))

    def playbook(source, *options, status=0):
        given = json.dumps({"vm": "box", "source": source, "import_folder": str(tmp_path / "upload")})
        done = play("playbooks/vm/import.yml", INVENTORY, {}, "--skip-tags", "vm", "-e", given, *options)
        assert done.status == status, done.text
        return done

    return playbook


def calls(done, name):
    return [options for called, mode, options, *_rest in done.calls if called == name and mode != "check"]


def test_an_appliance_with_a_cd_whose_gzipped_second_disk_boots(run, tmp_path):
    hardware = drive("a") + drive("b") + item(1, ResourceSubType="vmware.vtpm")
    hardware += item(15, HostResource="ovf:/file/a")
    text = envelope(
        system(hardware, '<vmw:BootOrderSection vmw:instanceId="b"/>'), disks=disk("a") + disk("b", 2 * MIB)
    )
    done = run(ova(tmp_path / "a.ova", {"a.ovf": text, "a.img": raw(), "b.img": gzip.compress(raw(2 * MIB))}))
    vm, imports = calls(done, "preflight")[-1], calls(done, "rbd_import")
    assert ([one["size"] for one in vm["vm_disks"]], vm["vm_tpm"]) == (["2MiB", "1MiB"], True)
    first = imports[-1]["disks"][0]
    assert (first["name"], first["length"], first["copied"]) == ("box.disk0", 2 * MIB, True)
    assert first["pieces"][0]["path"] == str(tmp_path / "upload/a.ova")
    assert "Its TPM starts empty" in done.words
    assert (vm.get("vm_cdroms"), len(imports)) == (["box-cd0"], 3)
    assert imports[0]["disks"][0]["name"] == f"base.box-cd0.{hashlib.sha256(raw()).hexdigest()[:8]}"


def test_an_xva_is_copied_to_the_node(run, tmp_path):
    (tmp_path / "a.xva").write_bytes(xva([raw()]))
    first = calls(run(str(tmp_path / "a.xva")), "rbd_import")[0]
    place = {"path": str(tmp_path / "upload/a.xva"), "format": "xva", "export": "disk-0", "length": MIB}
    assert first == {"machine": "box", "disks": [{"name": "box.disk0", "pool": "vms", "data": 131072} | place]}


def test_a_vm_of_a_pool_is_shut_down_and_the_password_is_not_shown(run, tmp_path):
    with Host(tmp_path, [raw()], power_state="Running") as host:
        (tmp_path / "secret.yml").write_text(json.dumps({"url_password": PASSWORD, "fingerprint": host.fingerprint}))
        words = (f"xcpng://127.0.0.1:{host.server_port}/old web", "-e", f"@{tmp_path / 'secret.yml'}")
        assert "has disks from an earlier import" in run(*words, "-e", "copied_before=1", status=2).words
        assert host.vm["power_state"] == "Running"
        done = run(*words, "-vvv")
    assert (host.vm["power_state"], host.sessions) == ("Halted", set())
    first = calls(done, "rbd_import")[0]
    assert (first["xapi"]["password"], first["disks"][0]["export"]) == (PASSWORD, "disk-0")
    assert "<pass>" not in done.text


DOMAIN = """<domain><memory>524288</memory><devices><watchdog/>
<disk type='volume'><source pool='p' volume='v'/><target dev='vda' bus='virtio'/></disk></devices></domain>"""
PROGRAMS = {
    "qm": r"printf 'scsi0: store:vm-1-disk-0\nscsi1: /dev/disk/by-id/ata-1\nwatchdog: i6300esb\n'",
    "pvesm": "case $2 in store:*) echo /srv/1.qcow2 ;; *) exit 255 ;; esac",
    "virsh": f"""case "$*" in dumpxml*) echo "{DOMAIN}" ;; 'vol-path --pool p --vol v') echo /srv/v ;; esac""",
    "qemu-img": """case "$*" in measure*) echo '{"required": 4096}' ;;
        *'-f qcow2 /srv/1.qcow2' | *'-f raw /srv/v' | *'-f raw /dev/disk/by-id/ata-1')
        echo '{"virtual-size": 1048576}' ;; esac""",
    "qemu-nbd": "exit 1",
    "lvchange": "exit 5",
}


@pytest.mark.parametrize(("kind", "disks"), [("proxmox", 2), ("libvirt", 1)])
def test_the_disks_of_an_old_host_are_found_before_it_is_shut_down(run, tmp_path, monkeypatch, kind, disks):
    (tmp_path / "bin").mkdir()
    for name, script in PROGRAMS.items():
        (tmp_path / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / "bin" / name).chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path / 'bin'}:{os.environ['PATH']}")
    done = run(f"{kind}://127.0.0.1/1", "--check")
    (vm,) = (options for name, _mode, options, *_rest in done.calls if name == "preflight")
    assert [one["size"] for one in vm["vm_disks"]] == ["1MiB"] * disks
    first = next(options for name, _mode, options, *_rest in done.calls if name == "rbd_import")
    assert [one["data"] for one in first["disks"]] == [4096] * disks
    assert "see vm_watchdog" in done.words


@pytest.mark.parametrize("download", [False, True])
def test_files_that_would_fill_the_node_are_not_copied(run, tmp_path, monkeypatch, download):
    (tmp_path / "bin").mkdir()
    # Of 100 MiB, 11 are free.
    (tmp_path / "bin/stat").write_text(f"#!/bin/sh\necho {MIB} 100 11\n")
    (tmp_path / "bin/stat").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path / 'bin'}:{os.environ['PATH']}")
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    (tmp_path / "a.img").write_bytes(raw(2 * MIB))
    with HTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=tmp_path)) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        done = run(f"http://127.0.0.1:{server.server_port}/a.img" if download else str(tmp_path / "a.img"), status=2)
        server.shutdown()
    assert "take 2.00 MB, but" in done.words
    assert "has room for 1.00 MB" in done.words
    assert not list((tmp_path / "upload").iterdir())
