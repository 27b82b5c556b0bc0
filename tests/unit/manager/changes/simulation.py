"""A manager with its real inventory, queue, planner and steps, in one process. Only the nodes are simulated.

A run that has begun does its work when the test says so. The nodes keep a journal of all that happens to their VMs.
"""

from __future__ import annotations

import copy
import json
import os
import shlex
from contextlib import closing
from datetime import UTC, datetime
from functools import partial
from types import SimpleNamespace

import yaml
from ansible_collections.cairn.hci.plugins.filter.vms import vm_steps
from ansible_collections.cairn.hci.plugins.module_utils.base import resource
from ansible_collections.cairn.hci.plugins.module_utils.base.units import format_size, parse_size
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import plan as domains
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph.report import NOTHING
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.steps import CLUSTER, DISKS, REMOVE
from cairn.server import play
from cairn.server.changes import Changes
from cairn.server.inventory.worker import Loader
from cairn.server.runs import Catalogue, Runs, change, direct, task
from cairn.server.runs.folder import Folder
from cairn.server.runs.planning import Planner
from cairn.server.runs.shortcut import Shortcut

from tests.unit.plugins.plugin_utils.conftest import World, domain

SCALARS = ("memory", "vcpus", "firmware")
LIVE = {"vcpus_max": 4, "facts": {"vcpus_fixed": 1, "total": 4 << 20, "slots": 0, "ceiling": 0, "ports": None}}


class Images(resource.Resource):
    plural = "images"

    def __init__(self, nodes):
        super().__init__({})
        self.nodes = nodes

    def identity(self, item):
        return f"{item['pool']}/{item['name']}"

    def read(self, _wanted):
        sizes = self.nodes.images.items()
        return {path: {"name": path.partition("/")[2], "size": format_size(size)} for path, size in sizes}

    def normalise(self, wanted, current):
        size = wanted["size"] and format_size(parse_size(wanted["size"]))
        if size and current and parse_size(size) < parse_size(current["size"]):
            raise resource.ResourceError(f"{wanted['name']} can't shrink.")
        return {"name": wanted["name"], "state": wanted["state"], "size": size}

    def apply(self, current, wanted, _changes):
        vm, _dot, disk = wanted["name"].rpartition(".")
        if wanted["state"] == "absent":
            self.nodes.trash[f"vms/{wanted['name']}"] = self.nodes.images.pop(f"vms/{wanted['name']}")
        else:
            self.nodes.images[f"vms/{wanted['name']}"] = parse_size(wanted["size"] or "1GiB")
        self.nodes.note(vm, "trash" if wanted["state"] == "absent" else "grow" if current else "new disk", disk)


class Vms(resource.Resource):
    """With the plan of the modules vm and domain."""

    plural = "vms"

    def __init__(self, nodes, spared):
        super().__init__({})
        self.nodes, self.spared = nodes, spared

    def read(self, _wanted):
        return copy.deepcopy(self.nodes.vms)

    def normalise(self, wanted, _current):
        found = {key: wanted[key] for key in ("name", "state", "power", "restart", *SCALARS)}
        disks = [{"name": one["name"], "pool": "vms", "image": one["image"]} for one in wanted["disks"] or ()]
        return found | {"disks": [one | {"bus": "virtio", "target": one["name"]} for one in disks]}

    def plan(self, current, wanted):
        return domains.plan(current, current | LIVE if current and current["power"] != "stopped" else None, wanted)

    def apply(self, current, wanted, changes):
        name, note = wanted["name"], self.nodes.note
        if wanted["state"] == "absent":
            del self.nodes.vms[name]
            note(name, "remove")
            return
        new = {key: wanted[key] for key in ("name", "disks", *SCALARS)}
        new |= {"autostart": False, "power": wanted["power"] or (current or {}).get("power", "stopped")}
        self.nodes.vms[name] = new
        if current is None:
            note(name, "create")
            return
        for key in (key for key in (*SCALARS, "power") if new[key] != current[key]):
            note(name, key, new[key])
        was, now = ({disk["name"] for disk in vm["disks"]} for vm in (current, new))
        for disk in was ^ now:
            note(name, "detach" if disk in was else "attach", disk)
        if any(one.action == "restart" for one in changes):
            note(name, "restart")


