"""Which writes need recent votes, and how old a certificate's votes are. Pure.

The executor reads no metrics or logs, so only the voters can establish the harm and the way back again.
"""

from datetime import datetime, timedelta

from incident_commander._core.consensus.envelope import read_unverified
from incident_commander.api.incident import Certificate
from incident_commander.api.plan import POD_REPLACEMENTS, ActionName, Plan

REVOTE_AFTER = timedelta(seconds=30)
"""The age of a certificate from which the coordinator calls another vote before it starts the execution."""
MAX_VOTE_AGE = timedelta(seconds=90)
"""The executor's limit, which also allows for the round's own duration."""
_EVIDENCE_BOUND = POD_REPLACEMENTS | {ActionName.REVERT_CHANGE, ActionName.REVERT_AS_APPROVER}


def needs_recent_votes(plan: Plan) -> bool:
    """Return True if the plan takes a change back or replaces pods."""
    return any(step.action in _EVIDENCE_BOUND or step.restores_revision for step in plan.steps)


def find_quorum_time(certificate: Certificate) -> datetime:
    """Return the time since which a quorum has voted. The certificate must have been verified."""
    times = sorted((read_unverified(envelope).issued_at for envelope in certificate.envelopes), reverse=True)
    return times[: certificate.quorum][-1]
