"""The modules for XCP-ng, through TLS, against the stand-in."""

from __future__ import annotations

import importlib
import re
import tarfile
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.xapi import Refused
from ansible_collections.cairn.hci.plugins.plugin_utils.xcp import client, image, passthrough, trust, vms

from tests.unit.programs import ROOT
from tests.xcp.dom0 import SPARE, SYSTEM
from tests.xcp.stand_in import GIB, PASSWORD, read_seed
from tests.xcp.wire import API

SHARE = {"name": "cairn-xcp", "server": "127.0.0.18", "path": "/xcp"}
KEY = "ssh-ed25519 AAAA me"


def run(pool, module, *, check=False, **options):
    plugin = importlib.import_module(f"ansible_collections.cairn.hci.plugins.action.{module}").ActionModule
    action = plugin.__new__(plugin)
    action._task = SimpleNamespace(check_mode=check)
    return action.hold({"xapi": pool.login()} | options)


def host(pool, number=1):
    return pool.reference("host", name_label=f"xcp{number}")


def take(pool, *numbers, controller=SPARE, **options):
    hosts = [{"host": pool.objects["host"][host(pool, one)]["uuid"], "controllers": [controller]} for one in numbers]
    return run(pool, "xapi_passthrough", hosts=hosts, **{"reboot": True} | options)


def create(pool, file, *, check=False, **changes):
    """The storage VM of the second host, which is not the coordinator."""
    (plug,) = (one for one in pool.all("PBD", host=host(pool, 2)) if not pool.shared(one))
    place = {"host": pool.objects["host"][host(pool, 2)]["uuid"], "sr": pool.objects["SR"][plug["SR"]]["uuid"]}
    vm = {
        "name": "store",
        "address": "127.0.0.15",
        "disk": "32GiB",
        "memory": "8GiB",
        "vcpus": 4,
        "controllers": [SPARE],
    }
    return run(pool, "xapi_cloud_vm", vms=[vm | place | changes], image=str(file), ssh_keys=[KEY], check=check)


def attach(pool, **options):
    return run(pool, "xapi_sr", repositories=[SHARE], **options)


def given_up(pool):
    device = pool.reference("PCI", host=host(pool, 2), pci_id=SPARE)
    pool.hidden.add(device)
    pool.to_hide.add(device)


def predicts_changes_and_then_rests(pool, step):
    pool.changes.clear()
    assert (step(check=True)["changed"], pool.changes) == (True, [])
    assert step()["changed"]
    pool.changes.clear()
    assert (step()["changed"], pool.changes, pool.sessions, pool.objects["task"]) == (False, [], set(), {})


@pytest.mark.slow
def test_hosts_give_up_their_controllers_one_at_a_time_and_get_their_vms_back(pool):
    guests = {pool.add_guest(host(pool, one), f"guest{one}"): host(pool, one) for one in (1, 2)}
    predicts_changes_and_then_rests(pool, lambda **options: take(pool, 2, 1, **options))
    assert [pool.objects["PCI"][one]["pci_id"] for one in pool.hidden] == [SPARE] * 2
    assert {vm: pool.objects["VM"][vm]["resident_on"] for vm in guests} == guests
    assert (pool.asked.count("host.reboot"), pool.all("host", enabled=False)) == (2, [])


def without_iommu(pool):
    pool.objects["host"][host(pool, 2)]["chipset_info"]["iommu"] = "false"


def with_repository(pool):
    pool.new("PBD", host=host(pool, 2), SR=pool.new("SR", name_label="Fast"), device_config={"device": "/dev/nvme0n1"})


def with_owner(pool):
    pool.new("VM", name_label="nas", other_config={"pci": f"0/{SPARE}"}, affinity=host(pool, 2))


def without_third(pool):
    pool.objects["host_metrics"][pool.objects["host"][host(pool, 3)]["metrics"]]["live"] = False


@pytest.mark.parametrize(
    ("change", "options", "words"),
    [
        (without_iommu, {}, "xcp2: it has no IOMMU"),
        (with_repository, {}, f"xcp2: the controller {SPARE} has the storage repository Fast"),
        (with_owner, {}, f"xcp2: the controller {SPARE} belongs to the VM nas"),
        (without_third, {}, "xcp3 is off"),
        (lambda pool: pool.pinned.add(pool.add_guest(host(pool, 2), "db")), {}, "xcp2: .* db can't migrate"),
        (lambda pool: None, {"controller": SYSTEM}, f"xcp1: the controller {SYSTEM} has the host's system"),
        (lambda pool: None, {"reboot": False}, "xcp1: it must be rebooted .* reboot=true"),
    ],
)
@pytest.mark.slow
def test_a_refusal_changes_no_host(pool, change, options, words):
    change(pool)
    with pytest.raises(ResourceError, match=words):
        take(pool, 1, 2, **options)
    assert pool.changes == []


