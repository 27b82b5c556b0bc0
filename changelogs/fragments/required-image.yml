---
minor_changes:
  - rbd_image - With ``requires``, an image is only created on a node that has another one.
