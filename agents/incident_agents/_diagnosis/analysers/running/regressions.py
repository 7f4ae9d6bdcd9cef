"""The newest revision is ready, but its error rate or latency rose with the rollout."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from statistics import median

from incident_agents._diagnosis.analysers.running.changed_formats import detect_format_changes
from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import (
    MAX_FACT_LENGTH,
    Finding,
    Needs,
    Question,
    add_rollback_advice,
    build_workload_finding,
)
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import Movement, find_error_ratios, list_metric_changes
from incident_agents._diagnosis.symptoms.config_edits import find_config_edit
from incident_agents._diagnosis.symptoms.failure_rate import measure_failures
from incident_agents._diagnosis.symptoms.last_change import find_alert_after_change
from incident_agents._diagnosis.symptoms.log_highlights import COMPLAINT, quote
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches
from incident_agents._diagnosis.symptoms.store_errors import NOT_THERE
from incident_agents._diagnosis.symptoms.timeouts import find_timeouts_by_service
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callees
from incident_agents._diagnosis.topology.stores import detect_datastore, find_service_backend
from incident_agents._diagnosis.workload import Workload, describe_parts
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.times import find_time
from incident_commander._facts.snapshot import citing
from incident_commander._facts.workloads.revisions import date_last_update
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="errors",
    causes={Cause.CRASH_AFTER_ROLLOUT},
    needs=Needs(measures=(Measure.ERRORS,)),
)

_MAX_ONSET_DELAY = timedelta(minutes=15)
"""Errors must begin within this time after a rollout to be attributed to it."""
_RECENT_WINDOW = timedelta(minutes=2)
_MIN_SAMPLES = 3
"""Samples required both before and after the rollout."""
_MIN_ERROR_RATIO_INCREASE, _MIN_ERROR_FACTOR = 0.1, 5.0
"""The error ratio must rise by both this amount and this factor."""
_ROLLBACK_INCREASE_MS, _ROLLBACK_SLOWDOWN_FACTOR = 100.0, 3.0
"""A latency increase of both this amount and this factor justifies a rollback."""
_MIN_SLOWDOWN_FACTOR, _MIN_INCREASE_MS = 1.8, 20.0
_ONSET_TOLERANCE_SECONDS = 90.0
"""Allows for pod startup time and the lag of rate calculations."""


@dataclass(frozen=True, slots=True)
class _Regression:
    """A regression. ``warrants_rollback`` is True if it is severe and clearly began with the rollout."""

    description: str
    citations: Sequence[Citation]
    confidence: int
    warrants_rollback: bool = True


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each workload with healthy pods whose errors or latency began with its newest revision."""
    yield from detect_format_changes(case)
    ratios = group_by(find_error_ratios(case), lambda m: m.subject)
    latencies = (m for m in list_metric_changes(case) if m.measure is Measure.LATENCY and not m.alerted)
    delays = group_by(latencies, lambda m: m.subject)
    failing_refs = {ref for ref, metrics in ratios.items() if _current_max(case, metrics) >= _MIN_ERROR_RATIO_INCREASE}
    slow_refs = {
        ref for ref, metrics in delays.items() if any(m.rise_factor >= _ROLLBACK_SLOWDOWN_FACTOR for m in metrics)
    }
    for workload in case.workloads:
        living = list(workload.active_pods)
        if not living or any(not pods.is_ready(p) or case.is_unhealthy(p) for p in living):
            continue
        if not workload.revisions or not workload.only_newest(living):
            continue
        since = workload.revisions[0].since if workload.recent_rollout else None
        workload_latencies = [] if _is_resource_constrained(case, workload) else delays.get(workload.ref, [])
        regression = None
        if since is not None:
            error_ratios = ratios.get(workload.ref, [])
            regression = _check_error_ratio(case, error_ratios, since) or _check_logs(case, workload, since)
            regression = regression or _check_caller_timeouts(case, workload, since)
        if (
            regression is not None
            and find_config_edit(workload) is not None
            and measure_failures(case, workload) is not None
        ):
            continue  # the revision only restarted pods for a ConfigMap edit; see config_changes.py
        if regression is not None:
            yield _build_finding(
                case, workload, regression, build_call_graph(case).get(workload.ref, frozenset()) & failing_refs
            )
        elif slowdown := _check_latency(workload, workload_latencies):
            callees = build_call_graph(case).get(workload.ref, frozenset())
            # Slow databases do not clear the revision: its queries may be the cause.
            databases = {w.ref for w in case.workloads if w.ref in callees and detect_datastore(w)}
            finding = _build_finding(case, workload, slowdown, slow_callees := (callees & slow_refs) - databases)
            # A revision can change behaviour without any visible change to its containers.
            confidence = (
                finding.confidence
                if slow_callees or _is_remedial_rollback(case, workload)
                else max(finding.confidence, estimate(Basis.CIRCUMSTANTIAL, timing=True, alternatives=1))
            )
            yield replace(finding, confidence=confidence, affected=finding.affected | databases)


