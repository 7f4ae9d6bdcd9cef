"""Find errors that ready pods keep logging after a fix, and distinguish them from routine noise.

A repeated error is compared with the same log before the outage. Without that baseline, it is reported only if
requests fail or a likely hypothesis quotes it.
"""

import re
from collections.abc import Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.engine import build_case
from incident_agents._diagnosis.topology.stores import detect_datastore
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.errors import is_error, parse_http_status
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.rates import Occurrences, estimate_zone_offset
from incident_commander._facts.logs.transcript import IndexedLog
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Evidence, build_target_ref
from incident_commander._fixes.verification.cause import ONGOING_ERRORS
from incident_commander._fixes.verification.observation import Observation
from incident_commander._fixes.verification.service.served import USERS_SERVED
from incident_commander.api.causes import Cause
from incident_commander.api.failure import OutageMode
from incident_commander.api.incident import CheckResult, Incident, Verification
from incident_commander.api.onset import Onset
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.statement import MIN_CONFIDENCE, CitationKind, Hypothesis

_MIN_OCCURRENCES = 3
_MIN_FAILED_REQUEST_RATIO = 0.05
_MIN_RISE_FACTOR = 5
_MAX_ALERT_DELAY = timedelta(minutes=30)
"""Covers a progress deadline followed by a 15-minute ``for``."""
_KEEPS_APPLICATION = frozenset(
    {
        ActionName.RESTART_ROLLOUT,
        ActionName.DELETE_POD,
        ActionName.EVICT_POD,
        ActionName.SCALE_WORKLOAD,
        ActionName.PATCH_HPA,
        ActionName.SET_RESOURCES,
    }
)
"""Actions whose new pods have the image and the settings of the old ones."""


@dataclass(frozen=True, slots=True)
class _Timeline:
    """A log's lines on one axis: Unix time, or the line index if the log has no timestamps."""

    positions: Sequence[float]
    recent_from: float
    end: float
    baseline_until: float
    is_baseline_healthy: bool
    """False if the outage may have begun before the baseline."""

    def list_recent(self, indexes: Sequence[int]) -> list[float]:
        """Return the positions of the lines that were logged well after the fix."""
        return [self.positions[index] for index in indexes if self.positions[index] >= self.recent_from]

    def is_ongoing(self, indexes: Sequence[int]) -> bool:
        """Return True if the lines recur throughout the recent period, rather than in a burst that has ended."""
        recent, third = self.list_recent(indexes), (self.end - self.recent_from) / 3
        return len(recent) >= _MIN_OCCURRENCES and self.end - recent[-1] <= third <= recent[-1] - recent[0]

    def is_new(self, indexes: Sequence[int]) -> bool | None:
        """Return whether the lines are far more frequent than before the outage, or None if that is unknown."""
        baseline, recent = (self.positions[0], self.baseline_until), self.list_recent(indexes)
        earlier = [at for index in indexes if (at := self.positions[index]) < self.baseline_until]
        windows = (baseline, (self.recent_from, self.end))
        if Occurrences(sorted(earlier + recent), windows).has_risen(self.recent_from, _MIN_RISE_FACTOR):
            return True
        return False if earlier and self.is_baseline_healthy else None


def find_ongoing_errors(
    evidence: Evidence, incident: Incident, follow_up: Sequence[Hypothesis], now: datetime
) -> Hypothesis | None:
    """Return a hypothesis if the fixed workload, the target or a dependant still fails. ``evidence`` has full logs."""
    plan = incident.status.plan
    if plan is None:
        return None
    subjects = {str(plan.object), str(incident.spec.target_ref)}
    dependants = {
        f"{d.kind}/{d.namespace}/{d.name}" for d in (plan.blast_radius and plan.blast_radius.dependants) or ()
    }
    quoted = {
        _mask_variables(citation.value): hypothesis
        for hypothesis in (
            *_list_earlier_suspects(incident),
            *(follow_up if _may_reveal_errors(incident, plan) else ()),
        )
        for citation in hypothesis.evidence
        if citation.kind is CitationKind.LOG and hypothesis.confidence >= MIN_CONFIDENCE
    }
    with closing(build_case(evidence, incident, now)) as case:
        for workload in filter(None, map(case.by_ref.get, [*sorted(subjects), *sorted(dependants - subjects)])):
            # A database also logs the mistakes of its clients and probes.
            suspected = quoted if workload.ref in subjects and not detect_datastore(workload) else {}
            are_usual = _has_usual_failures(incident, workload.short_ref)
            for pod, log in ((member, log) for member in workload.active_pods for log in case.logs(member)):
                parsed = IndexedLog(log)
                timeline = _build_timeline(parsed, pod, incident, now, _find_next_release(workload, pod, plan))
                if timeline is None or not (lines := list(_iter_errors(parsed, timeline, set(suspected), are_usual))):
                    continue
                line = next((line for line in lines if _mask_variables(line) in quoted), lines[0])
                explanation = quoted.get(_mask_variables(line))
                remedy = (
                    explanation.facts.get("remedy") if explanation and explanation.cause is not plan.cause else None
                )
                citation = citing.cite_log(log, line)
                return Hypothesis(
                    cause=Cause.APPLICATION_ERROR,
                    object=build_target_ref(workload.object),
                    confidence=estimate(Basis.OBSERVED, "logged before the fix"),
                    summary=f"{workload.short_ref} still logs errors: {extract_message(citation.value, 300)}",
                    evidence=[citation],
                    facts={"remedy": remedy} if remedy else {},
                    analyser=ONGOING_ERRORS,
                )
    return None


