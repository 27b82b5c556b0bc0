"""What preflight refuses in base_syslog."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.syslog import faults


@pytest.mark.parametrize(
    ("given", "wrong"),
    [
        ({}, []),
        ({"server": "2001:db8::1", "name": "logs"}, []),
        ({"server": "192.0.2.1"}, ["name"]),
        ({"server": "logs.example.com:514"}, ["server"]),
        ({"server": 'logs" port="1'}, ["server"]),
        ({"server": "logs\n"}, ["server"]),
        ({"server": ""}, ["server"]),
        ({"name": "*", "port": 65536}, ["name", "port"]),
        ({"authority": "/etc/ssl/ca.pem"}, ["authority"]),
        ({"authority": "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"}, ["authority"]),
        ({"authority": "-----BEGIN PRIVATE KEY-----"}, ["authority"]),
    ],
)
def test_faults(given, wrong):
    assert [text.split()[0] for text in faults({"server": "logs.example.com", "port": 6514} | given)] == wrong
