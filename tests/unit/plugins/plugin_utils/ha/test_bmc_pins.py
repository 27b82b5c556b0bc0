"""The certificate of a BMC is pinned once, and only replaced by the one that somebody names."""

from __future__ import annotations

from xml.etree import ElementTree

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health import pacemaker
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli, report
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib_cluster import fence_device
from ansible_collections.cairn.hci.plugins.plugin_utils.read import bmc_pins

OLD, NEW = (":".join([digits] * 32) for digits in ("0A", "1B"))
LINK = "/redfish/v1/Systems/1"
COMMAND = f"ansible-playbook playbooks/site.yml -e bmc_fingerprint={NEW}"
LOGGED_IN, REFUSED = {"fingerprint": NEW, "link": LINK}, {"certificate": NEW, "error": "has another certificate"}


def prepare(cluster, now, tested):
    """node1 has Redfish. node2 knows its fence device as it is `now`, and node3 has `tested` the BMC."""
    bmc = cluster.hosts["node1"]["ha_bmc"]
    bmc["type"] = "redfish"
    cluster.facts["node2"]["ha"]["redfish"] = now and {"node1": {"ip": bmc["address"], "ipport": "443", **now}}
    cluster.facts["node3"]["ha"]["bmc"] = tested and {"name": "node1", "error": None, **tested}


def device(cluster):
    return next(one for one in cluster.plan()["ha"]["devices"] if one["id"] == "fence-bmc-node1")


@pytest.mark.parametrize(
    ("now", "tested", "wanted"),
    [
        (None, LOGGED_IN, LOGGED_IN),
        ({"ssl_insecure": "1"}, LOGGED_IN, LOGGED_IN),
        ({"fingerprint": OLD}, LOGGED_IN, LOGGED_IN),
        ({"fingerprint": OLD, "link": LINK}, None, {"fingerprint": OLD, "link": LINK}),
        (None, None, {}),
        ({}, {"certificate": NEW}, {"fingerprint": NEW}),
    ],
    ids=["first run", "last release", "accepted", "not asked", "never seen", "seen at a later run"],
)
def test_what_the_fence_device_trusts(cluster, now, tested, wanted):
    prepare(cluster, now, tested)
    found = device(cluster)["parameters"]
    assert {name: found[name] for name in found.keys() & {"fingerprint", "link", "ssl_insecure"}} == wanted


def test_a_run_that_leaves_out_nodes_keeps_what_their_old_agents_understand(cluster):
    prepare(cluster, {"ssl_insecure": "1"}, LOGGED_IN)
    cluster.left_out = [{"_preflight_other": "node2", "node": cluster.facts["node2"]}]
    assert device(cluster)["parameters"]["ssl_insecure"] == "1"


def test_preflight_refuses_a_new_certificate_with_the_command_that_accepts_it(cluster):
    prepare(cluster, {"fingerprint": OLD}, REFUSED)
    (sentence,) = cluster.errors()
    assert sentence.endswith(COMMAND)


@pytest.mark.parametrize(
    ("devices", "accepted", "trusted"),
    [
        ({}, "", NEW),
        ({"node1": ("192.0.2.21", OLD)}, "", OLD),
        ({"node1": ("192.0.2.21", OLD)}, "true", OLD),
        ({"node1": ("192.0.2.21", OLD)}, f"{OLD},{NEW}", NEW),
        ({"node1": ("192.0.2.21", OLD)}, NEW.replace(":", "").lower(), NEW),
        ({"node1": ("192.0.2.99", OLD)}, "", OLD),
        ({"sled2": ("192.0.2.21", OLD)}, "", OLD),
        ({"node1": ("192.0.2.22", OLD), "node2": ("192.0.2.21", NEW)}, "", NEW),
    ],
)
def test_which_certificate_gets_the_password(devices, accepted, trusted):
    known = {name: {"ip": ip, "ipport": "443", "fingerprint": pin} for name, (ip, pin) in devices.items()}
    assert bmc_pins.trusted(NEW, bmc_pins.pins("node1", {"address": "192.0.2.21"}, known), accepted) == trusted


def test_a_stopped_node_knows_the_pins_but_the_running_cluster_knows_better(cluster, tmp_path):
    prepare(cluster, None, LOGGED_IN)
    file = tmp_path / "var/lib/pacemaker/cib/cib.xml"
    file.parent.mkdir(parents=True)
    primitive = ElementTree.tostring(fence_device(device(cluster)), encoding="unicode")
    file.write_text(f"<cib><configuration><resources>{primitive}</resources></configuration></cib>")
    stopped, running = report.report(tmp_path), {"running": True, "redfish": {"node1": {"fingerprint": OLD}}}
    assert bmc_pins.redfish_devices([stopped, {}])["node1"]["fingerprint"] == NEW
    assert bmc_pins.redfish_devices([running, stopped])["node1"]["fingerprint"] == OLD


@pytest.mark.parametrize(("asker", "reported"), [("node2", True), ("node3", False)])
def test_the_status_has_the_command_that_accepts_a_new_certificate(asker, reported):
    shown = f"""<r><resources><resource id="fence-bmc-node1" role="Started" failure_ignored="true"><node name="node2"/>
    </resource></resources><node_attributes><node name="{asker}">
    <attribute name="cairn-certificate-fence-bmc-node1" value="{NEW}"/></node></node_attributes><node_history>
    <node name="node2"><resource_history id="fence-bmc-node1"><operation_history call="7" rc="1"/></resource_history>
    </node></node_history></r>"""
    resources = cli.resources(ElementTree.fromstring(shown))
    (of_verify,) = pacemaker.fence_problems([{"id": "fence-bmc-node1", "agent": "fence_cairn_bmc"}], resources)
    (of_status,) = pacemaker.fencing_problems("node1", ["storage"], resources, bmc_fails=True)
    assert [one.text.endswith(COMMAND) for one in (of_verify, of_status)] == [reported] * 2
