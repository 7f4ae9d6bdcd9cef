"""The decisions that every voter makes on a plan, from evidence and candidates that ``judge`` has read. Pure."""

from collections.abc import Sequence
from contextlib import closing
from dataclasses import dataclass, replace
from decimal import Decimal

from incident_agents._diagnosis.attribution.confirmation import confirm_change
from incident_agents._diagnosis.attribution.outages import find_outages
from incident_agents._diagnosis.engine import build_case, build_hypothesis
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD, TIE_MARGIN
from incident_agents._diagnosis.symptoms.health import is_starting
from incident_agents._voters.agent import Ballot, Case
from incident_agents._voters.diagnosis.vote import focus_on_plan
from incident_agents._voters.log_evidence import (
    MISSING_EVIDENCE_REASONS,
    add_reported_facts,
    find_logged_hypothesis,
    has_application_alert,
    has_failing_pods,
    redact_diagnosis,
)
from incident_agents._voters.rulebook import Rulebook
from incident_commander._core.consensus.autonomy.record import format_name
from incident_commander._core.consensus.autonomy.review import explain_changed_evidence, is_more_automatic
from incident_commander._core.ports import Object
from incident_commander._core.tables.autonomy.proofs import Proof
from incident_commander._facts.snapshot.evidence import Evidence, reference
from incident_commander._facts.workloads.relevance import assess_relevance
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.gitops.plans import attach_change
from incident_commander._fixes.planning.approval.invalid_edits import REJECTED_IN_LOGS
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander._fixes.planning.blast_radius import find_unrecorded
from incident_commander._fixes.planning.change_steps import LAST_WORKING_STATE, MEASURED_HARM
from incident_commander._fixes.planning.planner import Candidates, find_object, merge_verification
from incident_commander._fixes.planning.policy import get_bounds
from incident_commander._fixes.planning.prevention import extend_verification
from incident_commander._fixes.planning.provenance import require_provenance, same_object
from incident_commander._fixes.planning.recompute import confirm_step
from incident_commander._fixes.planning.stuck_pods import list_flapping_pods
from incident_commander._fixes.planning.symptoms import build_verification
from incident_commander.api.blast_radius import BlastRadius
from incident_commander.api.causes import Cause
from incident_commander.api.kinds import POD
from incident_commander.api.plan import ActionName, Plan, Step, Verb
from incident_commander.api.quantity import parse_quantity
from incident_commander.api.reasons import VoteReason
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Decision, Diagnosis, Hypothesis
from incident_commander.errors import Refusal

RELATIVE_TOLERANCE = Decimal("0.1")
"""The relative difference allowed between two readings of a measured quantity."""
ABSOLUTE_TOLERANCES = {"cpu": 0, "memory": 0, "maxReplicas": 1}
"""Parameters that hold a measured quantity, with the absolute difference allowed for rounding."""
_SYMPTOM_NOT_VISIBLE = (VoteReason.CAUSE_UNKNOWN, VoteReason.NOTHING_TO_COMPARE, VoteReason.WAITING_IS_BETTER)
"""Votes that mean only that pods and resource usage look normal, which a measured symptom overrides."""
_LACKS_EVIDENCE = MISSING_EVIDENCE_REASONS | {"NoTarget", VoteReason.CAUSE_NOT_SUPPORTED}
_NO_SYMPTOM = (VoteReason.SYMPTOM_GONE, VoteReason.SYMPTOM_UNKNOWN, VoteReason.SYMPTOM_PREDICTED)


@dataclass(frozen=True, slots=True)
class Review:
    """The result of re-deriving a plan."""

    objection: Ballot | None
    read_logs: bool
    incomplete: Hypothesis | None = None
    """The agent's own hypothesis, if the logs that it has not read could resolve the objection."""

    @property
    def needs_confirmation(self) -> bool:
        """Whether the voter could not derive the plan, although it sees no other cause and misses no approval."""
        settled = (VoteReason.APPROVAL_NEEDED, VoteReason.CAUSE_NOT_SUPPORTED)
        return self.objection is not None and self.objection.reason not in settled

    def build_ballot(self) -> Ballot | None:
        """Return the objection as a vote, if there is one."""
        return self.objection and replace(self.objection, read_logs=self.read_logs)


def select_confirmed_hypothesis(
    case: Case, plan: Plan, evidence: Evidence, confirmed: Sequence[Hypothesis]
) -> Hypothesis | None:
    """Return the hypothesis to plan for, or None if partial evidence does not implicate the plan's object."""
    hypotheses = filter_by_plan_object(plan, confirmed, case)
    return hypotheses[0] if hypotheses and assess_relevance(evidence, plan.object).relevant else None


