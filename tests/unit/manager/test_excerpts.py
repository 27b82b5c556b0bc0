"""A change of some VMs reads an excerpt of the inventory, and comes to the same result as with all of it."""

from __future__ import annotations

import copy
import dataclasses
import sys
from collections import Counter
from pathlib import Path
from random import Random

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.module_utils.base.units import parse_size
from cairn.errors import Refused
from cairn.models import Edit
from cairn.server.inventory.files.entries import cut
from cairn.server.inventory.worker import Loader
from cairn.server.runs.order import sources
from cairn.server.runs.planning import Planner
from cairn.server.runs.shortcut import Edited, scope_of
from jinja2 import Template

from tests.unit.plugins.plugin_utils.conftest import GIB, domain, facts
from tests.unit.programs import ROOT

from .conftest import OPS1

HEAD = f"""\
nodes:
  hosts:
    node1: {{ansible_host: 192.0.2.11, ha_bmc: {{address: 192.0.2.21, user: fence, password: hunter2}}}}
    node2: {{ansible_host: 192.0.2.12, ha_bmc: {{address: 192.0.2.22, user: fence, password: hunter2}}}}
    node3: {{ansible_host: 192.0.2.13, ha_bmc: {{address: 192.0.2.23, user: fence, password: hunter2}}}}
  vars:
    network_bridges: {{lan: {{ports: [eno1], cidr: 192.0.2.0/24, gateway: 192.0.2.1, pool: 192.0.2.200-192.0.2.216}}}}
    network_storage: {{interface: eno2, cidr: 10.10.0.0/24}}
    network_isolated: {{inner: {{cidr: [10.20.0.0/24, "fd00:20::/64"]}}}}
    ceph_osd_devices: [/dev/disk/by-id/nvme-*]
    ceph_overcommit: 50
all:
  vars:
    vm_memory: 1GiB
    vm_images: {{debian: {{url: "https://example.com/debian.qcow2", checksum: "sha256:{"ab" * 32}"}}}}
vms:
  vars:
    vm_image: debian
    vm_vcpus: 1
    vm_ssh_keys: [ssh-ed25519 AAAA ops1]
    vm_nics: [{{network: lan}}]
"""


def plain(count):
    """Return an inventory of VMs that have nothing to do with each other."""
    return HEAD + "  hosts:\n" + "".join(f"    vm{one}: {{ansible_host: 192.0.2.{30 + one}}}\n" for one in range(count))


def setting(random, names):
    """Return a setting that may well clash with those of other VMs."""
    address, number = f"192.0.2.{random.choice([1, *range(98, 125), 205])}", random.randint(10, 12)
    inner = {"network": "inner", "address": random.choice([f"10.20.0.{number}", f"fd00:20::{number:x}"])}
    card = random.choice([{"mac": f"52:54:00:00:09:{number}"}, {"gateway": address}, {"address": "pool"}])
    return random.choice(
        [
            {"vm_memory": random.choice(["2GiB", "6GiB", "14GiB", "20GiB", None, "much"])},
            {"vm_memory": f"{random.randint(1, 20)}GiB", "vm_node": random.choice(["node1", "node2", None])},
            {"vm_ha": False},
            {"vm_power": random.choice(["stopped", "running"])},
            {"vm_state": random.choice(["absent", "present"])},
            {"ansible_host": random.choice([address, address, None])},
            {"vm_nics": [{"network": "lan"} | card]},
            {"vm_nics": [{"network": "lan"}, inner]},
            {"vm_disks": [{"size": random.choice(["20GiB", "900GiB"])}]},
            {random.choice(["vm_apart", "vm_together"]): [random.choice("ab")], "vm_affinity_strict": True},
            {"vm_start_after": random.sample(names, 1)},
            {"vm_user_data": {"password": "hunter3", "runcmd": ["a && b"]}},
        ]
    )


