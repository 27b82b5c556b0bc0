# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pools of a Ceph cluster.

RBD can keep only the data of images in an erasure-coded pool. So a pool with `erasure` is two: a replicated one that
has the images, and NAME.data, which is the default for their data. Whoever creates an image need not know.

Private to the collection.
"""

from __future__ import annotations

import errno
import importlib
import itertools
import re
import time
from contextlib import suppress

from ...base.command import wait
from ...base.resource import Change, Object, ResourceError
from ...base.units import parse_size
from .connection import CephResource, CommandError, librados
from .crush import HOST, ZONE, CrushRule, erasure_chunks, host_locations

# Objects that RBD keeps in a pool without images.
BOOKKEEPING = {"rbd_info", "rbd_directory", "rbd_children", "rbd_trash", "rbd_mirroring", "rbd_namespace", "rbd_task"}
# The pool that the managers create for themselves; the second is its name in Ceph 16 (Debian 12).
OF_MANAGERS = {".mgr", "device_health_metrics"}
DELETE = {"who": "mon", "name": "mon_allow_pool_delete"}
# The order in which pool variables are set: size before min_size, and before a rule that fills room after room.
VARIABLES = ("size", "min_size", "crush_rule", "pg_autoscale_mode", "pg_num", "target_size_ratio", "quota")
FIELDS = (*VARIABLES, "application", "state", "erasure", "allow_ec_overwrites", "data_pool")
# The end of the name of an erasure-coded pool, and the key with which `rbd config pool set` points to it.
DATA, DATA_KEY = ".data", "conf_rbd_default_data_pool"
OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "size": {"type": "int"},
    "min_size": {"type": "int"},
    "pg_num": {"type": "int"},
    "pg_autoscale_mode": {"type": "str", "choices": ["on", "off", "warn"]},
    "target_size_ratio": {"type": "float"},
    "crush_rule": {"type": "str"},
    "device_class": {"type": "str"},
    "failure_domain": {"type": "str", "choices": [HOST, ZONE]},
    "erasure": {"type": "str"},
    "erasure_failure_domain": {"type": "str", "choices": [HOST, ZONE]},
    "application": {"type": "str", "choices": ["rbd", "cephfs", "rgw"]},
    "quota": {"type": "str"},
    "force": {"type": "bool", "default": False},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}


def erasure_of(pool: Object) -> str | None:
    """Return the chunks of an entry of `osd pool ls detail`, such as 4+2, if this module has made it erasure-coded."""
    match = re.match(r"erasure_(\d+)_(\d+)", pool.get("erasure_code_profile", ""))
    return f"{match[1]}+{match[2]}" if match else None


def pool_parts(pool: Object) -> list[Object]:
    """Return the pools that Ceph has for the options of one. Raise ResourceError for invalid erasure coding."""
    if not pool.get("erasure"):
        return [pool]
    data, coding = erasure_chunks(pool["erasure"])
    if pool.get("crush_rule") or pool.get("application") != "rbd":
        raise ResourceError("erasure: it only works with application: rbd, and without crush_rule; remove one of them.")
    # Like Ceph itself, accept no writes without redundancy, unless a single failure would then stop them.
    sizes = {"size": data + coding, "min_size": data + min(1, coding - 1)}
    across = pool.get("erasure_failure_domain") or pool.get("failure_domain")
    return [
        pool | sizes | {"name": pool["name"] + DATA, "failure_domain": across, "allow_ec_overwrites": True},
        pool | {"erasure": None, "data_pool": pool["name"] + DATA, "pg_num": 8, "target_size_ratio": None},
    ]


def rule_for(pool: Object, size: int) -> CrushRule | None:
    """Return the rule that the options of a pool describe; None if they name one, or leave it alone."""
    if pool.get("device_class") or pool.get("erasure") or (pool.get("failure_domain") and not pool.get("crush_rule")):
        return CrushRule(size, pool.get("failure_domain") or HOST, pool.get("device_class"), pool.get("erasure"))
    return None


def to_dict(pool: Object, rules: dict[int, str]) -> Object:
    """Convert an entry of `osd pool ls detail`."""
    coded = {"erasure": erasure_of(pool), "allow_ec_overwrites": "ec_overwrites" in pool.get("flags_names", "")}
    return {
        "name": pool["pool_name"],
        "size": pool["size"],
        "min_size": pool["min_size"],
        "pg_num": pool.get("pg_num_target", pool["pg_num"]),
        "pg_autoscale_mode": pool["pg_autoscale_mode"],
        "crush_rule": rules.get(pool["crush_rule"]),
        "target_size_ratio": pool["options"].get("target_size_ratio", 0.0),
        "quota": pool.get("quota_max_bytes", 0),
        "application": next(iter(pool["application_metadata"]), None),
        **(coded if coded["erasure"] else {}),
    }


class CephPool(CephResource):
    """Pools, and their CRUSH rules."""

    plural = "pools"

    def expand(self, items: list[Object]) -> list[Object]:
        """Add the erasure-coded pools."""
        return [part for item in items for part in pool_parts(item)]

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the pools; `holds` lists the contents of those to be removed."""
        rules = {rule["rule_id"]: rule["rule_name"] for rule in self.cluster.command({"prefix": "osd crush rule dump"})}
        pools = self.cluster.command({"prefix": "osd pool ls", "detail": "detail"})
        found = {pool["pool_name"]: to_dict(pool, rules) for pool in pools}
        for name, pool in found.items():
            if found.get(name + DATA, {}).get("erasure"):
                pool["data_pool"] = self.data_pool(name)
        if wanted is None:
            return found
        chosen = {item["name"]: found[item["name"]] for item in wanted if item["name"] in found}
        for item in wanted:
            if item.get("state") == "absent" and item["name"] in chosen:
                chosen[item["name"]]["holds"] = self.contents(item["name"])
        return chosen

    def data_pool(self, name: str, new: str | None = None) -> str | None:
        """Return where new images of a pool keep their data, after changing that to `new`."""
        rbd = importlib.import_module("rbd")
        try:
            with self.cluster.ioctx(name) as ioctx:
                if new:
                    rbd.RBD().pool_metadata_set(ioctx, DATA_KEY, new)
                return dict[str, str](rbd.RBD().pool_metadata_list(ioctx)).get(DATA_KEY)
        except rbd.Error as error:
            raise ResourceError(f"Pool {name} does not answer ({error}); see 'ceph status'.") from error

    def contents(self, name: str) -> list[str]:
        """Return the images in a pool or, if it has none, a few of its objects."""
        with self.cluster.ioctx(name) as ioctx:
            try:
                images = list(importlib.import_module("rbd").RBD().list(ioctx))
            except ImportError:
                images = []
            objects = (item.key for item in ioctx.list_objects() if item.key not in BOOKKEEPING)
            return sorted(images) or list(itertools.islice(objects, 3))

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Choose the CRUSH rule, and leave pg_num alone if the pool is autoscaled."""
        name, size, low = wanted["name"], wanted.get("size"), wanted.get("min_size")
        if size and low and low > size:
            raise ResourceError(f"Pool {name}: min_size {low} is larger than size {size}.")
        options = {key: wanted.get(key) for key in FIELDS}
        if rule := rule_for(wanted, size or (current or {"size": 3})["size"]):
            options["crush_rule"] = rule.name
        options["quota"] = parse_size(wanted["quota"]) if wanted.get("quota") else None
        mode = wanted.get("pg_autoscale_mode") or (current or {}).get("pg_autoscale_mode")
        if current is not None and mode == "on":
            options["pg_num"] = None
        return options | {"name": name, "rule": rule, "force": wanted.get("force")}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Compare field by field; a pool with data is removed only with `force`.

        The managers create their own pool. Unless it gets a rule, it only gets more copies if it has a single one, as
        on the first server of a cluster.
        """
        if wanted["name"] in OF_MANAGERS and not (current and (wanted["rule"] or current["size"] == 1)):
            return []
        if current and wanted["erasure"] not in (None, current.get("erasure")):
            raise ResourceError(f"Pool {wanted['name']} exists, and Ceph can't change its erasure coding; add another.")
        if wanted["state"] == "absent" and current and current.get("holds") and not wanted["force"]:
            raise ResourceError(
                f"Pool {wanted['name']} is not empty ({', '.join(current['holds'][:5])}); remove its images first, or "
                "set force: true to destroy them."
            )
        fields = {key: wanted[key] for key in FIELDS}
        return super().plan(current, fields)

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Create, change or remove one pool."""
        name = wanted["name"]
        if wanted["state"] == "absent":
            self.remove(name)
            return
        fields = {change.field: change.after for change in changes}
        if wanted["rule"] and "crush_rule" in fields:
            self.provide_rule(name, wanted["rule"])
        if current is None:
            self.create(name, fields)
        elif "crush_rule" in fields and fields.get("size", 0) < current["size"]:
            # The old rule might keep the fewer copies in one room.
            self.set_variable(name, "crush_rule", fields.pop("crush_rule"))
        for variable in VARIABLES:
            if variable == "min_size" and current is not None:
                self.change_min_size(current, fields)
            elif variable in fields:
                self.set_variable(name, variable, fields[variable])
        self.prepare_use(current, wanted, fields)

    def prepare_use(self, current: Object | None, wanted: Object, fields: Object) -> None:
        """Set the application, and what RBD needs."""
        name = wanted["name"]
        if "application" in fields:
            consent = {"yes_i_really_mean_it": True} if current and current["application"] else {}
            enable = {"prefix": "osd pool application enable", "pool": name, "app": fields["application"]}
            self.cluster.command(enable | consent)
            if fields["application"] == "rbd" and not wanted["erasure"]:
                self.initialise(name)
        if "allow_ec_overwrites" in fields:
            self.set_variable(name, "allow_ec_overwrites", "true")
        if "data_pool" in fields:
            self.data_pool(name, fields["data_pool"])

    def provide_rule(self, name: str, rule: CrushRule) -> None:
        """Create a rule, unless it would leave the pool short of copies. In check mode, the OSDs may not exist yet."""
        if shortage := rule.shortage(host_locations(self.cluster.command({"prefix": "osd tree"})).values()):
            raise ResourceError(f"Pool {name} was left alone: {shortage}; see 'ceph osd tree'.")
        rule.create(self.cluster)

    def set_variable(self, name: str, variable: str, value: str | int | float) -> None:
        """Set a variable. A single copy needs mon_allow_pool_size_one on the monitors, and this confirmation."""
        consent = {"yes_i_really_mean_it": True} if (variable, value) == ("size", 1) else {}
        setting = {"prefix": "osd pool set", "pool": name, "var": variable, "val": str(value)}
        if variable == "quota":
            setting = {"prefix": "osd pool set-quota", "pool": name, "field": "max_bytes", "val": str(value)}
        self.cluster.command(setting | consent)

    def change_min_size(self, current: Object, fields: Object) -> None:
        """Set min_size, but raise it only once all data has that many copies: until then, Ceph would block its clients.

        If that takes longer than the timeout, min_size stays as it is, and the next run tries again.
        """
        name, before = current["name"], current["min_size"]
        after = fields.get("min_size", min(before, fields.get("size", before)))
        if "size" in fields or after < before:
            # Ceph changes it together with size.
            self.set_variable(name, "min_size", min(before, after))
        if after > before:
            epoch = self.last_change(name) if "size" in fields else 0
            if wait(lambda: self.copies(name, epoch) >= after, self.params["timeout"]):
                self.set_variable(name, "min_size", after)

    def last_change(self, name: str) -> int:
        """Return the epoch of the OSD map in which a pool was last changed."""
        pools = self.cluster.command({"prefix": "osd pool ls", "detail": "detail"})
        return next(int(pool["last_change"]) for pool in pools if pool["pool_name"] == name)

    def copies(self, name: str, epoch: int) -> int:
        """Return how many copies all data of a pool has at least; 0 while a report is older than this epoch."""
        groups = self.cluster.command({"prefix": "pg ls-by-pool", "poolstr": name}, manager=True)["pg_stats"]
        late = [one for one in groups if int(one["reported_epoch"]) < epoch or "active" not in one["state"].split("+")]
        return 0 if late else min((len(one["acting"]) for one in groups), default=0)

    def initialise(self, name: str) -> None:
        """Do what `rbd pool init` does. If it fails, the first image does it, which takes a second or two longer."""
        try:
            rbd = importlib.import_module("rbd")
        except ImportError:
            return
        with suppress(rbd.Error, librados().Error):
            self.cluster.rados.wait_for_latest_osdmap()
            with self.cluster.ioctx(name) as ioctx:
                rbd.RBD().pool_init(ioctx, True)

    def create(self, name: str, fields: Object) -> None:
        """Create a pool, and remove the options that this sets from `fields`."""
        command: Object = {"prefix": "osd pool create", "pool": name, "pool_type": "replicated"}
        if fields.get("erasure"):
            command |= {"pool_type": "erasure", "erasure_code_profile": fields["crush_rule"]}
            del fields["size"]
        if fields.get("pg_num"):
            command["pg_num"] = fields.pop("pg_num")
        if fields.get("pg_autoscale_mode"):
            command["autoscale_mode"] = fields.pop("pg_autoscale_mode")
        if fields.get("crush_rule"):
            command["rule"] = fields.pop("crush_rule")
        # Without consent, Ceph 18 creates no pool with a name like .rgw.root, and calls that a success.
        self.cluster.command(command | ({"yes_i_really_mean_it": True} if name.startswith(".") else {}))

    def remove(self, name: str) -> None:
        """Remove a pool; the monitors allow that only while mon_allow_pool_delete is set."""
        dump = self.cluster.command({"prefix": "config dump"})
        before = [e["value"] for e in dump if (e["section"], e["name"]) == (DELETE["who"], DELETE["name"])]
        self.cluster.command({"prefix": "config set", **DELETE, "value": "true"})
        try:
            self.delete(name, time.monotonic() + self.params["timeout"])
        finally:
            if before:
                self.cluster.command({"prefix": "config set", **DELETE, "value": before[0]})
            else:
                self.cluster.command({"prefix": "config rm", **DELETE})

    def delete(self, name: str, deadline: float) -> None:
        """Delete a pool, retrying until the monitors have noticed mon_allow_pool_delete."""
        command = {"prefix": "osd pool delete", "pool": name, "pool2": name, "yes_i_really_really_mean_it": True}
        while True:
            try:
                self.cluster.command(command)
            except CommandError as error:
                if error.number != errno.EPERM or time.monotonic() > deadline:
                    raise
                time.sleep(0.25)
            else:
                return
