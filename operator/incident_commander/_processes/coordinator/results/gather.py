"""Read the failed reverts of the target's other Incidents, and the recorded edits that a proposed fix has reverted."""

from contextlib import suppress
from datetime import datetime, timedelta

from pydantic import ValidationError

from incident_commander._core.ports import ChangeHistory, Cluster
from incident_commander._facts.changes.edited import ObjectChange, list_edits
from incident_commander._facts.changes.reverts import invert, list_field_edits
from incident_commander._facts.intake.naming import target_hash
from incident_commander._facts.kube import fields
from incident_commander._reporting.formatting.story import began_at
from incident_commander._reporting.reports.verdicts import get_applied_attempt
from incident_commander.api.incident import Incident
from incident_commander.api.kinds import INCIDENT, find_kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import LABEL_TARGET_HASH, NOT_ARCHIVED
from incident_commander.api.plan import POD_REPLACEMENTS
from incident_commander.errors import ClusterError

_MAX_CHANGE_AGE = timedelta(hours=1)
"""Before the alert. The revert of an older change, with which the service worked, may only have been a restart."""


async def read_predecessors(cluster: Cluster, incident: Incident) -> list[Incident]:
    """Return the Incidents of the same target in which a revert has failed. Raises ``ClusterError``."""
    if (target := incident.spec.target_ref) is None:
        return []
    predecessors, labels = [], f"{LABEL_TARGET_HASH}={target_hash(target)},{NOT_ARCHIVED}"
    for obj in await cluster.list(INCIDENT, incident.metadata.namespace, labels=labels):
        if fields.items(obj, "status", "failedReverts") and fields.name(obj) != incident.metadata.name:
            with suppress(ValidationError):
                predecessors.append(Incident.model_validate(obj))
    return predecessors


async def read_reverted_edits(history: ChangeHistory, incident: Incident) -> list[ObjectChange]:
    """Return the recent edits that the last fix reverted. Empty if it also wrote anything else, or that is unknown."""
    if (attempt := get_applied_attempt(incident)) is None:
        return []
    oldest = (began_at(incident) or attempt.started_at) - _MAX_CHANGE_AGE
    targets = [step.target for step in attempt.steps if step.action not in POD_REPLACEMENTS]
    with suppress(ClusterError):
        reverted = [await _read_object(history, target, oldest, attempt.started_at) for target in targets]
        if all(reverted):
            return [edit for edits in reverted for edit in edits]
    return []


async def _read_object(
    history: ChangeHistory, target: TargetRef, oldest: datetime, fixed_at: datetime
) -> list[ObjectChange]:
    if (kind := find_kind(target.api_version, target.kind)) is None:
        return []
    edits = list_edits(await history.versions(kind, target.namespace, target.name))
    since = fixed_at.replace(microsecond=0)
    fix = next((edit for edit in reversed(edits) if edit.version.at >= since), None)
    earlier = [edit for edit in edits if oldest <= edit.version.at < since]
    if fix is None:
        return []
    for count, edit in enumerate(earlier, 1):
        if fix.version.digest == (edit.before.digest if edit.before else ""):
            return earlier[:count]
    restored = invert(list_field_edits(fix.ref, fix.differences))
    return [edit for edit in earlier if restored and restored == list_field_edits(edit.ref, edit.differences)][:1]
