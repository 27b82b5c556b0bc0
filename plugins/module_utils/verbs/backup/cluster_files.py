# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The backup of what a new cluster needs besides the VMs: the inventory, Ceph's configuration, keys and certificates.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import tempfile
from pathlib import Path

from ...base.command import output, run
from ...base.resource import Object
from ...cluster.vms import registry
from ...engines.node.managed import POOL_ADDRESSES
from ...engines.pools.storage import Storage
from ...engines.store.interface import Store
from .restic import HOST, INDEX_SECONDS, Restic

# Written by the role backup.
INVENTORY = Path("/usr/local/lib/cairn/inventory.tar")
TEXT = """\
Backup of the cluster's configuration

inventory/   the inventory of the last run of site.yml; it is all that a new cluster needs
ceph/        configuration, keys and certificates, to compare, or to repair the old cluster
etcd/        instead, without Ceph: all records and secrets, for the same
vms/         the definitions of the VMs for libvirt; if there is addresses.json, copy it to /etc/cairn on a new server,
             so that the VMs get the same addresses from their pools
pacemaker/   the configuration of Pacemaker

To build the cluster again on new servers: correct their addresses in the inventory, and run
    ansible-playbook playbooks/site.yml -i inventory -e vm_from=backup
Unless this is a drill, set backup_replaces there to {}, so that it continues these backups.
To restore the disks of a VM without cairn.hci, see RESTORE.txt in its backup: restic dump latest --host VM /RESTORE.txt
"""


def collect(folder: Path, storage: Storage, store: Store) -> None:
    """Write the files into a folder."""
    if INVENTORY.exists():
        (folder / "inventory").mkdir()
        run("tar", "--extract", f"--file={INVENTORY}", f"--directory={folder / 'inventory'}")
    texts = storage.configuration()
    texts |= {f"vms/{name}.xml": text for name, text in registry.read(store)[0].items()}
    texts |= {
        "pacemaker/cib.xml": output("cibadmin", "--query"),
        "RESTORE.txt": TEXT.format(storage.connection.cluster_id()),
    }
    if POOL_ADDRESSES.exists():
        texts[f"vms/{POOL_ADDRESSES.name}"] = POOL_ADDRESSES.read_text(encoding="utf-8")
    for name, text in texts.items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")


def back_up_cluster(restic: Restic, storage: Storage, store: Store) -> Object:
    """Back up the files, as those of the host `cluster`."""
    restic.refuse_foreign(storage.connection.cluster_id())
    tags = f"{HOST},cluster={storage.connection.cluster_id()}"
    # In memory, because they have keys.
    with tempfile.TemporaryDirectory(prefix="cairn-", dir="/run") as folder:
        collect(Path(folder), storage, store)
        restic.run("backup", ".", "--host", HOST, "--tag", tags, cwd=folder, seconds=INDEX_SECONDS)
    return {"points": [{key: one[key] for key in ("id", "at", "new", "size")} for one in restic.points(HOST, HOST)]}
