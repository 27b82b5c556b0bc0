---
security_fixes:
  - rbd_image, image_file - Errors no longer show the login or the query of a source's URL.
