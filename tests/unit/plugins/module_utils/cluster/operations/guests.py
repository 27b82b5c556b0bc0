"""libvirt and its guests in the simulated cluster.

As in libvirt, a guest can be paused during its migration, but not resumed, and its metadata can't change. If the
target's last answer is lost, the source goes on, and the complete copy stays. Each call takes time, and so lets other
processes run.
"""

from __future__ import annotations

from dataclasses import dataclass
from types import SimpleNamespace as Names

import libvirt
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import release
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.arrival import NAMESPACE
from greenlet import getcurrent

RUNNING, PAUSED = libvirt.VIR_DOMAIN_RUNNING, libvirt.VIR_DOMAIN_PAUSED
BY_USER, BY_MIGRATION = libvirt.VIR_DOMAIN_PAUSED_USER, libvirt.VIR_DOMAIN_PAUSED_MIGRATION
DISK = "<disk><source protocol='rbd' name='vms/{}'/></disk>"
AGENT = "<channel><target name='org.qemu.guest_agent.0' state='connected'/></channel>"


def here():
    """Return the process that runs."""
    return getcurrent().node


def nothing(*_arguments, **_options):
    return None


class Error(Exception):
    def __init__(self, text, code=libvirt.VIR_ERR_INTERNAL_ERROR):
        super().__init__(text)
        self.get_error_message, self.get_error_code = lambda: text, lambda: code


@dataclass
class Guest:
    """A QEMU process. `wanted_paused` is the truth about its pause; `moment` changes whenever it may have written."""

    moment: int
    state: int = RUNNING
    reason: int = 0
    marked: bool = False
    note: str | None = None
    frozen: bool = False
    wanted_paused: bool = False
    job: str = ""  # in, out or committed
    aborted: bool = False


def definition(vm, marked=False):
    mark = f'<metadata><cairn:arriving xmlns:cairn="{NAMESPACE}"/></metadata>' if marked else ""
    devices = "".join(DISK.format(image) for image in vm.images) + (AGENT if vm.has_agent else "")
    return f"<domain><uuid></uuid>{mark}<devices>{devices}</devices></domain>"


def let_run(vm, guest):
    guest.state, guest.reason, guest.wanted_paused = RUNNING, 0, False
    guest.moment = next(vm.cluster.kernel.numbers)
    running = [one for one in vm.guests.values() if one.state == RUNNING]
    vm.cluster.require(len(running) == 1, f"{vm.name} runs twice")


class Connection:
    def __init__(self, uri, *_seconds):
        process = here()
        self.cluster = process.cluster
        self.node = process.host if uri.startswith("qemu:") else self.cluster.nodes[uri.split("/")[2]]
        self.isAlive, self.getVersion, self.close = lambda: self.node.alive, lambda: 10_000_000, nothing
        self.listAllDomains, self.lookupByName = self.domains, self.domain
        self.reach()

    def __enter__(self):
        return self

    __exit__ = nothing

    def reach(self):
        here().step()
        while self.node.frozen:
            self.cluster.kernel.sleep(1)
        if not self.node.alive or self.cluster.kernel.now < self.node.deaf_until.get(here().host, 0):
            raise Error(f"{self.node.name} does not answer")

    def domains(self, *_flags):
        self.reach()
        return [Domain(self, vm) for vm in self.cluster.vms.values() if self.node in vm.guests]

    def domain(self, name):
        found = Domain(self, self.cluster.vms[name])
        found.guest()
        return found