def mixed(random, in_folder):
    """Return the files of an inventory with many styles."""
    files, lines = {}, {"shop": [], "vms": []}
    ties = {2: {"vm_apart": ["a"]}, 3: {"vm_apart": ["a"]}, 5: {"vm_start_after": ["vm4"]}, 6: {"vm_node": "node1"}}
    for one in range(18):
        own = {"vm_memory": "2GiB"} | ties.get(one, {}) | ({"ansible_host": f"192.0.2.{100 + one}"} if one % 4 else {})
        style = random.choice(["flow", "block", "file", "folder", "text"])
        if style in ("file", "folder"):
            files[f"host_vars/vm{one}{'.yml' if style == 'file' else '/vars.yml'}"] = yaml.safe_dump(own)
        block = [f"  {line}" for line in yaml.safe_dump(own).splitlines()]
        entry = {
            "flow": [f"vm{one}: {yaml.safe_dump(own, default_flow_style=True, width=200).strip()} # its remark"],
            "block": [f"vm{one}:", *block],
            "text": [f"vm{one}:", *block, "  api_token: |", "    hunter4", "", "    # no comment"],
        }.get(style, [f"vm{one}:"])
        lines[random.choice([*lines])] += random.choice([[], [], [""], ["# the next one"]]) + entry
    lines["vms"] += ["first: &same {vm_vcpus: 2}", "second: *same", "row[1:2]:"]
    indented = {
        group: "".join(f"{' ' * (4 if group == 'vms' else 8)}{one}\n" for one in own) for group, own in lines.items()
    }
    children = f"  children:\n    shop:\n      vars: {{vm_vcpus: 2}}\n      hosts:\n{indented['shop']}"
    main, more = f"{HEAD}  hosts:\n{indented['vms']}{children}", "watched:\n  hosts:\n    vm7:\n    vm9:\n"
    if not in_folder:
        return files | {"hosts": main + more}
    more += "vms:\n  hosts:\n    late1:\n    late2:\n    late3:\n    late4:\n"
    return {f"hosts/{name}": text for name, text in (files | {"main.yml": main, "more.yml": more}).items()}


def some_edits(random, names, number):
    """Return the edits of one change."""
    found = []
    for host in random.sample(names, random.choice([1, 1, 1, 2])):
        new = {"host": f"new{number}{len(found)}", "new": True, "group": random.choice(["vms", "shop"])}
        what = random.choice([*[{"host": host}] * 5, new, new, {"host": host, "remove": True}])
        found.append(Edit(**what, settings={} if "remove" in what else setting(random, names)))
    return found


def outcome(inventory, edits):
    """Return a draft, and all that can be seen of it."""
    try:
        draft = inventory.draft(edits)
    except Refused as error:
        return None, error.problems
    after = draft.after
    return draft, {
        "files": draft.files,
        "said": (draft.title, draft.problems, draft.warnings, after.findings, inventory.preview(edits)[0]),
        **{name: getattr(after, name) for name in ("vms", "nodes", "given", "order", "users", "manager_groups")},
        "groups": {name: sorted(hosts) for name, hosts in after.groups.items()},
        "settings": [after.settings(edit.host) for edit in edits if edit.host in after.vms],
    }


def without_outline(inventory, edits):
    """Return the outcome from the whole inventory."""
    known = inventory.declared()
    inventory._remember(dataclasses.replace(known, outline=None))
    try:
        return outcome(inventory, edits)
    finally:
        inventory._remember(known)


def empty_nodes():
    answers = {f"node{place}": {"node": facts(place) | {"memory": 48 * GIB, "cpus": 16}} for place in (1, 2, 3)}
    answers["node1"]["node"]["images"] = {}
    return answers


def established(plan):
    """Return the nodes' answers once the VMs of a plan run."""
    answers = empty_nodes()
    present = {name: vm for name, vm in plan["vms"].items() if vm["state"] == "present"}
    for number, (name, vm) in enumerate(present.items()):
        own = domain(name, memory=parse_size(vm["memory"]), vcpus=vm["vcpus"], transient=vm["ha"])
        answers[vm["node"] or f"node{1 + number % 3}"]["node"]["domains"].append(own)
    answers["node1"]["node"] |= {
        "images": {f"vms/{name}.{image}": GIB for name in present for image in ("disk0", "seed")},
        "seed_addresses": {f"vms/{name}.seed": one for name, one in plan["leases"]["vms"].items()},
    }
    return answers


