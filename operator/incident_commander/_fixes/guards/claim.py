"""No user has claimed this Incident, or another one about an object in the plan's blast radius."""

from datetime import timedelta

from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander._fixes.guards.past_attempts import target_uids
from incident_commander.api.incident import Claim
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

_RETRY_INTERVAL = timedelta(minutes=1)
"""Retry interval. A claim has no expiry, and the coordinator suspends the plan within seconds."""


def check_claims(inputs: GuardInput) -> GuardVerdict:
    """Deny the step while a user has taken over (claimed) this Incident or one about an affected object.

    Admission control guarantees that ``spec.claim.by`` is the user who made the request.
    """
    claim, retry_at = inputs.incident.spec.claim, inputs.now + _RETRY_INTERVAL
    if claim is not None:
        return deny(Reason.CLAIMED, describe_claim(claim), retry_at=retry_at)
    affected = [inputs.target, *inputs.impact.replaced_pods]
    affected += [obj for dependant in inputs.impact.dependants for obj in (dependant.workload, *dependant.pods)]
    uids = target_uids(inputs) | {
        key for obj in affected for key in (fields.text(obj, "metadata", "uid"), reference(obj))
    }
    incident_uid = inputs.incident.metadata.uid
    other = next((t for t in inputs.taken_over if t.incident_uid != incident_uid and t.objects & uids), None)
    if other is None:
        return allow("NotClaimed")
    conflict = (
        f"{other.claim.by} has claimed Incident {other.incident}, which changing {inputs.step.target} would affect"
    )
    return deny(Reason.CLAIMED, f"{conflict}; remediation is paused until the claim is released", retry_at=retry_at)


def require_unclaimed(claim: Claim | None) -> None:
    """Raise ``Refusal`` if the Incident is claimed."""
    if claim is not None:
        raise Refusal(Reason.CLAIMED, describe_claim(claim))


def describe_claim(claim: Claim) -> str:
    """Return the standard status message for a claimed Incident."""
    return f"{claim.by} has claimed this Incident; remediation is paused until the claim is released"