class Domain:
    """The binding's handle, which outlives its guest."""

    def __init__(self, connection, vm):
        self.connection, self.vm, self.node, self.cluster = connection, vm, connection.node, vm.cluster

    def __getattr__(self, name):
        return CALLS[name].__get__(self)

    def guest(self):
        self.connection.reach()
        if self.node not in self.vm.guests:
            raise Error("Domain not found", libvirt.VIR_ERR_NO_DOMAIN)
        return self.vm.guests[self.node]

    def change(self, what, *, beside_migration=True):
        guest, deadline = self.guest(), self.cluster.kernel.now + 30
        while guest.job and not beside_migration:
            if self.cluster.kernel.now > deadline:
                raise Error("cannot acquire state change lock")
            self.cluster.kernel.sleep(1)
            guest = self.guest()
        self.vm.touch(f"{what} on {self.node.name}")
        return guest

    def answer(self, value=0):
        if here().loses_answer():
            raise Error("the answer was lost")
        return value

    def state(self):
        guest = self.guest()
        return [guest.state, guest.reason]

    def metadata(self, *_place):
        if (note := self.guest().note) is None:
            raise Error("metadata not found", libvirt.VIR_ERR_NO_DOMAIN_METADATA)
        return note

    def set_metadata(self, _kind, text, _prefix, namespace, _flags):
        guest = self.change(f"note {text}", beside_migration=False)
        if namespace == NAMESPACE:
            guest.marked = False
        elif namespace == release.NAMESPACE:
            guest.note = text
            guest.wanted_paused |= here().kind == "paused" and guest.state == PAUSED
        return self.answer()

    def suspend(self):
        guest = self.change("pause")
        disturbs = guest.job and here().kind != "paused" and not self.cluster.claims_may_be_lost
        self.cluster.require(not disturbs, f"{self.vm.name} is paused until its copy ends")
        restores = here().kind in ("rollback", "settle") and self.vm.was_paused
        guest.wanted_paused |= here().kind == "paused" or restores
        if guest.state == RUNNING:
            guest.state, guest.reason = PAUSED, BY_USER
        return self.answer()

    def resume(self):
        guest = self.change("resume", beside_migration=False)
        if guest.state == RUNNING:
            raise Error("domain is already running")
        meddles = here().kind in {"snapshot", "schedule", "export", "unit", "timer", "service"}
        if meddles and not self.cluster.claims_may_be_lost:
            self.cluster.require(not guest.wanted_paused, f"another's task ends the pause of {self.vm.name}")
        let_run(self.vm, guest)
        return self.answer()

    def ask_agent(self, frozen):
        """An agent that hangs carries out its requests later, in their order."""
        guest, kernel = self.change("freeze" if frozen else "thaw"), self.cluster.kernel
        if guest.state != RUNNING:
            raise Error("domain is not running")
        before = guest.frozen

        def act():
            guest.moment = next(kernel.numbers) if guest.frozen and not frozen else guest.moment
            guest.frozen = frozen

        if (delay := self.vm.hangs_until - kernel.now) > 0:
            kernel.spawn(None, act, delay)
            kernel.sleep(min(delay + 0.01, 30))
            if delay > 30:
                raise Error("Guest agent is not responding")
        elif frozen and before:
            raise Error("the command guest-fsfreeze-freeze has been disabled")
        else:
            act()
        return self.answer(int(frozen or before))

    def destroy(self):
        self.vm.end(self.node, self.change("destroy"))

    def shutdown(self):
        guest = self.change("shutdown")
        if guest.state == RUNNING and not guest.frozen:
            self.cluster.kernel.spawn(None, lambda: self.vm.end(self.node, guest), self.cluster.draw(0.2, 2))

    def abort(self):
        self.change("abort").aborted = True

    def migrate(self, uri, parameters, _flags):
        """libvirtd goes on if its client dies."""
        guest, target = self.change("migrate", beside_migration=False), Connection(uri).node
        if guest.job or target in self.vm.guests:
            raise Error("it is being migrated already")
        self.vm.use_disks("migrated")
        guest.job, guest.aborted = "out", False
        marked = NAMESPACE in parameters[libvirt.VIR_MIGRATE_PARAM_DEST_XML]
        copy = self.vm.guests[target] = Guest(0, PAUSED, BY_MIGRATION, marked, guest.note, job="in")
        kernel = self.cluster.kernel
        if why := kernel.join(kernel.spawn(None, lambda: self.send(guest, target, copy))):
            raise Error(why)

    def send(self, guest, target, copy):
        vm, cluster, sleep = self.vm, self.cluster, self.cluster.kernel.sleep

        def broken():
            return guest.aborted or vm.guests.get(self.node) is not guest or vm.guests.get(target) is not copy

        ran = guest.state == RUNNING
        for _second in range(cluster.random.choice(cluster.copy_seconds)):
            if not broken():
                sleep(1)
        if guest.state == RUNNING:
            guest.state, guest.reason = PAUSED, BY_MIGRATION
        sleep(0.1)
        if broken():
            vm.end(target, copy)
        else:
            copy.job, copy.reason, copy.frozen, copy.wanted_paused = "", BY_USER, guest.frozen, guest.wanted_paused
            if cluster.last_answer_is_lost:
                target.deaf_until[self.node] = cluster.kernel.now + 20
            sleep(2 if cluster.last_answer_is_lost else 0.05)
            if not cluster.last_answer_is_lost and vm.guests.get(self.node) is guest:
                guest.job, vm.left = "committed", self.node
                sleep(0.3)
                vm.end(self.node, guest)
                return ""
        guest.job = ""
        if ran and vm.guests.get(self.node) is guest and not guest.wanted_paused:
            let_run(vm, guest)
        return "the migration has failed"


CALLS = {
    "name": lambda self: self.vm.name,
    "connect": lambda self: self.connection,
    "isActive": lambda self: self.node in self.vm.guests,
    "XMLDesc": lambda self, *_flags: definition(self.vm, self.guest().marked),
    "jobInfo": lambda self: [libvirt.VIR_DOMAIN_JOB_UNBOUNDED if self.guest().job else libvirt.VIR_DOMAIN_JOB_NONE],
    "backupGetXMLDesc": lambda _self: "",
    "jobStats": lambda _self: {},
    "maxMemory": lambda _self: 2**20,
    "fsFreeze": lambda self: self.ask_agent(True),
    "fsThaw": lambda self: self.ask_agent(False),
    "setMetadata": Domain.set_metadata,
    "abortJob": Domain.abort,
    "migrateToURI3": Domain.migrate,
    **dict.fromkeys(("isPersistent", "migrateSetMaxDowntime", "agentSetResponseTimeout", "reset"), nothing),
}
assert all(hasattr(libvirt.virDomain, name) for name in CALLS)
CONSTANTS = {name: value for name, value in vars(libvirt).items() if name.startswith("VIR_")}
LIBVIRT = Names(libvirtError=Error, open=Connection, **CONSTANTS)


class Status:
    """libvirt's status file on the source."""

    def __init__(self, name):
        self.vm, self.node = here().cluster.vms[name], here().host
        self.pid, self.paused, self.migrating, self.committed = 0, False, False, False

    def refresh(self):
        guest = self.vm.guests.get(self.node)
        self.pid, self.paused = int(guest is not None), guest is not None and guest.state == PAUSED
        self.migrating = guest is not None and guest.job in {"out", "committed"}
        self.committed |= guest is not None and guest.job == "committed"

    def ended_by_migration(self):
        return self.vm.left is self.node
