"""Close an Incident that a backup tool has recreated without its status."""

from datetime import datetime

from incident_commander._core.ports import Cluster
from incident_commander._core.ports.status import write_status
from incident_commander._facts.kube import fields
from incident_commander._processes.coordinator.archiving import Change, apply_label_change
from incident_commander.api import kinds
from incident_commander.api.conditions import ConditionType, set_condition
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.meta import format_time
from incident_commander.api.reasons import Reason

_MESSAGE = "restored from a backup without its status, and not processed again; a firing alert opens a new Incident"


async def close_restored(cluster: Cluster, namespace: str, name: str, version: str, now: datetime) -> None:
    """Close and archive the Incident, without a timeline entry, which would be reported.

    Raises ``ClusterError``, or ``Conflict`` if its resourceVersion is no longer ``version``.
    """
    (resolved,) = set_condition([], ConditionType.RESOLVED, False, Reason.RESTORED, _MESSAGE, generation=1, now=now)
    status = {
        "phase": Phase.CLOSED.value,
        "outcome": Outcome.INCONCLUSIVE.value,
        "message": _MESSAGE,
        "finishedAt": format_time(now),
        "conditions": [resolved.to_json()],
    }
    stored = await write_status(cluster, kinds.INCIDENT, namespace, name, status, resourceVersion=version)
    await apply_label_change(
        cluster, Change(namespace, name, fields.text(stored, "metadata", "resourceVersion"), archived=True)
    )
