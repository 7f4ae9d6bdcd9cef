"""Measure each pod's current ratio of failed requests."""

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from datetime import timedelta
from typing import NamedTuple

from incident_agents._diagnosis.attribution.outages import Outage, find_outages, find_unalerted_outages
from incident_agents._diagnosis.attribution.replicas import iter_replicas
from incident_agents._investigation.scope import Scope
from incident_agents._investigation.tools.logs import read_timed_lines
from incident_agents._investigation.tools.metrics import is_in_namespace
from incident_commander._core.ports import LogRef, Object, Series
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.errors import is_probe, parse_http_status
from incident_commander._facts.metrics.requests.namespace import ERRORS, build_client_error_query
from incident_commander._facts.metrics.requests.rejections import MIN_REJECTED_RATIO
from incident_commander._facts.metrics.symptoms.symptom import Quantity
from incident_commander._reporting.history.service_signals import query_unsmoothed
from incident_commander.errors import ClusterError, LogsUnavailable, MetricsUnavailable

_WINDOW_SECONDS, _STEP_SECONDS = 120, 15
_MAX_PODS, _MAX_LINES, _TIMEOUT_SECONDS = 24, 200, 10
_MIN_FAILING_RATIO, _MIN_FAILURES = 0.05, 3


class ErrorRate(NamedTuple):
    """A pod's failed requests."""

    text: str
    is_failing: bool


def find_request_failures(scope: Scope) -> dict[str, Outage]:
    """Return the diagnosis' measurement of each workload whose requests fail or are slow."""
    outages = (*find_unalerted_outages(scope.case), *find_outages(scope.case))
    return {outage.workload.ref: outage for outage in outages if outage.symptom.quantity.is_service_level}


async def measure_error_rates(scope: Scope, listed: Sequence[Object]) -> dict[str, ErrorRate]:
    """Return the rates by pod name, from request metrics or else access logs. Pods with neither are left out."""
    since = scope.end.timestamp() - _WINDOW_SECONDS
    ratios = _measure_ratios(scope, since)
    rates = {pod: ErrorRate(f"{r:.0%} of requests fail", r >= _MIN_FAILING_RATIO) for pod, r in ratios.items()}
    for pod, rejected in (await _measure_client_errors(scope)).items():
        if rejected >= _MIN_FAILING_RATIO:
            is_failing = rejected >= MIN_REJECTED_RATIO or ratios.get(pod, 0) >= _MIN_FAILING_RATIO
            failures = f"; {rates[pod].text}" if ratios.get(pod, 0) >= _MIN_FAILING_RATIO else ""
            rates[pod] = ErrorRate(f"{rejected:.0%} of requests get client errors (4xx){failures}", is_failing)

    async def count_responses(pod: Object) -> None:
        statuses = []
        for container in pods.containers(pod):
            with suppress(ClusterError, LogsUnavailable):
                ref = LogRef(scope.namespace, fields.name(pod), container.name)
                lines, _ = await read_timed_lines(scope, ref, _MAX_LINES)
                recent = (text for at, text in lines if at and at.timestamp() >= since and not is_probe(text))
                statuses += [status for text in recent if (status := parse_http_status(text))]
        if statuses:
            failed = sum(status.startswith("5") for status in statuses)
            is_failing = failed >= max(_MIN_FAILURES, _MIN_FAILING_RATIO * len(statuses))
            rejected = sum(status.startswith("4") for status in statuses)
            is_rejecting = rejected >= max(_MIN_FAILURES, MIN_REJECTED_RATIO * len(statuses))
            counts = f"4xx in {rejected} and 5xx in {failed}" if rejected else f"5xx in {failed}"
            text = f"{counts} of {len(statuses)} logged requests"
            rates[fields.name(pod)] = ErrorRate(text, is_failing or is_rejecting)

    unmeasured = [pod for pod in listed if pods.is_ready(pod) and fields.name(pod) not in rates]
    with suppress(TimeoutError):
        await asyncio.wait_for(asyncio.gather(*map(count_responses, unmeasured[:_MAX_PODS])), _TIMEOUT_SECONDS)
    return rates


async def _measure_client_errors(scope: Scope) -> dict[str, float]:
    """Return each pod's latest ratio of 4xx responses, which the error ratio counts as successes."""
    results: Sequence[Series] = ()
    if scope.sources.metrics is not None:
        query, start = build_client_error_query(scope.namespace), scope.end - timedelta(seconds=_WINDOW_SECONDS)
        with suppress(MetricsUnavailable):
            results = await query_unsmoothed(scope.sources.metrics, query, start, scope.end, _STEP_SECONDS)
    local = (series for series in results if "pod" in series.labels and is_in_namespace(series, scope.namespace))
    return {series.labels["pod"]: series.points[-1][1] for series in local if series.points}


def _measure_ratios(scope: Scope, since: float) -> dict[str, float]:
    """Return the error ratios by pod. In an outage, a five-minute ratio is diluted and misses requests that hang."""
    ratios = {
        series.labels["pod"]: ratio
        for series in scope.case.evidence.series.get(ERRORS, ())
        for at, ratio in series.points[-1:]
        if "pod" in series.labels and is_in_namespace(series, scope.namespace) and at >= since and ratio >= 0
    }
    for outage in (o for o in find_request_failures(scope).values() if o.symptom.quantity is Quantity.ERROR_RATIO):
        splits = (r for r in iter_replicas(outage, outage.workload) if r.symptom.quantity is Quantity.ERROR_RATIO)
        measured = next((replicas.by_pod for replicas in splits if not replicas.symptom.estimate), {})
        for name in map(fields.name, outage.workload.pods):
            ratios.pop(name, None)
            if (points := measured.get(name)) and points[-1][0] >= since:
                ratios[name] = points[-1][1]
    return ratios
