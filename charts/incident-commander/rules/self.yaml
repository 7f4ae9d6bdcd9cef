# Alerts on Incident Commander itself. What each means and what to do about it: docs/runbooks/alerts/.
# A Prometheus rule file: the chart makes a PrometheusRule of it (prometheusRule.enabled), and it may be named in
# `rule_files` as it is. No expression depends on how the metrics are scraped, only on their own names and labels.
groups:
  - name: incident-commander-intake
    rules:
      - alert: IncidentCommanderGatewayDown
        expr: absent(incident_commander_gateway_pending_requests)
        for: 5m
        labels: {severity: critical}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderGatewayDown.md
          summary: No gateway of Incident Commander can be scraped.
          description: >-
            For five minutes no process has shown a gateway's metrics. Alerts are not received; Alertmanager keeps trying
            and pages as always.
      - alert: IncidentCommanderGatewayRefusing
        expr: |
          sum(rate(incident_commander_gateway_requests_total{code=~"5.."}[5m]))
          / (sum(rate(incident_commander_gateway_requests_total[5m])) > 0)
          > 0.1
        for: 5m
        labels: {severity: critical}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderGatewayRefusing.md
          summary: The gateway cannot store alerts.
          description: >-
            {{ $value | humanizePercentage }} of the notifications are answered with a server error. Alertmanager sends
            them again; nothing is lost as long as it does.
      - alert: IncidentCommanderAlertsRejected
        expr: sum by (code) (increase(incident_commander_gateway_requests_total{code=~"4.."}[15m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderAlertsRejected.md
          summary: The gateway rejects notifications, and Alertmanager does not send them again.
          description: >-
            Within 15 minutes {{ $value | humanize }} notifications were answered with {{ $labels.code }}: 401 and 403 are
            the sender's token and its rights, 400, 413 and 415 what it sends.
      - alert: IncidentCommanderStormActive
        expr: max(incident_commander_open_storms) > 0 or max(incident_commander_gateway_storms) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderStormActive.md
          summary: An alert storm is going on.
          description: >-
            {{ $value }} namespaces raise more new targets than can have Incidents of their own; their alerts are counted in
            one Incident each, which is for people to look at.

  - name: incident-commander-working
    rules:
      - alert: IncidentCommanderNoLeader
        expr: |
          (
            label_replace(vector(1), "component", "coordinator", "", "")
            or label_replace(vector(1), "component", "executor", "", "")
          )
          unless on (component) (incident_commander_lease_held == 1)
        for: 3m
        labels: {severity: critical}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderNoLeader.md
          summary: Nobody leads as {{ $labels.component }}.
          description: >-
            For three minutes no {{ $labels.component }} has held its Lease. Without a coordinator nothing is decided,
            without an executor nothing is carried out or undone.
      - alert: IncidentCommanderIncidentStuck
        expr: |
          max by (phase) (incident_commander_open_incident_phase_age_seconds{phase!~"AwaitingApproval|Verifying"}) > 3600
          or max by (phase) (incident_commander_open_incident_phase_age_seconds{phase="Verifying"}) > 5 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderIncidentStuck.md
          summary: An Incident does not come to an end.
          description: >-
            An Incident has been in phase {{ $labels.phase }} for {{ $value | humanizeDuration }}. Every phase has a deadline,
            half an hour at most; verification may take twice its window of up to two hours.
      - alert: IncidentCommanderQueueStuck
        expr: |
          max by (component) (incident_commander_queue_oldest_age_seconds) > 120
          or max by (component) (incident_commander_queue_longest_running_seconds) > 240
        for: 2m
        labels: {severity: warning}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderQueueStuck.md
          summary: The queue of {{ $labels.component }} does not move.
          description: An Incident has been due, or a reconcile running, for {{ $value | humanizeDuration }}.
      - alert: IncidentCommanderReconcilesCrashing
        expr: |
          sum by (component) (increase(incident_commander_reconcile_duration_seconds_count{result="Crashed"}[15m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderReconcilesCrashing.md
          summary: "{{ $labels.component }} meets a defect in its own code."
          description: >-
            {{ $value | humanize }} reconciles of {{ $labels.component }} ended with an unexpected exception within 15
            minutes. They are tried again; the log has the traceback.
      - alert: IncidentCommanderAPIErrors
        expr: |
          sum by (component) (rate(incident_commander_api_requests_total{code=~"5..|429|0"}[5m]))
          / sum by (component) (rate(incident_commander_api_requests_total[5m]))
          > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderAPIErrors.md
          summary: "{{ $labels.component }} does not get answers from the API server."
          description: >-
            {{ $value | humanizePercentage }} of its requests end with a server error, throttling or no answer. Work is
            tried again, and late.
      - alert: IncidentCommanderRightsMissing
        expr: |
          sum by (component) (rate(incident_commander_api_requests_total{code="403", verb="GET"}[10m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderRightsMissing.md
          summary: "{{ $labels.component }} may not read what it needs."
          description: >-
            The API server refuses reads of {{ $labels.component }} (403). What cannot be read is a gap in the evidence.
      - alert: IncidentCommanderPrometheusUnreachable
        expr: |
          sum(rate(incident_commander_prometheus_query_duration_seconds_count{result="Failed"}[10m]))
          / (sum(rate(incident_commander_prometheus_query_duration_seconds_count[10m])) > 0)
          > 0.5
        for: 5m
        labels: {severity: critical}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderPrometheusUnreachable.md
          summary: Prometheus does not answer Incident Commander.
          description: >-
            {{ $value | humanizePercentage }} of the queries get no usable answer. No fix can be proven meanwhile:
            verification ends as Inconclusive.
      - alert: IncidentCommanderEvidenceGaps
        expr: |
          sum(increase(incident_commander_diagnosis_gaps_total[1h]))
          / (sum(increase(incident_commander_hypotheses_total{rank="Top"}[1h])) > 0)
          > 3
        for: 10m
        labels: {severity: warning}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderEvidenceGaps.md
          summary: Diagnoses lack evidence.
          description: >-
            Diagnoses of the last hour could not read {{ $value | humanize }} things each, on average: logs, metrics or
            objects.

  - name: incident-commander-consensus
    rules:
      - alert: IncidentCommanderAgentSilent
        expr: time() - max by (agent, role) (incident_commander_agent_heartbeat_timestamp_seconds) > 60
        for: 2m
        labels: {severity: warning}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderAgentSilent.md
          summary: Agent {{ $labels.agent }} gives no sign of life.
          description: Its Lease was last renewed {{ $value | humanizeDuration }} ago; it should be every 5 seconds.
      - alert: IncidentCommanderBelowQuorum
        expr: |
          max(incident_commander_consensus_members{state="Able"})
          < max(incident_commander_consensus_members{state="Needed"})
          or max(incident_commander_consensus_members{state="Needed"}) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderBelowQuorum.md
          summary: Too few agents can vote for any decision.
          description: >-
            {{ $value }} agents live and are not quarantined, fewer than a quorum (or fewer than four exist). Every
            Incident is handed to people.
      - alert: IncidentCommanderAgentQuarantined
        expr: max by (agent, role) (incident_commander_agent_quarantined) == 1
        labels: {severity: critical}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderAgentQuarantined.md
          summary: Agent {{ $labels.agent }} was caught lying.
          description: >-
            It signed what contradicts itself or the API server, and has no vote any more. The proof is in its Agent
            resource. Treat its key and its pod as compromised.
      - alert: IncidentCommanderAgentSuspected
        expr: max by (agent, role) (delta(incident_commander_agent_suspicion[1h])) > 3
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderAgentSuspected.md
          summary: Agent {{ $labels.agent }} is often late, silent or not understood.
          description: Its suspicion rose by {{ $value | humanize }} within an hour.
      - alert: IncidentCommanderBadSignatures
        expr: |
          sum by (role) (increase(incident_commander_statements_refused_total{reason="BadSignature"}[30m])) > 0
        labels: {severity: critical}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderBadSignatures.md
          summary: Somebody writes in the name of the {{ $labels.role }} agent.
          description: >-
            {{ $value | humanize }} statements in its annotations were not signed with its key within half an hour. They
            did not count.
      - alert: IncidentCommanderKeyExpiring
        expr: |
          min by (agent, role) (incident_commander_agent_key_expiry_timestamp_seconds) - time() < 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderKeyExpiring.md
          summary: The signing key of agent {{ $labels.agent }} ends soon.
          description: >-
            In {{ $value | humanizeDuration }} (negative: no key counts now) nothing that it signs counts any more.

  - name: incident-commander-acting
    rules:
      - alert: IncidentCommanderCircuitBreakerTripped
        expr: max(incident_commander_circuit_breaker_state{state="Tripped"}) == 1
        labels: {severity: critical}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderCircuitBreakerTripped.md
          summary: The circuit breaker has tripped; nothing is carried out any more.
          description: >-
            Too many of the last attempts failed or were undone. Only a person closes it again.
      - alert: IncidentCommanderNamespaceBreakerTripped
        expr: max(incident_commander_namespace_circuit_breakers{state="Tripped"}) > 0
        labels: {severity: warning}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderNamespaceBreakerTripped.md
          summary: The circuit breaker of a namespace has tripped.
          description: >-
            Fixes are stopped in {{ $value }} namespace(s) until their circuit breakers are reset.
      - alert: IncidentCommanderUndoFailed
        expr: sum(increase(incident_commander_undo_results_total{result="Failed"}[1h])) > 0
        labels: {severity: critical}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderUndoFailed.md
          summary: A change of Incident Commander could not be taken back.
          description: >-
            Within an hour {{ $value | humanize }} attempts that did not help were not undone, or nobody can tell. Look at
            the escalated Incidents and take them back by hand.
      - alert: IncidentCommanderFixesDoNotHelp
        expr: |
          (
            sum(increase(incident_commander_verification_results_total{result!="Pass"}[6h]))
            / (sum(increase(incident_commander_verification_results_total[6h])) >= 4)
          )
          > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderFixesDoNotHelp.md
          summary: More than half of the fixes are not proven to help.
          description: >-
            {{ $value | humanizePercentage }} of the attempts of the last 6 hours were measured as Fail or Inconclusive.
      - alert: IncidentCommanderApprovalWaiting
        expr: max(incident_commander_open_incidents{phase="AwaitingApproval"}) > 0
        for: 10m
        labels: {severity: info}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderApprovalWaiting.md
          summary: "{{ $value }} plans wait for a person."
          description: An approval that is not given in time expires, and nothing is done.
      - alert: IncidentCommanderNotificationsFailing
        expr: sum by (result) (increase(incident_commander_notifications_total{result!="Sent"}[15m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderNotificationsFailing.md
          summary: Messages to people do not arrive.
          description: >-
            Within 15 minutes {{ $value | humanize }} messages ended as {{ $labels.result }}. The Incidents say all of it;
            nobody is told.
      - alert: IncidentCommanderAuditSinkAway
        expr: max by (sink) (incident_commander_audit_waiting_seconds) > 1800
        for: 5m
        labels: {severity: warning}
        annotations:
          runbook_url: docs/runbooks/alerts/IncidentCommanderAuditSinkAway.md
          summary: "Sink {{ $labels.sink }} does not take audit events."
          description: >-
            It has lacked events of an Incident for {{ $value | humanizeDuration }}. They wait in the cluster, for up to 7
            days after the Incident's end.
