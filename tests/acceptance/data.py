"""Lose data in every way that people and machines know, and check that it comes back.

    PYTHONPATH=tests/faults python tests/acceptance/data.py INVENTORY STEP

The lab of INVENTORY must be converged. The steps are in data_*.py, a file for each part, and
leave the cluster as it was. The program prints a step's figure as its last line.
"""

from __future__ import annotations

import data_backup
import data_guests
import data_images
import data_mirror
import data_restore
import data_snapshots
from nodes import watched_site

from tests.lab.harness.basics import main

if __name__ == "__main__":
    parts = (data_snapshots, data_backup, data_restore, data_mirror, data_images, data_guests)
    main(*(step for part in parts for step in part.STEPS), given=watched_site)