def _check_latency(workload: Workload, latencies: Sequence[Movement]) -> _Regression | None:
    """Return a regression if latency rose at the time of the newest rollout, however long ago that was."""
    since = date_last_update(workload.revisions)
    if since is None:
        return None
    for m in latencies:
        change = m.change
        if change is None or m.passes or m.rise_factor < _MIN_SLOWDOWN_FACTOR or m.increase < _MIN_INCREASE_MS:
            continue
        rollout_at = since.timestamp()
        if change.earliest - _ONSET_TOLERANCE_SECONDS <= rollout_at <= change.latest + _ONSET_TOLERANCE_SECONDS:
            description = f"a request takes {m.after:.0f} ms, up from {m.before or 0:.0f} ms"
            severe = m.rise_factor >= _ROLLBACK_SLOWDOWN_FACTOR and m.increase >= _ROLLBACK_INCREASE_MS
            return _Regression(
                description,
                [m.citation],
                estimate(Basis.OBSERVED, timing=True)
                if severe
                else estimate(Basis.CIRCUMSTANTIAL, timing=True, alternatives=1),
                warrants_rollback=severe,
            )
    return None


def _is_resource_constrained(case: Case, workload: Workload) -> bool:
    """Return True if resources changed, or throttling rose without more CPU usage, so the code is not the cause."""
    if "resources" in {part for c in _container_names(workload) for part in workload.changed(c)}:
        return True
    rose = {
        m.measure: m.rise_factor
        for m in list_metric_changes(case)
        if m.subject == workload.ref and m.change is not None
    }
    return (
        rose.get(Measure.THROTTLING, 1.0) >= _MIN_SLOWDOWN_FACTOR and rose.get(Measure.CPU, 1.0) < _MIN_SLOWDOWN_FACTOR
    )


def _container_names(workload: Workload) -> list[str]:
    return [fields.text(c, "name") for c in fields.items(workload.revisions[0].template, "spec", "containers")]


def _current_max(case: Case, metrics: Sequence[Movement]) -> float:
    """Return the highest recent value, preferring existing pods because a rate series outlives its pod."""
    cutoff = (case.now - _RECENT_WINDOW).timestamp()
    live = [m for m in metrics if case.find(kinds.POD, m.labels.get("namespace", ""), m.labels.get("pod", ""))]
    return max((m.points[-1][1] for m in live or metrics if m.points and m.points[-1][0] >= cutoff), default=0.0)


def _check_error_ratio(case: Case, ratios: Sequence[Movement], since: datetime) -> _Regression | None:
    """Return a regression if the error ratio across old and new pods rose after the rollout and is still high."""
    rollout_at, cutoff = since.timestamp(), (case.now - _RECENT_WINDOW).timestamp()
    before = [value for m in ratios for when, value in m.points if when < rollout_at]
    latest = [value for m in ratios for when, value in m.points if when >= max(cutoff, rollout_at)]
    if len(before) < _MIN_SAMPLES or len(latest) < _MIN_SAMPLES:
        return None
    baseline, current = median(before), median(latest)
    threshold = max(baseline + _MIN_ERROR_RATIO_INCREASE, _MIN_ERROR_FACTOR * baseline)
    breaches = [when for m in ratios for when, value in m.points if when >= rollout_at and value >= threshold]
    if (
        min(current, _current_max(case, ratios)) < threshold
        or not breaches
        or min(breaches) - rollout_at > _MAX_ONSET_DELAY.total_seconds()
    ):
        return None
    cited = [m.citation for m in ratios if m.points and m.points[-1][0] >= cutoff]
    return _Regression(
        f"{current:.0%} of its requests fail, up from {baseline:.1%}",
        cited[:2],
        estimate(Basis.CIRCUMSTANTIAL, "baseline", timing=True),
    )


def _check_logs(case: Case, workload: Workload, since: datetime) -> _Regression | None:
    """Return a regression based on logged failures if the workload has no error metrics.

    The new pods' logs do not cover the time before the rollout, so only a related workload's log can confirm the onset.
    """
    if (
        any(m.subject == workload.ref for m in find_error_ratios(case))
        or (failures := measure_failures(case, workload)) is None
    ):
        return None
    if detect_datastore(workload) and find_recent_matches(case, workload, NOT_THERE):
        return None
    description, excerpt = (
        f"{failures.ratio:.0%} of its log lines are failures",
        f": {extract_message(failures.citations[0].value, 200)}",
    )
    graph = build_call_graph(case)
    stores = {
        ref
        for ref in graph[workload.ref]
        if detect_datastore(case.by_ref[ref]) or case.by_ref[ref].kind == "StatefulSet"
    }
    for other in (
        w for w in case.workloads if workload.ref in graph[w.ref] or stores & transitive_callees(graph, w.ref)
    ):
        if (
            other is not workload
            and (other_failures := measure_failures(case, other)) is not None
            and other_failures.began_after(since, _MAX_ONSET_DELAY)
        ):
            cited = (failures.citations[0], other_failures.citations[0])
            return _Regression(
                f"{description}, and {other.short_ref} began failing at the same time{excerpt}",
                cited,
                estimate(Basis.CIRCUMSTANTIAL, "baseline", timing=True),
            )
    return _Regression(
        f"{description}{excerpt}",
        failures.citations,
        estimate(Basis.CIRCUMSTANTIAL, timing=True, gaps=1),
        warrants_rollback=False,
    )


