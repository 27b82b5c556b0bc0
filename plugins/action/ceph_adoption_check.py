# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the nodes' Ceph can be adopted with this inventory, and that there is consent."""

from __future__ import annotations

from ..module_utils.base.resource import Object, ResourceError
from ..plugin_utils.adoption import comparison, found
from ..plugin_utils.bootstrap.dialog import UNCHANGED, Dialog
from ..plugin_utils.common.playbook_names import as_called
from ..plugin_utils.common.schema import Problems, some
from ..plugin_utils.planning import controller
from ..plugin_utils.read import reader
from ..plugin_utils.read.host_variables import plain


class ActionModule(Dialog):
    """Fail with all that speaks against it."""

    BYPASS_HOST_LOOP = True
    # `surveys` are the results of ceph_adoption_info by node. `confirm` is the ID of the cluster, as consent.
    _VALID_ARGS = frozenset(("surveys", "confirm"))

    def hold(self, options: Object) -> Object:
        """Raise ResourceError unless the adoption may go on."""
        hostvars, plan, problems = self.variables["hostvars"], plain(self.variables["cairn_plan"]), Problems()
        servers = [
            found.Server(name, plain(hostvars[name]["ansible_facts"]["cairn_node"]), survey)
            for name, survey in options["surveys"].items()
        ]
        cluster, adoption = found.cluster_of(servers), plan["adoption"]
        if not adoption["consented"]:
            found.check_cluster(servers, cluster, problems)
            found.check_start(cluster, problems)
        nodes = reader.machines(options["surveys"], hostvars, controller.schema(self._loader), problems)
        comparison.check(servers, cluster, nodes, plan, problems)
        if problems:
            end = "Fix that and run this again; it continues here." if adoption["consented"] else UNCHANGED
            raise ResourceError(as_called("\n".join([*problems.sentences(), end])))
        word = str(options["confirm"] or "").strip().lower()
        if word != plan["fsid"] and (word or not (adoption["consented"] or self._task.check_mode)):
            raise ResourceError(
                f"{f'{word} is not the ID of this cluster. ' if word else ''}Adopting it replaces ceph.conf and "
                f"restarts the daemons of {some(adoption['nodes'])}, one node at a time, and ceph-ansible must "
                f"never run there again. To consent, add -e confirm={plan['fsid']}. {UNCHANGED}"
            )
        return {}
