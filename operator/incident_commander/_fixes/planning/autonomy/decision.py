"""Look a plan up in the autonomy table. Every voter derives the answer, and the executor checks each write."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from incident_commander._core.consensus.autonomy.record import Evidence, build_autonomy, format_name, read_facts, weigh
from incident_commander._core.consensus.digest import with_digest
from incident_commander._core.tables.autonomy.facts import Author, AutonomyFacts, Harm, Link, WayBack
from incident_commander._core.tables.autonomy.proofs import Proof
from incident_commander._core.tables.autonomy.rules import Caution
from incident_commander._core.tables.autonomy.table import Rule
from incident_commander._fixes.planning.approval.checks import CHECKS, PlanCheck, WriteCheck
from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.approval.writes import Write, list_writes
from incident_commander._fixes.planning.autonomy.disruption import measure_disruption
from incident_commander._fixes.planning.autonomy.harm import measure_harm
from incident_commander._fixes.planning.autonomy.link import measure_link
from incident_commander._fixes.planning.autonomy.way_back import (
    advise_declaration,
    follows_other_write,
    judge_way_back,
    look_up,
    read_certified_findings,
)
from incident_commander.api.approval_reason import format_approval_reason
from incident_commander.api.autonomy import AutonomyDecision
from incident_commander.api.plan import Plan, Verb
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

_WITHDRAWN = {format_name(Rule.HARM_ENDED): Reason.HARM_ENDED.value, format_name(Rule.REFUTED): "FixRefuted"}
"""The planner's reason for declining a Runbook, by the row that withdraws its plan."""
_ALLOWED = WayBack.SAFE | WayBack.DECLARED


def decide_autonomy(derivation: Derivation) -> Plan:
    """Return the plan with the table's answer and its digest.

    Raises ``Refusal`` if the table withdraws the plan, or the policy forbids a preventive one.
    """
    plan = derivation.plan
    if plan.only_asks:
        return with_digest(plan)
    writes = [replace(write, policy=derivation.policy) for write in list_writes(plan, derivation.situations)]
    harm, answer = measure_harm(derivation), judge_way_back(derivation, writes)
    disruption = measure_disruption(derivation, harm)
    facts = AutonomyFacts(
        harm, measure_link(derivation), answer.way_back, disruption=disruption, author=_get_author(plan)
    )
    found = list(_iter_evidence(derivation, writes))
    evidence = [entry for index, entry in enumerate(found) if all(entry.message != e.message for e in found[:index])]
    autonomy = build_autonomy(facts, evidence, answer.proof, answer.message)
    if autonomy.decision is AutonomyDecision.WITHDRAW:
        raise Refusal(_WITHDRAWN[autonomy.rule], autonomy.reason)
    if autonomy.rule == format_name(Rule.UNDECLARED):
        autonomy = autonomy.model_copy(update={"declare_command": advise_declaration(writes) or None})
    reason = None
    if autonomy.decision is not AutonomyDecision.APPLY:
        is_explained = any(autonomy.reason in (entry.message, entry.brief) for entry in evidence)
        reason = format_approval_reason(None if is_explained else autonomy.reason, *(e.message for e in evidence))
    return with_digest(plan.model_copy(update={"autonomy": autonomy, "approval_reason": reason}))


def judge_write(write: Write, policy: RemediationPolicy | None) -> str | None:
    """Return why a write needs approval, whatever its plan claims. The certificate vouches for its harm and link."""
    write = replace(write, policy=policy)
    if write.plan.fix_proposal and _get_author(write.plan) is Author.OPERATOR:
        write = replace(write, plan=write.plan.model_copy(update={"fix_proposal": None}))
    checks = (check for check in CHECKS if isinstance(check, WriteCheck) and not isinstance(check.rule, Caution))
    evidence = [Evidence(check.rule, message) for check in checks if (message := _apply(check, write))]
    facts = AutonomyFacts(Harm.DOWN, Link.PROVEN, WayBack.SAFE, author=_get_author(write.plan))
    objections = (e.message for e in evidence if weigh(facts, [e])[1].decision is not AutonomyDecision.APPLY)
    return next(objections, None) or _explain_missing_proof(write)


def explain_stricter_policy(name: str, policy: RemediationPolicy | None) -> str | None:
    """State that an affected object's own policy is not in mode Auto. Guards handle one without a policy."""
    is_stricter = policy is not None and policy.spec.mode is not Mode.AUTO
    return f"the policy of {name} requires approval" if is_stricter else None


def _explain_missing_proof(write: Write) -> str | None:
    """Look the write up again. An earlier write of the plan changes the pods, so then only a barrier stops it."""
    plan = write.plan
    if follows_other_write(plan, write.step):
        return None
    answer = look_up(write, read_certified_findings(plan))
    is_first = write.step.name == next((step.name for step in plan.steps if step.verb is not Verb.NONE), None)
    is_stopped = answer.way_back not in _ALLOWED if is_first else answer.proof in (Proof.FORBIDDEN, Proof.OWNER_ASKS)
    return answer.message if is_stopped else None


def _get_author(plan: Plan) -> Author:
    """Return the author before the rules have checked whether the policy lists it."""
    if (autonomy := plan.signed_autonomy) is not None and read_facts(autonomy).author is Author.OPERATOR:
        return Author.OPERATOR  # The voters derived the same writes as a proposal.
    return Author.TEAM if plan.fix_proposal or plan.is_symptom_only else Author.OPERATOR


def _iter_evidence(derivation: Derivation, writes: Sequence[Write]) -> Iterator[Evidence]:
    for check in CHECKS:
        messages = [check.test(derivation)] if isinstance(check, PlanCheck) else [_apply(check, w) for w in writes]
        for message in filter(None, messages):
            yield Evidence(check.rule, message, check.brief(derivation) if check.brief else "")


def _apply(check: WriteCheck, write: Write) -> str | None:
    """Run a rule's test. A write that cannot be judged counts as one to which the rule applies."""
    try:
        return check.test(write)
    except Refusal as refusal:
        return str(refusal)