def _check_caller_timeouts(case: Case, workload: Workload, since: datetime) -> _Regression | None:
    """Return a regression if callers' logs show timeouts that began only after the rollout."""
    for service, callers in find_timeouts_by_service(case).values():
        if find_service_backend(case, service) is not workload:
            continue
        timeouts = [timeout for _, group in callers.values() for timeout in group]
        times = [at for timeout in timeouts if (at := find_time(timeout.line.encode())) is not None]
        log_starts = [at for timeout in timeouts if (at := find_time(timeout.log.lines[0].encode())) is not None]
        if (
            len(times) == len(timeouts)
            and log_starts
            and min(log_starts) < since <= min(times) <= since + _MAX_ONSET_DELAY
        ):
            cited = [citing.cite_log(timeout.log, timeout.line) for timeout in timeouts[-2:]]
            return _Regression(
                f"it is slow: {', '.join(callers)} timed out waiting for it",
                cited,
                estimate(Basis.CIRCUMSTANTIAL, "baseline", timing=True),
            )
    return None


def _is_remedial_rollback(case: Case, workload: Workload) -> bool:
    """Return True if the newest revision is a rollback that no alert is attributed to, so probably an attempted
    fix.
    """
    newest = workload.revisions[0]
    return newest.reactivated and (
        newest.since is None or find_alert_after_change(case, workload, newest.since) is None
    )


def _build_finding(case: Case, workload: Workload, regression: _Regression, failing_callees: frozenset[str]) -> Finding:
    """Build the finding. Confidence is low if ``failing_callees`` could be the source of the errors."""
    newest = workload.revisions[0]
    pod = next(iter(workload.ready))
    names = _container_names(workload)
    changed = {name: parts for name in names if (parts := workload.changed(name))}
    container = next(iter(changed), names[0] if names else "")
    all_parts = [part for parts in changed.values() for part in parts]
    changes = describe_parts(all_parts)
    current, previous = workload.template_of(container), workload.previous_container(container)
    if current.get("securityContext") != previous.get("securityContext"):
        changes = describe_parts(all_parts, other="its securityContext")
    if variables := [name for container_name in names for name in workload.changed_variables(container_name)]:
        changes += f" ({', '.join(variables[:3])})"
    tail = f"; {', '.join(sorted(failing_callees))}, which it calls, is also failing" if failing_callees else ""
    finding = build_workload_finding(
        Cause.CRASH_AFTER_ROLLOUT,
        workload,
        list(workload.ready),
        container,
        confidence=estimate(Basis.CIRCUMSTANTIAL, alternatives=1)
        if failing_callees or _is_remedial_rollback(case, workload)
        else estimate(regression.confidence, alternatives=not changed),
        summary=f"since the newest revision of {workload.ref}, which changed {changes or 'nothing in its containers'}, "
        f"{regression.description}{tail}",
        evidence=[
            *regression.citations,
            citing.cite_object(newest.source, "metadata.creationTimestamp"),
            *(citing.cite_object(source, path) for source, path in workload.differences(container)[:4]),
            *quote(case, pod, limit=2, at_least=COMPLAINT),
        ],
        facts={"changed": ",".join(changed.get(container, ()))},
    )
    facts = {
        name: value for name, value in finding.facts.items() if regression.warrants_rollback or name != "servedRevision"
    }
    if (
        regression.warrants_rollback
        and regression.confidence >= estimate(Basis.CIRCUMSTANTIAL, "baseline", timing=True)
        and changes
        and "servedRevision" not in facts
    ):
        return add_rollback_advice(finding, f"Revert what its newest revision changed: {changes}.", workload)
    if "servedRevision" not in facts:  # no container has exited, so there is no previous log
        suspect = f"what its newest revision changed ({changes})" if changes else "its newest revision"
        command = f"kubectl logs -n {workload.namespace} {fields.name(pod)} -c {container}"
        facts.setdefault(
            "remedy", f"Check the log to see whether {suspect} is the cause: `{command}`"[:MAX_FACT_LENGTH]
        )
    return replace(finding, facts=facts)