def _list_earlier_suspects(incident: Incident) -> list[Hypothesis]:
    """Return the first hypotheses, unless all pods failed: an error that ready pods log too was not the reason."""
    status = incident.status
    return [] if status.failure and status.failure.identity.mode is OutageMode.DOWN else status.hypotheses


def _may_reveal_errors(incident: Incident, plan: Plan) -> bool:
    """Return False if the first diagnosis saw the same application at work.

    It had the old pods' logs as a baseline. The follow-up diagnosis has none, so it suspects chronic errors too.
    """
    has_served = any(
        top.facts.get("failureOnset") == Onset.AFTER_LONG_RUN or top.facts.get("readyReplicas", "0") != "0"
        for top in incident.status.hypotheses[:1]
    )
    loads_config = any("changedSinceStart" in hypothesis.facts for hypothesis in incident.status.hypotheses)
    return not has_served or loads_config or any(step.action not in _KEEPS_APPLICATION for step in plan.steps)


def _has_usual_failures(incident: Incident, name: str) -> bool:
    """Return True if metrics show that the workload fails some requests, but no more than before the outage."""
    verification = incident.status.verification or Verification()
    if not verification.after or Observation((*verification.checks,)).result(USERS_SERVED) is not CheckResult.PASS:
        return False
    target = verification.after.target
    return target.name == name and any(counts.failures for counts in target.requests)


def _find_next_release(workload: Workload, pod: Object, plan: Plan) -> datetime | None:
    """Return the time of the first release since the pod was created, if the plan rolled its workload back."""
    created = fields.created(pod)
    if created is None or not any(step.restores_revision and str(step.target) == workload.ref for step in plan.steps):
        return None
    times = filter(None, (fields.created(revision.source) for revision in workload.revisions))
    return min((at for at in times if created < at < plan.issued_at), default=None)


def _build_timeline(
    parsed: IndexedLog, pod: Object, incident: Incident, now: datetime, released_at: datetime | None
) -> _Timeline | None:
    """Place a running container's log relative to the outage and the fix, or return None if that is impossible.

    What the pod logged before the release that was rolled back is not part of the outage.
    """
    log, status = parsed.log, incident.status
    container = pods.container(pod, log.container)
    started = fields.moment(container.status, "state", "running", "startedAt") if container else None
    fixed_at = status.verification.started_at if status.verification else None
    if started is None or fixed_at is None or log.previous or not log.lines:
        return None
    alerted_at = min((alert.starts_at for alert in incident.spec.alerts), default=fixed_at)
    count = len(log.lines)
    first, last = parsed.started_at, parsed.get_timestamp(count - 1)
    if first is None or last is None or last - first < timedelta(seconds=10):
        # The last lines may predate the fix. They still apply after a rollback, which left this container as it was.
        is_rollback = status.plan is not None and all(
            s.action is ActionName.ROLLBACK_ROLLOUT for s in status.plan.steps
        )
        if started < fixed_at and not is_rollback:
            return None
        is_old = started < alerted_at
        return _Timeline(
            range(count),
            count * (0.75 if is_old else 0.5),
            count - 1,
            count / 4 if is_old else 0,
            is_baseline_healthy=False,
        )
    ahead = estimate_zone_offset(parsed, last - now)
    positions: list[float] = []
    for index in range(count):
        at = parsed.get_timestamp(index)
        positions.append(
            (at - ahead).timestamp() if at else positions[-1] if positions else (first - ahead).timestamp()
        )
    first -= ahead
    recovered_at = (status.verification and status.verification.well_since) or fixed_at
    healthy_until = alerted_at - _MAX_ALERT_DELAY
    if released_at is not None and released_at <= alerted_at:
        healthy_until = max(healthy_until, released_at)
    baseline_until = max(healthy_until, first + (alerted_at - first) / 3)
    recent_from = max(first, recovered_at + (now - recovered_at) / 2)
    is_healthy = first < healthy_until
    return _Timeline(positions, recent_from.timestamp(), now.timestamp(), baseline_until.timestamp(), is_healthy)


def _iter_errors(parsed: IndexedLog, timeline: _Timeline, suspected: set[str], are_usual: bool) -> Iterator[str]:
    """Yield the latest line of each ongoing error that is not routine, then that of failing requests.

    ``are_usual`` supplies the baseline that a new pod's log lacks: the workload has always had some failures.
    """
    groups = [(group, parse_http_status(group.line)) for group in parsed.remarks]
    requests = sum(len(timeline.list_recent(group.indexes)) for group, status in groups if status)
    failed = sorted(index for group, status in groups if status.startswith("5") for index in group.indexes)
    are_requests_failing = not are_usual and (
        timeline.is_ongoing(failed)
        and len(timeline.list_recent(failed)) >= _MIN_FAILED_REQUEST_RATIO * requests
        and timeline.is_new(failed) is not False
    )
    for group, status in reversed(groups):
        if not status and is_error(group.line) and timeline.is_ongoing(group.indexes):
            is_new = timeline.is_new(group.indexes)
            is_suspected = are_requests_failing or (not requests and _mask_variables(group.line) in suspected)
            if is_new or (is_new is None and is_suspected and not are_usual):
                yield group.line
    if are_requests_failing:
        yield parsed.log.lines[failed[-1]]


def _mask_variables(line: str) -> str:
    """Reduce a line or its citation to the start of its text, without times and identifiers."""
    return " ".join(word for word in re.findall(r"\w+", citing.redact_and_truncate(line)) if word.isalpha())[:100]