class Nodes:
    """Answers for all nodes."""

    def __init__(self, facts):
        self.facts, self.vms, self.images = facts, {}, {"vms/base.debian-13.0123abcd": 1 << 30}
        self.journal, self.trash, self.run, self.breaks = [], {}, None, False

    def note(self, vm, what, detail=None):
        self.journal.append((self.run, vm, what, detail))

    def look(self, node):
        running = [domain(name, transient=True) for name, vm in self.vms.items() if vm["power"] != "stopped"]
        own = {"images": dict(self.images), "domains": running, "vm_macs": {name: [] for name in self.vms}}
        return {"node": copy.deepcopy(self.facts[node]) | (own if node == "node1" else {})}

    def ask(self, calls, _seconds):
        return {node: self.look(node) if "only_vms" in one.params else {"images": []} for node, one in calls.items()}

    def call(self, _node, call, _says):
        if "steps" not in call.params:  # The rules of the security groups, which no VM here has.
            return {"changed": False}
        return self.perform(call.params["steps"], call.params["only"], check=call.check_mode)

    def perform(self, steps, only, *, check):
        found = {"changed": False, "diff": [], "objects": {}}
        for step in steps:
            if self.breaks and not check and step["module"] == "vm":
                return found | {"failed": True, "msg": "The node has lost its power."}
            try:
                result = self.make(step["module"], step["params"], only, check=check)
            except resource.ResourceError as error:
                return found | {"failed": True, "msg": str(error)}
            found["changed"] |= result["changed"]
            found["diff"] += [result["diff"] | {"module": step["module"]}] if result["changed"] else []
        return found

    def rename(self, old, new, *, check):
        if not check:
            self.vms[new] = json.loads(json.dumps(self.vms.pop(old) | {"power": "stopped"}).replace(old, new))
            self.images = {path.replace(old, new): size for path, size in self.images.items()}
            self.note(old, "rename", new)
        return {"changed": True, "diff": {}}

    def make(self, module, params, only, *, check):
        if module == "rbd_image":
            return resource.converge(Images(self), params["images"], check)
        if module == "vm":
            others = {vm["name"] for vm in params["vms"]} - only.keys() if only else set()
            return resource.converge(Vms(self, others), params["vms"], check)
        if module == "vm_rename":
            return self.rename(params["vms"][0]["name"], params["vms"][0]["to"], check=check)
        if module == "rbd_trash":
            for path in () if check else (f"{one['pool']}/{one['name']}" for one in params["images"]):
                self.images[path] = self.trash.pop(path)
            return {"changed": True, "diff": {}}
        answers = params["answers"] if params.get("verb") == "power:power" else {"vms": []}
        wanted = [{"name": vm, "power": answers["power"]} for vm in answers["vms"]]
        turned = [vm for vm in wanted if self.vms.get(vm["name"], vm)["power"] != vm["power"]]
        for vm in turned:
            self.vms[vm["name"]]["power"] = vm["power"]
            self.note(vm["name"], "power", vm["power"])
        return {"changed": bool(turned), "diff": {}}


