"""The filter `restored_variables`."""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.filter.vms import restored_variables

OLD = {
    "ansible_host": "10.0.0.5",
    "vm_memory": "2GiB",
    "vm_apart": ["web"],
    "vm_together": ["shop"],
    "vm_pci_devices": ["0000:03:00.0"],
    "vm_nics": [{"network": "lan", "address": "10.0.0.5", "mac": "52:54:00:00:00:01"}],
}
# An image of the same name may have changed since.
OUTDATED = {"vm_from": "backup", "vm_images": {"debian-13": {"url": "https://example.com/1", "checksum": "sha256:1"}}}


def test_a_copy_gets_addresses_of_its_own() -> None:
    copy = restored_variables(OLD | OUTDATED | {"vm_image": "debian-13"}, "web1", "web2")
    assert copy == {"vm_image": "debian-13", "vm_memory": "2GiB", "vm_nics": [{"network": "lan"}]}
    assert restored_variables(OLD, "web1", "web2", connected=False)["vm_nics"] == []


def test_a_copy_without_cloud_init_is_unplugged_whatever_its_original_is() -> None:
    old = OLD | {"vm_nics": [{"network": "lan"}, {"network": "dmz", "link": True}]}
    assert [nic["link"] for nic in restored_variables(old, "dc1", "dc2")["vm_nics"]] == [False, False]


def test_a_lost_vm_gets_everything_back() -> None:
    assert restored_variables(OLD | OUTDATED, "web1", "web1") == OLD


def test_a_forged_backup_runs_nothing_on_the_controller() -> None:
    forged = {"groupname": "nodes", "ansible_ssh_common_args": "-oProxyCommand=id", "ansible_host": "-oProxyCommand=id"}
    assert restored_variables(forged | {"vm_vcpus": 2}, "web1", "web1") == {"vm_vcpus": 2}


def test_a_clone_keeps_the_user_of_a_directory() -> None:
    assert restored_variables({"ansible_user": "admin@corp"}, "web1", "web2") == {"ansible_user": "admin@corp"}
