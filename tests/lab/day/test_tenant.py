"""A tenant's new VM with a password, and a change that leaves it off once it was shut down from inside."""

from __future__ import annotations

import re

import pytest
from cairn.models import Edit, NetworkEdit, NetworkKind, NewAccount, Role
from selenium.webdriver.common.keys import Keys

from tests.console.steps import terminal_text
from tests.lab.day.user import RUN_SECONDS
from tests.lab.harness import ROOT

pytestmark = [pytest.mark.lab("default"), pytest.mark.story]
TENANT = "acme"
TENANTS_PASSWORD = "a password of the lab"
VM = "acme1"
VMS_PASSWORD = "typed-last-4711"
GROUP = "acme-web"
IMAGE = ROOT / "build/lab/guest-debian-13.qcow2"
BOOT_SECONDS = 600


def prepare(day):
    """Give the tenant a system, addresses, and room for one more GiB of memory."""
    day.apply(day.cairn.add_image("trixie", day.cairn.upload(IMAGE).id))
    room = sum(vm.memory for vm in day.cairn.vms() if vm.declared) // 2**20 + 1024
    settings = {
        "preflight_quotas": {"vms": {"memory": f"{room}MiB"}},
        "network_bridges": {"lan": {"ports": ["eno1"], "pool": f"{day.address(150)}-{day.address(159)}"}},
    }
    day.apply(day.cairn.propose(Edit(host="nodes", whole_group=True, settings=settings)))
    day.cairn.add_account(NewAccount(name=TENANT, password=TENANTS_PASSWORD, role=Role.CHANGE, vms=["vms"]))
    day.settle()


def open_serial_console(user):
    user.open(f"/vms/{VM}/console/serial")
    user.read("^Connected", "#state")
    return user.one("#console textarea")


def await_prompt(user, pattern, patience=120):
    user.wait(lambda: re.search(pattern + r"\s*\Z", terminal_text(user)), f"the prompt {pattern}", patience)


def test_a_tenant_creates_a_vm_with_a_password_within_a_quota(user, day):
    prepare(day)
    user.log_in(TENANT, TENANTS_PASSWORD)
    user.begin("a tenant creates a VM")
    user.click("New VM")
    user.type("Name", VM)
    user.pick("System", "Trixie")
    user.one('.sizes label:has([value=""])').click()
    user.type("Disk", "4G")
    user.type("Memory", "16G")
    user.see("#problem-size", "its quota allows")
    user.type("Memory", "384M")
    user.predict(f"{VM} is created", "Create")
    user.fill("#password", VMS_PASSWORD)
    user.predict(f"chpasswd.*{VM} is created", "Create")
    user.confirm("Create", lambda: day.home(VM))

    user.wait(lambda: re.search(r"Cloud-init .* finished", day.said(VM)), "the first boot of the guest", BOOT_SECONDS)
    keyboard = open_serial_console(user)
    keyboard.send_keys(Keys.ENTER)
    for prompt, answer in (("login:", "debian"), ("Password:", VMS_PASSWORD)):
        await_prompt(user, prompt)
        keyboard.send_keys(answer + Keys.ENTER)
    await_prompt(user, rf"debian@{VM}:~\$")


def test_a_new_security_group_leaves_it_off_after_a_shutdown_from_inside(user, day):
    open_serial_console(user).send_keys("sudo poweroff" + Keys.ENTER)
    user.wait(lambda: not day.home(VM), "the end of the guest", RUN_SECONDS)
    before = {vm: day.process(vm) for vm in (VM, *day.machines.guests)}
    user.begin("create a security group")
    user.open("/networks/new/security-group")
    user.type("Name", GROUP)
    user.predict(GROUP, "Create")
    assert not [one.text for one in day.latest().effects if one.about == VM]
    user.confirm("Create", lambda: day.git(f"grep {GROUP} main"))
    day.settle()
    assert {vm: day.process(vm) for vm in before} == before
    day.apply(day.cairn.propose_network(NetworkEdit(kind=NetworkKind.SECURITY_GROUP, name=GROUP, remove=True)))
    assert not day.home(VM)
