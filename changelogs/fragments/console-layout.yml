---
minor_changes:
  - manager - The storage page leads to the images and CDs, and a form names the options that are under More.
bugfixes:
  - manager - A size that is typed into a form replaces the present one, instead of being put in front of it.
  - manager - The login form has a width that fits its fields, and a narrow screen shows the chosen line of the history above the list.