def planned(given, vms, answers):
    """Return a plan, and what it says about some VMs and about the nodes."""
    planner = Planner(given, vms, Loader(), check=False)
    plan = planner.plan(copy.deepcopy(answers))
    planner.close()
    found = {"problems": planner.problems.sentences()}
    if plan:
        lists = ("disks", "seeds", "ha_vms", "moves", "clones", "restores", "disks_absent", "seeds_absent")
        entries = {part: plan[part] for part in lists} | plan["domains"]
        found |= {part: [one for one in own if one["name"].partition(".")[0] in vms] for part, own in entries.items()}
        found |= {part: [plan[part].get(vm) for vm in vms] for part in ("vms", "hardware")}
        found |= {part: plan[part] for part in ("ha", "nodes", "ssh_keys", "speaker")}
        found |= {"leases": (plan["leases"] or {}).get("vms"), "warnings": planner.problems.warnings()}
    return plan, found


def connect(inventory):
    """Add the source with which the manager logs in. This process finds plugins only by their short names."""
    inventory.settings.connection = inventory.settings.home / "connection.yml"
    template = Template((ROOT / "roles/manager/templates/connection.yml.j2").read_text())
    inventory.settings.connection.write_text(template.render(ansible_managed="").replace("ansible.builtin.", ""))


def compare(bring, seed, changes):
    """Make random changes in both ways, and return how often an excerpt was enough."""
    random, seen = Random(seed), Counter()
    inventory = bring(mixed(random, in_folder=seed % 2))
    assert inventory.declared().findings == []
    connect(inventory)
    answers = established(planned(sources(inventory.settings, inventory.tree(inventory.head())), [], empty_nodes())[0])
    for number in range(changes):
        base, edits = inventory.head(), some_edits(random, sorted(inventory.declared().vms), number)
        (draft, quick), (whole_draft, whole) = outcome(inventory, edits), without_outline(inventory, edits)
        assert quick == whole, edits
        if not draft or draft.problems or not draft.files:
            seen["refused"] += 1
            continue
        if draft.after.outline and whole_draft.after.outline:
            assert draft.after.outline.vms == whole_draft.after.outline.vms
        seen["read"] += draft.after.nodes is draft.before.nodes
        commit, vms = inventory.write(draft, "", OPS1), [edit.host for edit in edits]
        plan, wanted = planned(sources(inventory.settings, inventory.tree(commit)), vms, answers)
        if excerpt := inventory.excerpt(commit, vms):
            part, found = planned(excerpt, vms, answers)
            assert found == wanted, edits
            seen["planned"] += bool(part) and len(part["vms"]) < len(plan["vms"])
        seen["no room"] += plan is None
        if plan:
            inventory.advance(commit, base, "test", OPS1)
            answers = random.choice([answers, established(plan)])
    return seen


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(2))
def test_an_excerpt_gives_what_the_whole_inventory_gives(bring, seed):
    seen = compare(bring, seed, 15)
    assert min(seen["read"], seen["planned"]) > 3, seen
    assert seen["refused"], seen


@pytest.mark.parametrize(
    "settings",
    [
        {"ansible_host": "192.0.2.205", "vm_nics": [{"network": "lan", "address": "192.0.2.99"}]},
        {"vm_nics": [{"network": "lan", "gateway": "192.0.2.205"}]},
        {"ansible_host": "192.0.2.205"},
    ],
)
def test_an_address_that_a_distant_vm_has_from_a_pool_is_taken(bring, settings):
    inventory, answers = bring({"hosts": plain(2) + "    leased:\n    last:\n"}), empty_nodes()
    answers["node1"]["node"]["seed_addresses"] = {"vms/leased.seed": {"lan": "192.0.2.205"}}
    commit = inventory.write(inventory.draft([Edit(host="vm0", settings=settings)]), "", OPS1)
    excerpt = inventory.excerpt(commit, ["vm0"])
    assert "leased" not in excerpt.files["hosts"]
    (problem,) = planned(excerpt, ["vm0"], answers)[1]["problems"]
    assert "leased" in problem
    assert "192.0.2.205" in problem


