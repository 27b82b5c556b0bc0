"""Two clusters that move one VM with the real steps. Only libvirt, the disks, Pacemaker and the link are simulated.

Whatever touches one of these, or a store, is a step: the guest writes, and a fault may strike.
"""

from __future__ import annotations

from contextlib import contextmanager, nullcontext, suppress
from types import SimpleNamespace

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import custody
from ansible_collections.cairn.hci.plugins.module_utils.cluster.vms import registry
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.capabilities import CAPABILITIES
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import StoreSilent
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_to_cluster import copy, gate, receive, send, sender
from ansible_collections.cairn.hci.plugins.plugin_utils.verbs.courier import SEND, Courier

from tests.unit.store import MemoryStore

VM, DISK = "db1", "db1.disk0"
XML = f"<domain><name>{VM}</name><uuid>1</uuid></domain>"
RUNNING, PAUSED, PARTIAL, COMPLETE = "running", "paused", "partial", "complete"
# They must restart nothing.
HARMLESS = ("link", "silent", "unheard", "cancel", "replay")
FAULTS = (*HARMLESS, "process", "source", "target", "guest", "cancel there")
NOTHING = SimpleNamespace(close=lambda: None)


class Killed(BaseException):
    """A process ends where it is."""


class Store(MemoryStore):
    def __init__(self, world):
        super().__init__()
        self.world = world

    def get(self, table, keys):
        self.world.step(store=True)
        return super().get(table, keys)

    def put(self, table, records, remove=(), *, if_revision=None):
        self.world.step(store=True)
        super().put(table, records, remove, if_revision=if_revision)
        self.world.step(store=True, written=True)


class Side:
    """A cluster, which also stands for its Storage and its only pool. `disk` counts the writes that it has."""

    def __init__(self, world, name):
        self.world, self.name, self.records = world, name, Store(world)
        self.guest = self.disk = self.gate = None
        self.managed = self.off = self.claimed = False
        self.connection = SimpleNamespace(cluster_id=lambda: name)

    def __getitem__(self, _pool):
        return self

    def store(self, _home):
        return self.records

    def can(self, _pool):
        return CAPABILITIES["ceph"]

    def volumes(self):
        return {} if self.disk is None else {DISK: "1"}

    def remove(self, _name):
        self.world.step()
        assert self.guest is None
        self.disk = None

    acquire = release = unassign = lambda _self, _name: None

    @contextmanager
    def claim(self):
        """A run that would have to wait for another is given up."""
        if self.claimed and self.world.nested:
            raise ResourceError("it waits")
        before, self.claimed = self.claimed, True
        try:
            yield
        finally:
            self.claimed = before

    def fail_over(self):
        """Do what the node's service does for a VM that should run."""
        is_due = self.managed and not self.off and self.guest not in (RUNNING, PAUSED)
        if is_due and not custody.refuse_start(self.records, VM):
            self.guest = RUNNING
            self.world.restarts += 1

    def lose_node(self):
        self.guest = self.gate = None


class Daemon:
    """The target's libvirt."""

    def __init__(self, world):
        self.world, self.side = world, world.here

    def prepare(self, *_arguments):
        self.world.step()
        if self.side.disk is None or self.side.guest:
            raise ResourceError("QEMU can't open the disk")
        self.side.guest = PARTIAL
        return "", "tcp://127.0.0.1:1"

    def finish(self, *_arguments, cancelled):
        self.world.step()
        if self.side.guest != PARTIAL or cancelled:
            raise ResourceError("the copy is gone")
        self.side.guest = COMPLETE


class Departure(sender.Departure):
    """The source's libvirt. It resumes the guest after any failure, until the target has answered Finish."""

    def run(self):
        with self.store.world.source.claim():
            self.migrate(self.store.world)

    def migrate(self, world):
        own, other, boots = world.source, world.target, world.restarts
        self.line.ask = lambda call, _seconds=None, **arguments: world.call(call, arguments)
        try:
            self.check(None)
            self.line.ask("prepare", cookie="", running=True)
            world.step()
            if (own.guest, other.guest, world.restarts) != (RUNNING, PARTIAL, boots):
                raise ResourceError("the copy has failed")
            own.guest, other.disk = PAUSED, own.disk
            self.line.finish("", cancelled=False)
            if own.guest != PAUSED:
                raise ResourceError("the guest has ended")
            own.guest = None
            if self._give_disks():
                self._switch()
        except ResourceError as error:
            self.why = str(error)
        finally:
            own.guest = RUNNING if own.guest == PAUSED else own.guest
            other.guest = None if other.guest == PARTIAL else other.guest

    def _await_end(self):
        """It has ended."""


