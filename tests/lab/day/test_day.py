"""The 33 tasks of a working day, in a browser. Each is counted from the page of its VM or node, or from the first page.

A test uses the VMs of those before it, to save time. If they have failed or haven't run, the API provides them.
"""

from __future__ import annotations

import base64
import json
import re
import time
from datetime import UTC, datetime

import pytest
from cairn.client import Cairn
from cairn.errors import NotLoggedIn
from cairn.models import Edit, NewAccount, Role
from selenium.webdriver.common.keys import Keys

from tests.lab.day import media
from tests.lab.harness.changes import of_vms
from tests.lab.harness.guests import calm_down
from tests.lab.harness.handbook import Reader

pytestmark = pytest.mark.lab("default")
VM, PLAIN, CLONE = "app1", "app2", "web3"
CLONED = {"vm_image": "tiny", "vm_memory": "128MiB", "vm_from": "web2"}
MORE_MEMORY = f"{VM}: memory 128 → 256 MiB"
OWN_PAGE = "admin: password, tokens, users and log out"
COLLEAGUE, PASSWORD = "erika", "a password of the lab"


@pytest.fixture(autouse=True)
def morning(request, lab, site, day):
    """The manager's inventory has backups, which no schedule starts meanwhile, and the tiny guest as its default."""
    if day.git("grep backup_window main"):
        return
    try:
        calm_down(lab.inventory)
        if "backup_repository" not in site.tree["nodes"]["vars"]:
            Reader(site).follow("Back it up", until="site.yml")
        hour = (datetime.now(UTC).hour + 12) % 24
        site.tree["nodes"]["vars"]["backup_window"] = f"{hour:02}:00-{hour:02}:59"
        site.tree["vms"]["vars"]["vm_image"] = "tiny"
        site.succeed("site", manager_ignored=True)
    except BaseException:
        request.session.shouldfail = "the lab could not be prepared"
        raise


def has_memory(day, vm, mebibytes):
    return re.search(rf"Max memory: +{mebibytes * 1024} KiB", day.at_home(vm, f"virsh dominfo {vm}"))


def started_again(day, vm):
    """Return a check that a VM runs in another process than now."""
    before = day.process(vm)
    return lambda: day.process(vm) not in ("", before)


def expect_direct(day):
    """Check that the last change was predicted or applied without a playbook."""
    why_not = "journalctl --unit cairn-manager --lines 30 --output cat"
    assert day.cairn.run(day.latest().run).direct, day.machines.ask(day.manager.name, why_not)


# -- a new VM


def test_create_a_vm_of_its_own_size(user, day):
    user.begin("create a VM of its own size")
    user.click("New VM")
    user.pick("System", "Tiny")
    user.type("Memory", "128M")
    user.type("Disk", "256M")
    user.type("Address", day.address(111))
    user.type("Name", VM)
    user.predict(f"{VM}:.*{VM} is created", "Create")
    user.confirm("Create", lambda: has_memory(day, VM, 128))
    day.calm(VM)
    assert "size 256 MiB" in day.rbd(f"info vms/{VM}.disk0")
    assert f"{day.address(111)}/" in day.inside(VM, "ip address")


def test_open_the_screen(user, day):
    user.begin("open the screen", "VMs", day.provide(VM))
    user.click("Open console")
    user.see_picture()
    user.end("shown")
    assert json.loads(day.at_home(VM, f"virsh qemu-monitor-command {VM} query-vnc"))["return"]["clients"]


def test_open_the_serial_console(user, day):
    day.inside(day.provide(VM), "rm -f /tmp/typed")
    user.begin("open the serial console", "VMs", VM)
    user.click("Open console", "Serial console")
    user.read("^Connected. Press Enter", "#state")
    user.end("shown")
    keyboard = user.one("#console textarea")
    keyboard.send_keys("root" + Keys.ENTER)
    user.check(lambda: re.search(r"(?s)login: root\n.*# ", day.said(VM) + " "))
    keyboard.send_keys("echo hello > /tmp/typed; exit" + Keys.ENTER)
    user.check(lambda: day.inside(VM, "cat /tmp/typed") == "hello")


def test_add_memory(user, day):
    before = day.process(day.provide(VM))
    user.begin("add memory", "VMs", VM)
    user.click("Change", row="^Memory")
    user.type("Memory", "256M")
    user.predict("vm_memory: 256MiB")
    promised = of_vms(day.latest(), [VM])
    assert [one.text for one in promised] == [f"{MORE_MEMORY}. No restart."]
    expect_direct(day)
    user.confirm("Apply", lambda: has_memory(day, VM, 256))
    expect_direct(day)
    assert of_vms(day.latest(), [VM]) == promised
    assert day.process(VM) == before


