---
minor_changes:
  - An overlay can extend to switches and other clusters with EVPN (``evpn`` in ``network_overlays``, and ``network_evpn``).
  - bridge - ``vxlan.evpn`` leaves the entries alone that a routing daemon adds to the flood list.
