"""Store the autonomy table's answer in a plan, and look it up again when a later stage has more evidence. Pure."""

from collections.abc import Sequence
from dataclasses import fields
from enum import Enum, Flag
from functools import reduce
from typing import Any, NamedTuple, get_type_hints

from incident_commander._core.consensus.digest import with_digest
from incident_commander._core.tables.autonomy.facts import AutonomyFacts, Disruption, Intent, Link, WayBack
from incident_commander._core.tables.autonomy.table import AUTONOMY_TABLE, Rule
from incident_commander._core.tables.row import Row, find_row
from incident_commander.api.approval_reason import MAX_REASON_LENGTH, format_approval_reason
from incident_commander.api.autonomy import MAX_CONCERNS, Autonomy, AutonomyDecision, Concern
from incident_commander.api.plan import Plan

_WARNINGS = (WayBack.UNKNOWN, WayBack.UNSAFE, Link.TIMING, Link.SHARED, Intent.PROTECTIVE, Disruption.SERVING)
_FACT_TYPES: dict[str, type[Flag]] = get_type_hints(AutonomyFacts)


class Evidence(NamedTuple):
    """An approval rule that applies, and the value that it gives a fact."""

    code: str
    message: str
    value: Flag
    brief: str = ""
    """The message for an approver, if the other names a policy's field."""

    def to_concern(self) -> Concern:
        """Return the stored form."""
        fact, warns = type(self.value).__name__, self.value in _WARNINGS
        return Concern(code=self.code, message=self.message[:MAX_REASON_LENGTH], fact=fact, warns=warns)


class LateRule(NamedTuple):
    """An approval rule that needs the attempt history, other Incidents or the vote, and so runs after the planner."""

    code: str
    description: str
    value: Flag


def format_name(member: Enum) -> str:
    """Return the stored name of a fact's value or a row, such as ``SafeFix``."""
    return str(member.name).title().replace("_", "")


def weigh(facts: AutonomyFacts, evidence: Sequence[Evidence]) -> tuple[AutonomyFacts, Row[Rule, AutonomyDecision]]:
    """Return the facts with the rules' evidence, and the row that decides."""
    facts = reduce(AutonomyFacts.add_evidence, (entry.value for entry in evidence), facts)
    return facts, find_row(AUTONOMY_TABLE, facts)


def explain_row(row: Row[Rule, AutonomyDecision], evidence: Sequence[Evidence]) -> str:
    """Return the one reason for the row's decision: the first evidence for its condition, or else its own sentence."""
    conditions = (Link.TIMING,) if row.rule in (Rule.TIMING_ONLY, Rule.NOT_URGENT) else row.conditions
    is_any_rule = row.rule is Rule.DOUBTED_TEAM_FIX
    deciding = (
        e for e in evidence if row.decision is not AutonomyDecision.APPLY and (is_any_rule or e.value in conditions)
    )
    sentence = f"{row.rule.value[0].lower()}{row.rule.value[1:-1]}"
    return next((entry.brief or entry.message for entry in deciding), sentence)[:MAX_REASON_LENGTH]


def build_autonomy(measured: AutonomyFacts, evidence: Sequence[Evidence]) -> Autonomy:
    """Return the table's answer for the measured facts and the rules that apply."""
    facts, row = weigh(measured, evidence)
    return Autonomy(
        decision=row.decision,
        rule=format_name(row.rule),
        reason=explain_row(row, evidence),
        concerns=[entry.to_concern() for entry in evidence[:MAX_CONCERNS]],
        **_format_facts(facts),
    )


def read_facts(autonomy: Autonomy) -> AutonomyFacts:
    """Parse the stored facts. An unknown value, as from another release, counts as the last of its fact."""
    values: dict[str, Any] = {}
    for name, fact in _FACT_TYPES.items():
        values[name] = next((value for value in fact if format_name(value) == getattr(autonomy, name)), [*fact][-1])
    return AutonomyFacts(**values)


def add_evidence(plan: Plan, rule: LateRule, message: str, *, is_first: bool = False) -> Plan:
    """Return the plan as the table decides it with one more rule. Every ``LateRule`` makes it wait for an approval."""
    reasons = (message, plan.approval_reason) if is_first else (plan.approval_reason, message)
    update: dict[str, object] = {"approval_reason": format_approval_reason(*reasons)}
    if (before := plan.autonomy) is not None:
        evidence = Evidence(rule.code, message, rule.value)
        facts, row = weigh(read_facts(before), [evidence])
        after = {
            **_format_facts(facts),
            "decision": row.decision,
            "with_safe_fixes": before.with_safe_fixes and row.decision,
            "rule": format_name(row.rule),
            "reason": before.reason if format_name(row.rule) == before.rule else explain_row(row, [evidence]),
            "concerns": [*before.concerns[: MAX_CONCERNS - 1], evidence.to_concern()],
        }
        update["autonomy"] = before.model_copy(update=after)
    return with_digest(plan.model_copy(update=update))


def _format_facts(facts: AutonomyFacts) -> dict[str, str]:
    return {field.name: format_name(getattr(facts, field.name)) for field in fields(facts)}
