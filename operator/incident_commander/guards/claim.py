"""No user has claimed this Incident, or another one about an object in the plan's blast radius."""

from __future__ import annotations

from datetime import timedelta

from incident_commander.api.incident import Claim
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal
from incident_commander.evidence import fields
from incident_commander.evidence.evidence import reference
from incident_commander.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander.guards.past_attempts import target_uids

_LOOK_AGAIN = timedelta(minutes=1)
"""Nobody knows when it is handed back; the coordinator puts the plan aside within seconds."""


def unclaimed(given: GuardInput) -> GuardVerdict:
    """Who took it over is proven by admission (``spec.claim.by`` equals the request's user)."""
    claim, again = given.incident.spec.claim, given.now + _LOOK_AGAIN
    if claim is not None:
        return deny(Reason.CLAIMED, held_by(claim), retry_at=again)
    affected = [given.target, *given.impact.replaced_pods]
    affected += [obj for dependant in given.impact.dependants for obj in (dependant.workload, *dependant.pods)]
    uids = target_uids(given) | {
        key for obj in affected for key in (fields.text(obj, "metadata", "uid"), reference(obj))
    }
    own = given.incident.metadata.uid
    other = next((t for t in given.taken_over if t.incident_uid != own and t.about & uids), None)
    if other is None:
        return allow("NotClaimed")
    about = f"{other.claim.by} has taken over Incident {other.incident}, which a change of {given.step.target} affects"
    return deny(Reason.CLAIMED, f"{about}: nothing is changed there until it is handed back", retry_at=again)


def require_unclaimed(claim: Claim | None) -> None:
    """Raises ``Refusal`` where somebody has taken it over."""
    if claim is not None:
        raise Refusal(Reason.CLAIMED, held_by(claim))


def held_by(claim: Claim) -> str:
    """In the words that people read everywhere."""
    return f"{claim.by} has taken it over, and nothing is changed until it is handed back"
