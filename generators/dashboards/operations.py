"""The operations dashboard: rates, latencies per stage, queues, API requests, errors, heartbeats, resources."""

from generators.dashboards.models import MODELS
from generators.dashboards.panel import Dashboard, Panel, Row, Target, Unit
from generators.dashboards.processes import PROCESSES
from generators.dashboards.promql import most, or_zero, quantile, rate, recent, select
from generators.dashboards.releases import RELEASES
from incident_commander._adapters.telemetry.instruments import audit, consensus, gateway, incidents

OPERATIONS = Dashboard(
    uid="incident-commander-operations",
    title="Incident Commander / Operations",
    description="Rates, latencies per stage, queues, API requests, errors, heartbeats and resource use of its "
    "processes.",
    since="now-6h",
    rows=(
        Row(
            "Intake",
            (
                Panel(
                    "Webhook requests by status code",
                    "Requests from Alertmanager, which retries 5xx responses but not 4xx.",
                    Unit.REQUESTS,
                    [Target(rate(gateway.GATEWAY_REQUESTS, ("code",)), "{{code}}")],
                    width=8,
                ),
                Panel(
                    "Time to acknowledge",
                    "Time from request headers to response. A 200 means that every alert is stored.",
                    Unit.SECONDS,
                    [
                        Target(quantile(0.5, gateway.GATEWAY_SECONDS), "p50"),
                        Target(quantile(0.99, gateway.GATEWAY_SECONDS), "p99"),
                    ],
                    width=8,
                ),
                Panel(
                    "Alerts by result",
                    "Created and Joined: new alerts. Unchanged: repeats. Counted: over the Incident's alert limit.",
                    Unit.SHORT,
                    [Target(recent(gateway.GATEWAY_ALERTS, ("fate",)), "{{fate}}")],
                    width=8,
                    stack=True,
                ),
                Panel(
                    "Storms",
                    "Namespaces over the rate limit for new Incidents, and open storm Incidents.",
                    Unit.SHORT,
                    [
                        Target(most(gateway.GATEWAY_STORMS), "namespaces"),
                        Target(most(incidents.OPEN_STORMS), "open Incidents"),
                        Target(recent(gateway.GATEWAY_STORM_ALERTS), "alerts counted for a storm"),
                    ],
                    width=8,
                ),
                Panel(
                    "In flight",
                    "Notifications that are being read or stored. New ones are refused with 503 beyond a limit.",
                    Unit.SHORT,
                    [Target(f"sum({select(gateway.GATEWAY_PENDING_REQUESTS)})", "notifications")],
                    width=8,
                ),
                Panel(
                    "Alert writes",
                    "Batches by result, write conflicts between replicas, and alerts with invalid timestamps.",
                    Unit.PER_SECOND,
                    [
                        Target(rate(gateway.GATEWAY_COMMITS, ("result",)), "{{result}}"),
                        Target(rate(gateway.GATEWAY_CONFLICTS), "conflicts"),
                        Target(rate(gateway.GATEWAY_SKEWED, ("field",)), "invalid {{field}}"),
                        Target(rate(gateway.GATEWAY_LEFT, ("reason",)), "ignored: {{reason}}"),
                    ],
                    width=8,
                ),
                Panel(
                    "Alert polling",
                    "Polls of Alertmanager by result, and old alerts that wait to be stored. Zero if polling is off.",
                    Unit.SHORT,
                    [
                        Target(recent(gateway.GATEWAY_POLLS, ("result",)), "{{result}}"),
                        Target(most(gateway.GATEWAY_POLL_ERRORS), "errors in the latest poll"),
                        Target(most(gateway.GATEWAY_POLL_BACKLOG), "backlog"),
                    ],
                    width=24,
                ),
            ),
        ),
        Row(
            "Incidents",
            (
                Panel(
                    "GitOps pauses",
                    "Fixes that are not in git yet (incident-commander pauses).",
                    Unit.SHORT,
                    [Target(most(incidents.GITOPS_PAUSES, ("state",)), "{{state}}")],
                    width=12,
                    stack=True,
                ),
                Panel(
                    "Repository access",
                    "GitOps repositories by the state of their credentials.",
                    Unit.SHORT,
                    [Target(most(incidents.GITOPS_REPOSITORIES, ("state",)), "{{state}}")],
                    width=12,
                    stack=True,
                ),
                Panel(
                    "Open Incidents by phase",
                    "As observed by the coordinator.",
                    Unit.SHORT,
                    [Target(most(incidents.OPEN_INCIDENTS, ("phase",)), "{{phase}}")],
                    width=8,
                    stack=True,
                ),
                Panel(
                    "Oldest Incident by phase",
                    "Only approval, merge and verification may take longer than half an hour.",
                    Unit.SECONDS,
                    [Target(most(incidents.OPEN_INCIDENT_AGE, ("phase",)), "{{phase}}")],
                    width=8,
                ),
                Panel(
                    "Time in each phase (p90)",
                    "Over the last hour. A phase that no Incident left has no value.",
                    Unit.SECONDS,
                    [Target(quantile(0.9, incidents.PHASE_DURATION, ("phase",), window="1h"), "{{phase}}")],
                    width=8,
                ),
                Panel(
                    "Phase changes",
                    "Transitions by destination phase.",
                    Unit.SHORT,
                    [Target(or_zero(recent(incidents.PHASE_TRANSITIONS, ("to_phase",))), "to {{to_phase}}")],
                    stack=True,
                ),
                Panel(
                    "Time to a decision",
                    "From opening a round of voting to its decision, over the last hour.",
                    Unit.SECONDS,
                    [
                        Target(quantile(0.5, consensus.ROUND_DURATION, window="1h"), "p50"),
                        Target(quantile(0.9, consensus.ROUND_DURATION, window="1h"), "p90"),
                    ],
                ),
            ),
        ),
        MODELS,
        Row(
            "Audit",
            (
                Panel(
                    "Audit delivery lag",
                    "Longest pending delivery per sink. A lag of 10 seconds after an Incident finishes is normal.",
                    Unit.SECONDS,
                    [Target(most(audit.AUDIT_WAITING, ("sink",)), "{{sink}}")],
                ),
                Panel(
                    "Audit events",
                    "Failed events are retried. Lost events were deleted before they could be delivered.",
                    Unit.SHORT,
                    [Target(recent(audit.AUDIT_EVENTS, ("sink", "result")), "{{sink}} {{result}}")],
                    stack=True,
                ),
            ),
        ),
        RELEASES,
        *PROCESSES,
    ),
)
