---
minor_changes:
  - ha - A live migration aims at a pause of 20 ms instead of 300, and only allows a longer one for a guest that needs it.