class Simulation:
    """`begun` has the work of the runs that have begun."""

    def __init__(self, folder, bring, monkeypatch):
        world = World(folder / "gone.raw")
        world.available()
        world.nodes |= {"backup_repository": "/srv/backups", "backup_password": "x" * 20, "libvirt_cpu_overcommit": 16}
        world.vms["vm_memory"] = "1GiB"
        world.hosts["web1"]["vm_apart"] = world.hosts["db1"]["vm_apart"] = ["apart"]
        for facts in world.facts.values():
            facts.update({key: facts.get(key) for key in NOTHING}, memory=128 << 30)
            facts["interfaces"] += [facts["interfaces"][0] | {"name": "lan", "kind": "bridge", "addresses": []}]
        hosts = {
            group: {"hosts": {name: world.hosts[name] for name in names}, "vars": getattr(world, group)}
            for group, names in world.groups.items()
        }
        self.inventory = bring({"hosts": yaml.safe_dump(json.loads(json.dumps(hosts)))})
        self.nodes, self.begun = Nodes(world.facts), {}
        self.runs = Runs(self.inventory.settings, self.inventory, Catalogue(self.inventory.settings))
        self.runs.login = lambda _address: ["false"]
        self.runs._keep_up = lambda: None
        self.changes = Changes(self.inventory, self.runs)
        self.changes.drafts.stored = lambda: set(self.nodes.images)
        monkeypatch.setattr(self.inventory.reader, "fork", self.fork)
        monkeypatch.setattr(Folder, "launch", lambda own: self.begin(own, partial(play.play, own.path)))
        monkeypatch.setattr(play, "ansible_runner", SimpleNamespace(run=self.site))
        monkeypatch.setattr(task, "Nodes", lambda *_given: self.nodes)
        monkeypatch.setattr(change, "with_vault", Loader)
        monkeypatch.setattr(
            direct, "signal", SimpleNamespace(signal=lambda *_: None, SIGINT=0, SIG_IGN=0, default_int_handler=0)
        )
        monkeypatch.setattr(direct, "use_local_folder", lambda _folder: None)
        monkeypatch.chdir(folder)

    def fork(self, _module, given):
        order = Shortcut.model_validate(given)
        self.begin(Folder(order.folder), partial(direct.main, order))

    def begin(self, folder, work):
        self.begun[folder.path.name] = (folder.hold(), work)

    def work(self, run, *, breaks=False):
        """Let a run that has begun do all its work."""
        alive, work = self.begun.pop(run)
        self.nodes.run, self.nodes.breaks = self.runs.get(run), breaks
        work()
        os.close(alive)
        self.runs.look()

    def drain(self, *, only_checks=False):
        while found := [run for run in self.begun if self.runs.get(run).check or not only_checks]:
            self.work(found[0])

    def site(self, private_data_dir, inventory, cmdline, event_handler, **_others):
        """Stands for ansible-runner with site.yml: the plan, and the stages of the role vm."""
        folder, check = Folder(self.runs.settings.home / private_data_dir), "--check" in shlex.split(cmdline)
        given = yaml.safe_load(folder.variables.read_text().replace("!unsafe ", ""))
        limits = {"only": given.get("_only_vms"), "powered": given.get("_powered_vms"), "check_mode": check}

        def tell(action, result):
            now, kind = datetime.now(UTC).isoformat(), "runner_on_failed" if result.get("failed") else "runner_on_ok"
            event_handler({"event": "playbook_on_task_start", "created": now, "event_data": {"name": action}})
            shown = "changed" if result.get("changed") else ""
            data = {"task_action": action, "res": result}
            event_handler({"event": "runner_on_ok", "created": now, "stdout": shown, "event_data": data})
            event_handler({"event": kind, "created": now, "event_data": data})
            return not result.get("failed")

        with closing(Planner(inventory, [], Loader(), check=check)) as planner:
            plan = planner.plan({node: self.nodes.look(node) for node in self.nodes.facts})
            if folder.stop.exists() or not tell(
                "preflight", {"failed": not plan, "msg": " ".join(planner.problems.sentences())}
            ):
                return SimpleNamespace(rc=2)
            stages = (vm_steps(plan, stage, "node1", planner.hostvars, **limits) for stage in (DISKS, CLUSTER, REMOVE))
            done = all(tell("vm_steps", self.nodes.perform(steps, None, check=check)) for steps in stages)
        return SimpleNamespace(rc=0 if done else 2)
