"""Alert gateway metrics."""

from incident_commander._adapters.telemetry.instruments.instrument import Source, counter, gauge, histogram

GATEWAY_REQUESTS = counter(
    "gateway_requests_total",
    Source.GATEWAY,
    "Alert webhook requests by status code.",
    code=("200", "400", "401", "403", "408", "411", "413", "415", "500", "503"),
)
GATEWAY_SECONDS = histogram("gateway_request_duration_seconds", Source.GATEWAY, "Latency of alert webhook requests.")
GATEWAY_ALERTS = counter(
    "gateway_alerts_total",
    Source.GATEWAY,
    "Acknowledged alerts by outcome. Created: opened an Incident. Joined: added to an existing one. Updated: fires "
    "again. Counted: exceeded the alert limit of its Incident. Unchanged: a duplicate. AlreadyOver: arrived "
    "resolved and matched no Incident.",
    fate=("Created", "Joined", "Updated", "Resolved", "Counted", "Unchanged", "AlreadyOver"),
)
GATEWAY_LEFT = counter(
    "gateway_left_alerts_total",
    Source.GATEWAY,
    "Alerts that were accepted but ignored. Signal: meta-alerts such as Watchdog. OtherCluster: labelled for "
    "another cluster. NamespaceDeleted: its namespace is gone. Unreadable: without labels.",
    reason=("Signal", "OtherCluster", "NamespaceDeleted", "Unreadable"),
)
GATEWAY_TRUNCATED = counter(
    "gateway_truncated_alerts_total", Source.GATEWAY, "Alerts that Alertmanager reported as truncated."
)
GATEWAY_SKEWED = counter(
    "gateway_skewed_alerts_total",
    Source.GATEWAY,
    "Alert timestamps that were corrected (unparsable, no time zone, over five minutes ahead, or end before start), "
    "by field.",
    field=("startsAt", "endsAt"),
)
GATEWAY_COMMITS = counter(
    "gateway_commits_total",
    Source.GATEWAY,
    "Attempts to store a batch of alerts for one target, by result.",
    result=("stored", "failed"),
)
GATEWAY_COMMIT_SECONDS = histogram(
    "gateway_commit_duration_seconds", Source.GATEWAY, "Time to store a batch of alerts."
)
GATEWAY_COMMIT_ALERTS = histogram(
    "gateway_commit_alerts",
    Source.GATEWAY,
    "Alerts stored per API write.",
    buckets=(1, 2, 5, 10, 20, 50, 100, 200, 500, 1000),
)
GATEWAY_CONFLICTS = counter("gateway_conflicts_total", Source.GATEWAY, "Writes retried after a conflict.")
GATEWAY_STORM_ALERTS = counter("gateway_storm_alerts_total", Source.GATEWAY, "Alerts added to an alert storm Incident.")
GATEWAY_PENDING_BYTES = gauge(
    "gateway_pending_bytes", Source.GATEWAY, "Size of the webhook request bodies being processed."
)
GATEWAY_PENDING_REQUESTS = gauge("gateway_pending_requests", Source.GATEWAY, "Alert webhook requests in flight.")
GATEWAY_STORMS = gauge(
    "gateway_storms", Source.GATEWAY, "Namespaces in an alert storm, where new targets share one Incident."
)
GATEWAY_POLLS = counter(
    "gateway_polls_total",
    Source.GATEWAY,
    "Polls of Alertmanager. Partial: a replica was not read or alerts were not stored. Failed: no replica was read.",
    result=("Complete", "Partial", "Failed"),
)
GATEWAY_POLL_ERRORS = gauge("gateway_poll_errors", Source.GATEWAY, "Errors in the latest poll of Alertmanager.")
GATEWAY_POLL_BACKLOG = gauge(
    "gateway_poll_backlog_alerts", Source.GATEWAY, "Polled alerts older than 15 minutes that are waiting to be stored."
)
