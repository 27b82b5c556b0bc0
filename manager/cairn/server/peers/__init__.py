"""The other clusters that this manager shows: how it reaches them, and what it last heard of each."""

from __future__ import annotations

from cairn.server.peers.peer import Peer
from cairn.server.peers.peers import Peers

__all__ = ["Peer", "Peers"]