def test_the_logins_of_nodes_are_only_read_for_a_message(bring):
    inventory, answers = bring({"hosts": plain(4)}), empty_nodes()
    connect(inventory)
    planner = Planner(inventory.excerpt(inventory.head(), ["vm0"]), ["vm0"], Loader(), check=True)
    assert planner.inventory.vms.keys() == {"vm0", "vm3"}
    assert (planner.inventory.nodes["node1"].user, planner.inventory.vms["vm0"].get("vm_wait")) == (None, 0)
    assert planner.plan(answers | {"node2": {"unreachable": True, "msg": "Permission denied (publickey)."}}) is None
    assert "root" in planner.problems.sentences()[0]
    assert len(planner.inventory.vms) == 4
    planner.close()
    assert not list(inventory.settings.home.glob("inventory/plan-*"))


def calls_of(work):
    """Return how many functions of Python some work calls."""
    count = 0

    def note(_frame, event, _argument):
        nonlocal count
        count += event == "call"

    sys.setprofile(note)
    try:
        work()
    finally:
        sys.setprofile(None)
    return count


def test_more_vms_add_few_calls_to_a_change(bring, monkeypatch):
    """Reading a VM takes thousands of calls. Another VM is only counted, for the nodes' room and the pools."""
    inventory, answers, calls, asked = bring({"hosts": plain(10)}), empty_nodes(), {}, []
    for answer in answers.values():
        answer["node"] |= {"memory": 512 * GIB, "cpus": 128}
    read = inventory.reader.read
    monkeypatch.setattr(inventory.reader, "read", lambda *question: asked.append(read(*question)) or asked[-1])

    def change(base, memory):
        draft = inventory.draft([Edit(host="vm7", settings={"vm_memory": memory})], base)
        commit = inventory.write(draft, "", OPS1)
        assert f"+    vm7: {{ansible_host: 192.0.2.37, vm_memory: {memory}}}" in inventory.diff(base, commit)
        assert planned(inventory.excerpt(commit, ["vm7"]), ["vm7"], answers)[1]["vms"][0]["memory"] == memory

    for count in (20, 120):
        base = inventory.write(inventory.draft_files([], {"hosts": plain(count)}), "more VMs", OPS1)
        change(base, "2GiB")
        calls[count] = calls_of(lambda base=base: change(base, "3GiB"))
        assert len(asked[-1]["groups"]["vms"]) == 2
    assert calls[120] - calls[20] < 100 * 250


def test_a_proposal_keeps_no_copy_of_the_inventory(bring):
    inventory = bring({"hosts": plain(8)})
    before = inventory.declared()
    folders = set(inventory.tree(before.commit).parent.iterdir())
    for edit in (Edit(host="vm3", settings={"vm_vcpus": 2}), Edit(host="vm3", settings={"vm_power": "stopped"})):
        commit = inventory.write(inventory.draft([edit]), "", OPS1)
        planned(inventory.excerpt(commit, ["vm3"]), ["vm3"], empty_nodes())
        after = inventory.declared(commit)
        assert [name for name, vm in after.vms.items() if vm is not before.vms[name]] == ["vm3"]
        texts = {id(part.text) for part in before.outline.cuts["hosts"].parts}
        assert [
            part.host for part in after.outline.cuts["hosts"].parts if part.host and id(part.text) not in texts
        ] == ["vm3"]
    assert set(inventory.tree(before.commit).parent.iterdir()) == folders
    after = inventory.draft([Edit(host="node1", settings={"libvirt_reserved_memory": "3GiB"})]).after
    assert all(vm is before.vms[name] for name, vm in after.vms.items())


