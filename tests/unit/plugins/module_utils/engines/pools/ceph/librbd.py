"""The pool vms in a librbd in memory, which counts its calls and can kill the caller at any write."""

from __future__ import annotations

import itertools
from collections import Counter
from dataclasses import dataclass, field
from threading import Lock

from ......ceph import Ioctx, Opened, Rados, rados, rbd

DEFAULT_FEATURES = 61
READS = ("list2", "config_list", "open", "header")


class Killed(BaseException):
    """The process ends without cleaning up."""


@dataclass
class Stored:
    number: str
    size: int
    features: int
    parent: tuple[str, str] | None = None
    data: bytes = b""
    metadata: dict[str, str] = field(default_factory=dict)
    snapshots: dict[str, bool] = field(default_factory=dict)  # whether each is protected
    watchers: int = 0
    has_header: bool = True

    def header(self):
        keys = {"size": self.size.to_bytes(8, "little"), "features": self.features.to_bytes(8, "little")}
        keys |= {f"metadata_{key}": text.encode() for key, text in self.metadata.items()}
        keys |= {f"snapshot_{name}": b"" for name in self.snapshots}
        return keys | ({"parent": "@".join(self.parent).encode()} if self.parent else {})


class Pool(Ioctx):
    def __init__(self, ceph):
        super().__init__()
        self.ceph = ceph

    def operate_read_op(self, read_op, oid):
        self.ceph.note("header")
        if (image := self.ceph.by_header.get(oid)) and image.has_header:
            self.objects[oid] = image.header()
        super().operate_read_op(read_op, oid)

    def get_pool_id(self):
        return 1

    def close(self):
        """Nothing is open."""


class Connection(Rados):
    def list_pools(self):
        return ["vms"]

    def conf_set(self, _option, _value):
        """There is no cache."""

    def mon_command(self, _command, _data):
        return 0, b"[]", ""


class Librbd:
    """Stands in for `rbd.RBD()`."""

    def __init__(self, monkeypatch):
        self.images, self.by_header, self.trash = {}, {}, {}
        self.calls, self.writes_left = Counter(), None
        self._numbers, self._lock = itertools.count(), Lock()
        monkeypatch.setattr(rados, "Rados", lambda **_options: Connection({"vms": Pool(self)}))
        monkeypatch.setattr(rbd, "RBD", lambda: self)
        monkeypatch.setattr(rbd, "Image", lambda _pool, name=None, **options: Image(self, name, **options))

    def note(self, call):
        with self._lock:
            if self.writes_left is not None and call not in READS:
                if not self.writes_left:
                    raise Killed
                self.writes_left -= 1
            self.calls[call] += 1

    def find(self, name):
        if name not in self.images:
            raise rbd.ImageNotFound(name)
        return self.images[name]

    def add(self, name, size, features=DEFAULT_FEATURES, **more):
        if name in self.images:
            raise rbd.ImageExists(name)
        image = self.images[name] = Stored(str(next(self._numbers)), size, features, **more)
        self.by_header[f"rbd_header.{image.number}"] = image
        return image

    def list2(self, _pool):
        self.note("list2")
        return [{"name": name, "id": image.number} for name, image in list(self.images.items())]

    def config_list(self, _pool):
        self.note("config_list")
        return [{"name": "rbd_default_features", "value": str(DEFAULT_FEATURES)}]

    def create(self, _pool, name, size, features=None, **_options):
        self.note("create")
        self.add(name, size, features or DEFAULT_FEATURES)

    def clone(self, _pool, origin, snapshot, _to, name, **options):
        self.note("clone")
        parent = self.find(origin)
        assert parent.snapshots[snapshot]
        features = options.get("features") or parent.features
        self.add(name, parent.size, features, parent=(origin, snapshot), metadata=dict(parent.metadata))

    def rename(self, _pool, name, to):
        self.note("rename")
        self.images[to] = self.images.pop(name)

    def remove(self, _pool, name):
        self.note("remove")
        if self.find(name).watchers:
            raise rbd.ImageBusy(name)
        assert not self.images.pop(name).snapshots

    def trash_move(self, _pool, name, delay):
        self.note("trash_move")
        self.find(name)
        self.trash[name] = self.images.pop(name), delay


class Image(Opened):
    def __init__(self, ceph, name, snapshot=None, read_only=False, image_id=None):
        ceph.note("open")
        name = name or next(name for name, one in ceph.images.items() if one.number == image_id)
        self.snapshot = snapshot
        self.ceph, self.name, self.own, self.watches = ceph, name, ceph.find(name), not read_only
        if not self.own.has_header or (snapshot and snapshot not in self.own.snapshots):
            raise rbd.ImageNotFound(name)
        self.own.watchers += self.watches

    def __exit__(self, *_error):
        self.own.watchers -= self.watches

    def changed(self, call):
        assert self.watches
        self.ceph.note(call)
        return self.own

    def size(self):
        return self.own.size

    def features(self):
        return self.own.features

    def data_pool_id(self):
        return 1

    def block_name_prefix(self):
        return f"rbd_data.{self.own.number}"

    def lock_get_owners(self):
        return []

    def watchers_list(self):
        return [{"id": 7, "addr": "192.0.2.1:0/1"}] * self.own.watchers

    def get_parent_image_spec(self):
        if not self.own.parent:
            raise rbd.ImageNotFound(self.name)
        return {"pool_name": "vms", "image_name": self.own.parent[0], "snap_name": self.own.parent[1]}

    def list_snaps(self):
        return [{"name": name, "id": number} for number, name in enumerate(self.own.snapshots)]

    def is_protected_snap(self, name):
        return self.own.snapshots[name]

    def set_snap(self, name):
        self.snapshot = name

    def list_children2(self):
        parents = [(self.name, one) for one in self.own.snapshots if self.snapshot in (None, one)]
        clones = {name: one for name, one in self.ceph.images.items() if one.parent in parents}
        return [{"pool": "vms", "image": name, "id": one.number, "trash": False} for name, one in clones.items()]

    def diff_iterate(self, _at, _length, _since, note, include_parent, **_options):
        note(0, self.own.size, bool(self.own.data or (include_parent and self.own.parent)))

    def metadata_list(self):
        return list(self.own.metadata.items())

    def read(self, at, length):
        assert at + length <= self.own.size
        return self.own.data[at : at + length].ljust(length, b"\0")

    def write(self, data, at):
        own = self.changed("write")
        assert at + len(data) <= own.size
        with self.ceph._lock:
            own.data = own.data[:at].ljust(at, b"\0") + data + own.data[at + len(data) :]

    def flush(self):
        self.changed("flush")

    def resize(self, size):
        self.changed("resize").size = size

    def flatten(self):
        self.changed("flatten").parent = None

    def update_features(self, mask, on):
        self.changed("update_features").features = self.own.features | mask if on else self.own.features & ~mask

    def metadata_set(self, key, text):
        self.changed("metadata_set").metadata[key] = text

    def metadata_remove(self, key):
        del self.changed("metadata_remove").metadata[key]

    def create_snap(self, name):
        self.changed("create_snap").snapshots[name] = False

    def remove_snap(self, name):
        assert not self.changed("remove_snap").snapshots.pop(name)

    def protect_snap(self, name):
        self.changed("protect_snap").snapshots[name] = True

    def unprotect_snap(self, name):
        self.changed("unprotect_snap").snapshots[name] = False
