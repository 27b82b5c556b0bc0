# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Propose an inventory for the Ceph on the hosts of ceph-ansible's inventory."""

from __future__ import annotations

from pathlib import Path

from ansible.vars.plugins import get_vars_from_path

from ..module_utils.base.resource import Object, ResourceError
from ..module_utils.base.units import natural
from ..plugin_utils.adoption import found, logins, proposal, variables
from ..plugin_utils.bootstrap import laptop
from ..plugin_utils.bootstrap.dialog import UNCHANGED, Dialog, printable, stop_at, tell
from ..plugin_utils.cluster import nodes
from ..plugin_utils.cluster.inventory import Machine, attempt
from ..plugin_utils.common.schema import Problems
from ..plugin_utils.common.silence import complaint
from ..plugin_utils.internals.inventory import manager_of
from ..plugin_utils.read.host_variables import HostVariables, plain

# Ansible's own variables, and those of this playbook.
NOT_THEIRS = ("_", "ansible_", "inventory", "group_names", "groups", "playbook_dir", "cairn_", "discovered_", "omit")
OPTIONS = ("confirm", "ceph_ansible")


class ActionModule(Dialog):
    """Write the inventory, unless there is one, and return the cluster's ID."""

    BYPASS_HOST_LOOP = True
    # `answers` has the results of node_info and ceph_adoption_info for each host. `checkout` is ceph-ansible's.
    _VALID_ARGS = frozenset(("answers", "inventory", "checkout"))

    def hold(self, options: Object) -> Object:
        """Raise ResourceError for all that speaks against an adoption."""
        hosts, problems, notes = self.servers(options["answers"]), Problems(), Problems()
        found.check_tools(list(hosts.values()), problems)
        stop_at(problems)
        cluster = attempt(problems, "", found.cluster_of, list(hosts.values())) or {}
        stop_at(problems)
        hosts = {host: one for host, one in hosts.items() if one.facts["ceph"]["mon_store"] or one.osds(cluster)}
        servers = list(hosts.values())
        if any(one.facts["ceph"]["ours"] for one in servers):
            raise ResourceError(
                f"The adoption has begun already; run this with the inventory of cairn.hci. {UNCHANGED}"
            )
        found.check_cluster(servers, cluster, problems)
        found.check_start(cluster, problems)
        stop_at(problems)
        if others := [host for host in self.variables["groups"]["all"] if host not in hosts]:
            notes.add("", f"{', '.join(others)}: no monitor or OSD was found there, so they are left out.")
        notes.extend("", variables.left_over(self.their_variables(list(hosts), options["checkout"])))
        reached = {server.name: self.login(host, server.name, notes) for host, server in hosts.items()}
        proposed = proposal.variables_of(servers, cluster, reached, notes)
        said = [printable(one) for one in notes.sentences()]
        text, path = proposal.compose(proposed, said), Path(options["inventory"]) / "hosts"
        if path.exists() or self._task.check_mode:
            tell(f"{path} stays as it is. This would be proposed:", "", text)
            return {"fsid": cluster["fsid"], "path": str(path)}
        laptop.write_safely(path, text)
        tell(f"This is now {path}:", "", text)
        return {"changed": True, "fsid": cluster["fsid"], "path": str(path)}

    def servers(self, answers: dict[str, list[Object]]) -> dict[str, found.Server]:
        """The hosts that may become nodes. Raise ResourceError for one with daemons that can't."""
        problems, groups, servers = Problems(), self.variables["groups"], {}
        for host, (state, survey) in sorted(answers.items(), key=lambda one: natural(one[0])):
            machine, wrong = Machine(host, {}, host, None), Problems()
            if "node" in state and "survey" in survey:
                wrong.extend(host, nodes.check_system(machine, state["node"]))
            else:
                wrong.add("", nodes.explain_silence(machine, complaint(survey if "node" in state else state)))
            if not wrong:
                servers[host] = found.Server(
                    state["node"]["hostname"].partition(".")[0], state["node"], survey["survey"]
                )
            elif any(host in groups.get(group, []) for group in ("mons", "osds")):
                problems.take(wrong)
        stop_at(problems)
        return servers

    def their_variables(self, hosts: list[str], checkout: str | None) -> set[str]:
        """The names of the variables of the hosts, also of those that stand beside ceph-ansible's playbooks."""
        hostvars = self.variables["hostvars"]
        names = {str(name) for host in hosts for name in HostVariables(hostvars, host).written}
        if checkout and not Path(checkout).is_dir():
            raise ResourceError(f"ceph_ansible: there is no folder {checkout}; correct it. {UNCHANGED}")
        if checkout and (source := manager_of(hostvars)):
            entities = [*source.groups.values(), *map(source.get_host, hosts)]
            names |= set(plain(list(get_vars_from_path(self._loader, checkout, entities, "task"))))
        return {name for name in names if not name.startswith(NOT_THEIRS) and name not in OPTIONS}

    def login(self, host: str, name: str, notes: Problems) -> Object:
        """The variables of a host's login, without passwords."""
        login = logins.login_of(self.variables["hostvars"], host)
        for secret in [one for one in login if logins.SECRET.fullmatch(one)]:
            del login[secret]
            notes.add(name, f"{secret} is a secret, and is not copied; add it with Ansible Vault.")
        return login | ({} if login.get("ansible_user") == "root" else {"ansible_become": True})
