"""Check that a CPU model is refused if a node lacks it. Only nodes with KVM can: an emulator provides every model."""

from __future__ import annotations

import pytest

pytestmark = [pytest.mark.lab("vlans"), pytest.mark.number(35), pytest.mark.timeout(4 * 3600)]

USABLE = "virsh domcapabilities --virttype kvm --xpath \"//model[@usable='yes']/text()\""


def test_a_model_that_one_node_lacks_is_refused(host, site):
    new, old = (set(host(node).check_output(USABLE).split()) for node in ("eta", "iota"))
    model = min(new - old)
    done = site.play("site", vm_cpu_model=model)
    assert f"web2: vm_cpu_model: iota can't provide {model}" in done.text
    assert "web1:" not in done.stdout
    assert not done.changed
