"""What nobody could guess from a form's fields, their help and their errors. Keys are the addresses of the forms."""

from __future__ import annotations

from fnmatch import fnmatch

ANSWERS = {
    "*/vm_answer_files": {"vm_answer_files": "a.xml: a"},
    "*/vm_disks": {"vm_disks": "[{size: 41GiB, name: disk0}, {size: 400GiB, name: disk1}]"},
    "*/vm_memory_max": {"vm_memory_max": "48"},
    "*/vm_nics": {"vm_nics": "[{network: lan}]"},
    "*/vm_nics/[0-9]": {"queues": "2"},
    "*/vm_nodes*": {"vm_nodes": "node1, node2"},
    "*/vm_prefer": {"vm_prefer": "node1"},
    "*/vm_ssh_keys": {"vm_ssh_keys": "ssh-ed25519 AAAA me"},
    "*/vm_start_after": {"vm_start_after": "db2"},
    "/alerts/to/mail": {"to": "a@example.com", "smarthost": "example.com:587"},
    "/backups/repository": {"backup_repository": "nfs:192.0.2.5:/b", "backup_password": "stones", "again": "stones"},
    "/do/destroy": {"destroy_cluster": "cairn"},
    "/do/remove_osd": {"osd": "3"},
    "/do/replace_disk": {"osd": "3"},
    "/me/factor": {"password": "cairn"},
    "/me/password": {"password": "cairn", "new": "ten stones", "again": "ten stones"},
    "/networks/new/balancer": {"name": "www", "address": "10.1.0.200", "port": "tcp/80", "vms": "files1"},
    "/networks/new/bond": {"name": "bond0", "ports": "eno4 eno5"},
    "/networks/new/vlan": {"name": "vlan7", "interface": "eno4", "vlan": "7"},
    "/pools/new/nfs": {"name": "nas", "server": "192.0.2.5", "path": "/vms"},
    "/pools/new/san": {"name": "array", "wwids": "3624a9370" + "0" * 24},
    "/uploads": {"url": "https://192.0.2.1/a.iso"},
    "/users": {"name": "ops3", "password": "ten stones"},
    "/vms/web1/settings/vm_from": {"vm_from": "web1@hourly-1"},
}
# These take no answer on the simulated cluster. They must say so with these words, and offer no Apply.
REFUSED = {
    "*/vm_answer_files": "vm_image is installed already",
    "*/vm_mirror": "needs a second cluster",
    "*/vm_pair": "none of its disks is in a mirrored pool",
    "*/vm_pci_devices": "set vm_node",
    "*/vm_usb_devices": "set vm_node",
    "/networks/bridge/*/remove": "is used by",
    "/networks/isolated/inner/remove": "is used by",
    "/networks/router/main/remove": "is used by",
}


def look_up(table, action: str):
    """Return what one of the tables has for a form, or None."""
    return next((value for pattern, value in table.items() if fnmatch(action, pattern)), None)
