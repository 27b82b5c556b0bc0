"""What a cluster allows those who come through another manager, and the commands that give and end that trust."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from cairn.errors import Forbidden, Missing, Refused, Unavailable
from cairn.models import ClusterAddress, Edit, Reach, Role, Trust
from cairn.server.people.person import People, Person
from cairn.server.people.visit import Visit
from websockets.exceptions import ConnectionClosedError

from ..demo.manager import TOKEN, USERS
from ..demo.served import Served, await_reach
from .conftest import Browse, Run


def token(served: Served, name: str) -> str:
    return served.parts.users.start(served.parts.users.person(name), "test")


@pytest.fixture
def trust(east: Served, west: Served) -> Iterator[Callable[..., None]]:
    """Return a function that changes west's trust for one test."""
    with west.client() as there:
        (before,) = there.trusts()
        yield lambda **limits: there.give_trust(before.model_copy(update=limits))
        there.give_trust(before)
    await_reach(east, "west", Reach.ANSWERS)


def test_the_rights_are_those_of_the_other_cluster(east: Served, browse: Browse) -> None:
    others = [
        Person(name="audit1", role=Role.CHANGE),
        Person(name="new1", role=Role.CHANGE),
        Person(name="new2", vms=[]),
    ]
    east.parts.settings.users.write_text(People(users=[*USERS[:2], USERS[3], *others]).model_dump_json())
    with east.client(token(east, "audit1"), "west") as viewer, pytest.raises(Forbidden, match="yours is 'look'"):
        viewer.propose(Edit(host="web1", settings={"vm_vcpus": 3}))
    with east.client(token(east, "new1"), "west") as stranger, pytest.raises(Forbidden, match="no user new1 who may"):
        stranger.vms()
    pages = [browse(name).get(path).text for name in ("new1", "new2") for path in ("/clusters", "/clusters/vms")]
    assert ["let you in" in page for page in pages] == [True, False, False, False]
    assert not [page for page in pages if "shipping1" in page]
    assert "west" not in pages[2] + pages[3]
    with east.client(token(east, "new2"), "west") as tenant, pytest.raises(Missing, match="no cluster west"):
        tenant.vms()


def test_a_trust_and_a_token_limit_the_role_and_the_users(east: Served, trust: Callable[..., None]) -> None:
    with (
        east.client(token(east, "ops1")) as home,
        east.client(home.create_token("ci", role=Role.LOOK), "west") as limited,
    ):
        assert limited.me().role == Role.LOOK
    trust(role=Role.OPERATE, users=["ops1"])
    with east.client(cluster="west") as other, east.client(token(east, "ops2"), "west") as left_out:
        assert (other.me().name, other.me().role) == ("ops1 via east", Role.OPERATE)
        with pytest.raises(Forbidden, match="no user ops2 who may come from east"):
            left_out.me()


def test_a_manager_only_hears_what_its_users_may_see(east: Served, west: Served, trust: Callable[..., None]) -> None:
    trust(users=["shop1"])
    with west.client(Visit(secret=east.parts.peers.all["west"].secret).token()) as manager:
        (sight,) = manager.http.get("peer").json()["sights"]
    assert (sight["users"], [vm["name"] for vm in sight["vms"]]) == ({"shop1": False}, ["web1", "web2"])
    strangers = {Visit(secret="guessed").token(): 403, Visit().token(): 403, TOKEN: 401, "visit.%": 401, "": 401}
    for wrong, status in strangers.items():
        with west.client(wrong) as other:
            assert other.http.get("peer").status_code == other.http.delete("peer").status_code == status


