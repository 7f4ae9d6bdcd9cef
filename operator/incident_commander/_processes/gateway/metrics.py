"""The gateway's Prometheus metrics. No label value comes from client input."""

from prometheus_client import CollectorRegistry

from incident_commander._adapters.telemetry.instruments import gateway


class GatewayMetrics:
    """The metrics of one gateway, in a registry of its own or the given one."""

    def __init__(self, registry: CollectorRegistry | None = None) -> None:
        collectors = self.registry = registry if registry is not None else CollectorRegistry()
        self.requests = gateway.GATEWAY_REQUESTS.make(collectors)
        self.seconds = gateway.GATEWAY_SECONDS.make(collectors)
        self.alerts = gateway.GATEWAY_ALERTS.make(collectors)
        self.ignored = gateway.GATEWAY_LEFT.make(collectors)
        self.truncated = gateway.GATEWAY_TRUNCATED.make(collectors)
        self.skewed = gateway.GATEWAY_SKEWED.make(collectors)
        self.commits = gateway.GATEWAY_COMMITS.make(collectors)
        self.commit_seconds = gateway.GATEWAY_COMMIT_SECONDS.make(collectors)
        self.commit_alerts = gateway.GATEWAY_COMMIT_ALERTS.make(collectors)
        self.conflicts = gateway.GATEWAY_CONFLICTS.make(collectors)
        self.storm_alerts = gateway.GATEWAY_STORM_ALERTS.make(collectors)
        self.storms = gateway.GATEWAY_STORMS.make(collectors)
        self.pending_bytes = gateway.GATEWAY_PENDING_BYTES.make(collectors)
        self.pending_requests = gateway.GATEWAY_PENDING_REQUESTS.make(collectors)
        self.polls = gateway.GATEWAY_POLLS.make(collectors)
        self.poll_errors = gateway.GATEWAY_POLL_ERRORS.make(collectors)
        self.poll_backlog = gateway.GATEWAY_POLL_BACKLOG.make(collectors)
        gateway.GATEWAY_POLLS.begin(self.polls)
        gateway.GATEWAY_REQUESTS.begin(self.requests)
        gateway.GATEWAY_ALERTS.begin(self.alerts)
        gateway.GATEWAY_LEFT.begin(self.ignored)
        gateway.GATEWAY_SKEWED.begin(self.skewed)
        gateway.GATEWAY_COMMITS.begin(self.commits)
