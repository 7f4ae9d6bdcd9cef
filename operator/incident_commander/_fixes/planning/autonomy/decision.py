"""Look a plan up in the autonomy table. Every voter weighs all approval rules, and the executor those of a write."""

from collections.abc import Iterator
from dataclasses import replace

from incident_commander._core.consensus.autonomy.record import Evidence, build_autonomy, format_name, read_facts, weigh
from incident_commander._core.consensus.digest import with_digest
from incident_commander._core.tables.autonomy.facts import (
    Author,
    AutonomyFacts,
    Disruption,
    Harm,
    Intent,
    Link,
    WayBack,
)
from incident_commander._core.tables.autonomy.table import Rule
from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.approval.table import RULES, PlanRule, WriteRule
from incident_commander._fixes.planning.approval.writes import Write, list_writes
from incident_commander._fixes.planning.autonomy.disruption import measure_disruption
from incident_commander._fixes.planning.autonomy.harm import measure_harm
from incident_commander._fixes.planning.autonomy.link import measure_link
from incident_commander.api.approval_reason import format_approval_reason
from incident_commander.api.autonomy import AutonomyDecision
from incident_commander.api.plan import Plan
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

_WITHDRAWN = {format_name(Rule.HARM_ENDED): Reason.HARM_ENDED.value, format_name(Rule.REFUTED): "FixRefuted"}
"""The planner's reason for declining a Runbook, by the row that withdraws its plan."""
_NO_OBJECTION = (Link.FITTING, Intent.ORDINARY, Disruption.NONE, WayBack.SAFE)
"""Evidence that does not speak against a plan which the operator derived from a diagnosis."""


def decide_autonomy(derivation: Derivation) -> Plan:
    """Return the plan with the table's answer and its digest.

    Raises ``Refusal`` if the table withdraws the plan, or the policy forbids a preventive one.
    """
    plan = derivation.plan
    if plan.only_asks:
        return with_digest(plan)
    facts = _measure_facts(derivation)
    relevant = (e for e in _iter_evidence(derivation) if facts.author is Author.TEAM or e.value not in _NO_OBJECTION)
    evidence = list({entry.message: entry for entry in relevant}.values())
    autonomy = build_autonomy(facts, evidence)
    if autonomy.decision is AutonomyDecision.WITHDRAW:
        raise Refusal(_WITHDRAWN[autonomy.rule], autonomy.reason)
    reason = None
    if autonomy.decision is not AutonomyDecision.APPLY:
        is_measured = autonomy.decision is AutonomyDecision.REPORT or not evidence
        reason = format_approval_reason(autonomy.reason if is_measured else None, *(e.message for e in evidence))
    return with_digest(plan.model_copy(update={"autonomy": autonomy, "approval_reason": reason}))


def judge_write(write: Write, policy: RemediationPolicy | None) -> str | None:
    """Return why a write needs approval, whatever its plan claims. The certificate vouches for its harm and link."""
    write = replace(write, policy=policy)
    if write.plan.fix_proposal and _get_author(write.plan) is Author.OPERATOR:
        write = replace(write, plan=write.plan.model_copy(update={"fix_proposal": None}))
    rules = (rule for rule in RULES if isinstance(rule, WriteRule))
    evidence = [Evidence(rule.code, message, rule.value) for rule in rules if (message := _apply(rule, write))]
    facts = AutonomyFacts(Harm.DOWN, Link.PROVEN, author=_get_author(write.plan))
    return next((e.message for e in evidence if weigh(facts, [e])[1].decision is not AutonomyDecision.APPLY), None)


def explain_stricter_policy(name: str, policy: RemediationPolicy | None) -> str | None:
    """State that an affected object's own policy is not in mode Auto. Guards handle one without a policy."""
    is_stricter = policy is not None and policy.spec.mode is not Mode.AUTO
    return f"the policy of {name} requires approval" if is_stricter else None


def _measure_facts(derivation: Derivation) -> AutonomyFacts:
    harm = measure_harm(derivation)
    disruption = measure_disruption(derivation, harm)
    return AutonomyFacts(harm, measure_link(derivation), disruption=disruption, author=_get_author(derivation.plan))


def _get_author(plan: Plan) -> Author:
    """Return the author before the rules have checked whether the policy lists it."""
    if (autonomy := plan.signed_autonomy) is not None and read_facts(autonomy).author is Author.OPERATOR:
        return Author.OPERATOR  # The voters derived the same writes as a proposal.
    return Author.TEAM if plan.fix_proposal or plan.is_symptom_only else Author.OPERATOR


def _iter_evidence(derivation: Derivation) -> Iterator[Evidence]:
    writes = [replace(w, policy=derivation.policy) for w in list_writes(derivation.plan, derivation.situations)]
    for rule in RULES:
        messages = [rule.test(derivation)] if isinstance(rule, PlanRule) else [_apply(rule, w) for w in writes]
        for message in filter(None, messages):
            value = rule.weigh(derivation) if rule.weigh else rule.value
            yield Evidence(rule.code, message, value, rule.brief(derivation) if rule.brief else "")


def _apply(rule: WriteRule, write: Write) -> str | None:
    """Run a rule's test. A write that cannot be judged counts as one to which the rule applies."""
    try:
        return rule.test(write)
    except Refusal as refusal:
        return str(refusal)
