"""Moves of VMs between the clusters that this manager shows. Each cluster runs its own steps, with its own rights."""

from __future__ import annotations

from cairn.server.moves.journey import begin, check_rights, find, moves_of
from cairn.server.moves.sides import Side, side_of

__all__ = ["Side", "begin", "check_rights", "find", "moves_of", "side_of"]
