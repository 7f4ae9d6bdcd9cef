"""Compare the autonomy that a plan claims with the answer that a voter derived. Pure."""

from incident_commander._core.consensus.autonomy.record import format_name, read_facts
from incident_commander._core.tables.autonomy.facts import Harm, WayBack
from incident_commander._core.tables.autonomy.rules import Caution, Condition, LateRule
from incident_commander.api.autonomy import Concern
from incident_commander.api.plan import Plan

_REPEATABLE = frozenset({format_name(Caution.RELEASE_JOB), format_name(Condition.ONE_OFF_JOB)})
"""The rules about an event that can happen again after a request."""


def is_more_automatic(plan: Plan, other: Plan) -> bool:
    """Return True if ``plan`` would be written without an approval, and ``other`` would not."""
    return other.needs_approval and not plan.needs_approval


def explain_changed_evidence(shown: Plan, current: Plan) -> str | None:
    """Describe how the harm or the way back has changed since a request showed them, if that needs a new request."""
    if shown.autonomy is None or current.autonomy is None:
        return None
    before, now = read_facts(shown.autonomy), read_facts(current.autonomy)
    if now.harm is Harm.MILD and before.harm in Harm.DOWN | Harm.SERIOUS:
        return "the harm has become mild"
    has_doubts = any(concern.code == format_name(LateRule.VOTER_DOUBT) for concern in shown.autonomy.concerns)
    if has_doubts and now.way_back is not WayBack.UNSAFE:
        return None  # The request showed the voters' doubts, which its facts lack.
    if now.way_back is WayBack.UNSAFE and before.way_back is not WayBack.UNSAFE:
        return current.autonomy.reason
    seen = set(map(_identify, shown.autonomy.concerns))
    doubts = (c for c in current.autonomy.concerns if c.warns and (c.fact == WayBack.__name__ or c.code in _REPEATABLE))
    return next((concern.message for concern in doubts if _identify(concern) not in seen), None)


def _identify(concern: Concern) -> str:
    """Return a key that is the same for the same evidence. Most messages have details that vary, such as a count."""
    return concern.message if concern.code in _REPEATABLE else concern.code
