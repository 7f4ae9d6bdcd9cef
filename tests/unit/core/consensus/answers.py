"""The autonomy table's answer for plans that tests build without the planner."""

from typing import Any

from incident_commander._core.consensus.autonomy.record import Evidence, build_autonomy
from incident_commander._core.tables.autonomy.facts import Author, AutonomyFacts, Harm, Link, WayBack
from incident_commander._core.tables.autonomy.proofs import Proof
from incident_commander._core.tables.autonomy.rules import LateRule


def build_answer(approval_reason: str | None = None, *, author: Author = Author.OPERATOR) -> dict[str, Any]:
    """Return the fields of a plan that mode Auto applies, or that it asks about for the given reason."""
    evidence = [Evidence(LateRule.STRICTER_POLICY, approval_reason)] if approval_reason else []
    facts = AutonomyFacts(Harm.SERIOUS, Link.FITTING, WayBack.SAFE, author=author)
    autonomy = build_autonomy(facts, evidence, Proof.LEAK if author is Author.OPERATOR else Proof.LISTED_FIX)
    return {"autonomy": autonomy, "approval_reason": approval_reason}
