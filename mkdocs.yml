site_name: Incident Commander
site_dir: out/site
strict: true
validation: {omitted_files: warn, unrecognized_links: warn, anchors: warn}
hooks: [generators/site.py]
theme:
  name: material
  font: false
  features: [navigation.tabs, content.code.copy]
markdown_extensions:
  - toc: {permalink: true}
  - pymdownx.superfences:
      custom_fences:
        - {name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format ""}
nav:
  - Home: index.md
  - Getting started:
      - install.md
      - alertmanager.md
      - first-hour.md
      - diagnose.md
      - forecasting.md
      - prevention.md
  - Concepts:
      - architecture.md
      - policies.md
      - runbooks.md
      - rehearse.md
      - diagnosis.md
      - diagnosis-rules.md
      - consensus.md
      - blast-radius.md
      - common-cause.md
      - verification.md
      - security.md
      - secrets.md
  - How-to guides:
      - operations.md
      - console.md
      - console-reports.md
      - deciding.md
      - notifications.md
      - destinations.md
      - reports.md
      - changes.md
      - memory.md
      - bundles.md
      - audit.md
      - observability.md
      - tracing.md
      - language-models.md
      - aws.md
      - terraform.md
      - grafana.md
      - several-clusters.md
      - helm-and-server-side-apply.md
      - console-install.md
      - console-demo.md
      - console-access.md
      - install-special-cases.md
      - install-without-helm.md
      - keys.md
      - backup.md
      - upgrade.md
      - developing.md
  - Troubleshooting:
      - troubleshooting.md
      - Alert runbooks:
          - runbooks/alerts/IncidentCommanderAPIErrors.md
          - runbooks/alerts/IncidentCommanderAgentQuarantined.md
          - runbooks/alerts/IncidentCommanderAgentSilent.md
          - runbooks/alerts/IncidentCommanderAgentSuspected.md
          - runbooks/alerts/IncidentCommanderAlertsRejected.md
          - runbooks/alerts/IncidentCommanderApprovalWaiting.md
          - runbooks/alerts/IncidentCommanderAuditSinkAway.md
          - runbooks/alerts/IncidentCommanderScannerFailing.md
          - runbooks/alerts/IncidentCommanderBadSignatures.md
          - runbooks/alerts/IncidentCommanderBelowQuorum.md
          - runbooks/alerts/IncidentCommanderCircuitBreakerTripped.md
          - runbooks/alerts/IncidentCommanderEvidenceGaps.md
          - runbooks/alerts/IncidentCommanderFixesDoNotHelp.md
          - runbooks/alerts/IncidentCommanderGatewayDown.md
          - runbooks/alerts/IncidentCommanderGatewayRefusing.md
          - runbooks/alerts/IncidentCommanderIncidentStuck.md
          - runbooks/alerts/IncidentCommanderKeyExpiring.md
          - runbooks/alerts/IncidentCommanderNamespaceBreakerTripped.md
          - runbooks/alerts/IncidentCommanderNoLeader.md
          - runbooks/alerts/IncidentCommanderNotificationsFailing.md
          - runbooks/alerts/IncidentCommanderPrometheusUnreachable.md
          - runbooks/alerts/IncidentCommanderQueueStuck.md
          - runbooks/alerts/IncidentCommanderReconcilesCrashing.md
          - runbooks/alerts/IncidentCommanderRightsMissing.md
          - runbooks/alerts/IncidentCommanderStormActive.md
          - runbooks/alerts/IncidentCommanderUndoFailed.md
  - Reference:
      - glossary.md
      - benchmarks.md
      - stability.md
      - api.md
      - mcp.md
      - reference/actions.md
      - reference/agents.md
      - reference/built-in-runbooks.md
      - reference/causes.md
      - reference/commands.md
      - reference/destinations.md
      - reference/diagnosisreport.md
      - reference/guards.md
      - reference/incidents.md
      - reference/language-models.md
      - reference/metrics.md
      - reference/notificationpolicies.md
      - reference/recordings.md
      - reference/remediationpolicies.md
      - reference/runbooks.md
      - reference/serviceprofiles.md
      - reference/diagnosisrules.md
      - reference/settings.md
      - reference/sinks.md
