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
