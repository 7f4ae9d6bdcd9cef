"""Detection of pod alerts that outlive a verified fix.

A rule with a range, such as ``max_over_time(...[5m])``, stays true after the fix and can start firing only then.
"""

from collections.abc import Mapping, Sequence
from datetime import datetime

from incident_commander import errors
from incident_commander._core.ports import Cluster
from incident_commander._facts.intake.correlate import AFTERMATH, Arrival
from incident_commander._facts.intake.known import StoredIncident
from incident_commander._facts.intake.target import find_alert_targets
from incident_commander._facts.kube import fields, pods
from incident_commander.api.incident import Alert, Phase
from incident_commander.api.kinds import POD

_MAX_POD_READS = 20


async def find_outdated_alerts(
    cluster: Cluster, incidents: Sequence[StoredIncident], arrivals: Mapping[int, Arrival], now: datetime
) -> list[int]:
    """Return the indexes of new alerts about pods that the target's latest fix has replaced or repaired."""
    latest = max(incidents, key=lambda known: known.created, default=None)
    # Alertmanager's default group_interval delays the alert by up to five more minutes.
    if (
        latest is None
        or latest.phase != Phase.RESOLVED
        or not latest.finished_at
        or now - latest.finished_at > 2 * AFTERMATH
    ):
        return []
    return [
        index
        for index, arrival in list(arrivals.items())[:_MAX_POD_READS]
        if arrival.alert.fingerprint not in latest.alerts
        and await _is_outdated(cluster, arrival.alert, latest.finished_at)
    ]


async def _is_outdated(cluster: Cluster, alert: Alert, verified_at: datetime) -> bool:
    ref = next(iter(find_alert_targets(alert).refs), None)
    if ref is None or ref.kind != POD.kind or alert.starts_at - verified_at > AFTERMATH:
        return False
    try:
        pod = await cluster.get(POD, ref.namespace, ref.name)
    except errors.NotFound:
        return True
    except errors.Forbidden:
        return False
    changed_at = fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime")
    stayed_ready = pods.is_ready(pod) and changed_at is not None and changed_at < verified_at
    return stayed_ready and "crashloop" in alert.name.lower()
