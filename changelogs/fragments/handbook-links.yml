---
minor_changes:
  - manager - The console has the whole handbook with its index, the reference pages and the changelog, under Maintenance.
  - monitoring - ``monitoring_console_url`` says where people reach the console, for example behind a proxy. Messages of ntfy link to the
    handbook, too. A webhook's ``externalURL`` is the console's address, instead of Alertmanager's, which nobody could reach.
bugfixes:
  - The install command, alerts and some links in the console named a repository that doesn't exist. Alerts and the console now link to the
    manager's own handbook, and the login leads on to the section.