@pytest.mark.slow
def test_a_host_whose_vms_fail_to_leave_stays_in_service(pool):
    pool.failures["host.evacuate"] = ["VM_MIGRATE_FAILED", "OpaqueRef:VM-1"]
    with pytest.raises(ResourceError, match=r"refuses host.evacuate \(VM_MIGRATE_FAILED\)"):
        take(pool, 2)
    assert pool.changes == ["PCI.disable_dom0_access", "host.disable", "host.evacuate", "host.enable"]


def meanwhile(monkeypatch, resource, other_run):
    """Let another run go first, between the plan and the work."""
    apply_all = resource.apply_all

    def later(self, work):
        monkeypatch.setattr(resource, "apply_all", apply_all)
        other_run()
        apply_all(self, work)

    monkeypatch.setattr(resource, "apply_all", later)


@pytest.mark.slow
def test_two_runs_reboot_a_host_once(pool, monkeypatch):
    meanwhile(monkeypatch, passthrough.Passthrough, lambda: take(pool, 2))
    take(pool, 2)
    assert pool.changes.count("host.reboot") == 1


@pytest.mark.slow
def test_two_runs_create_a_vm_once(pool, image, monkeypatch):
    given_up(pool)
    meanwhile(monkeypatch, vms.CloudVms, lambda: create(pool, image))
    with pytest.raises(ResourceError, match="another run has just created"):
        create(pool, image)
    assert pool.changes.count("VM.create") == 1


@pytest.mark.slow
def test_no_further_host_is_rebooted_while_one_stays_away(pool, monkeypatch):
    monkeypatch.setattr(pool, "advance", lambda: None)
    with pytest.raises(ResourceError, match="xcp2 is not back after 0 s"):
        take(pool, 2, 3, reboot_timeout=0)
    assert pool.changes.count("host.reboot") == 1


def test_a_vm_boots_debians_archive_with_its_address_and_controller(pool, image, tmp_path):
    with tarfile.open(archive := tmp_path / "debian.tar.xz", "w:xz", preset=0) as file:
        file.add(image, "disk.raw")
    given_up(pool)
    predicts_changes_and_then_rests(pool, lambda **options: create(pool, archive, **options))
    (vm,), (system, seed) = pool.all("VM", name_label="store"), pool.contents.values()
    assert (vm["resident_on"], vm["memory_dynamic_min"]) == (host(pool, 2), str(8 * GIB))
    assert vm["other_config"] == {"cairn-name": "store", "auto_poweron": "true", "pci": f"0/{SPARE}"}
    assert (system, pool.record["other_config"]) == (image.read_bytes(), {"auto_poweron": "true"})
    link = read_seed(seed)["network-config"]["ethernets"]["nic0"]
    assert (link["addresses"], link["routes"][0]["via"]) == (["127.0.0.15/24"], "127.0.0.1")
    assert link["nameservers"]["addresses"] == ["192.0.2.53", "192.0.2.54"]


@pytest.mark.slow
def test_a_vm_that_was_renamed_detached_and_stopped_gets_its_own_disk_back(pool, image):
    given_up(pool)
    create(pool, image)
    (vm,), disks = pool.all("VM", name_label="store"), set(pool.objects["VDI"])
    vm |= {"name_label": "Storage 2", "power_state": "Halted", "other_config": {"cairn-name": "store"}}
    pool.any_destroy("VBD", pool.reference("VBD", userdevice="0"))
    create(pool, image)
    assert (vm["power_state"], vm["other_config"]["auto_poweron"], set(pool.objects["VDI"])) == (
        "Running",
        "true",
        disks,
    )


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({}, f"store: xcp2 still has {SPARE}"),
        ({"memory": "127GiB"}, "store: it needs 128 GiB of memory, and xcp2 has 126 GiB"),
        ({"controllers": [], "disk": "512KiB"}, "store: the image is larger than its disk"),
        ({"host": "other"}, "The pool has no host other"),
        ({"vcpus": "many"}, "vcpus"),
    ],
)
@pytest.mark.slow
def test_a_vm_is_refused_before_it_is_made(pool, image, changes, words):
    with pytest.raises(ResourceError, match=words):
        create(pool, image, **changes)
    assert pool.changes == []


@pytest.mark.slow
def test_a_disk_whose_upload_has_failed_after_the_status_200_is_made_anew(pool, image):
    pool.failures["import_raw_vdi"] = ["VDI_IO_ERROR"]
    with pytest.raises(ResourceError, match=r"refuses the upload \(VDI_IO_ERROR\)"):
        create(pool, image, controllers=[])
    (half,) = pool.objects["VDI"]
    pool.failures.clear()
    assert create(pool, image, controllers=[])["vms"][0]["power"] == "running"
    assert half not in pool.objects["VDI"]


@pytest.mark.parametrize(
    ("content", "words"),
    [(None, "there is no file"), (b"QFI\xfb".ljust(1024), "not a raw disk"), (image.XZ + bytes(999), "is damaged")],
)
def test_what_is_no_image(tmp_path, content, words):
    if content:
        (tmp_path / "file").write_bytes(content)
    with pytest.raises(ResourceError, match=words):
        image.size_of(str(tmp_path / "file"))


