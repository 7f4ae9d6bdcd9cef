"""The write that records a user's rating of a diagnosis."""

from datetime import datetime

from incident_commander._core.ports import Cluster, PatchType
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander._processes.user_requests.errors import InvalidRequest, NotApplicable
from incident_commander.api import kinds
from incident_commander.api.feedback import Feedback, FeedbackVerdict
from incident_commander.api.incident import Incident

_MAX_CAUSE_LENGTH = 256


async def submit_feedback(
    cluster: Cluster,
    incident: Incident,
    verdict: FeedbackVerdict,
    real_cause: str,
    *,
    user: str,
    now: datetime,
    field_manager: str,
) -> Incident:
    """Replace the Incident's rating as ``user`` and return the result. Raises ``DecisionRefused``, ``ClusterError``."""
    if not incident.status.cause:
        raise NotApplicable("the Incident has no diagnosis")
    if len(real_cause) > _MAX_CAUSE_LENGTH:
        raise InvalidRequest(f"the real cause is longer than {_MAX_CAUSE_LENGTH} characters", "shorten it", "")
    cause = redact_and_truncate(real_cause, _MAX_CAUSE_LENGTH).strip()
    feedback = Feedback(by=user, at=now, verdict=verdict, diagnosed=incident.status.cause, real_cause=cause)
    meta = incident.metadata
    body = {"metadata": {"uid": meta.uid}, "spec": {"feedback": feedback.to_json()}}
    stored = await cluster.patch(
        kinds.INCIDENT, meta.namespace, meta.name, body, patch_type=PatchType.MERGE, field_manager=field_manager
    )
    return Incident.model_validate(stored)
