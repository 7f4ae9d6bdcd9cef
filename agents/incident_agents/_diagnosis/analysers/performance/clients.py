"""A single client floods a workload, identified by its pod IP in the access log."""

import ipaddress
import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import list_metric_changes
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.failure_rate import fails_since, find_failure_origin, measure_failures
from incident_agents._diagnosis.symptoms.last_change import MAX_ALERT_LAG
from incident_agents._diagnosis.symptoms.scalings import list_scale_ups
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callers
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.redaction.trim import event_time
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="traffic from a single client",
    causes={Cause.TRAFFIC_SURGE},
    needs=Needs(logs=True),
)

_MIN_SURGE_FACTOR = 2.5
_MIN_REQUESTS, _MIN_CLIENT_RATIO = 50, 0.8
"""Minimum number of logged requests, and the fraction that must come from one of several clients."""
_COMMON_LOG_CLIENT = re.compile(r"^(?P<client>[0-9a-fA-F.:]{3,45}) \S+ \S+ \[")
"""The client address in the common and combined log formats (nginx, Apache, Envoy and many applications)."""
_JSON_LOG_CLIENT = re.compile(
    r'"(?:remote_addr|remote_ip|client_ip|clientIp|client|peer)" ?: ?"(?P<client>[0-9a-fA-F.:]{3,45})"'
)
"""The client address in a JSON log line. Forwarded headers are ignored because clients can forge them."""


class _RateIncrease(NamedTuple):
    """An increase in requests per second."""

    before: float
    after: float
    times: float
    citations: tuple[Citation, ...] = ()
    """The metric series. Empty if the rate was estimated from the log, which is too weak to justify blocking a
    client.
    """
    since: float | None = None
    """The start of the increase, in Unix seconds."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each traffic increase that can be attributed to a single client."""
    request_rates = [rate for rate in list_metric_changes(case) if rate.measure is Measure.REQUESTS]
    for movement in request_rates:
        workload = case.by_ref.get(movement.subject)
        if workload is not None and movement.before is not None and movement.rise_factor >= _MIN_SURGE_FACTOR:
            yield from _check_flood(
                case,
                workload,
                _RateIncrease(
                    movement.before, movement.after, movement.rise_factor, (movement.citation,), movement.since
                ),
            )
    for workload in case.workloads:
        if all(rate.subject != workload.ref for rate in request_rates) and measure_failures(case, workload) is not None:
            yield from _check_flood(case, workload, None)
    yield from _check_scaled_up_clients(case)


def _check_scaled_up_clients(case: Case) -> Iterator[Finding]:
    """Yield a finding if a client was scaled up severalfold just before downstream failures.

    Only timing links them.
    """
    if (first := find_failure_origin(case)) is None:
        return
    workload, failures = first
    for client in (case.by_ref[ref] for ref in sorted(transitive_callers(build_call_graph(case), workload.ref))):
        scale_ups = list_scale_ups(case, client)
        scaled_at = fields.parse_moment(event_time(scale_ups[-1].event)) if scale_ups else None
        if (
            scaled_at is None
            or scale_ups[0].after < _MIN_SURGE_FACTOR * scale_ups[-1].before
            or _is_behind_service(case, client)
        ):
            continue
        if failures.began_after(scaled_at, MAX_ALERT_LAG):
            finding = build_workload_finding(
                Cause.TRAFFIC_SURGE,
                workload,
                confidence=estimate(Basis.CIRCUMSTANTIAL, timing=True, alternatives=1),
                summary=f"{workload.ref} has been failing since {client.ref} was scaled from "
                f"{scale_ups[-1].before} to {scale_ups[0].after} "
                f"pods: {extract_message(failures.citations[0].value, 200)}",
                evidence=[failures.citations[0], citing.cite_event(scale_ups[0].event)],
                facts={"client": client.ref},
            )
            yield replace(finding, coincides=True)


def _check_flood(case: Case, workload: Workload, rise: _RateIncrease | None) -> Iterator[Finding]:
    """Yield a finding if one client sends most of the workload's increased traffic."""
    counts, lines = _count_requests(case, workload, rise.since if rise else None)
    total = sum(counts.values())
    if total < _MIN_REQUESTS:
        return
    by_client: Counter[str] = Counter()
    for address, count in counts.items():
        client = _workloads_by_pod_ip(case).get(address)
        by_client[client.ref if client is not None else address] += count
    name, top_count = by_client.most_common(1)[0]
    client = case.by_ref.get(name)
    if client is None or client is workload or len(by_client) < 2 or top_count / total < _MIN_CLIENT_RATIO:
        return
    label = _find_unique_label(case, client)
    rise = rise or _estimate_rate_from_log(case, workload, client)
    if not label or rise is None or _is_behind_service(case, client):
        return
    percent = f"{100 * top_count / total:.0f}"
    client_lines = [
        cited
        for address, citations in lines.items()
        if _workloads_by_pod_ip(case).get(address) is client
        for cited in citations
    ]
    yield build_workload_finding(
        Cause.TRAFFIC_SURGE,
        workload,
        list(workload.ready[:1]),
        confidence=estimate(Basis.OBSERVED, rise.citations, timing=rise.citations),
        summary=Summary(
            f"{client.ref} floods {workload.ref}",
            f"{percent} % of {total} logged requests, {len(by_client)} clients; "
            f"the request rate is {rise.times:.1f} times the baseline",
        ),
        evidence=[*rise.citations, *client_lines[:3]],
        facts={
            "rate": f"{rise.after:.3g}",
            "baseline": f"{rise.before:.3g}",
            "client": client.ref,
            "clientNamespace": client.namespace,
            "clientLabel": label,
        },
        depends_on=[client],
    )