def test_the_repository_reaches_all_hosts_also_later_ones(pool):
    predicts_changes_and_then_rests(pool, lambda **options: attach(pool, **options))
    store = pool.reference("SR", name_label="cairn-xcp")
    pool.objects["SR"][store]["name_label"] = "Ceph"
    pool.add_host("127.0.0.14")
    pool.any_destroy("PBD", pool.reference("PBD", SR=store, host=host(pool, 2)))
    assert attach(pool)["repositories"][0]["hosts"] == [f"127.0.0.{one}" for one in range(11, 15)]
    assert pool.changes == ["PBD.create", "PBD.plug", "PBD.plug"]


@pytest.mark.slow
def test_a_host_that_cannot_mount_and_a_namesake_are_named(pool, monkeypatch):
    other = pool.new("SR", name_label="cairn-xcp")
    with pytest.raises(ResourceError, match=r"cairn-xcp that is not on 127.0.0.18:/xcp"):
        attach(pool)
    pool.any_destroy("SR", other)
    monkeypatch.setattr(pool, "mount", lambda address, _config: address != "127.0.0.13")
    with pytest.raises(ResourceError, match="NFS mount error"):
        attach(pool)


@pytest.mark.slow
def test_a_run_that_is_cut_off_after_any_call_is_finished_by_the_next(pool, image):
    guest = pool.add_guest(host(pool, 2), "guest")
    cuts = {"PCI.disable_dom0_access", "host.disable", "host.evacuate", "host.reboot", "task.create", "VM.start_on"}
    cuts |= {f"{kind}.create" for kind in ("VM", "VDI", "VBD", "VIF", "SR")} | {"VDI.remove_from_other_config"}
    cuts |= {"pool.remove_from_other_config", "pool.add_to_other_config", "VDI.destroy"}
    pool.cut_after = set(cuts)

    def whole():
        return [take(pool, 3, 2, 1)["changed"], create(pool, image)["changed"], attach(pool)["changed"]]

    for _cut in cuts:
        with pytest.raises(ResourceError, match="doesn't answer"):
            whole()
        pool.recover()
    assert (pool.cut_after, whole()) == (set(), [False] * 3)
    assert [len(pool.objects[kind]) for kind in ("VDI", "VBD", "VIF")] == [2, 2, 1]
    assert (len(pool.all("VM", name_label="store")), len(pool.all("SR", shared=True))) == (1, 1)
    assert (pool.asked.count("host.reboot"), pool.objects["VM"][guest]["power_state"]) == (3, "Running")


@pytest.mark.parametrize(
    ("login", "words", "sent"),
    [
        ({"password": "wrong"}, "SESSION_AUTHENTICATION_FAILED .* check root's password", 1),
        ({"fingerprint": "ab" * 32}, "has the fingerprint", 0),
        ({"fingerprint": ""}, "is not trusted", 0),
        ({"host": "127.0.0.19"}, "127.0.0.19 doesn't answer on port", 0),
    ],
)
def test_a_login_fails_with_a_sentence_and_only_a_known_host_gets_the_password(pool, login, words, sent):
    with pytest.raises(ResourceError, match=words) as caught:
        attach(pool, xapi=pool.login() | login)
    assert (len(pool.asked), PASSWORD in str(caught.value)) == (sent, False)


@pytest.mark.slow
def test_a_member_refers_to_the_coordinator_whose_certificate_must_be_known_too(pool):
    pins = [server.fingerprint for server in pool.servers.values()]
    with pytest.raises(ResourceError, match=r"certificate of 127.0.0.11 .* not a known one"):
        trust.log_in("127.0.0.12", pool.port, PASSWORD, pins[1:])
    session, login = trust.log_in("127.0.0.12", pool.port, PASSWORD, pins)
    session.close()
    assert login == {"host": "127.0.0.11", "port": pool.port, "user": "root", "fingerprint": pins[0]}


@pytest.mark.slow
def test_the_stand_in_refuses_what_is_not_in_the_description(pool):
    session = client.Client(pool.login() | {"user": "root"})
    wrong = {
        "MESSAGE_METHOD_UNKNOWN": ("host.restart", host(pool)),
        "MESSAGE_PARAMETER_COUNT_MISMATCH": ("host.enable",),
        "FIELD_TYPE_ERROR": ("PBD.create", {"host": host(pool)}),
        "HANDLE_INVALID": ("host.enable", "OpaqueRef:host-gone"),
    }
    for code, call in wrong.items():
        with pytest.raises(Refused, match=code):
            session.call(*call)
    assert len(pool.violations) == len(wrong)
    pool.violations.clear()


def test_the_documentation_lists_each_call():
    rows = [line.split("|")[1] for line in (ROOT / "docs/xapi.md").read_text().splitlines() if line.startswith("| `")]
    assert set(re.findall(r"`(\w+\.\w+)`", " ".join(rows))) == set(API["calls"])