class Arrival(receive.Arrival):
    """A VM that fits."""

    def __init__(self, storage, store, ticket, place):
        self.storage, self.store, self.ticket, self.place, self.vm = storage, store, ticket, place, ticket.vm
        self.guest = self.definition = XML
        self.sizes = {f"vms/{DISK}": 1}

    def check(self):
        if self.storage.disk is not None:
            raise ResourceError("there is another disk")

    def create(self, _path, _size):
        self.storage.world.step()
        self.storage.disk = 0


class World:
    """`faults` has the fault of some steps, by their number."""

    def __init__(self, patch, faults):
        self.faults, self.steps, self.restarts, self.written = dict(faults), 0, 0, 1
        self.tickets, self.nested, self.linked, self.said = [], False, True, []
        self.here, self.source, self.target = None, Side(self, "east"), Side(self, "west")
        self.source.guest, self.source.disk, self.source.managed = RUNNING, 1, True
        MemoryStore.put(self.source.records, registry.OBJECT, {VM: XML})
        self._patch_source(patch)
        self._patch_target(patch)

    def _patch_source(self, patch):
        described = {"guest": XML, "definition": XML, "sizes": {}}
        offered = described | {"variables": {}, "processor": {}, "certificate": ""}

        def offer(source, _variables):
            if self.here.guest != RUNNING:
                raise ResourceError("it doesn't run")
            return custody.offer(source.store, custody.Move(VM, "offered", self.here.name, 0, "node", details=offered))

        def inline(target):
            return SimpleNamespace(start=target, is_alive=bool)

        patch.setattr(send.Source, "offer", offer)
        patch.setattr(send.Source, "describe", lambda *_arguments: described)
        patch.setattr(send, "retry_starts", str)
        patch.setattr(send, "switch", lambda _vm, off: setattr(self.here, "off", off))
        for name, value in {
            "Departure": Departure,
            "Thread": inline,
            "settings_for": lambda _node: {"pause_ms": 1},
        }.items():
            patch.setattr(send, name, value)
        patch.setattr(sender, "time", SimpleNamespace(sleep=lambda _seconds: None))
        patch.setattr(sender, "say", lambda *_words, **_where: None)
        patch.setattr(send.os, "uname", lambda: SimpleNamespace(nodename="node"))
        for module in (send, receive):
            patch.setattr(module, "Storage", lambda _options: nullcontext(self.here))
            patch.setattr(module, "options_here", lambda _seconds: {})
            patch.setattr(module, "home_pool", lambda: "vms")

    def _patch_target(self, patch):
        def resume(_connection, _vm):
            self.step()
            self.here.guest = RUNNING if self.here.guest == COMPLETE else self.here.guest

        def perform(_task, _check_mode):
            self.step()
            self.here.managed, self.here.off = True, False
            return {}

        def discard_copy(_connection, _vm):
            self.here.guest = None if self.here.guest in (PARTIAL, COMPLETE) else self.here.guest

        def start_gate(*command):
            now = custody.announce(self.here.records, *command[-2:], 1)
            self.here.gate = gate.Gate(self.here, self.here.records, now)

        replaced = {
            copy: {"resume": resume, "discard_copy": discard_copy, "reach": lambda _node: NOTHING},
            receive: {"Arrival": Arrival, "run": start_gate, "check_certificate": lambda _ticket: None},
            gate: {"connect": lambda _uri: None, "Daemon": lambda _seconds: Daemon(self)},
            copy.steps: {"perform": perform},
            receive.tunnel: {"certificate": str, "context": lambda *_peer, server: None},
        }
        replaced[copy]["is_managed"] = lambda _vm: self.here.managed
        for module in (copy, receive):
            replaced[module]["output"] = lambda *_command: setattr(self.here, "gate", None)
        for module in (copy, send, receive):
            patch.setattr(module, "claim", lambda _vms: self.here.claim())
        for module, names in replaced.items():
            for name, value in names.items():
                patch.setattr(module, name, value)

    # -- the rules

    def write(self):
        """Let the guest write. It runs once at most, and on a disk with all that it has ever written."""
        running = [side for side in (self.source, self.target) if side.guest == RUNNING]
        assert len(running) < 2, "it runs twice"
        for side in running:
            assert side.disk == self.written, "writes are lost"
            side.disk = self.written = self.written + 1
        assert self.written in (self.source.disk, self.target.disk), "the last disk is deleted"

    def step(self, *, store=False, written=False):
        if self.nested:
            return
        self.steps += 1
        fault = self.faults.pop(self.steps, None)
        self.write()
        if fault == "process" or (fault in ("source", "target") and getattr(self, fault) is self.here):
            self.strike(fault)
            raise Killed
        if store and fault == ("unheard" if written else "silent"):
            raise StoreSilent("The store does not answer.")
        self.strike(fault)

    def strike(self, fault):
        """Let something happen beside the process that runs. Both clusters then fail over at once, if they may."""
        self.nested = True
        if fault in ("source", "target"):
            getattr(self, fault).lose_node()
        elif fault == "guest":
            self.source.guest = None
        elif fault == "link":
            self.linked = False
        elif fault == "cancel there":
            self.play("receive", {})
        elif fault == "cancel":
            self.play(SEND, {"cancel": True})
        elif fault == "replay":
            for ticket in list(self.tickets):
                self.play("receive", {"ticket": ticket})
        if fault and fault not in HARMLESS:
            self.source.fail_over()
            self.target.fail_over()
        self.write()
        self.nested = False

    # -- the runs

    @contextmanager
    def inside(self, side):
        before, self.here = self.here, side
        try:
            yield
        finally:
            self.here = before

    def call(self, name, arguments):
        """Let the source call the target's gate. The link may fail before the call, or before its answer."""
        self.step()
        answer, door = None, self.target.gate
        if self.linked and door:
            with self.inside(self.target):
                try:
                    answer = getattr(door, name)(**arguments)
                except Killed:
                    self.target.gate = None
                if door.is_taken and self.target.gate:
                    with suppress(Killed, ResourceError):
                        copy.install(door.store, door.move)
        self.step()
        if answer is None or not self.linked:
            raise ResourceError("the connection has failed")
        return answer

    def _send(self, answers):
        done = send.send({"name": VM, "ticket": "", "variables": {}, "cancel": False, "lost": ""} | answers, False)
        if done["stage"] == "left":
            self.step()
            self.here.managed, self.here.disk = False, None
            self.here.records.put(registry.OBJECT, {}, [VM])
        return done

    def _receive(self, answers):
        params = {"name": VM, "ticket": answers.get("ticket"), "place": None}
        done = receive.receive(params, False)
        if params["ticket"] and receive.from_ticket(params["ticket"], target=True).stage == "offered":
            place = {"address": "", "declared": {}, "step": {"params": {"vms": []}}}
            done = receive.receive(params | {"place": place}, False)
        return done

    def play(self, playbook, answers):
        """Do what send.yml or receive.yml does."""
        try:
            with self.inside(self.source if playbook == SEND else self.target):
                done = (self._send if playbook == SEND else self._receive)(answers)
        except (Killed, ResourceError) as error:
            self.said.append(f"{self.steps} {playbook}: {error!r}")
            return None
        self.tickets += [done["ticket"]] if playbook == SEND and done["ticket"] else []
        return done

    def move(self):
        """Run the command once, with a link that works at first. Return whether it has succeeded."""
        self.linked, said = True, ""
        with suppress(ResourceError):
            said = Courier(VM, {}, self.play).carry()
        self.nested = True
        self.source.fail_over()
        self.target.fail_over()
        self.write()
        self.nested = False
        return bool(said)

    def turn(self):
        """The next move leads back."""
        self.source, self.target = self.target, self.source
