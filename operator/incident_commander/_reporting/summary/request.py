"""Why a plan needs a user or does not, and the evidence against the fixes that a summary offers. Pure."""

from functools import reduce

from incident_commander._core.tables.next_step.facts import AWAITING_APPROVAL, Stage
from incident_commander._facts.text.phrases import join_sentences, shorten_clauses
from incident_commander._reporting.history.current import warn_of_barrier
from incident_commander._reporting.history.request import is_blocked_by_claim, is_report, is_unattended
from incident_commander._reporting.summary.advice import find_revert_offer, list_open_reverts
from incident_commander._reporting.summary.subject import Subject
from incident_commander.api.autonomy import AutonomyDecision
from incident_commander.api.cautions import goes_back, list_avoided, list_cautions, list_plan_warnings
from incident_commander.api.incident import Phase
from incident_commander.api.phrases import strip_namespace
from incident_commander.api.plan import Plan
from incident_commander.api.policy import Mode
from incident_commander.api.statement import Hypothesis

_OFFERING_PLAN = AWAITING_APPROVAL | Stage.BLOCKED | Stage.TRYING | Stage.UNAPPLIED
_WITHOUT_ADVICE = Stage.WORKING | Stage.VERIFYING | Stage.FINISHED | Stage.CLOSED | Stage.UNDO_FAILED
_MAX_CAUTIONS_LENGTH = 980


def describe_reason(subject: Subject, stage: Stage) -> list[str]:
    """Return the one reason why the plan waits for a user, or why it is applied without one."""
    status, plan = subject.incident.status, subject.incident.status.plan
    if plan is None or (autonomy := plan.autonomy) is None:
        return []
    if stage in AWAITING_APPROVAL or (stage is Stage.UNAPPLIED and is_report(subject.incident)):
        is_mode = autonomy.decision is AutonomyDecision.APPLY and status.mode == Mode.APPROVE
        reason = "the policy requires an approval of every fix" if is_mode else autonomy.reason
        # Whatever decides, an approver must know that the reverted workloads may not belong together.
        return [reason, *(c.message for c in autonomy.concerns if c.code == "TimedGroup" and c.message not in reason)]
    is_applied = status.phase in (Phase.EXECUTING, Phase.VERIFYING, Phase.RESOLVED)
    if not (is_applied and is_unattended(subject.incident)) or is_blocked_by_claim(subject.incident):
        return []
    if autonomy.decision is AutonomyDecision.ASK_THEN_APPLY:
        return ["the page got no response in time", autonomy.reason]
    return [f"no approval was needed: {autonomy.reason}"] if autonomy.decision is AutonomyDecision.APPLY else []


def describe_cautions(subject: Subject, stage: Stage, cause: str, reason: str) -> list[str]:
    """Return the evidence against the offered fixes, without what the rendered ``cause`` and ``reason`` have."""
    if stage in _WITHOUT_ADVICE:
        return []
    plan, hypotheses = subject.incident.status.plan, _list_relevant_hypotheses(subject)
    is_offered = plan is not None and not plan.only_asks and stage in _OFFERING_PLAN
    warnings = _list_new_warnings(plan, subject, cause, reason) if plan and is_offered else []
    is_forward = plan is not None and is_offered and not (any(map(goes_back, plan.steps)) or list_open_reverts(subject))
    has_migrated = any("migrated" in hypothesis.facts for hypothesis in hypotheses)
    if is_forward and not has_migrated:
        cautions = [*warnings, *list_avoided(hypotheses)]
    else:
        cautions = [*list_cautions(hypotheses, " ".join((reason, *warnings))), *warnings]
    cautions = [*filter(None, [warn_of_barrier(subject.incident)]), *cautions]
    if len(join_sentences(cautions)) <= _MAX_CAUTIONS_LENGTH:
        return cautions
    return [shorten_clauses(caution, _MAX_CAUTIONS_LENGTH // len(cautions) - 2) for caution in cautions]


def _list_relevant_hypotheses(subject: Subject) -> list[Hypothesis]:
    """Return the hypotheses whose advice the summary may give, and any other about a migration of their objects."""
    status = subject.incident.status
    advising = list(filter(None, (subject.lead, find_revert_offer(subject), subject.other_change)))
    steps = status.plan.steps if status.plan else ()
    objects = {*map(str, (subject.incident.spec.target_ref, *(h.object for h in advising), *(s.target for s in steps)))}
    others = (h for h in status.hypotheses if h not in advising and str(h.object) in objects)
    return [*advising, *(h if "migrated" in h.facts else _drop_advice(h) for h in others)]


def _drop_advice(hypothesis: Hypothesis) -> Hypothesis:
    return hypothesis.model_copy(update={"facts": hypothesis.facts | {"avoid": ""}})


def _list_new_warnings(plan: Plan, subject: Subject, cause: str, reason: str) -> list[str]:
    """Return the plan's warnings, without those that ``reason`` or ``cause`` has."""
    doubts = {doubt for h in subject.incident.status.hypotheses if (doubt := h.facts.get("doubt")) and doubt in cause}
    namespace, reason = subject.incident.metadata.namespace or "", reason.rstrip(".").lower()
    warnings = []
    for warning in (strip_namespace(text, namespace) for text in list_plan_warnings(plan)):
        rest = warning[len(reason) :].partition("; ")[2] if reason and warning.lower().startswith(reason) else warning
        if rest.rstrip(".").lower() not in reason:
            warnings.append(reduce(lambda text, doubt: text.removesuffix(f": {doubt}"), doubts, rest))
    return list(dict.fromkeys(warnings))
