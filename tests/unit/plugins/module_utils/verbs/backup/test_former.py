"""The backups of removed VMs, as the manager lists and deletes them. restic is real."""

from __future__ import annotations

import json

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import records
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.restic import Restic
from ansible_collections.cairn.hci.plugins.module_utils.verbs.former_backups import delete_backups
from ansible_collections.cairn.hci.plugins.module_utils.verbs.verb import Context


def delete(ids, *, check=False):
    return delete_backups.perform(Context("ops1", [], [], check), {"of": "web1", "ids": " ".join(ids)})


def test_only_the_named_backups_of_a_removed_vm_are_deleted(site, capfd):
    def former():
        capfd.readouterr()
        site.command("forget", "--json")
        return [one["id"] for vm in json.loads(capfd.readouterr().out)["vms"] for one in vm["backups"]]

    assert (site.run(1), site.run(2)) == (0, 0)
    first, second = (one["id"] for one in site.restic.points("web1"))
    assert former() == []
    with pytest.raises(ResourceError, match="no backup of a removed VM"):
        delete([first])
    site.declare()
    site.run(3)
    with pytest.raises(ResourceError, match="0badcafe: no backup"):
        delete([first, "0badcafe"])
    assert (delete([first], check=True).changed, sorted(former())) == (True, sorted([first, second]))
    delete([first])
    assert (former(), [one["id"] for one in site.record("web1")["points"]]) == ([second], [second])
    delete([second])
    assert (former(), "web1" in records.read_backups(site.store)) == ([], False)


def test_a_repository_that_is_in_use_says_when_to_try_again(site, monkeypatch):
    def run(restic, command, *words, real=Restic.run, **options):
        if command == "forget":
            raise restic.fault("unable to create lock in backend: repository is already locked by PID 1 on node2")
        return real(restic, command, *words, **options)

    site.run(1)
    [only] = (one["id"] for one in site.restic.points("web1"))
    site.declare()
    site.run(2)
    monkeypatch.setattr(Restic, "run", run)
    with pytest.raises(ResourceError, match=r"Nothing was deleted, because the repository is in use\. Try again"):
        delete([only])


@pytest.mark.parametrize(("number", "deleted"), [(1, 1), (2, 1), (2, 2)])
def test_an_interrupted_deletion_is_finished_by_repeating_it(site, monkeypatch, number, deleted):
    """It ends when restic has `deleted` some of the backups that were named."""

    def run(restic, command, *words, real=Restic.run, **options):
        if command != "forget":
            return real(restic, command, *words, **options)
        real(restic, command, *words[:deleted], **options)
        raise KeyboardInterrupt

    assert (site.run(1), site.run(2)) == (0, 0)
    ids = [one["id"] for one in site.restic.points("web1")]
    site.declare()
    site.run(3)
    with monkeypatch.context() as patch:
        patch.setattr(Restic, "run", run)
        with pytest.raises(KeyboardInterrupt):
            delete(ids[:number])
    delete(ids[:number])
    recorded = [one["id"] for one in records.read_backups(site.store).get("web1", {}).get("points", ())]
    assert [one["id"] for one in site.restic.points("web1")] == recorded == ids[number:]
