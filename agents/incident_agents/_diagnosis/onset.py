"""Date a workload's failure relative to its last change, from readiness history and pod status. Reads no logs."""

import re
from collections.abc import Collection, Iterator, Sequence
from datetime import UTC, datetime, timedelta

from incident_agents._diagnosis.attribution.outages import find_outages
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts
from incident_agents._diagnosis.symptoms.config_edits import find_config_edit
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.changes.timeline import build_timeline
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.healthy_runs import (
    HealthyRun,
    crashes_at_fixed_age,
    estimate_healthy_run,
    list_healthy_runs,
)
from incident_commander._facts.kube.revisions import is_in_newest_revision
from incident_commander._facts.promql import queries
from incident_commander.api.causes import Cause
from incident_commander.api.meta import format_time
from incident_commander.api.onset import MIN_HEALTHY_RUN, SHAREABLE_CAUSES, FailureMode, Onset
from incident_commander.api.statement import MAX_FACTS, CitationKind, Hypothesis

LONG_HEALTHY_RUN = timedelta(seconds=queries.SERVED_SECONDS)
MAX_ALERT_DELAY = timedelta(minutes=15)
"""How long a failure is assumed to precede its alert, because of the rule's ``for``."""
_MAX_NAMED_CHANGES = 3
_MAX_DETECTION_LAG = timedelta(minutes=3)
"""Time for a rollout, a rate window and a scrape, before the ``for`` of an alert about a bad change begins."""

_RESOURCE_CAUSES = frozenset(
    {Cause.MEMORY_LIMIT_TOO_LOW, Cause.MEMORY_LEAK, Cause.CPU_THROTTLED, Cause.RESOURCE_LIMIT_REACHED}
)
"""A release takes time to exhaust its own limits, so a late onset does not clear it."""
_DATABASE_REJECTIONS = frozenset(
    {Cause.DATABASE_CREDENTIALS_INVALID, Cause.DATABASE_CONNECTIONS_EXHAUSTED, Cause.DATABASE_READ_ONLY}
)


def add_onset(case: Case, hypothesis: Hypothesis, depends_on: Collection[str] = ()) -> Hypothesis:
    """Add the onset facts to a hypothesis about a workload that ran healthily and then failed.

    ``depends_on`` names the objects to which the analyser attributes the failure.
    """
    workload = case.by_ref.get(str(hypothesis.object or case.evidence.target))
    is_change = hypothesis.cause is Cause.HARMFUL_CHANGE
    workload = workload or (case.by_ref.get(str(case.evidence.target)) if is_change else None)
    if case.incident is None or workload is None or not workload.revisions or hypothesis.cause in _RESOURCE_CAUSES:
        return hypothesis
    if hypothesis.cause is Cause.REPLICA_DEGRADED:
        return hypothesis  # its peers serve normally
    failing = case.list_unhealthy_pods(workload)
    shareable = hypothesis.cause in SHAREABLE_CAUSES or (is_change and "failureLink" not in hypothesis.facts)
    dated = _find_onset(workload, failing) if failing or shareable else None
    onset, began = dated or (None, None)
    measured_at = _find_measured_onset(case, workload) if not failing else None
    if (began := measured_at or began) is None:
        return hypothesis
    onset = None if is_change else onset  # The attribution has compared the change with the onset.
    facts, mode = {"failureOnset": onset.value} if onset else {}, _get_mode(failing, began)
    if onset is Onset.AFTER_SHORT_RUN and failing and all(map(_exits_at_startup, failing)):
        facts["noLongerStarts"] = "true"
    local = (
        (not is_change and any(f"/{workload.namespace}/" in ref for ref in depends_on))
        or hypothesis.facts.get("damagedFiles", "none") != "none"
        or (onset is Onset.AFTER_SHORT_RUN and crashes_at_fixed_age(workload.pods))
        or (onset is Onset.AFTER_SHORT_RUN and not failing and _logs_changed_variable(workload, hypothesis))
        or "linkedPort" in hypothesis.facts
        or _names_local_dependency(case, workload, hypothesis)
        or (mode is FailureMode.UNREADY and len(failing) <= len(workload.ready))
    )
    if shareable and not local:
        facts |= {"failingSince": format_time(began), "failureMode": mode.value}
    if is_change and len(hypothesis.facts) + len(facts) > MAX_FACTS:
        return hypothesis  # Its plan and approval depend on every fact.
    existing = dict(list(hypothesis.facts.items())[: MAX_FACTS - len(facts)])
    return hypothesis.model_copy(update={"facts": existing | facts})


def describe_preceding_changes(case: Case) -> str:
    """Return a summary clause for the rollouts and edits in the alerting workload's namespace just before its alert."""
    return "".join(f"; {clause}" for clause in list_preceding_changes(case))


def list_preceding_changes(case: Case) -> list[str]:
    """Return at most one clause that names the changes just before the first alert."""
    first = min(find_workload_alerts(case), key=lambda pair: pair[0].starts_at, default=None)
    if first is None or any(symptom.step for symptom in case.evidence.symptoms if symptom.fingerprint):
        return []
    alert, workload = first
    changed_at = {
        change.ref: change.at
        for change in build_timeline(case.evidence)
        if (change.rollout or change.edit)
        and f"/{workload.namespace}/" in change.ref
        and timedelta() <= alert.starts_at - change.at <= MAX_ALERT_DELAY + _MAX_DETECTION_LAG
    }
    latest = sorted(changed_at, key=changed_at.__getitem__)[-_MAX_NAMED_CHANGES:]
    named = ", ".join(f"{ref} at {changed_at[ref]:%H:%M}Z" for ref in latest)
    more = f" and {len(changed_at) - len(latest)} more" if len(changed_at) > len(latest) else ""
    return [f"changed shortly before the alert: {named}{more}"] if named else []