def review_diagnosis(
    case: Case, plan: Plan, evidence: Evidence, diagnosis: Diagnosis, *, read_logs: bool
) -> Hypothesis | Review:
    """Return the hypothesis to plan for, or an objection if the diagnosis does not implicate the plan's object."""
    if evidence.logs:  # An objection quotes the diagnosis.
        diagnosis = redact_diagnosis(case, evidence, diagnosis)
    if plan.cause is not Cause.HARMFUL_CHANGE:
        diagnosis = _discount_timing(plan, diagnosis)
    diagnosis = focus_on_plan(plan, diagnosis)
    support = find_supporting_hypothesis(plan, diagnosis, case)
    if isinstance(support, Ballot):
        if support.reason != VoteReason.CAUSE_UNKNOWN:
            return Review(support, read_logs)
        with closing(build_case(evidence, case.incident, case.now)) as lookups:
            early = is_starting(lookups)
            is_alerting = not diagnosis.healthy and has_application_alert(lookups, plan.object)
            if plan.cause is Cause.REPLICA_DEGRADED and plan.needs_approval:
                is_alerting |= any(str(plan.object) in outage.path for outage in find_outages(lookups))
        sees_failure = is_alerting or has_failing_pods(evidence, plan.object)
        # Unknown names the Incident's target, which may be the Service in front of the plan's object.
        unexplained = [h for h in diagnosis.hypotheses if is_alerting and h.cause is Cause.UNKNOWN]
        may_be_logged = sees_failure and not read_logs and not early
        own = [*filter_by_plan_object(plan, diagnosis.hypotheses, case), *unexplained] if may_be_logged else []
        return Review(replace(support, deferred=early), read_logs, next(iter(own), None))
    involvement = assess_relevance(evidence, plan.object)
    if not involvement.relevant:
        unknown = involvement.relevant is None
        reason = VoteReason.OBJECT_UNKNOWN if unknown else VoteReason.HEALTHY_BYSTANDER
        decision = Decision.ABSTAIN if unknown else Decision.REJECT
        return Review(Ballot(decision, reason, involvement.description), read_logs)
    return support


def mark_incomplete(review: Review, hypothesis: Hypothesis, plan: Plan) -> Review:
    """Attach the voter's hypothesis if logs that it has not read could resolve its objection."""
    reason = review.objection.reason if review.objection else ""
    lacks_proof = reason == VoteReason.APPROVAL_NEEDED and hypothesis.cause is not plan.cause  # Each cause has its own.
    lacks_evidence = lacks_proof or reason in MISSING_EVIDENCE_REASONS
    return replace(review, incomplete=hypothesis) if lacks_evidence and not review.read_logs else review


def adopt_logged_hypothesis(case: Case, plan: Plan, own: Review, *, relies_on_readers: bool) -> Hypothesis | None:
    """Complete the voter's hypothesis from the reported log lines, only if log readers or a user must confirm them."""
    logged = find_logged_hypothesis(plan, case.diagnosis())
    if own.incomplete is None or logged is None or not (relies_on_readers or plan.rests_on_logs):
        return None
    return logged.model_copy(update={"facts": logged.facts | own.incomplete.facts})


def confirm_reported_change(case: Case, plan: Plan, evidence: Evidence) -> Hypothesis | None:
    """Rebuild the reported HarmfulChange from the voter's own journal, if it also sees the target fail."""
    reported, target = case.diagnosis() or Diagnosis(hypotheses=[]), case.incident.spec.target_ref
    suspects = filter_by_plan_object(plan, reported.hypotheses, case)
    suspect = next((hypothesis for hypothesis in suspects if hypothesis.cause is plan.cause), None)
    if suspect is None or target is None or not assess_relevance(evidence, plan.object).relevant:
        return None
    with closing(build_case(evidence, case.incident, case.now)) as lookups:
        is_failing = has_application_alert(lookups, target) or has_failing_pods(evidence, target)
        finding = confirm_change(lookups, plan, suspect, reported) if is_failing or find_outages(lookups) else None
        return build_hypothesis(finding.shorten()) if finding else None


def abstain_without_logs(case: Case, plan: Plan, review: Review) -> Review:
    """Turn a rejection into an abstention if the logs behind the plan could have answered it."""
    is_logged = plan.cause is Cause.HARMFUL_CHANGE or find_logged_hypothesis(plan, case.diagnosis()) is not None
    if review.objection is None or not is_logged or review.objection.reason not in _LACKS_EVIDENCE:
        return review
    return replace(review, objection=replace(review.objection, decision=Decision.ABSTAIN))