def test_take_a_snapshot(user, day):
    user.begin("take a snapshot", "VMs", day.provide(VM))
    user.click("Snapshot")
    user.type("Name", "before update")
    user.confirm("Take snapshot", lambda: "before-update" in day.rbd(f"snap ls vms/{VM}.disk0"))


def test_revert_a_change(user, day):
    if not has_memory(day, day.provide(VM), 256):
        day.apply(day.cairn.propose(Edit(host=VM, settings={"vm_memory": "256MiB"})))
    # A running guest would keep the DIMM, and its balloon would take the memory that it uses.
    day.do("power", vms=[VM], power="stopped")
    user.begin("revert a change")
    user.click("Tasks", MORE_MEMORY)
    user.read(MORE_MEMORY, "aside.job h2")
    user.click("Revert")
    user.predict("vm_memory: 128MiB")
    user.confirm("Apply", lambda: day.latest().state == "applied")
    expect_direct(day)
    assert has_memory(day, day.provide(VM), 128)


def test_stop_and_start(user, day):
    """The restart is part of the change of the address, which needs one."""
    day.inside(day.provide(VM), "true")
    user.begin("stop a VM", "VMs", VM)
    user.click("Stop")
    user.confirm("Stop", lambda: not day.home(VM))
    user.close()
    user.begin("start a VM")
    user.click("Start")
    user.confirm("Start", lambda: day.home(VM))


def test_roll_back(user, day):
    day.provide(VM)
    if "before-update" not in day.rbd(f"snap ls vms/{VM}.disk0"):
        day.do("snapshot", vms=[VM], snapshot="before-update")
    assert "later" in day.inside(VM, "touch /data/later && sync && ls /data")
    restarted = started_again(day, VM)
    user.begin("roll back", "VMs", VM)
    user.click("before-update")
    user.click("Roll back", row="before-update")
    user.confirm("Roll back", restarted)
    assert "later" not in day.inside(VM, "ls /data")


def test_add_a_disk(user, day):
    before = day.process(day.provide(VM))
    add_disk(user, day, VM, "add a disk")
    assert day.process(VM) == before


def add_disk(user, day, vm, task):
    user.begin(task, "VMs", vm)
    user.click("Add a disk")
    user.type("Size", "64M")
    user.predict("64MiB")
    user.confirm("Apply", lambda: f"{vm}.disk1" in day.at_home(vm, f"virsh dumpxml {vm}"))
    assert "size 64 MiB" in day.rbd(f"info vms/{vm}.disk1")


def test_change_the_address_and_restart(user, day):
    day.inside(day.provide(VM), "true")
    address, restarted = day.address(112), started_again(day, VM)
    user.begin("change the address", "VMs", VM)
    user.click("Change", row="^lan")
    user.type("Address", address)
    user.predict(f"{address}.*address will change at its next start")
    user.confirm("Apply", lambda: day.git(f"grep -F {address} main"), "Done, but it waits for a restart")
    user.close()
    user.begin("restart a VM")
    user.click("Restart")
    user.confirm("Restart", restarted)
    assert f"{address}/" in day.inside(VM, "ip address")


def test_migrate(user, day):
    boot = day.inside(day.provide(VM), "cat /proc/sys/kernel/random/boot_id")
    goal = min(set(day.machines.nodes) - {day.home(VM)})
    user.begin("migrate", "VMs", VM)
    user.click("Migrate", row=f"^{goal}")
    user.confirm("Move", lambda: day.home(VM) == goal)
    assert day.inside(VM, "cat /proc/sys/kernel/random/boot_id") == boot


def test_create_a_vm_with_the_defaults(user, day):
    user.begin("create a VM with the defaults")
    user.click("New VM")
    user.type("Name", PLAIN)
    user.predict(f"{PLAIN} is created", "Create")
    user.confirm("Create", lambda: day.home(PLAIN))
    assert day.inside(PLAIN, "hostname") == PLAIN


def test_delete_a_running_vm_with_its_disks(user, day):
    delete(user, day, day.provide(PLAIN), "delete a running VM")


def delete(user, day, vm, task):
    user.begin(task, "VMs", vm)
    user.click("More", "Remove")
    user.pick("Its disks", "Move them to the trash")
    user.predict("Its disks go to the trash", "Remove")
    user.confirm("Remove", lambda: not day.home(vm) and f"{vm}.disk0" not in day.rbd("ls vms"))
    assert f"{vm}.disk0" in day.rbd("trash ls vms")


# -- copies


def test_back_up(user, day):
    def points():
        return set(day.machines.ask(day.manager.name, "ls /srv/backup/lab/snapshots").split())

    before = points()
    user.begin("back up", "VMs", "web1")
    user.click("Back up now")
    user.confirm("Back up", lambda: points() - before)


