"""Which images a lab builds."""

from __future__ import annotations

import guest_images
import pytest

TINY = {"tiny": {"path": "{{ inventory_dir }}/../../build/lab/guest-tiny.img"}}
DEBIAN = {"debian": {"path": "/build/lab/guest-debian-13.qcow2"}}


@pytest.mark.parametrize(
    ("hosts", "names"),
    [
        ([{"vm_images": TINY | {"far": {"url": "https://example.org/far.qcow2"}}}, {}], {"guest-tiny.img"}),
        ([{"vm_images": TINY}, {"vm_images": DEBIAN}], {"guest-tiny.img", "guest-debian-13.qcow2"}),
        ([{}], {"guest-debian-13.qcow2"}),
    ],
    ids=["tiny", "both", "none"],
)
def test_only_the_images_of_the_inventory_are_built(hosts, names):
    assert guest_images.named({"_meta": {"hostvars": dict(enumerate(hosts))}}) == names