def add_log_facts(
    case: Case, plan: Plan, hypothesis: Hypothesis, *, read_logs: bool, relies_on_readers: bool
) -> Hypothesis:
    """Add the facts from other agents' logs that this voter may plan with."""
    hypothesis = add_reported_facts(hypothesis, case.diagnosis(), read_logs=read_logs)
    is_refused = plan.autonomy is not None and plan.autonomy.proof == format_name(Proof.REFUSED_SETTING)
    if relies_on_readers and (plan.reverts_invalid_edit or is_refused):  # The error may postdate the diagnosis.
        return hypothesis.model_copy(update={"facts": hypothesis.facts | {REJECTED_IN_LOGS: "true"}})
    return hypothesis


def adopt_edit_validity(plan: Plan, derived: Candidates) -> Candidates:
    """Copy the plan's claim that an edit is invalid. Only logs show that, so the log readers check it."""
    claim = {"reverts_invalid_edit": plan.reverts_invalid_edit}
    return replace(derived, plans=tuple(own.model_copy(update=claim) for own in derived.plans))


def decide_vote(plan: Plan, review: Review, ballot: Ballot) -> Ballot:
    """Return the agent's rejection, else any objection from re-deriving the plan, else the agent's vote.

    A preventive plan has no symptom yet, so an abstention for that reason becomes an approval if the plan can be
    re-derived. The ballot's ``extra_statement`` is always preserved.
    """
    objection = review.build_ballot()
    ballot = replace(ballot, read_logs=review.read_logs)
    lacks_symptom = ballot.reason in (VoteReason.SYMPTOM_PREDICTED, VoteReason.NOTHING_TO_COMPARE)
    if objection is None and lacks_symptom and plan.cause is Cause.EXHAUSTION_PREDICTED:
        message = "nothing has failed yet, but this agent's own forecast confirms the risk"
        return replace(ballot, decision=Decision.APPROVE, reason=VoteReason.WAITING_IS_WORSE, message=message)
    if objection is None and plan.symptom and plan.is_symptom_only and ballot.reason in _SYMPTOM_NOT_VISIBLE:
        message = f"this agent's own queries confirm that {plan.symptom.description}"
        return replace(ballot, decision=Decision.APPROVE, reason=VoteReason.SYMPTOM_PRESENT, message=message)
    if objection is None and plan.fix_proposal and ballot.reason in (*_SYMPTOM_NOT_VISIBLE, *_NO_SYMPTOM):
        message = f"the proposed fix concerns {plan.object}, is allowed and can be measured"
        return replace(ballot, decision=Decision.APPROVE, reason=VoteReason.ALLOWED_NOW, message=message)
    if objection is None or (ballot.decision is Decision.REJECT and not plan.fix_proposal):
        return ballot
    return replace(objection, extra_statement=ballot.extra_statement)


def _discount_timing(plan: Plan, diagnosis: Diagnosis) -> Diagnosis:
    """Treat a change without measured harm as an unknown cause: it neither confirms nor contradicts another cause.

    It is dropped if it would hide the plan's cause, which would otherwise rank first.
    """
    others = [h for h in diagnosis.hypotheses if not _lacks_measured_harm(h)]
    if others and others[0].cause is plan.cause and others[0].confidence >= CONFIDENCE_THRESHOLD:
        return diagnosis.model_copy(update={"hypotheses": others})
    hypotheses = [
        h.model_copy(update={"cause": Cause.UNKNOWN, "facts": {}}) if _lacks_measured_harm(h) else h
        for h in diagnosis.hypotheses
    ]
    return diagnosis.model_copy(update={"hypotheses": hypotheses})


def _lacks_measured_harm(hypothesis: Hypothesis) -> bool:
    is_measured = MEASURED_HARM in hypothesis.facts or LAST_WORKING_STATE in hypothesis.facts
    return hypothesis.cause is Cause.HARMFUL_CHANGE and not is_measured


def filter_by_plan_object(plan: Plan, hypotheses: Sequence[Hypothesis], case: Case) -> list[Hypothesis]:
    """Return the hypotheses about the plan's object."""
    refs = ((hypothesis, find_object(case.incident, hypothesis)) for hypothesis in hypotheses)
    return [hypothesis for hypothesis, ref in refs if ref is not None and same_object(ref, plan.object)]


