"""Describe the operator's applied and planned changes, and why it waits or has stopped. Pure."""

from collections import Counter

from incident_commander._fixes.guards.blockers import SOURCES
from incident_commander._fixes.planning.advice import advise_by_default
from incident_commander._fixes.verification.cause import SERVICE_RESTORED
from incident_commander._reporting.formatting.headline import describe_operator_change, describe_state
from incident_commander._reporting.formatting.writes import get_written_object
from incident_commander._reporting.history.attention import list_follow_ups
from incident_commander._reporting.history.current import is_rollback_forbidden, list_rejected_plans
from incident_commander._reporting.reports.verdicts import get_closure, get_root_incident, has_changes
from incident_commander._reporting.summary.advice import list_open_reverts
from incident_commander._reporting.summary.subject import Subject
from incident_commander._reporting.views.blockers import describe_blocker
from incident_commander._reporting.views.proposed_fix import describe_blind_spot, find_author
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.incident import IncidentStatus, Outcome, Phase
from incident_commander.api.plan import ActionName
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Decision
from incident_commander.api.stored_text import strip_rejected_plans, strip_step_name

_RESULTS = (ConditionType.VERIFIED, ConditionType.EXECUTED, ConditionType.CONSENSUS_REACHED)
_EXPLANATIONS: dict[str, str] = {
    Reason.APPROVAL_EXPIRED: "its plan was not approved in time",
    Reason.SHARED_CAUSE: "it does not fix one workload while several fail together",
    Reason.SHARED_APPROVAL: "another Incident already asks for approval of the same fix",
}
_NO_FIX = (Reason.ESCALATION_PLANNED, Reason.NO_PLAN, Reason.CAUSE_UNKNOWN)
_CONCLUDED = (Reason.VERIFICATION_FAILED, Reason.VERIFICATION_INCONCLUSIVE, Reason.CHANGED_SINCE, Reason.ROLLING_BACK)
_EXPLAINED_PHASES = (Phase.PENDING, Phase.PLANNING, Phase.ROLLING_BACK)
"""Phases whose status message says why the Incident is in them."""


def describe_work(subject: Subject) -> list[str]:
    """Return the sentences about the operator's work."""
    incident, status = subject.incident, subject.incident.status
    change = describe_operator_change(incident, "", with_fields=True) or "the operator changed nothing"
    if status.phase is Phase.ESCALATED and get_closure(incident) is None:
        sentences = _describe_stop(subject, change)
        if due_at := status.investigation_due_at:
            sentences.append(f"a language model is investigating, and its result is due by {due_at:%H:%M} UTC")
        if status.pending_interruption is not None:
            sentences.append("unless claimed, it resumes when its components return")
    elif subject.is_reopened:
        sentences = [change, f"it is now working on {'a proposed' if status.fix_proposal else 'a new'} fix"]
    elif wait := subject.overdue[1]:
        sentences = [change, wait]
    elif status.phase is Phase.RESOLVED and list_follow_ups(incident):  # Its state would repeat the next step.
        sentences = [change, "that fix is verified, but needs a follow-up"]
    else:
        sentences = [*describe_state(incident, "", with_fields=True), *_describe_details(subject)]
    text = " ".join(sentences)
    if (claim := incident.current_claim) and claim.by not in text and status.phase is not Phase.RESOLVED:
        sentences.append(f"it is claimed by {claim.by}, so automatic remediation is paused")
    sentences.append(_name_planned_objects(status, text))
    # A proposer chose the values, so they must not become links.
    return [sentences[0].replace("://", "[:]//"), *sentences[1:]]


def find_objection(status: IncidentStatus, reason: str) -> tuple[str, str] | None:
    """Return the reason and message of the guard or the voters behind a general refusal."""
    if reason == Reason.GUARD_REFUSED and (attempts := status.execution.attempts):
        return attempts[-1].reason, attempts[-1].message
    votes = [vote for vote in status.consensus.votes if vote.decision is not Decision.APPROVE]
    if reason == Reason.QUORUM_NOT_REACHED:  # Votes are missing, so an abstention is not the cause.
        votes = [vote for vote in votes if vote.decision is Decision.REJECT]
    if reason in (Reason.QUORUM_REJECTED, Reason.QUORUM_NOT_REACHED) and votes:
        counts = Counter(vote.reason for vote in votes)
        vote = max(votes, key=lambda vote: (vote.decision is Decision.REJECT, counts[vote.reason]))
        return vote.reason, f"the agents did not approve the fix: {vote.message}"
    return None