def _estimate_rate_from_log(case: Case, workload: Workload, client: Workload) -> _RateIncrease | None:
    """Compare the longest log's line rate before and after the client started, if failures began at that time."""
    client_started = min((at for pod in client.active_pods if (at := fields.created(pod)) is not None), default=None)
    if client_started is None or not fails_since(case, workload, client_started, MAX_ALERT_LAG):
        return None
    parsed_log = max(case.listen_to(workload), key=lambda candidate: len(candidate.log.lines))
    times = [at for index in range(len(parsed_log.log.lines)) if (at := parsed_log.get_timestamp(index)) is not None]
    if not times or not times[0] < client_started < times[-1]:
        return None
    earlier = sum(at < client_started for at in times)
    before = earlier / (client_started - times[0]).total_seconds()
    after = (len(times) - earlier) / (times[-1] - client_started).total_seconds()
    return _RateIncrease(before, after, after / before) if after >= _MIN_SURGE_FACTOR * before else None


def _list_lines_since(case: Case, log: Log, since: float | None) -> Sequence[str]:
    """Return the lines from ``since`` on, or all of them if no timestamp is that late."""
    if since is None:
        return log.lines
    times = map(case.listen(log).get_timestamp, range(len(log.lines)))
    return log.lines[next((index for index, at in enumerate(times) if at and at.timestamp() >= since), 0) :]


def _count_requests(
    case: Case, workload: Workload, since: float | None
) -> tuple[Counter[str], dict[str, list[Citation]]]:
    """Return the request count and sample log lines for each client address in the workload's logs."""
    counts: Counter[str] = Counter()
    cited: dict[str, list[Citation]] = {}
    for pod in workload.active_pods:
        for log in case.logs(pod):
            for line in _list_lines_since(case, log, since) if not log.previous else ():
                match = _COMMON_LOG_CLIENT.match(line) or _JSON_LOG_CLIENT.search(line)
                address = _normalise_ip(match["client"]) if match is not None else ""
                if address:
                    counts[address] += 1
                    if counts[address] <= 3:
                        cited.setdefault(address, []).append(citing.cite_log(log, line))
    return counts, cited


def _normalise_ip(text: str) -> str:
    try:
        return str(ipaddress.ip_address(text))
    except ValueError:
        return ""


@cached_per_case
def _workloads_by_pod_ip(case: Case) -> dict[str, Workload | None]:
    """Map pod IPs to workloads, skipping hostNetwork pods because they share the node's IP."""
    networked_pods = (p for p in case.evidence.list_objects(kinds.POD) if not fields.flag(p, "spec", "hostNetwork"))
    return {
        address: case.workload_of(pod) for pod in networked_pods if (address := fields.text(pod, "status", "podIP"))
    }


def _is_behind_service(case: Case, client: Workload) -> bool:
    """Return True if a Service selects the client.

    A gateway or middle tier only forwards traffic and is not its source.
    """
    return any(
        selects(fields.strings(service, "spec", "selector"), fields.strings(pod, "metadata", "labels"))
        for service in case.services(client.namespace)
        for pod in client.pods
    )


def _find_unique_label(case: Case, client: Workload) -> str:
    """Return a ``key=value`` label that selects exactly the client's pods in its namespace, or an empty string."""
    namespace, client_pods = client.namespace, {fields.name(pod) for pod in client.pods}
    others = [
        p
        for p in case.evidence.list_objects(kinds.POD)
        if fields.namespace(p) == namespace and fields.name(p) not in client_pods
    ]
    label_sets = [fields.strings(pod, "metadata", "labels").items() for pod in client.pods]
    common = set(label_sets[0]).intersection(*label_sets[1:]) if label_sets else set()
    other_labels = {pair for pod in others for pair in fields.strings(pod, "metadata", "labels").items()}
    unique = sorted(f"{key}={value}" for key, value in common - other_labels if "hash" not in key and value)
    return unique[0] if unique else ""
