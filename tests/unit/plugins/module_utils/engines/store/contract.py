"""What every store must do. To run it, derive a class `TestKIND` from `Contract`, with a fixture `connect`.

That returns a new connection at each call. The store may be in use: the tests only touch names of their own.
"""

from __future__ import annotations

import random
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, contextmanager, suppress

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import (
    NO_REVISION,
    Connection,
    Outdated,
    Store,
    Taken,
)

Connect = Callable[[], Connection]
HOME = "vms"
MIB = 1 << 20


@contextmanager
def opened(connect: Connect) -> Iterator[Store]:
    with connect() as connection, connection.store(HOME) as store:
        yield store


def at_once(connect: Connect, count: int, work: Callable[[Store, int], object]) -> list[object]:
    """Do work as several processes would."""

    def one(number: int) -> object:
        with opened(connect) as store:
            return work(store, number)

    with ThreadPoolExecutor(count) as pool:
        return list(pool.map(one, range(count)))


def refused(lock: AbstractContextManager[None]) -> bool:
    with suppress(Taken), lock:
        return False
    return True


class Contract:
    @pytest.fixture
    def store(self, connect: Connect) -> Iterator[Store]:
        with opened(connect) as store:
            yield store

    @pytest.fixture
    def name(self, store: Store) -> Iterator[str]:
        """The name of a table, blob or lock that doesn't exist."""
        name = f"contract.{uuid.uuid4().hex}"
        yield name
        store.drop(name)
        store.forget_locks([name])

    def test_a_table_that_does_not_exist_is_empty(self, store: Store, name: str) -> None:
        assert (store.entries(name), store.get(name, ["a"]), store.revision(name)) == ({}, {}, NO_REVISION)
        assert store.read_blob(name) is None
        store.drop(name)

    def test_another_connection_reads_what_was_written(self, connect: Connect, store: Store, name: str) -> None:
        store.put(name, {"a": "1", "a/b": "", "aä": "€\n", "b": "3", "c": "4"})
        store.put(name, {"b": "5"}, ["c", "never there"])
        with opened(connect) as other:
            assert other.entries(name) == {"a": "1", "a/b": "", "aä": "€\n", "b": "5"}
            assert other.entries(name, "a").keys() == {"a", "a/b", "aä"}
            assert other.get(name, ["a", "c"]) == {"a": "1"}

    def test_a_key_that_is_both_written_and_removed_is_gone(self, store: Store, name: str) -> None:
        store.put(name, {"a": "1", "b": "2"}, ["a", "a"])
        assert store.entries(name) == {"b": "2"}

    def test_tables_with_similar_names_are_apart(self, store: Store, name: str) -> None:
        others = [f"{name}x", f"{name}/records", f"{name}/records/a"]
        for table in (name, *others):
            store.put(table, {"a": table})
        assert store.entries(name) == {"a": name}
        store.drop(name)
        assert (store.entries(name), store.revision(name)) == ({}, NO_REVISION)
        for table in others:
            assert store.entries(table) == {"a": table}
            store.drop(table)

    def test_all_vms_are_written_and_read_in_one_call(self, store: Store, name: str) -> None:
        records = {f"vm{number}": f"{number:5000}" for number in range(1500)}
        store.put(name, records)
        assert store.entries(name) == records
        for count in (999, 1200):
            keys = list(records)[:count]
            assert store.get(name, keys) == {key: records[key] for key in keys}

    def test_each_write_changes_the_revision_of_its_table(self, store: Store, name: str) -> None:
        seen = [store.revision(name)]
        for records, remove in (({"a": "1"}, []), ({"a": "1"}, []), ({}, ["a"])):
            store.put(name, records, remove)
            seen.append(store.revision(name))
        assert len(set(seen)) == len(seen)
        store.put(f"{name}x", {"a": "1"})
        store.drop(f"{name}x")
        assert store.revision(name) == seen[-1]

    def test_a_write_to_an_earlier_revision_changes_nothing(self, store: Store, name: str) -> None:
        store.put(name, {"a": "1"}, if_revision=NO_REVISION)
        first = store.revision(name)
        store.put(name, {"a": "2"}, if_revision=first)
        for outdated in (NO_REVISION, first):
            with pytest.raises(Outdated):
                store.put(name, {"b": "3"}, ["a"], if_revision=outdated)
        assert store.entries(name) == {"a": "2"}
        last = store.revision(name)
        store.drop(name)
        with pytest.raises(Outdated):
            store.put(name, {"a": "4"}, if_revision=last)

    def test_no_conditional_write_is_lost(self, connect: Connect, store: Store, name: str) -> None:
        def count_to_five(own: Store, _number: int) -> None:
            done = 0
            while done < 5:
                revision, value = own.revision(name), int(own.entries(name).get("n", 0))
                with suppress(Outdated):
                    own.put(name, {"n": str(value + 1)}, if_revision=revision)
                    done += 1

        at_once(connect, 4, count_to_five)
        assert store.entries(name) == {"n": "20"}

    def test_plain_writes_never_refuse_each_other(self, connect: Connect, store: Store, name: str) -> None:
        at_once(connect, 8, lambda own, number: own.put(name, {str(number): "x"}))
        assert len(store.entries(name)) == 8

    def test_a_blob_is_replaced_as_a_whole(self, store: Store, name: str) -> None:
        for content in (random.Random(1).randbytes(5 * MIB + 1), b"short", b""):
            store.write_blob(name, content)
            assert store.read_blob(name) == content
        store.drop(name)
        assert store.read_blob(name) is None

    def test_of_blobs_written_at_once_one_remains(self, connect: Connect, store: Store, name: str) -> None:
        contents = [bytes([number]) * 2 * MIB for number in range(3)]
        at_once(connect, 3, lambda own, number: own.write_blob(name, contents[number]))
        assert contents.count(store.read_blob(name) or b"") == 1

    def test_an_attribute_keeps_its_first_value(self, store: Store, name: str) -> None:
        assert [store.attribute(name, "word", default) for default in ("first", "second")] == ["first", "first"]
        assert store.entries(name) == {}

    def test_a_lock_has_one_holder(self, connect: Connect, store: Store, name: str) -> None:
        with opened(connect) as other:
            with store.lock(name):
                assert refused(other.lock(name, 0.3))
                assert refused(store.lock(name))
                assert not refused(other.lock(f"{name}/more"))
            with pytest.raises(KeyError), store.lock(name):
                raise KeyError
            assert not refused(other.lock(name)), "an error has kept it locked"

    def test_those_who_wait_for_a_lock_take_turns(self, connect: Connect, store: Store, name: str) -> None:
        def count(own: Store, _number: int) -> None:
            with own.lock(name, 60):
                own.put(name, {"n": str(int(own.entries(name).get("n", 0)) + 1)})

        at_once(connect, 4, count)
        assert store.entries(name) == {"n": "4"}

    def test_secrets_are_found_by_their_prefix(self, connect: Connect, name: str) -> None:
        with connect() as connection:
            for key in ("a", "b"):
                connection.save_secret(f"{name}/{key}", {"key": key})
            connection.save_secret(f"{name}/a", None)
            assert connection.secrets(f"{name}/") == {"b": {"key": "b"}}
            connection.save_secret(f"{name}/b", None)
            assert connection.secrets(name) == {}

    def test_the_cluster_has_an_id_and_its_home(self, connect: Connect) -> None:
        with connect() as connection:
            assert uuid.UUID(connection.cluster_id())
            assert HOME in connection.homes()
