# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What somebody else's Ceph is like: its part on this server, and what its monitors say. Nothing secret is returned.

Private to the collection.
"""

from __future__ import annotations

import json
import re
from pathlib import Path

from ...base.command import output
from ...base.resource import Object, ResourceError
from ...engines.ceph import config
from ...engines.ceph.connection import Cluster
from ...engines.ceph.mon import host
from ...engines.ceph.report import conf_sections
from ...engines.disk import block_device, bluestore, lvm_metadata
from ...engines.node.system import read_text
from ...engines.osd.map import answered
from ..discovery import ports, server

SECRET = re.compile(rf"{config.SECRET.pattern}|(^|[_/])key$|secret|password", re.IGNORECASE)
UNITS = ("ceph-mgr@*", "ceph-mds@*", "ceph-radosgw@*", "ceph-rbd-mirror@*", "nfs-ganesha*", "haproxy*")
UNITS_OF_DASHBOARD = ("grafana-server*", "node_exporter*", "prometheus.*", "alertmanager*")
TUNING = ("etc/systemd/system/ceph-*.service.d/*overrides.conf", "etc/sysctl.d/ceph-tuning.conf")


def without_secrets(sections: dict[str, Object]) -> dict[str, Object]:
    """Return options by section, with null in place of each secret."""
    return {
        section: {name: None if SECRET.search(name) else value for name, value in options.items()}
        for section, options in sections.items()
    }


def parts_on(path: str) -> list[Object]:
    """Return the parts of OSDs on a device, with `id`, `fsid`, `type` (block, db or wal), `encrypted` and `has_db`."""
    tags = [volume["tags"] for volume in (lvm_metadata.read(path) or {}).get("volumes", [])]
    found = [
        {"id": int(one["ceph.osd_id"]), "fsid": one.get("ceph.cluster_fsid"), "type": one.get("ceph.type")}
        | {"encrypted": one.get("ceph.encrypted") == "1", "has_db": bool(one.get("ceph.db_uuid"))}
        for one in tags
        if one.get("ceph.osd_id", "").isdigit()
    ]
    if (label := bluestore.read(path)) and label["main"]:
        plain = {"type": "block", "encrypted": False, "has_db": False}
        found.append({"id": label["id"], "fsid": label["ceph_fsid"], **plain})
    return found


def disks() -> dict[str, list[Object]]:
    """Return the devices with parts of OSDs, by a name that lasts."""
    found = {path: parts_on(path) for path in block_device.disks_and_partitions()}
    return {
        server.lasting_name(block_device.aliases(Path(path).name)) or path: parts
        for path, parts in found.items()
        if parts
    }


def address_in(addresses: Object) -> str:
    """Return the address of a daemon's endpoints; empty if it has never run."""
    return host({"public_addrs": addresses}) if addresses["addrvec"] else ""


def root_of(bucket: str | None, parents: Object) -> str | None:
    """Return the topmost bucket above one."""
    return root_of(parents[bucket], parents) if bucket and parents[bucket] else bucket


def needed_hosts(cluster: Cluster, found: list[Object]) -> list[str]:
    """Return the hosts without whose OSDs some data could not be written."""
    hosts = {osd["bucket"]: [one["id"] for one in found if one["bucket"] == osd["bucket"]] for osd in found}
    return [str(name) for name, ids in hosts.items() if not answered(cluster, "osd ok-to-stop", ids).get("ok_to_stop")]


def pools(cluster: Cluster, dump: Object) -> dict[str, Object]:
    """Return the pools."""
    rules = {rule["rule_id"]: rule["rule_name"] for rule in cluster.command({"prefix": "osd crush rule dump"})}
    return {
        pool["pool_name"]: {key: pool[key] for key in ("size", "min_size")}
        | {"rule": rules.get(pool["crush_rule"]), "replicated": not pool["erasure_code_profile"]}
        for pool in dump["pools"]
    }


def osds(cluster: Cluster, dump: Object) -> list[Object]:
    """Return the OSDs that hold data or run."""
    tree = cluster.command({"prefix": "osd tree"})["nodes"]
    buckets = {child: node["name"] for node in tree for child in node.get("children", [])}
    parents = {node["name"]: buckets.get(node["id"]) for node in tree}
    classes = {node["id"]: node.get("device_class") for node in tree}
    metadata = {one["id"]: one for one in cluster.command({"prefix": "osd metadata"})}
    return [
        {
            "id": osd["osd"],
            "bucket": buckets.get(osd["osd"]),
            "root": root_of(buckets.get(osd["osd"]), parents),
            "class": classes.get(osd["osd"]),
            "detected_class": metadata.get(osd["osd"], {}).get("default_device_class"),
            "store": metadata.get(osd["osd"], {}).get("osd_objectstore", "bluestore"),
            "address": address_in(osd["public_addrs"]),
            "cluster_address": address_in(osd["cluster_addrs"]),
        }
        for osd in dump["osds"]
        if osd["up"] or osd["in"]
    ]


def answers(cluster: Cluster) -> Object:
    """Return what the monitors know."""
    dump, status = cluster.command({"prefix": "osd dump"}), cluster.command({"prefix": "status"})
    options = config.sections(cluster.command({"prefix": "config dump"}))
    keys, found = cluster.command({"prefix": "auth ls"})["auth_dump"], osds(cluster, dump)
    return {
        "fsid": status["fsid"],
        "checks": status["health"]["checks"],
        "versions": sorted({text.split()[2] for text in cluster.command({"prefix": "versions"})["overall"]}),
        "monitors": {
            mon["name"]: {"address": host(mon), "endpoints": [one["addr"] for one in mon["public_addrs"]["addrvec"]]}
            for mon in cluster.command({"prefix": "mon dump"})["mons"]
        },
        "modules": cluster.command({"prefix": "mgr dump"})["modules"],
        "osds": found,
        "needed_hosts": needed_hosts(cluster, found),
        "config": without_secrets({name: section["options"] for name, section in options.items()}),
        "pools": pools(cluster, dump),
        "clients": {key["entity"]: key.get("caps", {}) for key in keys if key["entity"].startswith("client.")},
    }


def survey(params: Object) -> Object:
    """Describe the server's part of the cluster, and the `cluster` itself or the `error` that prevents it."""
    links = ports.read("")
    units = json.loads(
        output("systemctl", "list-units", "--output=json", "--state=active", *UNITS, *UNITS_OF_DASHBOARD) or "[]"
    )
    found: Object = {
        "conf": without_secrets(dict(conf_sections(read_text(Path(params["conf"]))))),
        "package": output("dpkg-query", "--show", "--showformat=${source:Upstream-Version}", "ceph-base"),
        "disks": disks(),
        "units": [one["unit"].removesuffix(".service") for one in units],
        "tuning": [str(path) for pattern in TUNING for path in sorted(Path("/").glob(pattern))],
        "ports": links,
        "time_servers": server.time_servers(links[0]["name"]) if links else [],
    }
    try:
        with Cluster(params) as cluster:
            return found | {"cluster": answers(cluster), "error": None}
    except ResourceError as error:
        return found | {"cluster": None, "error": str(error)}
