"""Metrics exposed by every process."""

from incident_commander._adapters.telemetry.instruments.instrument import Source, counter, gauge, histogram

_COMPONENT = "`coordinator`, `executor`, `gateway` or `agent-<name>`"

RECONCILE_DURATION = histogram(
    "reconcile_duration_seconds",
    Source.ALL,
    "Duration of an Incident reconcile. Retried: an API server request failed. Crashed: an unexpected exception.",
    component=_COMPONENT,
    result=("Done", "Retried", "Crashed", "Cancelled"),
)
QUEUE_WAIT = histogram(
    "queue_wait_seconds",
    Source.ALL,
    "Time that a due Incident waited in the work queue.",
    component=_COMPONENT,
)
QUEUE_DEPTH = gauge("queue_depth", Source.ALL, "Incidents waiting in the work queue.", component=_COMPONENT)
QUEUE_OLDEST = gauge(
    "queue_oldest_age_seconds",
    Source.ALL,
    "Wait time of the oldest due Incident; 0 if the queue is empty.",
    component=_COMPONENT,
)
QUEUE_LONGEST_RUNNING = gauge(
    "queue_longest_running_seconds",
    Source.ALL,
    "How long the longest reconcile has been running; 0 when idle. The liveness probe fails at 300.",
    component=_COMPONENT,
)
API_REQUESTS = counter(
    "api_requests_total",
    Source.ALL,
    "Requests to the API server; code 0 means no response. Watches are not counted.",
    component=_COMPONENT,
    verb=("GET", "POST", "PATCH", "DELETE"),
    code="HTTP status code, or 0",
)
API_LATENCY = histogram(
    "api_request_duration_seconds",
    Source.ALL,
    "API server request latency.",
    component=_COMPONENT,
    verb=("GET", "POST", "PATCH", "DELETE"),
)
PROMETHEUS_LATENCY = histogram(
    "prometheus_query_duration_seconds",
    Source.ALL,
    "Prometheus query latency. Failed: no usable response, which leaves a gap in the evidence.",
    result=("Answered", "Failed"),
)
LEASE_HELD = gauge(
    "lease_held", Source.ALL, "1 while this process holds the Lease of its component.", component=_COMPONENT
)
ASYNCIO_TASKS = gauge(
    "asyncio_tasks", Source.ALL, "Unfinished asyncio tasks. Steady growth while no Incident is open indicates a leak."
)
BUILD_INFO = gauge(
    "build_info",
    Source.ALL,
    "Always 1; the labels give the running versions.",
    version="version of Incident Commander",
    python_version="version of Python",
)