def _names_local_dependency(case: Case, workload: Workload, hypothesis: Hypothesis) -> bool:
    """Return True if the workload misnames a Service of its namespace, or its namespace's database rejects it.

    Only a StatefulSet is taken for the database: a Deployment may be a proxy for a shared one.
    """
    facts, namespace = hypothesis.facts, workload.namespace
    if hypothesis.cause is Cause.DEPENDENCY_ADDRESS_WRONG:
        return any(fields.name(service) == facts.get("expected") for service in case.services(namespace))
    server = f"StatefulSet/{namespace}/{facts.get('dependency', '')}"
    return hypothesis.cause in _DATABASE_REJECTIONS and server in case.by_ref


def _logs_changed_variable(workload: Workload, hypothesis: Hypothesis) -> bool:
    """Return True if a cited error names a variable that the last release changed. Single words are too common."""
    lines = " ".join(cited.value for cited in hypothesis.evidence if cited.kind is CitationKind.LOG)
    names = {word for word in re.findall(r"\w+", lines) if "_" in word}
    containers = fields.items(workload.object, "spec", "template", "spec", "containers")
    return any(names.intersection(workload.changed_variables(fields.text(spec, "name"))) for spec in containers)


def _find_onset(workload: Workload, failing: list[Object]) -> tuple[Onset, datetime] | None:
    """Return how the failure's start relates to the last rollout or ConfigMap edit, and when it was.

    The workload either ran healthily after the change or was already failing before it. Return None if neither is
    shown, or if only new pods fail while old ones are ready: the change then remains the suspect.
    """
    history, edit = workload.history.releases, find_config_edit(workload)
    released_at = workload.history.released_at
    old_pods_serve = any(
        is_in_newest_revision(pod, workload.object, workload.revisions) is False for pod in workload.ready
    )
    if released_at is None or (old_pods_serve and workload.only_newest(failing)):
        return None
    changed_at = max(released_at, edit.at) if edit is not None else released_at
    if not failing:
        alerted_at = workload.symptom_at
        if alerted_at is None or alerted_at - MAX_ALERT_DELAY - changed_at < _MAX_DETECTION_LAG:
            return None
        return _classify(alerted_at - MAX_ALERT_DELAY - changed_at, alerted_at)
    measured = [run for run in read_healthy_runs(workload) if run.end - run.start >= MIN_HEALTHY_RUN]
    estimated = [run for pod in failing if (run := estimate_healthy_run(pod)) is not None]
    for runs in filter(None, (measured, estimated)):
        longest = max(run.measure_after(changed_at) for run in runs)
        if dated := _classify(longest, max(run.end for run in runs)):
            return dated
    previous_at = released_at if changed_at > released_at else history[1].since if len(history) > 1 else None
    if measured and previous_at is not None and not old_pods_serve:
        last = measured[-1]
        if min(last.measure_after(previous_at), changed_at - last.end) >= MIN_HEALTHY_RUN:
            return Onset.BEFORE_CHANGE, last.end
    return None


def _find_measured_onset(case: Case, workload: Workload) -> datetime | None:
    """Return when the alert's errors or latency first showed, which alert rules report after different delays."""
    outages = (o for o in find_outages(case) if workload.ref in o.path and o.symptom.quantity.is_service_level)
    return next((datetime.fromtimestamp(outage.onset[1], UTC) for outage in outages), None)


def _classify(healthy_for: timedelta, started_at: datetime) -> tuple[Onset, datetime] | None:
    """Classify the healthy period between a change and the failure as long or short. None if it is negligible."""
    if healthy_for < MIN_HEALTHY_RUN:
        return None
    return Onset.AFTER_LONG_RUN if healthy_for >= LONG_HEALTHY_RUN else Onset.AFTER_SHORT_RUN, started_at


def _exits_at_startup(pod: Object) -> bool:
    """Return True if a container's last run was far shorter than a healthy run."""
    states = (
        state
        for container in pods.containers(pod)
        if not container.init
        for _, state in filter(None, [container.termination()])
    )
    runs = ((fields.moment(state, "startedAt"), fields.moment(state, "finishedAt")) for state in states)
    return any(start and end and end - start <= MIN_HEALTHY_RUN / 2 for start, end in runs)


def _get_mode(failing: Sequence[Object], started_at: datetime) -> FailureMode:
    """Return how the workload fails: containers restart, pods are unready, or only an alert shows the failure."""
    if any(pods.count_restarts_since(pod, started_at - MIN_HEALTHY_RUN) for pod in failing):
        return FailureMode.EXITING
    return FailureMode.UNREADY if failing else FailureMode.ALERT_ONLY


def read_healthy_runs(workload: Workload) -> Iterator[HealthyRun]:
    """Yield the finished periods in which Prometheus saw every pod ready, oldest first."""
    suffix = "" if str(workload.evidence.target) == workload.ref else f":{workload.name}"
    unready = workload.evidence.metrics.get(f"pods_not_ready{suffix}")
    for series in unready.series if unready is not None else ():
        runs = list_healthy_runs(series.points)
        is_ongoing = bool(runs) and not series.points[-1][1]
        yield from runs[:-1] if is_ongoing else runs
