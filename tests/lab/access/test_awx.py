"""The job templates of awx.yml, run through ansible-runner as AWX feeds it. They leave the lab as it was."""

from __future__ import annotations

import json

import pytest
from host import SSH_KEY

from tests.awx import Awx
from tests.lab.harness import leaks
from tests.lab.harness.basics import succeed, wait
from tests.lab.harness.migrations import SlowCopy, unfinished

pytestmark = pytest.mark.lab("access")
JOB_SECONDS = 240
# The lease of a run is 15 s, and its node notices a closed connection within 5 s.
CANCEL_SECONDS = 45
GUEST = "web2"


@pytest.fixture(scope="module")
def made():
    """The one AWX of this file. The fixture `lab` belongs to a single test."""
    found = []
    yield found
    for job in (job for awx in found for job in awx.jobs):
        job.cancel()


@pytest.fixture
def inventory(lab):
    edited = lab.inventory.with_name("hosts-now")
    return edited if edited.exists() else lab.inventory


@pytest.fixture
def awx(made, inventory, tmp_path_factory):
    if not made:
        made.append(Awx(tmp_path_factory.mktemp("awx"), inventory, SSH_KEY))
    return made[0]


def run(awx, playbook, **answers):
    job = awx.launch(playbook, **answers).finish(JOB_SECONDS)
    assert job.status == "successful", job.text[-3000:]
    return job


def test_site_changes_nothing_after_another_controller(awx, inventory):
    succeed(inventory, "site")
    job = run(awx, "site")
    assert "Get the state of the manager" in job.text
    assert "is not set up" not in job.text
    assert job.changed == []


def test_a_job_refuses_other_host_keys(awx, monkeypatch):
    """Although the lab's inventory tells ssh to accept any."""
    stranger = " ".join(SSH_KEY.with_suffix(".pub").read_text().split()[:2])
    names = {line.split()[0] for line in awx.host_keys.splitlines()}
    assert names >= {"node1", "node2", "node3", "console"}
    monkeypatch.setattr(awx, "host_keys", "".join(f"{name} {stranger}\n" for name in names))
    job = awx.launch("status").finish(JOB_SECONDS)
    assert job.status == "failed"
    assert "Host key verification failed" in job.text


def test_a_survey_moves_a_vm(awx, inventory, cluster):
    home = cluster.homes()[GUEST]
    target = next(name for name in cluster.nodes if name != home)
    try:
        run(awx, "vm/migrate", vms=GUEST, to=target)
        assert cluster.homes()[GUEST] == target
    finally:
        succeed(inventory, "vm/migrate", "-e", f"vms={GUEST} to={home}")


def test_a_cancelled_drain_cancels_its_migrations(awx, inventory, cluster):
    homes = cluster.homes()
    node = homes[GUEST]
    copies = [SlowCopy(cluster, vm, "") for vm, home in homes.items() if home == node]
    job = awx.launch("drain", node=node)

    def copying():
        return [one.guest for one in copies if "data_processed" in one.virsh("domjobinfo", "--rawstats")]

    try:
        wait(lambda: [] if copying() or job.status != "running" else ["no VM is being copied"], JOB_SECONDS)
        assert job.status == "running", job.text[-3000:]
        job.cancel()
        wait(lambda: unfinished(cluster), CANCEL_SECONDS)
        assert (cluster.homes(), copying()) == (homes, [])
    finally:
        job.cancel()
        cluster.repairs.close()
        succeed(inventory, "undrain", "-e", f"node={node}")


def test_no_event_has_a_secret(awx, inventory):
    """AWX keeps whole results, and shows them to everybody who may see the job."""
    run(awx, "status")
    machines = leaks.Lab(inventory)
    secrets = machines.secrets()
    for file in ("/etc/cairn/key.pem", "/etc/cairn/first-password"):
        secrets |= dict.fromkeys(leaks.pieces(machines.ask("console", f"cat {file}").encode()), file)
    secrets["PRIVATE KEY-----"] = "a private key"
    assert "Power-of-node1" in secrets
    events = [(event.get("event_data", {}).get("task"), json.dumps(event)) for job in awx.jobs for event in job.events]
    assert len(events) > 20
    assert {(whose, task) for task, text in events for piece, whose in secrets.items() if piece in text} == set()
