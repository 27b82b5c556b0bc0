"""Who gets a root shell on a node, how it ends, and what the history records."""

from __future__ import annotations

import os
import pty
import subprocess
import termios

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from cairn.client import Cairn
from cairn.models import NodeState, Program, Role
from cairn.server.shells import Shells
from starlette.testclient import TestClient, WebSocketDenialResponse

from ..demo.manager import TOKEN
from .test_access import log_in, page_token, redeclare
from .test_cli import read_to

SHELL, PROMPT = "wss://cairn/api/v1/nodes/node1/shell", b"root@node1:~# "


def refusal(client, address=SHELL, **headers):
    with pytest.raises(WebSocketDenialResponse) as denial, client.websocket_connect(address, headers=headers):
        pass
    return denial.value.status_code, denial.value.json()["problems"][0]["text"]


def browser(visit):
    """Return a visitor who has logged in, and what their browser sends with a WebSocket."""
    client = visit()
    log_in(client)
    return client, {"Cookie": f"__Host-cairn={client.cookies['__Host-cairn']}", "Origin": "https://cairn"}


@pytest.mark.parametrize("user", ["ops2", "audit1", "shop1"])
def test_only_an_administrator_gets_a_shell(visit, manager, user):
    client = visit(user)
    assert (refusal(client)[0], client.get("/nodes/node1/shell").status_code) == (403, 403)
    assert "/nodes/node1/shell" not in client.get("/nodes/node1").text
    assert manager.shells.all == []


def test_a_refused_handshake_gets_one_answer(visit):
    app, sent = visit().app, []

    async def recorded(scope, receive, send):
        async def record(message):
            sent.append(message["type"])
            await send(message)

        await app(scope, receive, record)

    assert refusal(TestClient(recorded), Origin="https://cairn")[0] == 401
    assert sent == ["websocket.http.response.start", "websocket.http.response.body"]


def test_no_lower_token_and_no_other_site_gets_one(visit, manager):
    token = manager.users.start(manager.users.person("ops1"), Program(role=Role.OPERATE))
    assert refusal(visit(), Authorization=f"Bearer {token}")[0] == 403
    assert refusal(visit(), Origin="https://cairn")[0] == 401
    client, headers = browser(visit)
    for origin in ("https://evil.example", "https://cairn:3000", "null"):
        assert refusal(client, **headers | {"Origin": origin})[0] == 403
    assert refusal(client, Cookie=headers["Cookie"])[0] == 403
    assert refusal(visit("ops1"), SHELL.replace("node1", "web1")) == (404, "There is no node web1.")
    assert manager.shells.all == []


def test_shells_can_be_switched_off(visit, manager):
    client = visit("ops1")
    assert "/nodes/node1/shell" in client.get("/nodes/node1").text
    manager.settings.shell = False
    assert "/nodes/node1/shell" not in client.get("/nodes/node1").text
    assert "manager_shell" in refusal(client)[1]
    assert "manager_shell" in client.get("/nodes/node1/shell").text


def test_the_history_has_who_and_where_but_no_keys(visit, manager):
    viewer, tenant = visit("audit1"), visit("shop1")
    with visit("ops1").websocket_connect(SHELL) as shell:
        assert shell.receive_bytes() == PROMPT
        shell.send_bytes(b"hunter2\r")
        [one] = viewer.get("/api/v1/shells").json()
        assert (one["author"], one["node"], one["closed"]) == ("ops1", "node1", None)
        assert "It is still open." in viewer.get(f"/history/{one['id']}").text
        assert Shells(manager.settings).all[0].ending == "The manager has stopped."
        shell.close()
        assert wait(lambda: Shells(manager.settings).all[0].closed, 30, pause=0.02)
    assert "The page or the program was closed." in viewer.get(f"/history/{one['id']}").text
    assert "hunter2" not in "".join(one.read_text() for one in manager.settings.home.glob("audit/*.jsonl"))
    for query in ("", "who=ops1", "text=node1", "result=Shells on nodes"):
        assert "node1: root shell" in viewer.get(f"/history?{query}").text
    for query in ("who=ops2", "text=node3", "result=Not done", "result=Failures of nodes"):
        assert "node1: root shell" not in viewer.get(f"/history?{query}").text
    assert "root shell" not in tenant.get("/history").text
    assert [tenant.get(path).status_code for path in ("/api/v1/shells", f"/history/{one['id']}")] == [403, 404]


