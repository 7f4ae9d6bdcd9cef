"""Look a plan up in the autonomy table. Every voter weighs all approval rules, and the executor those of a write."""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from incident_commander._core.consensus.autonomy.record import Evidence, build_autonomy, format_name, read_facts, weigh
from incident_commander._core.consensus.digest import with_digest
from incident_commander._core.tables.autonomy.facts import (
    Author,
    AutonomyFacts,
    Consent,
    Disruption,
    Harm,
    Intent,
    Link,
    WayBack,
)
from incident_commander._core.tables.autonomy.table import Rule
from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.approval.table import RULES, PlanRule, WriteRule, is_waived, iter_active_rules
from incident_commander._fixes.planning.approval.writes import Write, list_writes
from incident_commander._fixes.planning.autonomy.disruption import measure_disruption
from incident_commander._fixes.planning.autonomy.harm import measure_harm
from incident_commander._fixes.planning.autonomy.link import measure_link
from incident_commander.api.approval_reason import format_approval_reason
from incident_commander.api.autonomy import AutonomyDecision
from incident_commander.api.plan import Plan
from incident_commander.api.policy import Mode, RemediationPolicy, RemediationPolicySpec
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

_WITHDRAWN = {format_name(Rule.HARM_ENDED): Reason.HARM_ENDED.value, format_name(Rule.REFUTED): "FixRefuted"}
"""The planner's reason for declining a Runbook, by the row that withdraws its plan."""
_NO_OBJECTION = (Link.FITTING, Intent.ORDINARY, Disruption.NONE, WayBack.SAFE)


def decide_autonomy(derivation: Derivation) -> Plan:
    """Return the plan with the table's answer and its digest.

    Raises ``Refusal`` if the table withdraws the plan, or the policy forbids a preventive one.
    """
    plan, spec = derivation.plan, derivation.policy.spec if derivation.policy else RemediationPolicySpec()
    if plan.only_asks:
        return with_digest(plan)
    opted_in = spec.model_copy(update={"safe_fixes": spec.safe_fixes.model_copy(update={"enabled": True})})
    rules = (rule for rule in RULES if not (is_waived(rule, spec) and is_waived(rule, opted_in)))
    measured, applying = _measure_facts(derivation), list(_iter_evidence(derivation, rules))

    def under(settings: RemediationPolicySpec) -> tuple[AutonomyFacts, list[Evidence]]:
        """Return the facts and the evidence for a policy. Safe fixes leave only the rules that speak against them."""
        facts = replace(measured, consent=_get_consent(settings, measured.author))
        active = (entry for rule, entry in applying if not is_waived(rule, settings))
        relevant = (e for e in active if facts.consent is Consent.BASIC or e.value not in _NO_OBJECTION)
        return facts, list({entry.message: entry for entry in relevant}.values())

    facts, evidence = under(spec)
    autonomy = build_autonomy(facts, evidence, weigh(*under(opted_in))[1].decision, spec.safe_fixes)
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
    rules = (rule for rule in iter_active_rules(policy) if isinstance(rule, WriteRule))
    evidence = [Evidence(rule.code, message, rule.value) for rule in rules if (message := _apply(rule, write))]
    spec = policy.spec if policy else RemediationPolicySpec()
    facts = AutonomyFacts(Harm.DOWN, Link.PROVEN, consent=_get_consent(spec, _get_author(write.plan)))
    return next((e.message for e in evidence if weigh(facts, [e])[1].decision is not AutonomyDecision.APPLY), None)


def relies_on_safe_fixes(plan: Plan) -> bool:
    """Return True if the plan may be more automatic than it would be without ``spec.safeFixes``."""
    return plan.autonomy is not None and plan.autonomy.safe_fixes and _get_author(plan) is Author.OPERATOR


def explain_stricter_policy(name: str, policy: RemediationPolicy | None) -> str | None:
    """State that an affected object's own policy does not apply safe fixes. Guards handle one without a policy."""
    is_stricter = policy is not None and not (policy.spec.mode is Mode.AUTO and policy.spec.safe_fixes.enabled)
    return f"the policy of {name} requires approval" if is_stricter else None


def _measure_facts(derivation: Derivation) -> AutonomyFacts:
    harm = measure_harm(derivation)
    disruption = measure_disruption(derivation, harm)
    return AutonomyFacts(harm, measure_link(derivation), disruption=disruption, author=_get_author(derivation.plan))


def _get_author(plan: Plan) -> Author:
    """Return the author before the rules have checked whether the policy lists it."""
    if plan.autonomy is not None and plan.autonomy.safe_fixes and read_facts(plan.autonomy).author is Author.OPERATOR:
        return Author.OPERATOR  # The voters derived the same writes as a proposal.
    return Author.TEAM if plan.fix_proposal or plan.is_symptom_only else Author.OPERATOR


def _get_consent(spec: RemediationPolicySpec, author: Author) -> Consent:
    return Consent.SAFE_FIXES if spec.safe_fixes.enabled and author is Author.OPERATOR else Consent.BASIC


def _iter_evidence(
    derivation: Derivation, rules: Iterable[WriteRule | PlanRule]
) -> Iterator[tuple[WriteRule | PlanRule, Evidence]]:
    writes = [replace(w, policy=derivation.policy) for w in list_writes(derivation.plan, derivation.situations)]
    for rule in rules:
        messages = [rule.test(derivation)] if isinstance(rule, PlanRule) else [_apply(rule, w) for w in writes]
        for message in filter(None, messages):
            value = rule.weigh(derivation) if rule.weigh else rule.value
            yield rule, Evidence(rule.code, message, value, rule.brief(derivation) if rule.brief else "")


def _apply(rule: WriteRule, write: Write) -> str | None:
    """Run a rule's test. A write that cannot be judged counts as one to which the rule applies."""
    try:
        return rule.test(write)
    except Refusal as refusal:
        return str(refusal)
