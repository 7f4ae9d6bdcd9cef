"""The rows of the operations dashboard about its processes: queues, requests, heartbeats, resources."""

from generators.dashboards.panel import Panel, Row, Target, Unit
from generators.dashboards.promql import most, or_zero, quantile, rate, recent, select
from incident_commander._adapters.telemetry.instruments import changes, consensus, predictions, process

_CONTAINERS = 'namespace=~"$namespace", container!=""'
_CONTAINER_MEMORY = f"container_memory_working_set_bytes{{{_CONTAINERS}}}"
_CONTAINER_CPU = f"rate(container_cpu_usage_seconds_total{{{_CONTAINERS}}}[$__rate_interval])"
_IN_OUR_PODS = f"and on (namespace, pod) {select(process.BUILD_INFO)}"
_ERRORS = 'code=~"4..|5..|0", code!="404", code!="409"'
_HITS = most(predictions.PREDICTIONS, (), 'result="Outage"')
_MISSES = most(predictions.PREDICTIONS, (), 'result="Passed"')
_WRITES = 'verb!="GET"'


_CPU = (
    f"rate({select('process_cpu_seconds_total')}[$__rate_interval]) and on (instance, job) {select(process.BUILD_INFO)}"
)


def _select_process_metric(metric: str) -> str:
    """Select a standard process metric for Incident Commander's processes only."""
    return f"{select(metric)} and on (instance, job) {select(process.BUILD_INFO)}"


def _build_component_panel(title: str, description: str, expr: str, unit: Unit, *, width: int = 8) -> Panel:
    return Panel(title, description, unit, [Target(expr, "{{component}}")], width=width)