def test_restore(user, day):
    if not day.cairn.vm("web1").backup:
        day.do("backup", vms=["web1"])
    assert "later" in day.inside("web1", "touch /data/later && sync && ls /data")
    restarted = started_again(day, "web1")
    user.begin("restore", "VMs", "web1")
    user.read("A bar is a backup")
    user.click("Restore or clone from one", "Restore")
    user.confirm("Restore", restarted)
    assert "later" not in day.inside("web1", "ls /data")


def test_clone(user, day):
    day.inside("web2", "echo original > /data/note && sync")
    user.begin("clone", "VMs", "web2")
    user.click("Clone")
    user.predict(f"{CLONE} is created", "Create")
    user.confirm("Create", lambda: day.home(CLONE))
    day.calm(CLONE)
    assert day.inside(CLONE, "hostname; cat /data/note").split() == [CLONE, "original"]


def test_add_a_disk_to_a_vm_that_has_only_its_image(user, day):
    def size():
        return json.loads(day.rbd(f"info --format json vms/{CLONE}.disk0"))["size"]

    day.provide(CLONE, CLONED)
    before = size()
    add_disk(user, day, CLONE, "add a disk to a VM without vm_disks")
    assert size() == before


# -- several VMs


def test_move_several(user, day):
    vms = day.provide(VM), day.provide(CLONE, CLONED)
    goal = min(set(day.machines.nodes) - set(map(day.home, vms)))
    user.begin("move several VMs", "VMs")
    user.click(*(f"Select {vm}" for vm in vms), "Migrate")
    user.pick("Node", goal)
    user.confirm("Move", lambda: set(map(day.home, vms)) == {goal})


def test_stop_several(user, day):
    vms = day.provide(VM), day.provide(CLONE, CLONED)
    user.begin("stop several VMs", "VMs")
    user.click(*(f"Select {vm}" for vm in vms), "Stop")
    user.confirm("Stop", lambda: not any(map(day.home, vms)))


def test_delete_a_stopped_vm(user, day):
    delete(user, day, day.provide(CLONE, CLONED, "stopped"), "delete a stopped VM")


# -- nodes and storage


def test_drain_and_return_a_node(user, day):
    node, boot = day.home("db1"), day.machines.boot("db1")
    user.begin("drain a node", node)
    user.click("Drain")
    user.confirm("Drain", lambda: node not in day.machines.where().values())
    user.close()
    user.begin("return a node")
    user.click("Return to service")
    user.confirm("Return", lambda: day.home("db1") == node)
    assert day.machines.boot("db1") == boot


def test_see_why_it_is_full(user, day):
    user.begin("see why it is full")
    user.click("Storage")
    table = user.read(r"What fills it .*db1 [\d.]+ \w+ \d+ % .*Pools", patience=120)[0]
    user.end("shown")
    assert [vm for vm in re.findall(r"(\S+)\.disk0", day.rbd("ls vms")) if vm not in table] == []


def test_see_why_it_is_slow(user):
    user.begin("see why it is slow", "VMs")
    user.click("Disks", "db1")
    user.read(r"Disk latency read .* write [\d.]+ ms .*Disk requests .*Waiting for", patience=120)
    user.end("shown")


def test_see_the_disks_of_a_node(user, day):
    node = day.machines.nodes[0]
    osd = day.machines.run(node, "ls /var/lib/ceph/osd").strip().rpartition("-")[2]
    user.begin("see the disks of a node")
    user.click(node)
    # The lab's disks are loop devices, which have no model, serial number or SMART.
    table = user.read(rf"Model and serial number SMART Wear .*loop device.* osd\.{osd} \d+ % full", patience=60)[0]
    user.end("shown")
    assert "Not seen" not in table


# -- guests from elsewhere


def test_add_an_iso(user, day, tmp_path):
    path = media.iso(tmp_path)
    user.begin("add an ISO")
    user.click("New VM", "Upload an ISO or an image")
    user.upload(path)
    user.predict("rescue:")
    user.confirm("Apply", lambda: "base.rescue." in day.rbd("ls vms"))


def test_install_from_an_iso(user, day, tmp_path):
    if "rescue" not in [one.name for one in day.cairn.images()]:
        day.apply(day.cairn.add_image("rescue", day.cairn.upload(media.iso(tmp_path)).id))
    user.begin("install from an ISO")
    user.click("New VM")
    user.pick("System", "Install from the CD rescue")
    user.type("Name", "fresh")
    user.predict("fresh is created", "Create")
    user.confirm("Create", lambda: media.FROM_CD in day.said("fresh"))