def find_supporting_hypothesis(plan: Plan, diagnosis: Diagnosis, case: Case) -> Hypothesis | Ballot:
    """Return a top-ranked hypothesis about the plan's object, or an objection if there is none.

    A voter with less evidence may name a different cause. That is acceptable if it leads to the same fix.
    """
    top = diagnosis.hypotheses[0] if diagnosis.hypotheses else None
    if top is None or top.cause is Cause.UNKNOWN or top.confidence < CONFIDENCE_THRESHOLD:
        summary = top.summary if top is not None else "no hypothesis"
        return Ballot(Decision.ABSTAIN, VoteReason.CAUSE_UNKNOWN, f"the current evidence shows no cause: {summary}")
    top_ranked = [h for h in diagnosis.hypotheses if h.confidence >= top.confidence - TIE_MARGIN]
    if matching := filter_by_plan_object(plan, top_ranked, case):
        return next((h for h in matching if h.cause is plan.cause), matching[0])
    message = (
        f"the evidence does not support the cause '{plan.cause.label}' for {plan.object}; "
        f"it indicates '{top.cause.label}': {top.summary}"
    )
    return Ballot(Decision.REJECT, VoteReason.CAUSE_NOT_SUPPORTED, message, tuple(top.evidence[:6]))


def compare_with_candidates(
    case: Case, plan: Plan, own_candidates: Candidates, runbooks: Sequence[Runbook], rulebook: Rulebook
) -> Ballot | None:
    """Return an objection if the plan differs from ``own_candidates``, the voter's own candidates."""
    expected = own_candidates.plans[0] if own_candidates.plans else None
    # A different cause can lead to the same fix through another Runbook, so compare the writes.
    if expected is None or (expected.runbook != plan.runbook and not _has_same_effect(plan, expected, rulebook)):
        declined = next((d for d in own_candidates.declined if d.runbook == plan.runbook), None)
        if declined is not None:
            message = f"Runbook {plan.runbook} yields no plan now: {declined.message}"
            return Ballot(Decision.REJECT, declined.reason, message)
        instead = f"Runbook {expected.runbook}" if expected is not None else "no fix"
        return Ballot(Decision.REJECT, VoteReason.OTHER_PLAN, f"the evidence supports {instead}, not {plan.runbook}")
    runbook = next((r for r in runbooks if r.metadata.name == plan.runbook), None)
    try:
        require_provenance(case.incident, plan, runbook)
    except Refusal as refusal:
        return _reject_stale(refusal)
    if runbook is not None and expected.runbook != plan.runbook:  # Each Runbook has its own verification.
        checks = build_verification(runbook, expected.symptom, case.incident.spec.target_ref)
        expected = expected.model_copy(update={"verification": merge_verification(checks, rulebook.policy)})
        expected = extend_verification(case.incident, expected)
    return compare_with_expected(case, plan, expected, rulebook)


def compare_with_expected(case: Case, plan: Plan, expected: Plan, rulebook: Rulebook) -> Ballot | None:
    """Return an objection if the plan differs from the one that the voter derived."""
    try:
        prepared = case.incident.status.execution.preparation
        own = attach_change(expected, prepared.change if prepared else None)
        flapping = list_flapping_pods(own, rulebook.situations, case.now)
        _require_same(
            _omit_replacements(plan, flapping, rulebook), _omit_replacements(own, flapping, rulebook), rulebook
        )
    except Refusal as refusal:
        return _reject_stale(refusal)
    if is_more_automatic(plan, expected):
        return Ballot(Decision.REJECT, VoteReason.APPROVAL_NEEDED, expected.approval_reason or "")
    was_requested = (approval := case.incident.spec.approval) is not None and approval.plan_digest == plan.digest
    if was_requested and (change := explain_changed_evidence(plan, expected)):
        return Ballot(Decision.REJECT, VoteReason.PLAN_STALE, f"the evidence has changed since the request: {change}")
    return None


def _reject_stale(refusal: Refusal) -> Ballot:
    return Ballot(Decision.REJECT, VoteReason.PLAN_STALE, f"the plan does not match the current state: {refusal}")


def _omit_replacements(plan: Plan, flapping: Sequence[Object], rulebook: Rulebook) -> Plan:
    """Confirm and remove the steps that replace these pods. The executor skips such a step while its pod is ready."""
    by_ref, steps = {reference(pod): pod for pod in flapping}, []
    for step in plan.steps:
        if step.replaces_stuck_pod and (pod := by_ref.pop(str(step.target), None)):
            confirm_step(plan, step, Situation(pod, {POD.resource: flapping}), get_bounds(rulebook.policy))
        else:
            steps.append(step)
    return plan.model_copy(update={"steps": steps})


