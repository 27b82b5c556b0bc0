"""The import from vCenter or ESXi in the console."""

from __future__ import annotations

from datetime import UTC, datetime

from ansible_collections.cairn.hci.plugins.filter.vms import inventory_lines
from cairn.models import Problem, RunState
from cairn.server.guests import Housekeeper

from ..conftest import OPS1
from .conftest import GIB, IMPORTED, Desk
from .forms import Page

TYPED = {"source": "vmware://admin@vsphere.local@vcenter1", "url_password": "S3cret", "machines": "web*"}


def test_an_import_needs_the_answers_that_were_checked(desk: Desk) -> None:
    form = Page(desk.client.get("/vmware").text).forms["fields"].values | TYPED

    def press(what: str, **more: str) -> str:
        return desk.client.post(f"/vmware?do={what}", data=form | more, headers={"HX-Request": "true"}).text

    assert "Password: an answer is missing" in press("list", url_password="")
    press("list")
    assert desk.runs.list(limit=1)[0].verb == "list_vmware"
    press("check")
    run = desk.runs.list(limit=1)[0]
    run.state, run.problems = RunState.REFUSED, [Problem(text="Choose.", about="<DMZ>", field="networks")]
    page = desk.text(f"/vmware/{run.id}")
    assert ('name="network.&lt;DMZ&gt;"' in page, "Shut down and import" in page) == (True, False)
    form["network.<DMZ>"] = "lan"
    press("check")
    run = desk.runs.list(limit=1)[0]
    run.state, run.table = RunState.DONE, "OLD VM\nweb9"
    assert f"do=import&amp;checked={run.id}" in desk.text(f"/vmware/{run.id}")
    refused = desk.client.post(f"/vmware?do=import&checked={run.id}", data=form | {"machines": "*"}).text
    assert ("check again" in refused, "S3cret" in refused) == (True, False)
    assert desk.client.post(f"/vmware?do=import&checked={run.id}", data=form).status_code == 303
    last = desk.runs.list(limit=1)[0]
    assert (run.check, last.check, last.answers["networks"]) == (True, False, '{"<DMZ>": "lan"}')


def test_the_vms_of_a_batch_that_left_one_behind_get_into_the_inventory(desk: Desk) -> None:
    run = desk.runs.get(desk.runs.start("import_vmware", TYPED, OPS1).id)
    run.state, run.ended = RunState.FAILED, datetime.now(UTC)
    nics = [{"vm_nics": [{"network": "lan", "mac": f"00:50:56:00:00:0{number}"}]} for number in range(3)]
    run.table = "To keep:\n" + inventory_lines({f"old{at}": IMPORTED | own for at, own in enumerate(nics)})
    housekeeper = Housekeeper(desk.parts)
    for names, title in ((["old0", "old1"], "2 VMs"), (["old2"], "old2")):
        for name in names:
            desk.has(name, ["lan"], [2 * GIB], declared=False)
        housekeeper.look()
        assert set(names) <= desk.parts.inventory.declared().vms.keys()
        assert desk.parts.inventory.log(names[0], limit=1)[0].title == f"{title}: added to the inventory"
