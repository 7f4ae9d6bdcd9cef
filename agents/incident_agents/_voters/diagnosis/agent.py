"""The Diagnosis agent: decides when to publish a diagnosis, and votes on plans."""

from collections.abc import Awaitable, Callable, Iterator
from datetime import UTC, datetime, timedelta

from incident_agents._voters.agent import Ballot, Case
from incident_agents._voters.diagnosis.aftermath import diagnose_after_change
from incident_agents._voters.diagnosis.vote import vote
from incident_agents._voters.evidence_source import EvidenceSource
from incident_agents._voters.log_evidence import redact_diagnosis
from incident_commander._core.ports.freshness import require_fresh_reads
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._fixes.verification.cause import is_cause_check_requested
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.detection import is_regression
from incident_commander.api.incident import AlertStatus, Phase
from incident_commander.api.onset import FailureMode
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import VoteReason
from incident_commander.api.role import Role
from incident_commander.api.statement import MIN_CONFIDENCE, Decision, Diagnosis, Hypothesis, RuleMatch

_MIN_CONFIDENCE_CHANGE = 5
"""A smaller change in confidence is not worth a status write, which wakes every agent."""

Adviser = Callable[[str, Evidence, Diagnosis], Awaitable[list[RuleMatch]]]
"""Returns a namespace's advice on a finished diagnosis."""

_SCRAPE_WAIT_MARGIN = timedelta(seconds=12)
"""The wait for another scrape ends this long before the diagnosis is due, which allows for one requeue."""
_MAX_BLIP = timedelta(minutes=1)
"""A failure that ends within this time and has no known cause is not worth a page."""
_UNMEASURED_LAG = timedelta(minutes=1)
"""How long an alert is assumed to outlast its failure if its series cannot be read."""
_POD_START_TIME = timedelta(minutes=2)
_PUBLISH_MARGIN = timedelta(seconds=45)
"""Unreadable logs are retried until this long before the follow-up diagnosis is due."""


class DiagnosisAgent:
    """Diagnoses an Incident from evidence about its target and the related objects."""

    role = Role.DIAGNOSIS
    speaks_in = frozenset({Phase.DIAGNOSING, Phase.VERIFYING})

    def __init__(self, source: EvidenceSource, adviser: Adviser | None = None) -> None:
        self._adviser = adviser
        self._source = source

    async def speak(self, case: Case) -> Diagnosis | None:
        """Return a diagnosis to publish, or None if there is nothing new.

        The first waits at most for a scrape, and is updated until it names a cause to act on. One more is published
        after a remediation, when verification requests it.
        """
        before = (
            case.previous_statement.body
            if case.previous_statement is not None and isinstance(case.previous_statement.body, Diagnosis)
            else None
        )
        if (failure := case.incident.status.failure) is not None and failure.check_id is not None:
            return await self._diagnose_new_symptoms(case, before, failure.check_id)
        if case.incident.status.phase is Phase.VERIFYING:
            return await self._diagnose_after_change(case, before)
        previous_top = _get_top_hypothesis(before) if before is not None else None
        if previous_top is not None and _is_actionable(previous_top):
            return None
        evidence, diagnosis = await self._source.diagnosis(case.incident)
        if _needs_another_scrape(case, evidence, diagnosis):
            return None
        diagnosis = redact_diagnosis(case, evidence, diagnosis)
        # "All alerts are benign" applies only to the alerts that the Incident had at the time.
        alerts_changed = (
            bool(diagnosis.explained)
            and case.previous_statement is not None
            and case.previous_statement.generation != case.incident.metadata.generation
        )
        top = _get_top_hypothesis(diagnosis)
        settled = (top is not None and not _is_actionable(top) and _is_settled(case, evidence, top)) or None
        is_new = alerts_changed or (before is not None and before.settled != settled)
        if previous_top and not (is_new or _is_worth_publishing(previous_top, top)):
            return None
        namespace = case.incident.metadata.namespace
        matches = await self._adviser(namespace, evidence, diagnosis) if self._adviser and namespace else None
        return diagnosis.model_copy(update={"rule_matches": matches or None, "settled": settled})

    async def _diagnose_new_symptoms(self, case: Case, before: Diagnosis | None, check_id: str) -> Diagnosis | None:
        """Diagnose a waiting Incident once, so that the coordinator can determine whether its failure has changed."""
        if before is not None and before.after == check_id:
            return None
        with require_fresh_reads():
            evidence, diagnosis = await self._source.diagnosis(case.incident)
        return redact_diagnosis(case, evidence, diagnosis).model_copy(update={"after": check_id})

    async def _diagnose_after_change(self, case: Case, before: Diagnosis | None) -> Diagnosis | None:
        """Diagnose the state after a remediation, once per attempt and only when verification requests it."""
        verification = case.incident.status.verification
        if (
            verification is None
            or not is_cause_check_requested(verification)
            or (before is not None and before.after == verification.check_id)
        ):
            return None
        async with self._source.collect_after_change(case.incident) as evidence:
            diagnosis = diagnose_after_change(evidence, case.incident, case.now)
        has_time = (case.incident.status.deadline or case.now) - case.now > _PUBLISH_MARGIN
        if diagnosis is not None and diagnosis.logs_unread and has_time:
            return None
        return diagnosis and redact_diagnosis(case, evidence, diagnosis)

    async def vote(self, case: Case, plan: Plan) -> Ballot:
        """Vote on freshly collected evidence, using a subset if that is enough to approve."""
        if plan.fix_proposal:
            return Ballot(Decision.ABSTAIN, VoteReason.CAUSE_UNKNOWN, "a proposed fix claims no cause")
        if (confirmed := await self._source.certain(case.incident, plan.cause)) is not None:
            ballot = vote(plan, redact_diagnosis(case, confirmed[0], Diagnosis(hypotheses=confirmed[1][:8])))
            if ballot.decision is Decision.APPROVE:
                return ballot
        diagnosis = redact_diagnosis(case, *await self._source.diagnosis(case.incident))
        return vote(plan, diagnosis)


