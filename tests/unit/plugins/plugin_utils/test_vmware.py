"""What the playbooks for vCenter and ESXi decide."""

from __future__ import annotations

import pytest

from tests.unit.plugins.plugin_utils.test_verbs import expect, result, runs

LOGIN = {"source": "vmware://admin@vsphere.local@[fd00::1]:8443/", "url_password": "x", "machines": "web*, a b"}
PLACE = {"host": "fd00::1", "port": 8443, "user": "admin@vsphere.local", "fingerprint": ""}


@pytest.mark.parametrize(
    ("given", "wanted"),
    [
        ({}, {"vmware": PLACE, "machines": ["web*", "a b"]}),
        ({"source": "vmware://root:secret@esxi1"}, "not_given: without a password"),
        ({"source": "vmware://esxi1:99999"}, "not_given"),
        ({"url_password": ""}, "not_given: the password of admin@vsphere.local on fd00::1"),
        ({"machines": "", "folder": "/"}, "not_given: Choose VMs"),
        ({"machines": "web*,", "_raw_params": "!web3"}, "bad_choice: ends at a space"),
        ({"networks": "lan", "pools": {"a": 1}}, "bad_choice bad_choice: give it as JSON"),
        ({"names": '{"a": "b c"}'}, "bad_choice: 'b c' must consist of"),
        ({"bus": "nvme", "shutdown_timeout": "soon"}, "bad_choice bad_choice"),
    ],
)
def test_the_answers(given, wanted):
    expect("import_vmware", LOGIN | given, wanted)


def old(name, *networks, **more):
    nics = [{"mac": "00:50:56:00:00:01", "network": one, "vlan": 20} for one in networks or ["LAN"]]
    disks = [{"size": 1 << 30, "datastore": one} for one in ("ssd", "slow")]
    found = {"id": f"vm-{name}", "name": name, "vcpus": 1, "memory": 1 << 30, "firmware": "bios", "linux": True}
    return found | {"running": True, "disks": disks, "nics": nics, "notes": [], "refusals": []} | more


def choose(*machines, **answers):
    known = {"bridges": ["lan", "dmz"], "isolated": ["inner"], "groups": {"all": ["node1", "web1"]}, "network": "lan"}
    return result("vmware_choose", known | {"vmware_found": {"machines": list(machines)}} | answers)


def test_networks_and_pools_are_mapped_once():
    networks = {"DMZ": "dmz:0", "Test": "inner", "Other": "lan:7"}
    found = choose(old("Büro 1", "LAN", "DMZ", "Test", "Other"), networks=networks, pools='{"ssd": "fast"}')
    variables = found["new"]["buro-1"]
    nics = [(one["network"], one.get("vlan")) for one in variables["vm_nics"]]
    assert nics == [("lan", 20), ("dmz", None), ("inner", None), ("lan", 7)]
    assert [one.get("pool") for one in variables["vm_disks"]] == ["fast", None]
    assert sum("choose lan:0" in line for line in found["lines"]) == 1


def test_an_answer_that_concerns_no_vm_is_named():
    found = choose(old("a"), old("b"), pools={"sdd": "fast", "slow": "vms"}, names={"vm-a": "c", "b": "d"})
    assert [line for line in found["lines"] if "spelling" in line] == [
        "  pools has sdd, which no chosen VM has; check the spelling."
    ]


def test_each_network_without_a_choice_is_named():
    found = choose(
        old("a", "LAN", "dmz"), old("b", "DMZ"), old("c", "X", refusals=["No."]), network="", networks={"DMZ": "dmx"}
    )
    assert [(one["about"], one["field"]) for one in found["problems"]] == [("LAN", "networks"), ("DMZ", "networks")]


def test_a_vm_whose_name_is_taken_is_left_behind():
    machines = [old("a"), old("A"), old("node1"), old("vms"), old("日本"), old("b", refusals=["No."]), old("c")]
    found = choose(*machines)
    assert (list(found["vms"]), list(found["left"])) == (["c"], ["a", "A", "node1", "vms", "日本", "b"])
    assert list(choose(*machines, names={"vm-A": "a2", "日本": "jp"})["vms"]) == ["a", "a2", "jp", "c"]
    assert choose(machines[5])["msg"] == "b: No."


def test_the_inventory_counts_for_a_vm_that_it_has():
    assert choose(old("web1"))["new"] == {}
    assert "boots with uefi" in choose(old("web1", firmware="uefi"))["msg"]


def test_only_linux_gets_virtio():
    found = choose(old("a"), old("b", linux=False, running=False), virtio="yes")
    kinds = [(vm["vm_disks"][0].get("bus"), vm["vm_nics"][0].get("model")) for vm in found["new"].values()]
    assert (kinds, [vm["virtio"] for vm in found["vms"].values()]) == (
        [(None, None), ("sata", "e1000e")],
        [True, False],
    )
    assert "It is off, and will run here" in "".join(found["lines"][found["lines"].index("b:") :])


def test_only_vms_with_disks_start():
    chosen = choose(old("a"), old("a.b"), old("small"), old("local"))
    disks = [{"name": f"{vm}.{disk}", "pool": "vms"} for vm in chosen["vms"] for disk in ("disk0", "disk1", "nvram")]
    disks[6]["size"] = "1MiB"
    given = {"_asked": {"speaker": "node1"}, "cairn_plan": {"disks": disks, "holders": {"local": "node3"}}}
    given |= {"groups": {"vms": ["web1", "later", *chosen["vms"]]}, "node2": runs("web1", "a")}
    shared = result("vmware_share", given | {"node1": {"vars": {"vmware_chosen": chosen}}})
    shares = {
        node: [(vm["name"], vm["exists"], len(vm["images"])) for vm in vms] for node, vms in shared["shares"].items()
    }
    assert shares == {"node1": [("a", True, 2), ("a.b", False, 2)], "node3": [("local", False, 2)]}
    prepared = {"ready": ["a"], "left": {"a.b": "It still runs."}}
    own = {"vmware_chosen": chosen, "vmware_prepared": prepared, "vmware_copied": {"msg": "No answer."}}
    given |= {"vmware_shared": shared, "node1": {"vars": own}, "node3": {"vars": {"vmware_copied": {"skipped": True}}}}
    ready = result("vmware_ready", given)
    assert (ready["spared"], list(ready["new"])) == (["a.b", "later", "local", "small"], ["a"])
    expect("vmware_end", given, "not_imported not_imported not_copied: a.b: It still runs.")
    prepared["ready"] = []
    expect("vmware_ready", given, "not_imported not_imported: small.disk0 has 1MiB in the inventory")
