"""The autonomy table's answer for plans that tests build without the planner."""

from typing import Any

from incident_commander._core.consensus.autonomy.record import Evidence, build_autonomy
from incident_commander._core.tables.autonomy.facts import Author, AutonomyFacts, Consent, Harm, Link


def build_answer(approval_reason: str | None = None, *, author: Author = Author.OPERATOR) -> dict[str, Any]:
    """Return the fields of a plan that mode Auto applies, or that it asks about for the given reason."""
    evidence = [Evidence("Test", approval_reason, Consent.REQUIRED)] if approval_reason else []
    autonomy = build_autonomy(AutonomyFacts(Harm.SERIOUS, Link.FITTING, author=author), evidence)
    return {"autonomy": autonomy, "approval_reason": approval_reason}