def _describe_details(subject: Subject) -> list[str]:
    """Return what the phase alone does not say about an Incident that is not escalated."""
    incident, status, plan = subject.incident, subject.incident.status, subject.incident.status.plan
    if status.phase is Phase.AWAITING_APPROVAL and plan is not None and (author := find_author(plan)):
        change = "this change" if plan.fix_proposal else f"the change proposed by {author}"
        return [
            f"the operator has not confirmed that {change} will help",
            describe_blind_spot(plan),
        ]
    if status.phase is Phase.PENDING and get_root_incident(incident):
        return []  # The state already names the Incident that it waits for.
    is_claimed = incident.spec.claim is not None and status.phase.before_acting
    is_doubtful = status.phase is Phase.CLOSED and subject.reason in (Reason.VERIFICATION_INCONCLUSIVE, Reason.UNDONE)
    return _read_conclusion(subject) if is_doubtful or (status.phase in _EXPLAINED_PHASES and not is_claimed) else []


def _read_conclusion(subject: Subject) -> list[str]:
    """Return why the fix was undone or kept, or else the status message."""
    status, verification = subject.incident.status, subject.incident.status.verification
    if verification is not None and verification.conclusion and subject.reason in _CONCLUDED:
        return [subject.mark_commands(subject.strip_codes(verification.conclusion))]
    advice = "".join(advise_by_default(subject.incident, top) for top in status.hypotheses[:1])  # It is the next step.
    return [subject.mark_commands(subject.strip_codes(strip_rejected_plans(status.message)).removesuffix(advice))]


def _name_planned_objects(status: IncidentStatus, text: str) -> str:
    """Name every object of a plan that a user may approve or apply, unless ``text`` already does."""
    is_offered = status.phase.awaits_user or status.outcome in (Outcome.RECOMMENDED, Outcome.EXPIRED)
    steps = status.plan.steps if status.plan is not None and is_offered else []
    names = dict.fromkeys(get_written_object(s).short_ref for s in steps if s.action is not ActionName.ESCALATE)
    return "" if all(name in text for name in names) else f"the plan changes {', '.join(names)}"


def _describe_stop(subject: Subject, change: str) -> list[str]:
    """State the change, and why the operator escalated."""
    incident, reason = subject.incident, subject.reason
    if reason == Reason.ESCALATED and has_changes(incident):
        return [change, "that contains the problem, but does not fix its cause"]
    if reason == Reason.CAUSE_REMAINS and subject.find_failure(SERVICE_RESTORED):
        return [change, "that fix stays applied, but the service is not restored"]
    if reason == Reason.CAUSE_REMAINS:
        return [change, "that fix stays applied and the symptom stopped, but a lasting recovery is not confirmed"]
    if subject.coincidence:
        return _explain_missing_fix(subject, change)
    if reason in _EXPLANATIONS:
        return [change, _EXPLANATIONS[reason]]
    if objection := find_objection(incident.status, reason):
        lead = "the executor refused the fix: " if reason == Reason.GUARD_REFUSED else ""
        return [change, lead + strip_step_name(objection[1])]
    return _explain_missing_fix(subject, change) if reason in _NO_FIX else [change, *_read_conclusion(subject)]


def _explain_missing_fix(subject: Subject, change: str) -> list[str]:
    incident = subject.incident
    for condition in filter(None, (find_condition(incident.status.conditions, name) for name in _RESULTS)):
        if condition.status == "False" and condition.type == ConditionType.VERIFIED:
            return [change, "the fix failed verification"]
        if condition.status == "False":
            _, message = find_objection(incident.status, condition.reason) or ("", condition.message)
            return [change, strip_step_name(message)]
    if has_changes(incident) or describe_blocker(incident):
        return [change]
    if is_rollback_forbidden(incident):
        return [f"{change}, because it may not roll this deployment back"]
    rejected = list_rejected_plans(incident)
    if blocked := next((plan for plan in rejected if plan.reason in SOURCES), None):
        return [change, f"Runbook {blocked.runbook} was ruled out: {strip_step_name(blocked.message)}"]
    if rejected and list_open_reverts(subject):
        return [f"{change}, because only a user may revert this change"]
    is_unsure = subject.reason == Reason.CAUSE_UNKNOWN or (subject.coincidence and not subject.is_cause_likely)
    doubt = "it is not sure of the cause" if subject.suspect else "it has found no cause to fix"
    doubt = "the cause is probably that of the related Incident" if incident.status.related else doubt
    why = doubt if is_unsure else "it has no fix that it may apply"
    return [f"{change}, because {why}"]