@pytest.mark.parametrize(
    ("event", "code", "reason"),
    [
        ("logout", 4401, "The login has ended."),
        ("role", 4401, "The login has ended."),
        ("switch", 4403, "The user has lost the right to it."),
    ],
)
def test_a_shell_ends_with_the_right_to_it(visit, manager, event, code, reason):
    client, headers = browser(visit)
    with client.websocket_connect(SHELL, headers=headers) as shell:
        assert shell.receive_bytes() == PROMPT
        if event == "logout":
            client.post("/logout", headers=page_token(client))
        elif event == "role":
            redeclare(manager, "ops1", role=Role.OPERATE)
        else:
            manager.settings.shell = False
        assert shell.receive() == {"type": "websocket.close", "code": code, "reason": reason}
    assert manager.shells.all[0].ending == reason


@pytest.mark.parametrize("text", ["hunter2", '{"columns": 0, "rows": 24}', '{"columns": 80, "rows": 70000}'])
def test_a_text_that_is_no_size(visit, manager, text):
    with visit("ops1").websocket_connect(SHELL) as shell:
        assert shell.receive_bytes() == PROMPT
        shell.send_text(text)
        assert shell.receive()["reason"].startswith("Send keys as binary messages.")
    assert text not in manager.shells.all[0].ending


def test_programs_and_pages_hear_that_a_node_does_not_answer(visit, manager):
    next(node for node in manager.cluster.now.nodes if node.name == "node1").state = NodeState.LOST
    status, sentence = refusal(visit("ops1"))
    assert (status, sentence.startswith("node1 does not answer")) == (503, True)
    client, headers = browser(visit)
    with client.websocket_connect(SHELL, headers=headers) as shell:
        assert shell.receive()["reason"] == sentence


def test_no_shell_without_a_record(visit, manager):
    (manager.settings.home / "audit").rename(manager.settings.home / "aside")
    (manager.settings.home / "audit").touch()
    assert "can't record the shell" in refusal(visit("ops1"))[1]


def test_a_damaged_record_is_kept_and_named(manager, caplog):
    (manager.settings.home / "shells.json").write_text("[{")
    Shells(manager.settings).opened("node1", "ops1")
    assert (manager.settings.home / "shells.damaged").read_text() == "[{"
    assert "shells.json is damaged" in caplog.text


@pytest.mark.parametrize(("end", "status"), [(b"exit\r", 0), (b"\x1d", 0), (b"", 5)])
def test_the_command(server, end, status):
    with Cairn(server.url, TOKEN, server.authority.read_text()) as client:
        token = client.login("ops1", "cairn", "test")
        ours, theirs = pty.openpty()
        words, environment = ["cairn", "node", "shell", "node1"], os.environ | server.environment
        with subprocess.Popen(words, env=environment | {"CAIRN_TOKEN": token}, stdin=theirs, stdout=theirs) as process:
            os.close(theirs)
            read_to(ours, PROMPT)
            for size in ((30, 100), (43, 132)):
                termios.tcsetwinsize(ours, size)
                os.write(ours, b"stty size\r")
                read_to(ours, b"%d %d" % size)
            os.write(ours, end)
            if not end:
                with Cairn(server.url, token, server.authority.read_text()) as own:
                    own.revoke(next(one.id for one in own.tokens() if one.this))
            assert process.wait(60) == status
        os.close(ours)
        assert wait(lambda: client.shells()[0].closed, 30, pause=0.05)