PROCESSES: tuple[Row, ...] = (
    Row(
        "Queues and reconciles",
        (
            _build_component_panel(
                "Queue depth",
                "Incidents waiting to be reconciled.",
                most(process.QUEUE_DEPTH, ("component",)),
                Unit.SHORT,
            ),
            _build_component_panel(
                "Oldest queued Incident",
                "Time that the oldest Incident has spent in the queue.",
                most(process.QUEUE_OLDEST, ("component",)),
                Unit.SECONDS,
            ),
            _build_component_panel(
                "Longest running reconcile",
                "At 300 s, the liveness probe fails and the process is restarted.",
                most(process.QUEUE_LONGEST_RUNNING, ("component",)),
                Unit.SECONDS,
            ),
            _build_component_panel(
                "Queue latency (p99)",
                "Time in the queue before a reconcile starts, over the last hour.",
                quantile(0.99, process.QUEUE_WAIT, ("component",), window="1h"),
                Unit.SECONDS,
            ),
            _build_component_panel(
                "Reconcile (p99)",
                "Duration of a reconcile, over the last hour.",
                quantile(0.99, process.RECONCILE_DURATION, ("component",), window="1h"),
                Unit.SECONDS,
            ),
            Panel(
                "Reconciles by result",
                "Retried: an API request failed. Crashed: a bug; see the log.",
                Unit.PER_SECOND,
                [
                    Target(
                        or_zero(rate(process.RECONCILE_DURATION, ("component", "result"), end="_count")),
                        "{{component}}: {{result}}",
                    )
                ],
                width=8,
            ),
        ),
    ),
    Row(
        "API server and Prometheus",
        (
            _build_component_panel(
                "Writes",
                "Creates, patches and deletes of each component, dry-runs and Leases included.",
                rate(process.API_REQUESTS, ("component",), _WRITES),
                Unit.REQUESTS,
            ),
            _build_component_panel(
                "Requests",
                "All requests except watches.",
                rate(process.API_REQUESTS, ("component",)),
                Unit.REQUESTS,
            ),
            Panel(
                "Errors",
                "Excludes 404 and 409, which are expected. Code 0 means no response.",
                Unit.REQUESTS,
                [
                    Target(
                        or_zero(rate(process.API_REQUESTS, ("component", "code"), _ERRORS)),
                        "{{component}}: {{code}}",
                    )
                ],
                width=8,
            ),
            _build_component_panel(
                "Requests (p99)",
                "API server response latency.",
                quantile(0.99, process.API_LATENCY, ("component",)),
                Unit.SECONDS,
            ),
            Panel(
                "Prometheus queries",
                "Failed queries leave gaps in the evidence.",
                Unit.REQUESTS,
                [Target(rate(process.PROMETHEUS_LATENCY, ("result",), end="_count"), "{{result}}")],
                width=8,
            ),
            Panel(
                "Prometheus latency (p90)",
                "Query latency over the last hour.",
                Unit.SECONDS,
                [Target(quantile(0.9, process.PROMETHEUS_LATENCY, window="1h"), "p90")],
                width=8,
            ),
        ),
    ),
    Row(
        "Heartbeats and leaders",
        (
            Panel(
                "Heartbeat age of agents",
                "Time since each agent renewed its Lease, by the agent's clock. Agents renew every 5 s; the "
                "coordinator polls every 30 s.",
                Unit.SECONDS,
                [Target(f"time() - {most(consensus.AGENT_HEARTBEAT, ('agent',))}", "{{agent}}")],
                width=8,
                lowest=None,
            ),
            Panel(
                "Leases held",
                "Leaders per component. Should be 1; 0 means no leader.",
                Unit.SHORT,
                [Target(f"sum by (component) ({select(process.LEASE_HELD)})", "{{component}}")],
                width=8,
            ),
            Panel(
                "Running versions",
                "Processes by version. Multiple versions should appear only during an upgrade.",
                Unit.SHORT,
                [
                    Target(
                        f"count by (version, python_version) ({select(process.BUILD_INFO)})",
                        "{{version}} (Python {{python_version}})",
                        instant=True,
                    )
                ],
                "table",
                8,
                decimals=0,
            ),
        ),
    ),
    Row(
        "Change journal",
        (
            Panel(
                "Versions stored",
                "Object versions recorded in each agent's change journal.",
                Unit.SHORT,
                [
                    Target(recent(changes.CHANGES_STORED, ("role",)), "{{role}}"),
                    Target(recent(changes.CHANGES_DROPPED, ("role",)), "{{role}}: seen and not stored"),
                ],
                width=8,
            ),
            Panel(
                "Size of the journals",
                "Stored in ConfigMaps in the operator's namespace. The oldest entries are evicted at 2.5 MiB.",
                Unit.BYTES,
                [Target(most(changes.CHANGES_BYTES, ("role",)), "{{role}}")],
                width=8,
            ),
            Panel(
                "Objects watched",
                "Objects whose changes are recorded.",
                Unit.SHORT,
                [Target(most(changes.CHANGES_WATCHED, ("role",)), "{{role}}")],
                width=8,
            ),
        ),
    ),
    Row(
        "Predictions",
        (
            Panel(
                "Time to exhaustion",
                "The most urgent warning of each resource, with its 80% interval.",
                Unit.SECONDS,
                [Target(most(predictions.SCANNER_RUNWAY, ("resource", "estimate")), "{{resource}} {{estimate}}")],
                width=24,
            ),
            Panel(
                "Predictions by result",
                "Retained predicted Incidents.",
                Unit.SHORT,
                [Target(most(predictions.PREDICTIONS, ("result",)), "{{result}}")],
                width=12,
            ),
            Panel(
                "Hit rate",
                "Decided, unprevented predictions that an alert on the same target followed.",
                Unit.RATIO,
                [Target(f"{_HITS} / ({_HITS} + {_MISSES} > 0)", "hit rate")],
                width=12,
            ),
            Panel(
                "Series by forecast",
                "Empty unless the scanner is enabled.",
                Unit.SHORT,
                [Target(most(predictions.SCANNER_SERIES, ("status",)), "{{status}}")],
                width=12,
            ),
            Panel(
                "Scanner queries and errors",
                "Queries per interval, and problems in the latest scan.",
                Unit.SHORT,
                [
                    Target(recent(predictions.SCANNER_QUERIES), "queries"),
                    Target(most(predictions.SCANNER_ERRORS), "errors"),
                ],
                width=12,
            ),
        ),
    ),
    Row(
        "Resources",
        (
            Panel(
                "CPU by process",
                "As reported by each process.",
                Unit.CORES,
                [Target(f"sum by (pod, instance) ({_CPU})", "{{pod}} {{instance}}")],
                width=8,
            ),
            Panel(
                "Resident memory by process",
                "As reported by each process.",
                Unit.BYTES,
                [
                    Target(
                        f"sum by (pod, instance) ({_select_process_metric('process_resident_memory_bytes')})",
                        "{{pod}} {{instance}}",
                    )
                ],
                width=8,
            ),
            Panel(
                "Open files by process",
                "Connections included.",
                Unit.SHORT,
                [
                    Target(
                        f"sum by (pod, instance) ({_select_process_metric('process_open_fds')})", "{{pod}} {{instance}}"
                    )
                ],
                width=8,
            ),
            Panel(
                "Container memory",
                "Working set size. Needs cAdvisor, and a pod label on the scraped metrics.",
                Unit.BYTES,
                [Target(f"max by (pod) ({_CONTAINER_MEMORY} {_IN_OUR_PODS})", "{{pod}}")],
            ),
            Panel(
                "Container CPU",
                "Needs cAdvisor, and a pod label on the scraped metrics.",
                Unit.CORES,
                [Target(f"sum by (pod) ({_CONTAINER_CPU} {_IN_OUR_PODS})", "{{pod}}")],
            ),
        ),
    ),
)