@pytest.mark.parametrize(
    "files",
    [
        {"host_vars/vm1.yml": "vm_vcpus: \"{{ hostvars['vm2'].vm_vcpus }}\"\n"},
        {"host_vars/vm1.yml": "vm_vcpus: \"{{ 2 if 'new' in groups.vms else 1 }}\"\n"},
        {"host_vars/vm1.yml": "vm_vcpus: \"{{ 2 if 'new' in query('inventory_hostnames', 'vms') else 1 }}\"\n"},
    ],
    ids=["hostvars", "groups", "lookup"],
)
def test_a_template_that_looks_at_other_hosts_needs_all_of_them(bring, files):
    inventory = bring({"hosts": plain(6)} | files)
    draft = inventory.draft([Edit(host="vm2", settings={"vm_vcpus": 2}), Edit(host="new", new=True)])
    assert inventory.excerpt(inventory.head(), ["vm2"]) is None
    assert (draft.before.vms["vm1"]["vm_vcpus"], draft.after.vms["vm1"]["vm_vcpus"]) == (1, 2)


@pytest.mark.parametrize(
    "text",
    [
        "[vms]\nweb1\n",
        "plugin: constructed\n",
        "$ANSIBLE_VAULT;1.1;AES256\n3132\n",
        "\ufeffvms:\n  hosts:\n    web1:\n",
        "vms:\n  hosts: &all\n    web1:\nother:\n  hosts: *all\n",
        "all:\n  vars: &more {hosts: {web1: }}\nvms:\n  <<: *more\n",
        "vms:\n  hosts: web1\n",
        "vms:\n  hosts:\n    web1:\n# left out of this excerpt: 0\n",
    ],
)
def test_only_a_plain_list_of_hosts_is_cut(text):
    assert cut(text) is None


@pytest.mark.parametrize("end", ["\n", "\r\n"])
def test_an_excerpt_keeps_the_numbers_of_its_lines(end):
    text = "vms:\n  hosts:\n    a:\n      b: 1\n    c: # d\n    e: {f: 1,\n  g: 2}\n\n    h:".replace("\n", end)
    short = cut(text).excerpt(lambda part: part.host != "c")
    assert yaml.safe_load(short.text) == {"vms": {"hosts": {"c": None}}}
    assert short.text.splitlines()[4] == "    c: # d"
    assert str(short.restore(short.text.replace("c: #", "c: {} #"))) == text.replace("c: #", "c: {} #")
    assert short.restore(f"vms:{end}  hosts:{end}    c:{end}") is None


def test_a_diff_hides_a_secret_that_only_a_distant_vm_calls_so(bring):
    text = (
        plain(12)
        .replace("    vm_vcpus: 1\n", "")
        .replace("  hosts:\n    vm0", "    word: &w hunter5\n  hosts:\n    vm0")
    )
    inventory = bring({"hosts": text + "    last: {password: *w}\n"})
    diff = inventory.preview([Edit(host="vm0", settings={"vm_vcpus": 4})])[0]
    assert "word:" in diff
    assert "hunter5" not in diff


def test_an_excerpt_has_an_image_that_came_after_its_checkout(bring):
    inventory = bring({"hosts": plain(4)})
    commit = inventory.write(inventory.draft([Edit(host="vm0", settings={"vm_vcpus": 4})]), "", OPS1)
    (inventory.settings.home / "files/late.raw").write_text("late")
    assert Path(inventory.excerpt(commit, ["vm0"]).tree, "late.raw").read_text() == "late"


def test_new_interfaces_of_the_manager_need_the_playbook_for_the_firewall(bring):
    declared = bring({"hosts": plain(2) + "manager:\n  hosts: {vm0: {}}\n"}).declared()
    edited = Edited(declared.commit, ["vm_nics"])
    assert [scope_of([vm], edited, declared, declared) is None for vm in ("vm0", "vm1")] == [True, False]
