---
bugfixes:
  - manager - Create, Apply and Remove no longer carry out what a form said a moment before. The server refuses them unless the fields are those of
    the prediction on the screen.
  - manager - A request of a form that fails or is refused says so beside the form, and what was typed stays. It also outlasts a new login, apart
    from passwords.
  - manager - A form in a second tab no longer discards the prediction of the first one.
  - manager - A tenant has the buttons to create a VM and to revert its removal.
