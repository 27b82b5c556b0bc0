---
argument_specs:
  main:
    short_description: Monitor the nodes and VMs, and report what is wrong by mail
    description:
      - Runs exporters on the nodes. They cost less than 1 % of a core, and answer only over TLS to clients with a certificate for this.
      - On the manager, runs Prometheus and Alertmanager, with rules for what hurts, and Grafana if you want it. The cluster doesn't depend on any of it.
    options:
      monitoring_exporters:
        type: bool
        description:
          - Whether the nodes run exporters. By default, they do if the group C(manager) has a host.
          - Set it to V(true) if you have your own Prometheus.
      monitoring_mail:
        type: dict
        description: Where to send alerts by mail. Without any receiver, they are only shown in the console.
        options:
          to:
            type: str
            required: true
            description: The recipients, separated by commas.
          smarthost:
            type: str
            required: true
            description: The mail server with its port, such as C(mail.example.com:587).
          from:
            type: str
            description: The sender. The default is the first recipient.
          user:
            type: str
            description: The user name for the mail server, if it requires one.
          password:
            type: str
            no_log: true
            description: The password for the mail server. Encrypt it with C(ansible-vault).
          tls:
            type: bool
            default: true
            description: Whether the mail server must support TLS. Port 465 always has it.
      monitoring_slack:
        type: list
        elements: str
        default: []
        no_log: true
        version_added: 1.1.0
        description: URLs of Slack's incoming webhooks that get the alerts. Encrypt them with C(ansible-vault).
      monitoring_discord:
        type: list
        elements: str
        default: []
        no_log: true
        version_added: 1.1.0
        description: URLs of Discord's webhooks that get the alerts.
      monitoring_teams:
        type: list
        elements: str
        default: []
        no_log: true
        version_added: 1.1.0
        description: URLs of workflows in Microsoft Teams that post a webhook's card to a channel or chat.
      monitoring_ntfy:
        type: list
        elements: str
        default: []
        no_log: true
        version_added: 1.1.0
        description: URLs of topics of ntfy 2.10 or later, such as C(https://ntfy.sh/TOPIC). A login goes before the server's name.
      monitoring_webhooks:
        type: list
        elements: str
        default: []
        no_log: true
        description:
          - URLs to which alerts are posted as JSON, in the format of Alertmanager's webhooks.
      monitoring_console_url:
        type: str
        version_added: 1.2.0
        description:
          - Where people reach the console, such as V(https://cairn.example.com) behind a proxy. Alerts link to the handbook there.
          - By default, it is the first name in C(manager_acme), or else the manager's address, with C(manager_port).
      monitoring_retention:
        type: int
        default: 35
        description: Days for which the manager keeps the nodes' and VMs' load. The console's charts show up to 30 days.
      monitoring_grafana:
        type: bool
        default: false
        version_added: 1.1.0
        description:
          - Whether the manager runs Grafana with the cluster's dashboard, behind the console's login.
          - Turning it off stops Grafana, and keeps the dashboards that users have saved.
      monitoring_grafana_port:
        type: int
        default: 3000
        version_added: 1.1.0
        description: The TCP port at which the console passes Grafana on, with its own certificate and login.
      monitoring_grafana_repository:
        type: dict
        version_added: 1.1.0
        description: The apt source for the package C(grafana). It is added if the manager's own sources have none, as with Debian 13.
        options:
          uris:
            type: str
            required: true
            description: The address of the source, such as C(https://apt.grafana.com).
          suites:
            type: str
            default: stable
            description: The suite. That of a flat repository ends with a slash.
          components:
            type: str
            default: main
            description: The components, separated by spaces.
          signed_by:
            type: str
            required: true
            description: The public key that signs the source, as ASCII-armored text, or the absolute path of a keyring on the manager.
