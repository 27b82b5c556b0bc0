"""After a fire: new servers, and nothing but the repository."""

from __future__ import annotations

import pytest
import yaml

from tests.lab.harness.basics import succeed, wait
from tests.lab.harness.life import DEBIAN, await_cloud_init, declare_debian, remove
from tests.lab.harness.pair import Pair
from tests.lab.harness.repository import NIGHT_SECONDS, Repository

pytestmark = pytest.mark.lab("data")


def on_new_servers(tree, new):
    """Return an inventory with the server and the addresses of another one, and only the Debian guest."""
    hardware = {name: value for name, value in new["nodes"]["vars"].items() if not name.startswith("mirror_")}
    backups = {name: value for name, value in tree["nodes"]["vars"].items() if name.startswith("backup_")}
    tree["nodes"] = new["nodes"] | {"vars": hardware | backups}
    tree["vms"]["hosts"] = {DEBIAN: tree["vms"]["hosts"][DEBIAN] | {"ansible_host": "10.96.0.104"}}
    del tree["vms"]["vars"]["vm_prefer"]
    tree["lab"]["vars"] |= new["lab"]["vars"]
    # Images are not in the backup.
    for name, image in tree["lab"]["vars"]["vm_images"].items():
        image["path"] = f"/burnt/{name}"
    return tree


@pytest.mark.number(55)
def test_a_deleted_vm_returns_on_another_cluster_with_two_disks_of_one_moment(site, west):
    declare_debian(site)
    repository = Repository(site)
    await_cloud_init(site)
    pair = Pair(site.path, DEBIAN)
    least = pair.start()
    site.succeed("vm/backup", vms=DEBIAN)
    most = pair.further()
    wait(lambda: [] if repository.record("/cluster").get("at") else ["the inventory has no backup"], NIGHT_SECONDS)
    # The first prune follows the backups, and locks the repository.
    saved = repository.restic("dump", "--no-lock", "latest", "--host", "cluster", f"/inventory/{site.path.name}")
    remove(site, DEBIAN)

    west.create()
    tree = on_new_servers(yaml.safe_load(saved), yaml.safe_load(west.source.read_text()))
    west.inventory.write_text(yaml.safe_dump(tree))
    succeed(west.inventory, "site", "-e", "vm_from=backup")
    Pair(west.inventory, DEBIAN).expect_one_moment(least, most)