def test_import_an_ova(user, day, tmp_path):
    path = media.appliance(tmp_path)
    user.begin("import an OVA")
    user.click("New VM", "Import a VM")
    user.upload(path)
    user.pick("Network in place of \u201cVM Network\u201d", "lan")
    user.read("Not carried over.*sound")
    user.mark("predicted")
    user.click("Import", within="aside")
    user.follow(lambda: media.IMPORTED in day.said("box"))
    user.check(lambda: day.cairn.vm("box").declared)
    day.settle()
    assert day.latest().state == "applied", day.latest().problems


def test_import_an_ova_from_a_node(user, day, tmp_path):
    """This form has more fields, and none of them has to be emptied."""
    node, content = day.machines.nodes[0], base64.b64encode(media.appliance(tmp_path).read_bytes()).decode()
    day.machines.run(node, "base64 -d > /var/tmp/box.ova", content)
    user.begin("import an OVA from a node")
    user.click("New VM", "Import a VM", "Import from a host or node")
    user.type("Name of the new VM", "crate")
    user.type("Old machine", f"{node}:/var/tmp/box.ova")
    user.type("Network", "lan")
    user.confirm("Import", lambda: media.IMPORTED in day.said("crate"))
    before = day.process("crate")
    user.begin("add an imported VM to the inventory")
    user.click("Add crate to the inventory")
    user.read("crate: added to the inventory", ".drawer h1")
    user.follow(lambda: day.git("grep crate main"))
    assert day.process("crate") == before


# -- networks and people


def test_create_a_network(user, day):
    user.begin("create a network")
    user.click("Networks", "New network", "Overlay")
    user.type("Name", "blue")
    user.predict("blue", "Create")
    user.confirm("Create", lambda: all(day.machines.ask(node, "ip link show blue") for node in day.machines.nodes))


def log_in(day, password):
    """Return the colleague's role."""
    with Cairn(day.manager.url, trust=day.manager.authority) as stranger:
        token = stranger.login(COLLEAGUE, password, "the lab's tests")
    return holder(day, token).role


def holder(day, token):
    with Cairn(day.manager.url, token, day.manager.authority) as cairn:
        return cairn.me()


def test_add_a_user(user, day):
    user.begin("add a user")
    user.click(OWN_PAGE, "Users")
    user.type("Name", COLLEAGUE)
    user.type("Password", PASSWORD)
    user.pick("Role", "operate: also starts, stops and moves VMs")
    user.click("Add")
    user.read(f"{COLLEAGUE} operate")
    user.end()
    assert log_in(day, PASSWORD) == Role.OPERATE
    day.settle()
    assert day.latest().state == "applied", day.latest().problems
    assert day.git(f"grep {COLLEAGUE} main")


def test_add_a_token(user, day):
    user.begin("add a token")
    user.click(OWN_PAGE)
    user.type("Program", "backup-check")
    user.pick("Role", "look")
    user.click("Create")
    token = user.read(r"It is not shown again\. (\S+)")[1]
    user.end()
    assert (holder(day, token).name, holder(day, token).role) == ("admin", Role.LOOK)


def test_change_the_own_password(user, day):
    if COLLEAGUE not in [one.name for one in day.cairn.accounts()]:
        day.cairn.add_account(NewAccount(name=COLLEAGUE, password=PASSWORD, role=Role.OPERATE))
    user.log_in(COLLEAGUE, PASSWORD)
    user.begin("change the own password")
    user.click(f"{COLLEAGUE}: password, tokens and log out")
    user.type("Current password", PASSWORD)
    user.type("New password", PASSWORD.upper())
    user.type("New password again", PASSWORD.upper())
    user.click("Change the password")
    user.read("Your password is changed")
    user.end()
    assert log_in(day, PASSWORD.upper()) == Role.OPERATE
    with pytest.raises(NotLoggedIn):
        log_in(day, PASSWORD)


def test_see_the_updates_and_the_journal_of_a_node_and_reboot_it(user, day):
    """test_shell.py has the shell."""
    node = min(day.machines.nodes, key=list(day.machines.where().values()).count)
    boot, line = day.machines.boot(node), f"a line of {time.time():.0f}"
    day.machines.run(node, f"systemd-cat --identifier=day echo {line}")
    user.begin("see the updates of a node")
    user.click(node)
    user.read("update waits|updates wait", patience=60)
    user.end("shown")
    user.begin("find a line in the journal of a node")
    user.click("Journal")
    user.type("Find", line)
    user.click("Show")
    user.read(rf"journal .*\d\d:\d\d:\d\d day {line}")
    user.end("shown")
    user.begin("reboot a node", node)
    user.click("Reboot")
    user.confirm("Reboot", lambda: day.machines.boot(node) not in ("", boot))
