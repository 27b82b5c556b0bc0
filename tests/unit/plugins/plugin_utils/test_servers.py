"""Wherever a server is named, no number passes that the resolver would take for another address."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.base.units import check_server
from ansible_collections.cairn.hci.plugins.module_utils.engines.image import xapi
from ansible_collections.cairn.hci.plugins.plugin_utils.read.servers import faults

PADDED = "192.168.010.020"
FORMS = ("{}", "{}:25", "{} iburst", "ldaps://{}", "sftp:me@{}:/1", "rest:https://me:S3cret@{}:8000/1.02", "s3:{}/b")


@pytest.mark.parametrize("form", FORMS)
def test_a_wrong_address_is_found_in_every_form(form):
    for host in (PADDED, "10.1", "192.0.2.256", "0x7f.0.0.1", "1.2.3.4.5", "3232235777"):
        with pytest.raises(ResourceError, match=rf"^x: {host} is not an address; write four numbers [a-z ]*\.$"):
            check_server(form.format(host), "x")
    for host in ("192.0.2.1", "nas", "nas1.example.com", "0.pool.ntp.org", "1und1.de.", "[2001:db8::1]"):
        check_server(form.format(host), "x")


@pytest.mark.parametrize("text", ["2001:db8::1", "fe80::1%eno1", "2001:db8:0:0:0:0:0:1", "/srv/010", "b2:2026:/vms"])
def test_what_is_no_wrong_address(text):
    check_server(text, "x")


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("base_ntp_servers", ["192.0.2.1", PADDED]),
        ("ha_ups", [{"name": "1", "server": PADDED}]),
        ("manager_ldap", {"urls": [f"ldaps://{PADDED}"], "password": "1"}),
        ("mirror_sites", {"east": ["192.0.2.1"], "west": [PADDED]}),
    ],
)
def test_each_shape_of_a_variable(name, value):
    (sentence,) = faults(name, value)
    assert sentence.startswith(name)
    assert f": {PADDED} is not an address" in sentence


def test_preflight_refuses_it_for_a_bmc_and_a_vm(world):
    """The fence agent would switch off 192.168.8.16."""
    world.hosts["node1"]["ha_bmc"] = {"address": PADDED, "user": "fence", "password": "long-enough"}
    world.hosts["web1"]["ansible_host"] = PADDED
    said = " ".join(world.errors())
    assert f"node1: ha_bmc.address: {PADDED} is not an address" in said
    assert f"web1: ansible_host: {PADDED} is not an address" in said


def test_no_password_goes_to_a_misread_vcenter_or_xen_pool():
    with pytest.raises(ResourceError, match=r"127\.0\.0\.01 is not an address"):
        xapi.connect("127.0.0.01", 1, "")
