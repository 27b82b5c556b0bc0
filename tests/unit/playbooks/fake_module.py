"""Replaces the collection's modules while a playbook is tested, with a small Ceph cluster in a JSON file.

It is an action plugin, linked under the name of each module. It records every call; each method of World is a module.
"""

from __future__ import annotations

import fcntl
import json
import os
from fnmatch import fnmatch
from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase

Object = dict[str, Any]


class World:
    """The state that the modules of one task read and change."""

    def __init__(self, state: Object, host: str, check: bool) -> None:
        self.state, self.host, self.check = state, host, check
        self.osds: Object = state["osds"]
        self.daemons: Object = state["daemons"].setdefault(host, {})
        self.empty: list[str] = state["empty"].setdefault(host, [])

    def node_info(self, lock: bool = False, images: bool = False, **_options: Any) -> Object:
        if self.host in self.state.get("silent", []):
            return {"failed": True, "msg": "no answer"}
        if lock and not self.check and "holder" in self.state:
            return {"failed": True, "msg": "Another run has the lock.", "holder": self.state["holder"]}
        ceph = {"mon_state": "peon", "fsid": self.state.get("fsid", "f"), "mon_store": {}, "ours": True}
        ceph |= {"external": None, "mon_running": True}
        ceph["osds"] = [{"osd_uuid": f"new-{ident}"} for ident in self.daemons]
        ha = {"running": self.state.get("pacemaker", True), "remote": False, "services": [], "nodes": {}}
        ha["peers"] = self.state.get("peers", {})
        node: Object = {"ceph": ceph, "ha": ha, "domains": [], "hosts": {}, "boot_id": f"boot-of-{self.host}"}
        node["has_ceph"], node["etcd"] = True, {"fsid": None, "member": None}
        if etcd := self.state.get("etcd"):
            node["has_ceph"], node["etcd"] = False, etcd | {"member": self.host}
            ceph |= {"mon_state": None, "fsid": None, "mon_store": None, "ours": False}
        node["hostname"] = self.state["names"].get(self.host, self.host)
        node["in_memory"] = self.host in self.state.get("in_memory", [])
        node["images"] = self.state.get("images") if images else None
        node |= self.state.get("facts", {})
        node["pools"] = self.state.get("pools", {}).get(self.host) if images else None
        return {"ansible_facts": {"cairn_node": node}}

    def preflight(self, installing: bool = False, **_options: Any) -> Object:
        if self.state.get("in_memory") and not installing:
            return {"failed": True, "msg": "It runs from memory."}
        if not self.state.get("valid"):
            return {"failed": True, "msg": "The inventory has a mistake."}
        plan = {"disks_absent": [], "speaker": self.host, "adoption": {"nodes": [], "disks": {}}}
        plan |= self.state.get("plan", {})
        return {"cairn_plan": plan | {"in_memory": self.state.get("in_memory", [])}}

    def node_library(self) -> Object:
        return {}

    def firewall(self, **_options: Any) -> Object:
        return {}

    def config_file(self, **_options: Any) -> Object:
        return {"files": []}

    def work_info(self, parts: list[str] | None = None, **_options: Any) -> Object:
        return {"work": parts or self.state.get("work", [])}

    def installation(self, name: str, **_options: Any) -> Object:
        return dict(self.state["systems"][name])

    def ceph_osd_map_info(self, **options: Any) -> Object:
        there = [self.osds[str(ident)] for ident in options.get("id", self.osds) if str(ident) in self.osds]
        return {"osds": [osd | self.state["judged"] for osd in there]}

    def ceph_osd_map(self, osds: list[Object]) -> Object:
        for one in [] if self.check else osds:
            osd = self.osds[str(one["id"])]
            osd |= {key: one[key] for key in ("in", "replacing") if key in one}
            if one.get("state") == "destroyed":
                osd |= {"destroyed": True, "up": False, "replacing": True}
        refused = self.state.get("last_copy") and osds[0].get("state") == "destroyed"
        return {"failed": True, "msg": "It has the last copy."} if refused else {"changed": True, "osds": osds}

    def ceph_osd_daemon_info(self) -> Object:
        return {"daemons": list(self.daemons.values())}

    def ceph_osd_daemon(self, daemons: list[Object]) -> Object:
        for one in [] if self.check else daemons:
            ident = str(one["id"])
            if one.get("running") is False and ident in self.osds:
                self.osds[ident]["up"] = False
            if one.get("state") == "absent" and ident in self.daemons:
                self.empty += self.daemons.pop(ident)["data"] if one["wipe"] == "all" else []
        return {"changed": True}

    def ceph_osd(self, device: list[str], ids: list[int], **_options: Any) -> Object:
        disks = sorted({disk for disk in self.empty if any(fnmatch(disk, pattern) for pattern in device)})
        if not self.check:
            for ident in ids:
                self.osds[str(ident)] |= {"uuid": f"new-{ident}", "up": True, "in": False, "destroyed": False}
                self.daemons[str(ident)] = {"id": ident, "data": disks, "db": []}
        return {"changed": bool(disks), "osds": [{"device": disk, "changed": True} for disk in disks]}

    def ceph_info(self, wait: int | None = None, **_options: Any) -> Object:
        if wait is None:
            return {"ceph": {"quorum": [], "osds": list(self.osds.values())}}
        return {"ceph": {"healthy": wait >= self.state["heals_in"], "checks": self.state["checks"]}}

    def storage_info(self, wait: int = 0) -> Object:
        missing = self.state.get("missing", []) if wait < self.state.get("heals_in", 0) else []
        return {"storage": {"answers": True, "missing": missing}}

    def etcd_member(self, **_options: Any) -> Object:
        return dict(self.state.get("trouble", {}).get("etcd") or {"changed": True, "members": []})

    def outdated_info(self, **_options: Any) -> Object:
        ceph = self.state["ceph_releases"].get(self.host, {"now": [18], "updated": [18]})
        return {"outdated": {"reboot": [], "services": []}, "ceph": ceph}

    def rbd_trash_info(self, **_options: Any) -> Object:
        volumes = [{"pool": pool, "name": name, "id": "1", "size": 1} for pool, name in self.state["trash"][self.host]]
        return {"unused": {"trash": volumes, "detached": [], "silent": []}}

    def tls_certificate(self, **_options: Any) -> Object:
        return {"changed": True}

    def ceph_pool(self, **_options: Any) -> Object:
        return {"changed": True}

    def health_info(self, node: bool = False, domains: bool = False, cluster: Any = None, **_options: Any) -> Object:
        if self.host in self.state.get("silent", []):
            return {"failed": True, "msg": "No route to host"}
        found: Object = {"node": {"cpus": 2, "memory": 1024, "domains": self.state.get("own", [])}} if node else {}
        found |= {"rules": self.state.get("rules", {}).get(self.host, {})} if _options.get("rules") else {}
        return found | ({"domains": []} if domains else {}) | (self.state["cluster"] if cluster else {})

    def ceph_settle(self, **_options: Any) -> Object:
        return dict(self.state.get("trouble", {}).get(self.host, {}))

    def ceph_flag(self, **_options: Any) -> Object:
        return {"changed": True}

    def cluster_node_info(self, name: str | None = None) -> Object:
        return {"nodes": [one for one in self.state["nodes"] if name is None or one["name"] == name]}

    def cluster_node(self, **_options: Any) -> Object:
        return {"changed": True}

    def awake_node(self, **_options: Any) -> Object:
        return dict(self.state["trouble"][self.host])

    def rbd_image(self, **_options: Any) -> Object:
        return {"changed": True}

    def vm_steps(self, **_options: Any) -> Object:
        return {"changed": True, "objects": {}}

    def vm_identity(self, **_options: Any) -> Object:
        return {"changed": True}

    def run_verb(self, answers: Object, **_options: Any) -> Object:
        return self.state.get("trouble", {}).get(self.host) or {"changed": True, "objects": [answers]}

    def vm_snapshot_info(self, **_options: Any) -> Object:
        return {"vms": []}

    def settle(self, timeout: int, **_options: Any) -> Object:
        if timeout and self.state.get("busy"):
            return {"failed": True, "msg": "Pacemaker is still busy.", "settled": {"idle": False}}
        return {"settled": {"idle": True, "vms": self.state.get("vms", {})}}

    def migration(self, migrations: list[Object], **_options: Any) -> Object:
        return {"changed": True, "migrations": migrations}

    def balance_info(self, **_options: Any) -> Object:
        return {"balance": self.state["balance"]}

    def vm_copies(self, **_options: Any) -> Object:
        return {"changed": True}

    def vm_copy_choice(self, keep: bool = False, **_options: Any) -> Object:
        return {"changed": keep, "copies": self.state["copies"].get(self.host, [])}

    def vm_send(self, **_options: Any) -> Object:
        return dict(self.state["sent"].pop(0))

    def vm_receive(self, place: Object | None = None, **_options: Any) -> Object:
        if place and self.check:
            return dict(self.state["trials"].get(self.host, {"stage": "arriving", "ticket": ""}))
        return dict(self.state["received"].pop(0))

    def bridge(self, **_options: Any) -> Object:
        return {"changed": True, "bridges": [{"interrupts": True}], "diff": {"after": {"lan": {}}}}


class ActionModule(ActionBase):
    """Record the call, and answer it."""

    TRANSFERS_FILES = False

    def run(self, tmp: str | None = None, task_vars: Object | None = None) -> Object:
        """Call the method with the module's name."""
        result: Object = super().run(tmp, task_vars)
        name = self._task.action.rpartition(".")[2]
        host = str(self._task.delegate_to or (task_vars or {})["inventory_hostname"])
        options = json.loads(json.dumps(self._task.args))
        with Path(os.environ["CAIRN_WORLD"]).open("r+", encoding="utf-8") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            state = json.load(file)
            result |= getattr(World(state, host, self._task.check_mode), name)(**options)
            state["calls"].append([name, host, options] + (["check"] if self._task.check_mode else []))
            file.seek(0)
            file.truncate()
            json.dump(state, file)
        return result
