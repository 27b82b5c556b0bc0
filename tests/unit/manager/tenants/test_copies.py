"""A copy of a VM is in the networks of its original, whoever makes it and how."""

from __future__ import annotations

import pytest


@pytest.fixture
def tenant(site):
    """The shop, whose web1 an administrator has put into the network dmz."""
    admin = site.user("ops1")
    nics = {"vm_nics": [{"network": "dmz", "mac": "52:54:00:00:00:07"}], "ansible_host": "198.51.100.5"}
    assert site.apply(admin, site.propose(admin, host="web1", settings=nics)) == "applied"
    return site.user("shop1")


def test_by_the_form_and_by_the_api(site, tenant):
    change = tenant.post("/new", data={"name": "web8", "source": "web1"}).headers["location"].rpartition("/")[2]
    site.parts.runs.look()
    assert site.apply(tenant, change) == "applied"
    change = site.propose(tenant, host="web9", new=True, group="shop", settings={"vm_from": "web1"})
    assert site.apply(tenant, change) == "applied"
    declared = site.inventory.declared()
    for vm in ("web8", "web9"):
        assert declared.lean("vm_nics", declared.vms[vm]["vm_nics"]) == [{"network": "dmz"}]


def test_a_tenant_still_chooses_no_network(site, tenant):
    new = {"host": "web9", "new": True, "group": "shop"}
    for edit in (
        new | {"settings": {"vm_from": "web1", "vm_nics": [{"network": "lan"}]}},
        new | {"settings": {"vm_from": "web1", "vm_nics": None}},
        new | {"settings": {"vm_nics": [{"network": "dmz"}]}},
        {"host": "web2", "settings": {"vm_from": "web1", "vm_nics": [{"network": "dmz"}]}},
    ):
        site.post(tenant, "changes", 403, {"edits": [edit]})
    # The group's network needs no setting, so no check of settings would see it.
    assert tenant.post("/new", data={"name": "web9", "source": "web1", "network": "lan"}).is_error


def test_a_tenant_plugs_in_a_cable_and_changes_nothing_else_about_it(site, tenant):
    admin, nic = site.user("ops1"), {"network": "dmz", "link": False}
    assert site.apply(admin, site.propose(admin, host="web1", settings={"vm_nics": [nic]})) == "applied"
    plugged = nic | {"link": True}
    for nics in (
        [plugged | {"network": "lan"}],
        [plugged | {"groups": []}],
        [plugged] * 2,
        [],
        [nic | {"link": "{{ 1 }}"}],
    ):
        site.post(tenant, "changes", 403, {"edits": [{"host": "web1", "settings": {"vm_nics": nics}}]})
    # web2 has the interfaces of its group, and must go on following them.
    inherited = site.inventory.declared().lean("vm_nics", site.inventory.declared().vms["web2"]["vm_nics"])
    site.post(tenant, "changes", 403, {"edits": [{"host": "web2", "settings": {"vm_nics": inherited}}]})
    next(vm for vm in site.cluster.now.vms if vm.name == "web1").nics[0].network = "dmz"
    assert 'href="/vms/web1/cables/0/plug"' in tenant.get("/vms/web1").text
    change = tenant.post("/vms/web1/cables/0/plug").headers["location"].rpartition("/")[2]
    site.parts.runs.look()
    assert site.apply(tenant, change) == "applied"
    declared = site.inventory.declared()
    assert declared.lean("vm_nics", declared.vms["web1"]["vm_nics"]) == [plugged]
    assert "/plug" not in tenant.get("/vms/web1").text


def test_no_other_vm_becomes_a_copy(site, tenant):
    """It would get the disks as soon as it has none, and keep its own networks."""
    copy = {"settings": {"vm_from": "web1"}}
    for edits in (
        [{"host": "web9", "new": True, "group": "shop"}, {"host": "web9", **copy}],
        [{"host": "web2", **copy}],
        [{"host": "shop", "whole_group": True, **copy}],
    ):
        assert tenant.post("/api/v1/changes", json={"edits": edits}).status_code in (403, 404)


def test_a_copy_that_was_proposed_earlier_stays_out_of_the_old_network(site):
    admin, tenant = site.user("ops1"), site.user("shop1")
    change = site.propose(tenant, host="web9", new=True, group="shop", settings={"vm_from": "web1"})
    nics = {"vm_nics": [{"network": "dmz"}], "ansible_host": "198.51.100.5"}
    assert site.apply(admin, site.propose(admin, host="web1", settings=nics)) == "applied"
    assert "have changed meanwhile" in str(site.post(tenant, f"changes/{change}/apply", 403))


def test_security_groups_and_no_network_at_all(site):
    admin, tenant = site.user("ops1"), site.user("shop1")
    group = {"kind": "security-group", "name": "closed", "new": True}
    assert site.apply(admin, site.post(admin, "networks/changes", 201, group)["id"]) == "applied"
    for number, nics in enumerate(([{"network": "lan", "groups": ["closed"]}], [])):
        assert site.apply(admin, site.propose(admin, host="web1", settings={"vm_nics": nics})) == "applied"
        change = site.propose(tenant, host=f"copy{number}", new=True, group="shop", settings={"vm_from": "web1"})
        assert site.apply(tenant, change) == "applied"
        declared = site.inventory.declared()
        assert declared.lean("vm_nics", declared.vms[f"copy{number}"]["vm_nics"]) == nics
    site.post(tenant, "runs", 403, {"verb": "clone", "answers": {"vm": "web1", "new_name": "web7"}})
