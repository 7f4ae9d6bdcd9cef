"""Store the autonomy table's answer in a plan, and look it up again when a later stage has more evidence. Pure."""

from collections.abc import Sequence
from dataclasses import fields
from enum import Enum, Flag
from functools import reduce
from typing import Any, NamedTuple, get_type_hints

from incident_commander._core.consensus.digest import with_digest
from incident_commander._core.tables.autonomy.facts import AutonomyFacts, Disruption, Intent, Link, WayBack
from incident_commander._core.tables.autonomy.proofs import Proof
from incident_commander._core.tables.autonomy.rules import ApprovalRule, Caution, Objection
from incident_commander._core.tables.autonomy.table import AUTONOMY_TABLE, Rule
from incident_commander._core.tables.row import Row, find_row
from incident_commander.api.approval_reason import MAX_REASON_LENGTH, format_approval_reason
from incident_commander.api.autonomy import MAX_CONCERNS, Autonomy, AutonomyDecision, Concern
from incident_commander.api.plan import Plan

_WARNINGS = (WayBack.DOUBTFUL, WayBack.UNSAFE, Link.SHARED, Intent.PROTECTIVE, Disruption.SERVING)
_FACT_TYPES: dict[str, type[Flag]] = get_type_hints(AutonomyFacts)


class Evidence(NamedTuple):
    """An approval rule that applies, with what it found."""

    rule: ApprovalRule
    message: str
    brief: str = ""
    """The message for an approver, if the other names a policy's field."""

    @property
    def value(self) -> Flag:
        """The value that the rule gives a fact."""
        objection: Objection = self.rule.value
        return objection.value

    def to_concern(self) -> Concern:
        """Return the stored form."""
        fact, warns = type(self.value).__name__, self.value in _WARNINGS
        return Concern(code=format_name(self.rule), message=self.message[:MAX_REASON_LENGTH], fact=fact, warns=warns)


def format_name(member: Enum) -> str:
    """Return the stored name of a fact's value, a rule or a row, such as ``ProvenFix``."""
    return str(member.name).title().replace("_", "")


def format_reason(row: Rule | Proof) -> str:
    """Return a row's sentence as a clause."""
    return f"{row.value[0].lower()}{row.value[1:-1]}"


def weigh(facts: AutonomyFacts, evidence: Sequence[Evidence]) -> tuple[AutonomyFacts, Row[Rule, AutonomyDecision]]:
    """Return the facts with the rules' evidence, and the row that decides."""
    values = (entry.value for entry in evidence if not isinstance(entry.rule, Caution))
    facts = reduce(AutonomyFacts.add_evidence, values, facts)
    return facts, find_row(AUTONOMY_TABLE, facts)


def explain_row(row: Row[Rule, AutonomyDecision], evidence: Sequence[Evidence], way_back: str = "") -> str:
    """Return the one reason for the row's decision: the first evidence for its condition, or else a row's sentence.

    ``way_back`` is the answer of the table of proofs, which explains the rows about the way back.
    """
    rules = (entry for entry in evidence if not isinstance(entry.rule, Caution))
    is_any_rule = row.rule is Rule.DOUBTED_TEAM_FIX
    deciding = (e.brief or e.message for e in rules if is_any_rule or e.value in row.conditions)
    is_about_way_back = any(isinstance(condition, WayBack) for condition in row.conditions)
    return next(deciding, (is_about_way_back and way_back) or format_reason(row.rule))[:MAX_REASON_LENGTH]


def build_autonomy(measured: AutonomyFacts, evidence: Sequence[Evidence], proof: Proof, way_back: str = "") -> Autonomy:
    """Return the table's answer for the measured facts and the rules that apply. ``way_back`` details the proof."""
    facts, row = weigh(measured, evidence)
    return Autonomy(
        decision=row.decision,
        rule=format_name(row.rule),
        reason=explain_row(row, evidence, way_back or format_reason(proof)),
        proof=format_name(proof),
        concerns=[entry.to_concern() for entry in evidence[:MAX_CONCERNS]],
        **_format_facts(facts),
    )


def read_facts(autonomy: Autonomy) -> AutonomyFacts:
    """Parse the stored facts. An unknown value, as from another release, counts as the last of its fact."""
    values: dict[str, Any] = {}
    for name, fact in _FACT_TYPES.items():
        values[name] = next((value for value in fact if format_name(value) == getattr(autonomy, name)), [*fact][-1])
    return AutonomyFacts(**values)


def add_evidence(plan: Plan, rule: ApprovalRule, message: str, *, is_first: bool = False) -> Plan:
    """Return the plan as the table decides it with one more rule, which makes it wait for an approval."""
    reasons = (message, plan.approval_reason) if is_first else (plan.approval_reason, message)
    update: dict[str, object] = {"approval_reason": format_approval_reason(*reasons)}
    if (before := plan.autonomy) is not None:
        evidence = Evidence(rule, message)
        facts, row = weigh(read_facts(before), [evidence])
        after = {
            **_format_facts(facts),
            "decision": row.decision,
            "with_safe_fixes": before.with_safe_fixes and row.decision,
            "rule": format_name(row.rule),
            "reason": before.reason if format_name(row.rule) == before.rule else explain_row(row, [evidence]),
            "declare_command": None,
            "concerns": [*before.concerns[: MAX_CONCERNS - 1], evidence.to_concern()],
        }
        update["autonomy"] = before.model_copy(update=after)
    return with_digest(plan.model_copy(update=update))


def _format_facts(facts: AutonomyFacts) -> dict[str, str]:
    return {field.name: format_name(getattr(facts, field.name)) for field in fields(facts)}
