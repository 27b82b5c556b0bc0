"""A machine's share of a bug report is bounded, names what it lacks, and has none of the machine's secrets."""

from __future__ import annotations

import fnmatch
import os
import random
import shlex

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.verbs.support import sources
from ansible_collections.cairn.hci.plugins.module_utils.verbs.support.collect import CUT, Collector, Share, ending
from ansible_collections.cairn.hci.plugins.module_utils.verbs.support.sources import Part


@pytest.fixture
def program(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")

    def install(name, script):
        (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / name).chmod(0o700)

    return install


def taken(size=1000, seconds=30, **part):
    collector = Collector(hours=2, size=size, seconds=seconds)
    collector.take(Part("part", **{"marker": "/"} | part))
    return collector.share


def test_a_part_that_is_not_there_is_not_asked():
    assert taken(marker="/no/such/*", commands=("false",)) == Share(absent=["part"])


def test_a_failed_command_is_named_and_the_others_run(program):
    program("sick", "echo half; echo no quorum >&2; exit 2")
    share = taken(commands=("sick -s", "no-such-tool", "echo fine"))
    assert share.gaps == ["'sick -s': no quorum", "'no-such-tool': it is not installed"]
    assert share.files["part/sick.txt"] == "$ sick -s\nhalf\nno quorum\n"
    assert share.files["part/echo-fine.txt"] == "$ echo fine\nfine\n"


def test_a_service_that_hangs_is_asked_once(program):
    program("ceph", "exec tail -f /dev/null")
    share = taken(seconds=0.1, commands=("ceph status", "ceph df", "ceph versions"), one_service=True)
    assert share.gaps == ["'ceph status' and 2 more: no answer within 0.1 s"]


def test_a_journal_has_its_newest_entries_in_order(program, tmp_path):
    program("journalctl", f"echo \"$@\" > {tmp_path}/words; printf '3 c\\n  more\\n2 b\\n1 {'a' * 200}\\n'")
    assert taken(size=128, journal=("--unit=x",)).files == {"part/journal.txt": f"{CUT}2 b\n3 c\n  more\n"}
    assert "--since=-2h --lines=2 --reverse --unit=x" in (tmp_path / "words").read_text()


def test_only_recent_logs_are_taken_and_no_console(tmp_path):
    for name in ("old", "web-console", *range(11)):
        (tmp_path / f"{name}.log").write_text("first\nlast\n")
    os.utime(tmp_path / "old.log", (0, 0))
    os.mkfifo(tmp_path / "pipe.log")
    share = taken(size=8, logs=(f"{tmp_path}/*.log",))
    assert list(share.files.values()) == [f"{CUT}last\n"] * 10
    assert share.gaps == [f"{tmp_path}/*.log: only the newest 10 of 11 are taken"]


def test_a_log_is_only_cut_between_lines():
    chance = random.Random(63)
    for _case in range(300):
        lines = [f"<{'x' * chance.randrange(20)}>\n" for _line in range(chance.randrange(9))]
        size = chance.randrange(1, 80)
        endings = ["".join(lines[start:]) for start in range(len(lines) + 1)]
        wanted = next(text for text in endings if len(text) <= size)
        assert ending(endings[0].encode(), size) == CUT * (wanted != endings[0]) + wanted


def test_the_secrets_of_a_machine_do_not_leave_it(run_module, program, tmp_path, monkeypatch):
    secrets = {
        "SECRET_FILES": ("Whole-file", "Whole-file\n"),
        "SECRET_SCRIPTS": ("it's the BMC", f"#!/bin/sh\nprintf '%s\\n' {shlex.quote('''it's the BMC''')}\n"),
        "WITH_SECRETS": ("Of&the-CIB", '<nvpair name="passwd" value="Of&amp;the-CIB"/>'),
    }
    for kind, (_secret, text) in secrets.items():
        (tmp_path / kind).write_text(text)
        monkeypatch.setattr(sources, kind, (str(tmp_path / kind),))
    program("talk", f"echo {shlex.quote(', '.join(secret for secret, _text in secrets.values()))} >&2; exit 1")
    monkeypatch.setattr(sources, "PARTS", (Part("part", "/", commands=("talk",)),))
    result = run_module("support_info")
    share = Share.unpacked(result["share"])
    assert not result["changed"]
    assert share.files == {"part/talk.txt": "$ talk\n[hidden], [hidden], [hidden]\n"}
    assert share.gaps[0] == "'talk': [hidden], [hidden], [hidden]"


def test_no_file_with_secrets_is_listed_but_the_cib():
    listed = [pattern for part in sources.PARTS for pattern in (*part.files, *part.logs)]
    secret = (*sources.SECRET_FILES, *sources.SECRET_SCRIPTS, *sources.WITH_SECRETS)
    both = [one for one in listed for other in secret if fnmatch.fnmatch(one, other) or fnmatch.fnmatch(other, one)]
    assert both == ["/var/lib/pacemaker/cib/cib.xml"]


def test_each_command_has_a_file_of_its_own(monkeypatch):
    monkeypatch.setenv("PATH", "/no/such/folder")
    for part in sources.PARTS:
        assert len(taken(commands=part.commands).files) == len(part.commands), part.name
