"""A pool of XCP-ng that knows only the calls of api.yml, and refuses what XAPI refuses. docs/xapi.md has the sources.

What XAPI would do, but nobody should ask of it, is noted in `violations`. A subclass gives the VMs real machines.
"""

from __future__ import annotations

import copy
import io
import json
import re
import uuid
from collections import defaultdict
from functools import partial
from pathlib import Path
from threading import RLock

import pycdlib

from tests.xcp import dom0
from tests.xcp.wire import API, NULL, Failure, Server, Silence, fits

PASSWORD = "Xen's <pass>: & wörd"
GIB = 1024**3
CLASSES = {"sd": "SATA controller", "nv": "Non-Volatile memory controller"}
EMPTY = {"string": "", "int": "0", "bool": False, "map": {}, "set": [], "ref": NULL}
READS = re.compile(r"^(session|task)\.|\.(get|compute)_")
# A host that is told to reboot still answers for a while, and is enabled some time after it is back.
REBOOT = ("stopping", "off", "starting")


def read_seed(data: bytes) -> dict[str, dict]:
    """The documents that cloud-init would find on a disk."""
    disc, found = pycdlib.PyCdlib(), {}
    disc.open_fp(io.BytesIO(data))
    assert disc.pvd.volume_identifier.strip() == b"cidata"
    for name in ("user-data", "meta-data", "network-config"):
        disc.get_file_from_iso_fp(content := io.BytesIO(), rr_path=f"/{name}")
        found[name] = json.loads(content.getvalue().removeprefix(b"#cloud-config\n"))
    return found


