"""AppArmor confines the guests, as on a stock Debian."""

from __future__ import annotations

import pytest

from tests.lab.harness.machines import Machines

pytestmark = pytest.mark.lab("kernel", guests="guests", slow=4)
DENIED = "journalctl --quiet --boot _TRANSPORT=kernel _TRANSPORT=audit | grep 'apparmor=\"DENIED\"' | grep libvirt"


def test_a_guest_has_a_profile_of_its_own_that_is_enforced(lab, host):
    node = host(Machines(lab.inventory).where()["shop"])
    label = node.check_output("cat /proc/$(cat /run/libvirt/qemu/shop.pid)/attr/current")
    assert label == f"libvirt-{node.check_output('virsh domuuid shop').strip()} (enforce)"


@pytest.mark.parametrize("node", ["eta", "theta", "iota"])
def test_nothing_is_denied_to_libvirt_or_its_guests(host, node):
    assert host(node).run(DENIED).stdout == ""
