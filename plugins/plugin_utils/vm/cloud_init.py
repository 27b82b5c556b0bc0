# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The three cloud-init documents of a VM. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.engines.image.iso import instance_id
from ..cluster.inventory import Machine

# What a clone must not share with its origin, in addition to what cloud-init itself replaces in a new instance, such as
# the SSH host keys. DHCP servers tell guests apart by the machine ID.
RESET = """
rm -f /etc/machine-id /var/lib/dbus/machine-id /var/lib/systemd/random-seed
systemd-machine-id-setup
systemctl try-restart systemd-journald systemd-networkd
"""
NEW_IDENTITY: Object = {"bootcmd": [["cloud-init-per", "instance", "cairn-identity", "sh", "-c", RESET]]}
# CPUs and memory that a running Linux guest gets stay offline until they are enabled, and a grown disk is unused at its
# end.
HOTPLUG_RULES = """\
SUBSYSTEM=="cpu", ACTION=="add", TEST=="online", ATTR{online}!="1", ATTR{online}="1"
SUBSYSTEM=="memory", ACTION=="add", TEST=="state", ATTR{state}=="offline", ATTR{state}="online"
SUBSYSTEM=="block", ACTION=="change", ENV{RESIZE}=="1", RUN+="/usr/bin/systemctl --no-block start cairn-grow.service"
"""
# growpart refuses if another partition is in the way, and systemd-growfs changes only what has grown.
GROW = """\
[Unit]
Description=Let the system use the whole of a grown disk

[Service]
Type=oneshot
ExecStart=-/bin/sh -c 'root=$$(findmnt -nro SOURCE /); growpart /dev/$$(lsblk -ndo PKNAME $$root) $${root##*[!0-9]}'
ExecStart=-/bin/sh -c 'findmnt -nro TARGET -t ext4,xfs,btrfs | xargs -n 1 /usr/lib/systemd/systemd-growfs'
"""
# Run once, with the user's name. Not every image has bash, and sshd refuses a user whose shell is missing. Alpine has
# doas instead of sudo, and its sshd refuses keys if the password is locked (!) instead of impossible (*).
FIRST_LOGIN = """
if [ -x /bin/bash ] && grep -Eq "^$1:.*:(/bin/sh)?\\$" /etc/passwd; then usermod -s /bin/bash "$1"; fi
if [ -d /etc/doas.d ]; then echo "permit nopass $1" > /etc/doas.d/cairn.conf; fi
if [ -e /etc/alpine-release ]; then sed -i "s/^$1:![!*]*:/$1:*:/" /etc/shadow; fi
"""
# Variables that may have passwords. They are neither in the plan, which is displayed and cached, nor in any output.
PRIVATE = ("vm_answer_files", "vm_user_data")
# Keys of a cloud-config that allow somebody to log in.
LOGINS = {"users", "ssh_authorized_keys", "password", "chpasswd", "ssh_import_id"}
# What useradd refuses in the name of a user, however lenient it is.
NOT_A_USER = re.compile(r"^[-+~#]|[\s:,/]")


def merge_documents(ours: Any, theirs: Any) -> Any:
    """Merge dictionaries, append lists, and replace everything else."""
    if isinstance(ours, dict) and isinstance(theirs, dict):
        return ours | {
            key: merge_documents(ours[key], value) if key in ours else value for key, value in theirs.items()
        }
    if isinstance(ours, list) and isinstance(theirs, list):
        return [*ours, *theirs]
    return theirs


def check_user(vm: Machine) -> Iterator[str]:
    """Check that cloud-init can create the VM's user. The name isn't shown, because a password may have got into it."""
    variable, user = ("vm_user", vm.get("vm_user")) if vm.get("vm_user") else ("ansible_user", vm.user)
    if vm.get("vm_image") and vm.get("vm_os") != "windows" and NOT_A_USER.search(user or ""):
        yield mistake(
            variable,
            f"{variable} can't be the name of a user, so nobody could log in; write one such as debian, without "
            "spaces, ':', ',' or '/'.",
        )


def login_user(vm: Machine) -> str:
    """The user whom cloud-init creates."""
    return str(vm.get("vm_user") or vm.user or "debian")


def user_data(vm: Machine, keys: list[str]) -> Object:
    """The cloud-config: name, user and keys. vm_user_data may be secret, so it is added only when it is written."""
    user = login_user(vm)
    login: Object = {"name": user, "ssh_authorized_keys": keys}
    if user != "root":
        login |= {"sudo": "ALL=(ALL) NOPASSWD:ALL", "lock_passwd": True}
    return {
        "hostname": host_name(vm.name),
        "fqdn": vm.name.replace("_", "-"),
        "manage_etc_hosts": True,
        "ssh_pwauth": False,
        "disable_root": user != "root",
        "users": [login],
        **({} if user == "root" else {"runcmd": [["sh", "-c", FIRST_LOGIN, "sh", user]]}),
        # Otherwise new interfaces get no addresses, and some guests lose all addresses when the PCI slots change.
        "updates": {"network": {"when": ["boot-new-instance", "boot"]}},
        "write_files": [
            {"path": "/etc/udev/rules.d/80-cairn-hotplug.rules", "content": HOTPLUG_RULES},
            {"path": "/etc/systemd/system/cairn-grow.service", "content": GROW},
        ],
    }


def exporter(clients: list[str]) -> Object:
    """The part of a cloud-config that installs Prometheus's exporter, which answers only these addresses, if any."""
    rules = f"[Service]\nIPAddressDeny=any\nIPAddressAllow=localhost {' '.join(clients)}\n"
    path = "/etc/systemd/system/prometheus-node-exporter.service.d/cairn.conf"
    return {
        "packages": ["prometheus-node-exporter"],
        "write_files": [{"path": path, "content": rules}] if clients else [],
    }


def host_name(name: str) -> str:
    """The first part of a name, as a valid hostname."""
    return name.partition(".")[0].replace("_", "-")


def meta_data(vm: Machine) -> Object:
    """The identity of the VM."""
    return {"instance-id": instance_id(vm.name), "local-hostname": host_name(vm.name)}


def network_config(nics: list[Object]) -> Object:
    """The network configuration, version 2; interfaces are matched by MAC address."""
    return {"version": 2, "ethernets": {f"nic{number}": _ethernet(nic) for number, nic in enumerate(nics)}}


def _ethernet(nic: Object) -> Object:
    """One interface. cloud-init on Debian 12 does not know the route `default`, and makes ::/64 of ::/0."""
    found: Object = {"match": {"macaddress": nic["mac"]}}
    if nic["address"] is None:
        found["dhcp4"] = True
        if nic["isolated"]:
            # Otherwise, Debian can't resolve the short names of other VMs.
            found["dhcp4-overrides"] = {"use-domains": True}
    else:
        found["addresses"] = [nic["address"]]
        for gateway in nic["gateways"]:
            if ":" in gateway:
                found["gateway6"] = gateway
            else:
                found.setdefault("routes", []).append({"to": "0.0.0.0/0", "via": gateway})
        if nic["dns"]:
            found["nameservers"] = {"addresses": nic["dns"]}
    if nic["mtu"]:
        found["mtu"] = nic["mtu"]
    return found