class Pool:
    """`objects` has the records by class and reference, and `changes` the calls that may have changed them."""

    def __init__(self, folder: Path, addresses: list[str], memory: int = 128 * GIB):
        self.folder, self.memory, self.port, self.lock = folder, memory, 0, RLock()
        self.objects, self.servers, self.drives, self.contents = defaultdict(dict), {}, {}, {}
        self.asked, self.changes, self.violations, self.neighbours = [], [], [], []
        self.sessions, self.outcomes, self.rebooting, self.pinned = set(), {}, {}, set()
        # The devices that dom0 has booted without, and those that it will.
        self.hidden, self.to_hide = set(), set()
        # The errors with which calls fail, and the calls after which the client is cut off until `recover`.
        self.failures, self.cut_after, self.cut = {}, set(), False
        self.record = self.objects["pool"][self.new("pool")]
        self.network = self.new("network")
        for address in addresses:
            self.add_host(address)

    def close(self):
        for server in self.servers.values():
            server.shutdown()
            server.server_close()

    # -- for tests

    def new(self, kind, /, **fields):
        """Add an object, and return its reference."""
        types = API["created"].get(kind, {}) | API["read"].get(kind, {})
        blank = {
            name: API["enums"][one[5:]][0] if one[:5] == "enum " else EMPTY[one.split()[-1]]
            for name, one in types.items()
        }
        own = {"uuid": str(uuid.uuid4())} if "uuid" in types else {}
        reference = f"OpaqueRef:{kind}-{uuid.uuid4()}"
        self.objects[kind][reference] = {name: copy.copy(one) for name, one in (blank | own | fields).items()}
        return reference

    def add_host(self, address, drives=None):
        """A host joins the pool, and gets its shared repositories, which it may not be allowed to mount."""
        number, home = len(self.servers) + 1, self.folder / address
        metrics = self.new("host_metrics", live=True, memory_total=str(self.memory))
        about = {"cpu_info": {"cpu_count": "16"}, "chipset_info": {"iommu": "true"}, "metrics": metrics}
        host = self.new("host", name_label=f"xcp{number}", address=address, enabled=True, **about)
        self.record["master"] = host if number == 1 else self.record["master"]
        lan = {"IP": address, "netmask": "255.255.255.0", "gateway": f"{address.rpartition('.')[0]}.1"}
        self.new("PIF", host=host, network=self.network, management=True, DNS="192.0.2.53,192.0.2.54", **lan)
        self.new("PIF", host=host, network=self.new("network"))
        self.new("PCI", host=host, pci_id="0000:01:00.0", class_name="Ethernet controller")
        self.drives[host] = drives or dom0.usual_drives(number)
        for place, (first, *_others) in self.drives[host].items():
            names = {"class_name": CLASSES[first.kernel[:2]], "vendor_name": "Example", "device_name": "Controller"}
            self.new("PCI", host=host, pci_id=place, **names)
        for store, config in {one["SR"]: one["device_config"] for one in self.all("PBD") if self.shared(one)}.items():
            self.new("PBD", host=host, SR=store, device_config=config)
        store = self.new("SR", name_label="Local storage", type="ext", physical_size=str(400 * GIB))
        self.new("PBD", host=host, SR=store, currently_attached=True, device_config={"device": "/dev/sda3"})
        self.add_guest(host, f"Control domain on host: xcp{number}", is_control_domain=True)
        self.show(host)
        self.servers[host] = Server(self, address, self.port, home)
        self.port = self.servers[host].server_port
        return host

    def add_guest(self, host, name, memory=2 * GIB, **fields):
        running = {"power_state": "Running", "resident_on": host, "memory_static_max": str(memory)}
        return self.new("VM", name_label=name, **running | fields)

    def show(self, host):
        """Let SSH show the disks that a host has now."""
        gone = {self.objects["PCI"][one]["pci_id"] for one in self.hidden if self.objects["PCI"][one]["host"] == host}
        drives = {place: listed for place, listed in self.drives[host].items() if place not in gone}
        dom0.show(self.folder / self.objects["host"][host]["address"], PASSWORD, drives, self.neighbours)

    def all(self, kind, /, **fields):
        return [one for one in self.objects[kind].values() if fields.items() <= one.items()]

    def reference(self, kind, /, **fields):
        (found,) = (key for key, one in self.objects[kind].items() if fields.items() <= one.items())
        return found

    def shared(self, plug):
        return self.objects["SR"][plug["SR"]]["shared"]

    def login(self):
        """The option `xapi` of the modules."""
        server = self.servers[self.record["master"]]
        return {"host": server.address, "port": self.port, "password": PASSWORD, "fingerprint": server.fingerprint}

    def recover(self):
        """Some time has passed since the client was cut off."""
        self.cut = False
        while self.rebooting:
            self.advance()

    # -- the machines behind the pool

    def boot(self, name, address, keys):
        """A VM starts."""
        (self.folder / address).mkdir(exist_ok=True)
        (self.folder / address / "keys").write_text("\n".join(keys))

    def mount(self, address, config):
        """Whether a host can mount a share."""
        return True

    # -- the wire

    def call(self, address, method, values):
        with self.lock:
            name, master = method.removeprefix("Async."), self.record["master"]
            if name == "pool.get_all_records" and not self.cut:
                self.advance()
            if self.cut or self.rebooting.get(master) == "off":
                raise Silence
            self.asked.append(name)
            if address != self.servers[master].address:
                raise Failure("HOST_IS_SLAVE", self.servers[master].address)
            values = self.checked(method, list(values))
            if not READS.search(name):
                self.changes.append(name)
            result = self.perform(name, values) if method == name else self.begin(name, values)
            if name in self.cut_after:
                self.cut_after.remove(name)
                self.cut = True
                raise Silence
            return copy.deepcopy(result)

    def wrong(self, *words):
        """Refuse a call that the client should never have made."""
        self.violations.append(" ".join(words))
        raise Failure(*words)

    def checked(self, method, values):
        """Return the parameters after the session, if they are those of the call."""
        name = method.removeprefix("Async.")
        if name not in API["calls"] or (name in API["long"]) != (method != name):
            self.wrong("MESSAGE_METHOD_UNKNOWN", method)
        if name != "session.login_with_password":
            if (session := values.pop(0)) not in self.sessions:
                raise Failure("SESSION_INVALID", str(session))
            if name == "session.logout":
                self.sessions.remove(session)
        *types, _result = API["calls"][name]
        if len(values) != len(types):
            self.wrong("MESSAGE_PARAMETER_COUNT_MISMATCH", name, str(len(types)), str(len(values)))
        for value, kind in zip(values, types, strict=True):
            if not fits(value, kind, sent=True):
                self.wrong("FIELD_TYPE_ERROR", name, kind)
            for one in value.values() if kind.endswith(" record") else [value]:
                if (found := re.fullmatch(r"OpaqueRef:(\w+)-.*", str(one))) and one not in self.objects[found[1]]:
                    self.wrong("HANDLE_INVALID", found[1], one)
        return values

    def perform(self, name, values):
        if name in self.failures:
            raise Failure(*self.failures[name])
        kind, verb = name.split(".")
        usual = hasattr(self, f"any_{verb}") and partial(getattr(self, f"any_{verb}"), kind)
        result = (getattr(self, f"{kind.lower()}_{verb}", None) or usual)(*values)
        result = "" if result is None else result
        assert fits(result, API["calls"][name][-1]), f"{name} returns {result}"
        return result

    def begin(self, name, values):
        task = self.task_create()
        try:
            self.perform(name, values)
            self.outcomes[task] = {"status": "success"}
        except Failure as error:
            self.outcomes[task] = {"status": "failure", "error_info": list(error.args)}
        return task

    def admit(self, address, query):
        """The status for an upload. Another host than that of the disk only refers to it."""
        if query.keys() != {"session_id", "task_id", "vdi", "format"} or query["format"] != "raw":
            return 400
        if query["session_id"] not in self.sessions:
            return 401
        (plug,) = self.all("PBD", SR=self.objects["VDI"][query["vdi"]]["SR"])
        return 200 if self.servers[plug["host"]].address == address else 302

    def fill(self, query, data, size):
        with self.lock:
            self.changes.append("import_raw_vdi")
            self.contents[query["vdi"]] = data
            whole = len(data) == size <= int(self.objects["VDI"][query["vdi"]]["virtual_size"]) and not size % 512
            error = self.failures.get("import_raw_vdi") or ([] if whole else ["VDI_IO_ERROR"])
            self.outcomes[query["task_id"]] = {"status": "failure" if error else "success", "error_info": list(error)}

    # -- the calls

    def any_get_all_records(self, kind):
        return self.objects[kind]

    def any_get_uuid(self, kind, reference):
        return self.objects[kind][reference]["uuid"]

    def any_create(self, kind, record):
        return self.new(kind, **record)

    def any_destroy(self, kind, reference):
        del self.objects[kind][reference]

    def any_add_to_other_config(self, kind, reference, key, value):
        if key in (config := self.objects[kind][reference]["other_config"]):
            raise Failure("MAP_DUPLICATE_KEY", kind, "other_config", reference, key)
        config[key] = value

    def any_remove_from_other_config(self, kind, reference, key):
        self.objects[kind][reference]["other_config"].pop(key, None)

    def session_login_with_password(self, user, password, *_about):
        if (user, password) != ("root", PASSWORD):
            raise Failure("SESSION_AUTHENTICATION_FAILED", user, "Authentication failure")
        self.sessions.add(session := f"OpaqueRef:session-{uuid.uuid4()}")
        return session

    def session_logout(self):
        """`checked` has ended it."""

    def task_create(self, *_about):
        return self.new("task")

    def task_get_record(self, task):
        """A task is pending at the first look."""
        seen = dict(self.objects["task"][task])
        self.objects["task"][task] |= self.outcomes.pop(task, {})
        return seen

    def reachable(self, host):
        if not self.objects["host_metrics"][self.objects["host"][host]["metrics"]]["live"]:
            raise Failure("HOST_OFFLINE", host)

    def guests(self, host):
        vms = self.objects["VM"].items()
        return [key for key, vm in vms if vm["resident_on"] == host and not vm["is_control_domain"]]

    def host_get_server_certificate(self, host):
        self.reachable(host)
        return self.servers[host].certificate

    def host_compute_free_memory(self, host):
        self.reachable(host)
        return str(self.memory - sum(int(vm["memory_static_max"]) for vm in self.all("VM", resident_on=host)))

    def host_get_vms_which_prevent_evacuation(self, host):
        stuck = [vm for vm in self.guests(host) if vm in self.pinned or self.objects["VM"][vm]["VBDs"]]
        return {vm: ["VM_REQUIRES_SR", vm] for vm in stuck}

    def host_disable(self, host):
        if [one for one in self.all("host", enabled=False) if one is not self.objects["host"][host]]:
            self.violations.append("two hosts are out of service")
        self.objects["host"][host]["enabled"] = False

    def host_enable(self, host):
        self.objects["host"][host]["enabled"] = True

    def host_evacuate(self, host):
        for words in self.host_get_vms_which_prevent_evacuation(host).values():
            raise Failure(*words)
        if self.objects["host"][host]["enabled"]:
            self.violations.append("VMs could start on a host that is being emptied")
        for vm in self.guests(host):
            others = [key for key, one in self.objects["host"].items() if one["enabled"] and key != host]
            self.vm_pool_migrate(vm, max(others, key=lambda one: int(self.host_compute_free_memory(one))), {})

    def host_reboot(self, host):
        if self.objects["host"][host]["enabled"]:
            self.wrong("HOST_NOT_DISABLED")
        if self.guests(host):
            self.wrong("HOST_IN_USE", host, "vm", self.guests(host)[0])
        self.rebooting[host] = REBOOT[0]

    def advance(self):
        """Each look at the pool takes the reboots one step further."""
        for host, step in list(self.rebooting.items()):
            record = self.objects["host"][host]
            self.objects["host_metrics"][record["metrics"]]["live"] = step != "stopping"
            if step == "off":
                self.hidden |= {one for one in self.to_hide if self.objects["PCI"][one]["host"] == host}
                self.show(host)
                if host == self.record["master"]:
                    self.sessions.clear()
            if step == REBOOT[-1]:
                record["enabled"] = True
                del self.rebooting[host]
            else:
                self.rebooting[host] = REBOOT[REBOOT.index(step) + 1]

    def pci_get_dom0_access_status(self, device):
        self.reachable(self.objects["PCI"][device]["host"])
        if device in self.hidden:
            return "disabled" if device in self.to_hide else "enable_on_reboot"
        return "disable_on_reboot" if device in self.to_hide else "enabled"

    def pci_disable_dom0_access(self, device):
        card = self.objects["PCI"][device]
        if any(one.partitions or one.signature for one in self.drives[card["host"]][card["pci_id"]]):
            self.violations.append(f"{card['pci_id']} is taken with its data")
        self.to_hide.add(device)
        return self.pci_get_dom0_access_status(device)

    def make_room(self, vm, host):
        """Raise Failure unless a host can take a VM."""
        if not self.objects["host"][host]["enabled"]:
            raise Failure("HOST_DISABLED", host)
        if int(vm["memory_static_max"]) > int(free := self.host_compute_free_memory(host)):
            raise Failure("HOST_NOT_ENOUGH_FREE_MEMORY", vm["memory_static_max"], free)

    def vm_pool_migrate(self, reference, host, _options):
        self.make_room(vm := self.objects["VM"][reference], host)
        vm["resident_on"] = host

    def vm_start_on(self, reference, host, paused, force):
        vm = self.objects["VM"][reference]
        if vm["power_state"] != "Halted" or paused or force:
            self.wrong("VM_BAD_POWER_STATE", reference, "halted", vm["power_state"].lower())
        self.make_room(vm, host)
        for entry in filter(None, vm["other_config"].get("pci", "").split(",")):
            place = re.fullmatch(r"\d+/(\w{4}:\w\w:\w\w\.\d)", entry)[1]
            if self.reference("PCI", host=host, pci_id=place) not in self.hidden:
                self.wrong("INTERNAL_ERROR", f"dom0 still has {place}")
        plugs = sorted(self.all("VBD", VM=reference), key=lambda one: one["userdevice"])
        for plug in plugs:
            if not self.all("PBD", SR=self.objects["VDI"][plug["VDI"]]["SR"], host=host, currently_attached=True):
                self.wrong("VM_REQUIRES_SR", reference)
            if plug["mode"] != "RW":
                self.wrong("DISK_VBD_MUST_BE_READWRITE_FOR_HVM")
        system, seed = (self.contents[plug["VDI"]] for plug in plugs)
        documents, (card,) = read_seed(seed), self.all("VIF", VM=reference, network=self.network)
        (link,), (user,) = documents["network-config"]["ethernets"].values(), documents["user-data"]["users"]
        assert (system[510:512], link["match"]["macaddress"], user["name"]) == (b"\x55\xaa", card["MAC"], "root")
        address = link["addresses"][0].partition("/")[0]
        self.boot(documents["meta-data"]["local-hostname"], address, user["ssh_authorized_keys"])
        vm |= {"power_state": "Running", "resident_on": host}

    def vdi_destroy(self, disk):
        if self.all("VBD", VDI=disk):
            self.violations.append("the disk of a VM is destroyed")
        self.any_destroy("VDI", disk)

    def vbd_create(self, record):
        if self.all("VBD", VM=record["VM"], userdevice=record["userdevice"]):
            self.wrong("DEVICE_ALREADY_EXISTS", record["userdevice"])
        self.objects["VM"][record["VM"]]["VBDs"].append(plug := self.new("VBD", **record))
        return plug

    def vif_create(self, record):
        if self.all("VIF", VM=record["VM"], device=record["device"]):
            self.wrong("DEVICE_ALREADY_EXISTS", record["device"])
        return self.new("VIF", **record)

    def sr_create(self, host, config, _size, name, *more):
        """A host that can't mount the share doesn't make the call fail, unless it is the one that was named."""
        _about, kind, _content, shared, _options = more
        assert (kind, shared) == ("nfs", True)
        assert config.keys() <= {"server", "serverpath", "nfsversion", "options"}
        # The default is version 3, which the cluster doesn't serve.
        if config.get("nfsversion", "3")[0] != "4" or not self.mount(self.servers[host].address, config):
            raise Failure("SR_BACKEND_FAILURE_88", "", "NFS SR creation error", "")
        store = self.new("SR", name_label=name, type=kind, shared=shared)
        for one, server in self.servers.items():
            attached = self.mount(server.address, config)
            self.new("PBD", host=one, SR=store, device_config=config, currently_attached=attached)
        return store

    def pbd_create(self, record):
        if self.all("PBD", host=record["host"], SR=record["SR"]):
            self.wrong("PBD_EXISTS", record["SR"], record["host"])
        return self.new("PBD", **record)

    def pbd_plug(self, reference):
        plug = self.objects["PBD"][reference]
        if not self.mount(self.servers[plug["host"]].address, plug["device_config"]):
            raise Failure("SR_BACKEND_FAILURE_73", "", "NFS mount error", "")
        plug["currently_attached"] = True
