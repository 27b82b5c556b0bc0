# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""OVN's northbound database: our rows as plain data, and one transaction for all changes.

A row is ours if its `external_ids` have the key `cairn`, whose value is unique in the table. Other rows are left alone.

Private to the collection.
"""

from __future__ import annotations

import shlex
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from ...base.resource import NotInstalled, Object, ResourceError, import_library

# The environment in which ovn-nbctl reaches the database, on all nodes.
SETTINGS = "/etc/default/ovn-nbctl"
NORTHBOUND = "OVN_Northbound"
DATABASES = {NORTHBOUND: "OVN_NB_DB", "OVN_Southbound": "OVN_SB_DB"}
MARK = "cairn"
PATIENCE = 30  # seconds
CONNECT = 3000  # milliseconds
# The columns that we use, by table.
TABLES = {
    "NB_Global": "options",
    "Logical_Switch": "name ports dns_records load_balancer acls",
    "Logical_Switch_Port": "name type addresses port_security dhcpv4_options dhcpv6_options options up",
    "Logical_Router": "name ports static_routes nat load_balancer",
    "Logical_Router_Port": "name mac networks ha_chassis_group ipv6_ra_configs options status",
    "Logical_Router_Static_Route": "ip_prefix nexthop output_port",
    "NAT": "type external_ip logical_ip",
    "HA_Chassis_Group": "name ha_chassis",
    "HA_Chassis": "chassis_name priority",
    "DHCP_Options": "cidr options",
    "DNS": "records options",
    "Port_Group": "name ports acls",
    "ACL": "direction priority match action",
    "Load_Balancer": "name vips protocol ip_port_mappings health_check",
    "Load_Balancer_Health_Check": "vip options",
}
# The database has one row of this table, which isn't ours.
GLOBAL = "NB_Global "


def library(part: str) -> Any:
    """A module of Open vSwitch's Python library."""
    return import_library(f"ovs.{part}", "python3-openvswitch")


def read_environment() -> tuple[dict[str, list[str]], dict[str, str]]:
    """The members of each database, such as ssl:192.0.2.11:6641, and the files for TLS."""
    try:
        text = Path(SETTINGS).read_text(encoding="utf-8")
    except FileNotFoundError as error:
        raise NotInstalled(f"OVN is not configured: run the role cairn.hci.ovn. ({error})") from error
    found = dict(line.split("=", 1) for line in shlex.split(text, comments=True))
    words = found.get("OVN_NBCTL_OPTIONS", "").split()
    members = {name: found[variable].split(",") for name, variable in DATABASES.items()}
    return members, dict(zip(words[::2], words[1::2], strict=True))


def ask(remote: str, method: str, *params: object) -> Any:
    """The answer of one member of a database; None without one."""
    rpc, stream = library("jsonrpc"), library("stream").Stream
    error, connected = stream.open_block(stream.open(remote), CONNECT)
    if error:
        return None
    connection = rpc.Connection(connected)
    error, reply = connection.transact_block(rpc.Message.create_request(method, list(params)))
    connection.close()
    return None if error else reply.result


def member_address(remote: str) -> str:
    """The address in a remote such as ssl:[2001:db8::1]:6641."""
    return remote.partition(":")[2].rpartition(":")[0].strip("[]")


def read_schema(remotes: list[str]) -> Object:
    """The schema of the northbound database, from the first member that responds."""
    for remote in remotes:
        schema: Object | None = ask(remote, "get_schema", NORTHBOUND)
        if schema:
            return schema
    raise ResourceError(f"OVN's northbound database does not respond at {','.join(remotes)}; start ovn-central there.")


def is_connected(remote: str, database: str) -> bool:
    """Whether a member of a database responds, and belongs to the majority."""
    query = {"op": "select", "table": "Database", "where": [["name", "==", database]], "columns": ["connected"]}
    return bool(ask(remote, "transact", "_Server", query) == [{"rows": [{"connected": True}]}])


