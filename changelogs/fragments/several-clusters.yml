---
major_changes:
  - >-
    manager - One console shows and operates several clusters, and so do the API, the Python client and ``cairn --cluster``. ``cairn cluster add``
    writes ``manager_clusters`` and ``manager_trusts``. Each cluster keeps its own users and rights.
minor_changes:
  - >-
    manager - Mirrored VMs are listed in both clusters, also in one whose inventory lacks them, with the age of their copy. Their pages have buttons to give
    them away and take them over.
