"""Facts about a node's routes, and about cloud-init's /etc/hosts."""

from __future__ import annotations

import json

from ansible_collections.cairn.hci.plugins.module_utils.engines.node import network


def test_each_next_hop_of_a_default_route_is_a_gateway():
    hops = [{"gateway": "192.0.2.1", "dev": "eno1"}, {"gateway": "198.51.100.1", "dev": "eno2"}]
    routes = network.parse("[]", json.dumps([{"dst": "default", "nexthops": hops}]))["routes"]
    assert [(one["via"], one["interface"]) for one in routes] == [("192.0.2.1", "eno1"), ("198.51.100.1", "eno2")]


def test_the_nodes_in_the_template_of_cloud_init(tmp_path):
    assert network.cloud_init_hosts_block(tmp_path) is None
    template = tmp_path / "etc/cloud/templates/hosts.debian.tmpl"
    template.parent.mkdir(parents=True)
    template.write_text("127.0.1.1 {{fqdn}}\n")
    assert network.cloud_init_hosts_block(tmp_path) == ""
    template.write_text("127.0.1.1 {{fqdn}}\n# BEGIN cairn.hci\n10.10.0.1 node1\n# END cairn.hci\n")
    assert network.cloud_init_hosts_block(tmp_path) == "10.10.0.1 node1"