class Northbound:
    """A connection to the database. Columns that refer to other rows have the marks of those."""

    def __init__(self, tables: Mapping[str, str] | None = None, seconds: float = PATIENCE) -> None:
        """Connect to the leader, and read these columns of these tables. `seconds` limits each wait for it."""
        self.tables, self.seconds = tables or TABLES, seconds
        self.databases, files = read_environment()
        remotes = self.databases[NORTHBOUND]
        self.library, stream = library("db.idl"), library("stream").Stream
        if files:
            stream.ssl_set_private_key_file(files["-p"])
            stream.ssl_set_certificate_file(files["-c"])
            stream.ssl_set_ca_cert_file(files["-C"])
        text = read_schema(remotes)
        schema = self.library.SchemaHelper(schema_json=text)
        for table, columns in self.tables.items():
            # An older version of OVN lacks some.
            there = [one for one in columns.split() if one in text["tables"][table]["columns"]]
            schema.register_columns(table, ["external_ids", *there])
        self.idl = self.library.Idl(",".join(remotes), schema)
        self.idl.run()
        # In a new cluster, OVN's own daemon creates this row when it starts.
        self.wait(lambda: bool(self.idl.tables["NB_Global"].rows))

    def close(self) -> None:
        """Disconnect."""
        self.idl.close()

    def wait(self, done: Callable[[], bool]) -> None:
        """Exchange messages until something is done."""
        until = time.monotonic() + self.seconds
        while not done():
            if time.monotonic() > until:
                self.close()
                raise ResourceError(
                    "OVN's northbound database has no leader; start ovn-central on most of the nodes that have it."
                )
            poller = library("poller").Poller()
            self.idl.wait(poller)
            poller.timer_wait(1000)
            poller.block()
            self.idl.run()

    def lost_members(self, ignored: list[str]) -> list[str]:
        """The addresses of members that are missing in one of the databases, without those to ignore."""
        members = [(member_address(one), one, name) for name, remotes in self.databases.items() for one in remotes]
        return sorted({host for host, one, name in members if host not in ignored and not is_connected(one, name)})

    def rows(self) -> dict[str, Any]:
        """Our rows by table and mark, and the global one."""
        found = dict(zip([GLOBAL], self.idl.tables["NB_Global"].rows.values(), strict=False))
        for table in self.tables:
            for row in self.idl.tables[table].rows.values():
                if MARK in row.external_ids:
                    found[f"{table} {row.external_ids[MARK]}"] = row
        return found

    def read(self) -> dict[str, Object]:
        """The columns of our rows as plain data."""
        return {
            name: {column: self.plain(getattr(row, column)) for column in row._table.columns}
            for name, row in self.rows().items()
        }

    def plain(self, value: Any) -> Any:
        """The value of a column, without the library's types; sets are sorted."""
        if isinstance(value, self.library.Row):
            return value.external_ids.get(MARK, str(value.uuid))
        if isinstance(value, list):
            return sorted(map(self.plain, value))
        return dict(value) if isinstance(value, dict) else value

    @staticmethod
    def remove(row: Any) -> None:
        """Remove a row. Most are removed by the database when nothing refers to them, but not before what they use."""
        if row._table.is_root:
            row.delete()
            return
        for name, column in row._table.columns.items():
            if column.type.key.ref_table:
                setattr(row, name, [])

    def write(self, changes: dict[str, Object | None]) -> None:
        """Set columns of rows, which are created if they are missing; None removes a row. All or nothing."""
        transaction, rows = self.library.Transaction(self.idl), self.rows()
        for name in changes.keys() - rows.keys():
            rows[name] = transaction.insert(self.idl.tables[name.partition(" ")[0]])
        for name, columns in changes.items():
            for column, value in (columns or {}).items():
                other = rows[name]._table.columns[column].type.key.ref_table
                setattr(rows[name], column, [rows[f"{other.name} {mark}"] for mark in value] if other else value)
        for name in [name for name, columns in changes.items() if columns is None]:
            self.remove(rows[name])
        self.wait(lambda: transaction.commit() != transaction.INCOMPLETE)
        if transaction.commit() not in (transaction.SUCCESS, transaction.UNCHANGED):
            reason = transaction.get_error() or "another change came first; run this again"
            raise ResourceError(f"OVN's northbound database refused the change: {reason}.")