def _get_top_hypothesis(diagnosis: Diagnosis) -> Hypothesis | None:
    return diagnosis.hypotheses[0] if diagnosis.hypotheses else None


def _needs_another_scrape(case: Case, evidence: Evidence, diagnosis: Diagnosis) -> bool:
    """Return True if there is time to confirm a change's harm. Release analysis has already confirmed a regression."""
    top, incident = _get_top_hypothesis(diagnosis), case.incident
    if top is None or top.cause is not Cause.HARMFUL_CHANGE or any(map(is_regression, incident.spec.alerts)):
        return False
    has_time = (incident.status.deadline or case.now) - case.now > _SCRAPE_WAIT_MARGIN
    return has_time and any(symptom.fingerprint and symptom.may_be_one_scrape for symptom in evidence.symptoms)


def _is_settled(case: Case, evidence: Evidence, top: Hypothesis) -> bool:
    """Return True if the failure has outlasted a blip, no read timed out, and no new pod has yet to show its state."""
    unready = (pod for pod in evidence.list_objects(kinds.POD) if not (pods.is_ready(pod) or pods.is_finished(pod)))
    if evidence.unanswered or any(case.now - (fields.created(pod) or case.now) < _POD_START_TIME for pod in unready):
        return False
    return any(end <= case.now for end in _iter_blip_ends(case, evidence, top))


def _iter_blip_ends(case: Case, evidence: Evidence, top: Hypothesis) -> Iterator[datetime]:
    """Yield, for each sign of an ongoing failure, the time by which a blip would no longer have shown in it."""
    since = fields.parse_moment(top.facts.get("failingSince", ""))
    if since is not None and top.facts.get("failureMode") == FailureMode.UNREADY:
        yield since + _MAX_BLIP
    for symptom in evidence.symptoms:
        if symptom.fingerprint and symptom.step is not None and symptom.is_ongoing(case.now):
            lag = 0 if symptom.is_total_failure else symptom.window_seconds
            yield datetime.fromtimestamp(symptom.step.first_bad_at + lag, UTC) + _MAX_BLIP
    for alert in case.incident.spec.alerts:
        if alert.status is AlertStatus.FIRING:
            yield alert.starts_at + _UNMEASURED_LAG + _MAX_BLIP


def _is_actionable(hypothesis: Hypothesis) -> bool:
    """Return True for a confident cause. The confidence of Unknown only concerns where the failure begins."""
    return hypothesis.cause is not Cause.UNKNOWN and hypothesis.confidence >= MIN_CONFIDENCE


def _is_worth_publishing(before: Hypothesis, now: Hypothesis | None) -> bool:
    """Return True if the top cause or object changed, or the confidence moved notably or is now enough to act on."""
    if now is None or (now.cause, now.object) != (before.cause, before.object):
        return True
    return _is_actionable(now) or abs(now.confidence - before.confidence) >= _MIN_CONFIDENCE_CHANGE
