"""bootstrap.yml reports a mistake in one sentence, and leaves no trace on the servers or the laptop."""

from __future__ import annotations

import pytest
from host import run
from network import link

pytestmark = [pytest.mark.lab("bootstrap", start="stock"), pytest.mark.number(91)]

FIRST, SECOND, THIRD = "10.92.0.11", "10.92.0.12", "10.92.0.13"
# All that somebody could notice on a server, except what sudo and the DHCP client note for themselves.
TRACES = r"""
find /etc /home /root /usr/local /var/lib/dpkg /tmp -xdev -mindepth 1 \
  -type d -print -o -printf '%p %T@\n' | grep -v -e ^/etc/resolv.conf -e /.sudo_as_admin -e ^/tmp/systemd
ip -o link | sed 's/qdisc [a-z_]*//'; ip -brief -4 address; grep . /proc/sys/net/ipv6/conf/*/disable_ipv6
"""


def traces(room):
    return {node: set(room.on(node, TRACES).splitlines()) for node in room.addresses}


def refuses(room, sentence, *variables, **answers):
    """Check that a run on a new laptop fails with a sentence, and leaves no trace."""
    laptop, before = room.other_laptop(), traces(room)
    session = laptop.bootstrap(room.servers, room.image, *variables, **answers)
    assert session.finish() != 0
    assert sentence in session.text
    assert "Nothing was changed." in session.text
    assert laptop.files() == []
    assert traces(room) == before
    room.check_precious()


def test_a_server_that_does_not_answer_is_refused(room):
    refuses(room, "10.92.0.99: it does not answer over SSH", f"servers={FIRST},{SECOND},10.92.0.99")


def test_a_server_that_is_named_twice_is_refused(room):
    refuses(room, f"{FIRST}: this server is named twice", f"servers={FIRST},{SECOND},{FIRST}")


def test_two_addresses_of_one_server_are_refused(room):
    with room.meanwhile("node2", "ip address add 10.92.0.98/32 dev eno1", "ip address del 10.92.0.98/32 dev eno1"):
        refuses(room, f"{SECOND} and 10.92.0.98 are the same server", f"servers={FIRST},{SECOND},10.92.0.98")


def test_a_wrong_password_is_refused(room):
    refuses(room, "admin can't log in with this password", password="wrong")


def test_a_wrong_password_of_root_is_refused(room):
    refuses(room, f"{FIRST}, {THIRD}: admin can't become root with su; check the password of root", root="wrong")


def test_servers_with_one_host_name_are_refused(room):
    with room.meanwhile("node2", "hostname node1", "hostname node2"):
        refuses(room, f"{FIRST}, {SECOND} have the same host name, node1")


def test_servers_with_one_machine_id_are_refused(room):
    copy = f"echo {room.on('node1', 'cat /etc/machine-id')} > /run/id; mount --bind /run/id /etc/machine-id"
    with room.meanwhile("node2", copy, "umount /etc/machine-id"):
        refuses(room, f"{FIRST}, {SECOND} have the same machine ID")


def test_a_server_without_an_empty_disk_is_refused(room):
    disk = "/dev/disk/by-id/nvme-LAB_node3_1"
    with room.meanwhile("node3", f"mkswap {disk}", f"dd if=/dev/zero of={disk} bs=1M count=1 conv=fsync"):
        refuses(room, "node3: no empty disk is left for Ceph (nvme-LAB_node3_1 is not empty (swap))")


def isolate(room, state):
    """Isolated ports of a switch reach the router, but not each other."""
    for number in range(3):
        run("bridge", "link", "set", "dev", link(room.lab.plan, number, 0), "isolated", state)


def test_servers_that_do_not_reach_each_other_are_refused(room):
    isolate(room, "on")
    refuses(room, "shares no network with", consent="no")
    isolate(room, "off")


def test_a_no_to_a_good_plan_changes_nothing(room):
    refuses(room, 'The answer was not "yes".', consent="no")