def test_a_second_factor_is_not_bypassed(east: Served, west: Served, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(west.parts.users.factors, "has", "ops1".__eq__)
    with east.client() as home, east.client(cluster="west") as other:
        with pytest.raises(Forbidden, match="set one up in east, too"):
            other.vms()
        assert wait(lambda: not home.search("shipping1"), 60, pause=0.05)
        monkeypatch.setattr(east.parts.users.factors, "has", "ops1".__eq__)
        assert len(other.vms()) == 14
        assert wait(lambda: len(home.search("west")) == 14, 60, pause=0.05)


@pytest.mark.parametrize(
    ("method", "path"),
    [
        ("POST", "tokens"),
        ("POST", "users/me/password"),
        ("POST", "users/me/factor"),
        ("POST", "trusts"),
        ("PUT", "clusters/north"),
        ("GET", "peer"),
        ("DELETE", "peer"),
        ("POST", "login"),
        ("GET", "../../clusters/north/api/v1/vms"),
        ("DELETE", "accounts/ops1/factor"),
    ],
)
def test_a_visitor_gets_no_further_login_and_no_further_cluster(east: Served, method: str, path: str) -> None:
    with east.client(cluster="west") as other:
        assert other.http.request(method, other.http.base_url.join(path), json={}).status_code == 403


def test_taking_trust_back_ends_all_at_once(east: Served, west: Served, trust: Callable[..., None]) -> None:
    with east.client() as home, east.client(cluster="west") as other, west.client() as there:
        with other.shell("node1") as shell:
            shell.recv()
            there.take_trust_back("east")
            with pytest.raises(ConnectionClosedError, match="4401"):
                shell.recv()
        assert west.parts.users.named("ops1 via east") is None  # So no run that waits will start.
        await_reach(east, "west", Reach.REFUSES)
        assert (home.clusters()[1].summary, home.search("shipping1")) == (None, [])
        with pytest.raises(Unavailable, match="doesn't trust this manager"):
            other.vms()
        change = there.changes()[0]
        assert (change.title, change.state) == ("Cluster east: not trusted any more", "applied")


def test_bad_input_changes_nothing(east: Served, west: Served, cairn: Run) -> None:
    before = east.parts.inventory.head(), west.parts.inventory.head()
    right = ["--as", "south", "--fingerprint", west.fingerprint]
    for words, typed, sentence in (
        (["../x", west.url, *right], "", "can't be the name of a cluster"),
        (["north", "http://127.0.0.1", *right], "", "is not the address of a manager"),
        (["north", west.url, *right[:3], east.fingerprint], "", "has another fingerprint"),
        (["north", west.url, *right], "\nwrong\n", "Name or password is wrong"),
        (["north", west.url, *right], "ops2\ncairn\n", "north: ops2 does not have the role 'change'"),
        (["south", west.url, *right], "\ncairn\n", "Two clusters would be called south"),
        (["east", west.url, *right], "\ncairn\n", "Two clusters would be called east"),
        (["west", west.url.replace("127.0.0.1", "localhost"), *right], "n\n", f"west is at {west.url}. Replace that?"),
        (["north", west.url, "--as", "east", *right[2:]], "\ncairn\nn\n", "Replace north's trust in east?"),
    ):
        code, said = cairn("cluster", "add", *words, typed=typed)
        assert code in (3, 5)
        assert sentence in said
    with east.client() as home, pytest.raises(Refused, match="another certificate than the one that is pinned"):
        home.add_cluster("north", ClusterAddress(url=west.url, fingerprint=east.fingerprint))
    with west.client() as there, pytest.raises(Refused, match="no user ops9"):
        there.give_trust(Trust(name="south", hash="0" * 64, users=["ops9"]))
    assert (east.parts.inventory.head(), west.parts.inventory.head()) == before


def test_one_command_gives_trust_and_one_takes_it_back(east: Served, start: Callable[..., Served], cairn: Run) -> None:
    north = start()
    add = [
        "cluster",
        "add",
        "north",
        north.url,
        "--as",
        "east",
        "--fingerprint",
        north.fingerprint,
        "--role",
        "operate",
    ]
    code, said = cairn(*add)
    assert (code, said.splitlines()[3].split()[:5]) == (0, ["north", "answers", "13", "of", "14"])
    assert north.parts.users.logins("ops1") == {}
    first = east.parts.peers.all["north"].secret
    assert cairn(*add[:-2], typed="\ncairn\ny\n")[0] == 0
    secret = east.parts.peers.all["north"].secret
    assert first != secret != east.parts.peers.all["west"].secret
    assert not [one for one in (east, north) if secret in one.parts.inventory.git.text("log", "-p", "main")]
    assert json.loads(cairn("--cluster", "north", "run", "snapshot", "--vms", "web1", "--json", "--no-wait")[1])[
        "author"
    ] == ("ops1 via east")
    assert "shipping1" in cairn("--cluster=west", "vm", "list")[1]
    assert cairn("cluster", "vms", "shipping")[1].split()[6:9] == ["shipping1", "west", "running"]
    assert cairn("cluster", "remove", "north", "--yes") == (0, "")
    with north.client() as there:
        assert (there.trusts(), there.changes()[0].author) == ([], "ops1 via east")
    assert [file.name for file in (east.parts.settings.home / "clusters").iterdir()] == ["west"]
    assert cairn("--cluster", "north", "status")[0] == 3


def test_a_cluster_limits_and_ends_a_trust_by_itself(east: Served, cairn: Run) -> None:
    with east.client() as home:
        home.give_trust(Trust(name="south", hash="0" * 64, role=Role.CHANGE))
        assert cairn("cluster", "limit", "south", "--user", "ops2")[0] == 0
        assert cairn("cluster", "limit", "south", "--role", "operate")[1].split()[-3:] == ["south", "operate", "ops2"]
        assert cairn("cluster", "limit", "south", "--user", "all")[1].split()[-2:] == ["south", "operate"]
        assert (cairn("cluster", "distrust", "south"), home.trusts()) == ((0, ""), [])
    assert cairn("cluster", "distrust", "south") == (3, "manager_trusts has no cluster south.\n")


def test_wrong_names_are_refused(east: Served, cairn: Run) -> None:
    for words, sentence in (
        (["distrust", ""], "'' can't be the name of a cluster"),
        (["remove", "west?", "--yes"], "'west?' can't be the name of a cluster"),
        (["add", "north", east.url, "--as", "east"], "the manager to which you are logged in"),
        (["move", "x" * 201, "--to", "west"], "can't be the name of a VM"),
        (["move", "web1", "--to", "west", "--pool", "a", "--pool", "b"], "give one new name"),
        (["move", "web1", "--to", "west", "--network", "lan="], "give one new name"),
    ):
        code, said = cairn("cluster", *words)
        assert (code, sentence in said) == (3, True), said