def _has_same_effect(plan: Plan, expected: Plan, rulebook: Rulebook) -> bool:
    """Return True if both plans make the same writes and ``plan`` omits no escalation step.

    Extra escalation steps are allowed: the proposer may know more from logs, such as a memory leak.
    """
    writes, expected_writes = (
        [step for step in _list_writing_steps(candidate) if not step.replaces_stuck_pod]
        for candidate in (plan, expected)
    )
    escalations, expected_escalations = (len(p.steps) - len(_list_writing_steps(p)) for p in (plan, expected))
    if len(writes) != len(expected_writes) or escalations < expected_escalations:
        return False
    return all(
        _has_same_result(plan, step, own, rulebook)
        or (step.parameters.keys() == own.parameters.keys() and not _explain_difference(plan, step, own, rulebook))
        for step, own in zip(writes, expected_writes, strict=True)
    )


def _explain_difference(plan: Plan, step: Step, expected: Step, rulebook: Rulebook) -> str | None:
    """Return how a step's write differs from the voter's own. ``confirm_step`` ties a write to its parameters."""
    if _has_same_result(plan, step, expected, rulebook):
        return None
    if (step.action, str(step.target)) != (expected.action, str(expected.target)):
        actual = f"{step.name} ({step.action} on {step.target})"
        return f"step {expected.name} should be {expected.action} on {expected.target}, not {actual}"
    for name, value in expected.parameters.items():
        given = step.parameters.get(name, "")
        if given != value and not (
            name in ABSOLUTE_TOLERANCES and _is_within_tolerance(given, value, ABSOLUTE_TOLERANCES[name])
        ):
            return f"step {expected.name}: {name} should be {value}, not {given}"
    return None


def _has_same_result(plan: Plan, step: Step, other: Step, rulebook: Rulebook) -> bool:
    """Return True if both steps are patches that leave the live object in the same state."""
    is_same_endpoint = (str(step.target), step.subresource) == (str(other.target), other.subresource)
    if not (is_same_endpoint and step.verb is other.verb is Verb.PATCH):
        return False
    situation = rulebook.situations[str(other.target)]
    try:
        return Write(plan, step, situation, plan.issued_at).after == Write(plan, other, situation, plan.issued_at).after
    except Refusal:
        return False


def _list_writing_steps(plan: Plan) -> list[Step]:
    return [step for step in plan.steps if step.action is not ActionName.ESCALATE]


def _require_same(plan: Plan, expected: Plan, rulebook: Rulebook) -> None:
    """Raise ``Refusal`` if the plans differ in more than wording and timestamps."""
    if any(
        getattr(plan, name) != getattr(expected, name) for name in ("verification", "proposal_only", "fix_proposal")
    ):
        raise Refusal("Differs", "the plan's FixProposal, verification or proposalOnly setting differs")
    if plan.symptom != expected.symptom or (plan.is_symptom_only and plan.object != expected.object):
        raise Refusal("Differs", "this agent measured a different symptom")
    if (plan.delivery, plan.repository_change) != (expected.delivery, expected.repository_change):
        raise Refusal("Differs", "the plan's delivery or repository change differs")
    if expected.reverts_invalid_edit and not plan.reverts_invalid_edit:
        raise Refusal("Differs", "the plan would let an undo restore an invalid edit")
    recorded, derived = plan.blast_radius or BlastRadius(), expected.blast_radius or BlastRadius()
    if missing := find_unrecorded(recorded, derived):
        raise Refusal("Differs", f"the plan's blast radius omits {missing[0]}")
    if len(plan.steps) < len(expected.steps) or len(_list_writing_steps(plan)) != len(_list_writing_steps(expected)):
        raise Refusal("Differs", f"expected {len(expected.steps)} steps, got {len(plan.steps)}")
    for step, expected_step in zip(_list_writing_steps(plan), _list_writing_steps(expected), strict=True):
        if difference := _explain_difference(plan, step, expected_step, rulebook):
            raise Refusal("Differs", difference)
        confirm_step(plan, step, rulebook.situations[str(step.target)], get_bounds(rulebook.policy))


def _is_within_tolerance(left: str, right: str, min_tolerance: int) -> bool:
    """Return True if two quantities are within measurement tolerance.

    Quantities fixed by the Runbook have already been compared exactly.
    """
    try:
        first, second = parse_quantity(left), parse_quantity(right)
    except ValueError:
        return False
    return abs(first - second) <= max(Decimal(min_tolerance), RELATIVE_TOLERANCE * max(abs(first), abs(second)))
