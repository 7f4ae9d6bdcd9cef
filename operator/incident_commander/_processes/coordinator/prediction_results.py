"""Link predicted Incidents to the outages that follow them, and count the results."""

import contextlib
from collections import Counter, defaultdict

from incident_commander._core.ports import Clock, Cluster, Object
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._core.ports.status import write_status
from incident_commander._facts.intake.predictions import (
    classify_prediction,
    find_risk_end,
    is_current,
    is_rival_limit,
    is_same_resource,
)
from incident_commander._facts.kube import fields
from incident_commander.api import names
from incident_commander.api.incident import Incident
from incident_commander.api.kinds import INCIDENT
from incident_commander.errors import NotFound


async def review_predictions(cluster: Cluster, clock: Clock) -> Counter[str]:
    """Link predicted Incidents to the outages that followed, and store each one's ``status.hitRate``.

    Returns the number of retained predictions by result: Outage, Prevented, Passed or Open.
    """
    records: defaultdict[tuple[str, str], Counter[str]] = defaultdict(Counter)
    unrated = []
    async for page in iter_pages(cluster, INCIDENT, names.LABEL_PREDICTED_TARGET):
        for prediction in page:
            record = records[fields.namespace(prediction), fields.text(prediction, "spec", "prediction", "resource")]
            status = fields.mapping(prediction, "status")
            if not (result := classify_prediction(prediction)):
                continue
            is_recent = bool(status) and is_current(prediction, clock.now())
            is_linked = is_recent and "outage" not in status and await _link_outage(cluster, prediction)
            record["Outage" if is_linked else result] += 1
            if is_recent and "hitRate" not in status:
                unrated.append((prediction, record))
    for prediction, record in unrated:
        if decided := record["Outage"] + record["Passed"]:
            await _patch_status(cluster, prediction, "hitRate", f"{record['Outage']}/{decided}")
    return sum(records.values(), Counter[str]())


async def find_early_warning(cluster: Cluster, incident: Incident) -> str:
    """Return the name of an ongoing Incident whose alert forecasts the same resource as a scanner Incident."""
    series, target = incident.spec.prediction, incident.metadata.labels.get(names.LABEL_PREDICTED_TARGET)
    if series is None or not target or incident.spec.alerts:
        return ""
    others = await cluster.list(INCIDENT, incident.metadata.namespace, labels=names.LABEL_PREDICTED_TARGET)
    ongoing = (other for other in others if fields.items(other, "spec", "alerts") and find_risk_end(other) is None)
    return next((fields.name(other) for other in ongoing if is_same_resource(other, series, target)), "")


async def find_earlier_limit(cluster: Cluster, incident: Incident) -> str:
    """Return the name of an ongoing Incident for a limit that the container of a scanner Incident reaches earlier.

    The scanner reports only the limit that comes first, so its later Incident replaces the former.
    """
    series, target = incident.spec.prediction, incident.metadata.labels.get(names.LABEL_PREDICTED_TARGET)
    created = incident.metadata.creation_timestamp
    if series is None or not target or created is None or incident.spec.alerts:
        return ""
    others = await cluster.list(
        INCIDENT, incident.metadata.namespace, labels=f"{names.LABEL_PREDICTED_TARGET}={target}"
    )
    later = (other for other in others if (fields.moment(other, "metadata", "creationTimestamp") or created) > created)
    return next((fields.name(o) for o in later if find_risk_end(o) is None and is_rival_limit(o, series)), "")


async def _link_outage(cluster: Cluster, prediction: Object) -> bool:
    """Set ``status.outage`` to the first later Incident that an alert opened for the target; False if there is none."""
    namespace = fields.namespace(prediction)
    target = fields.text(prediction, "metadata", "labels", names.LABEL_PREDICTED_TARGET)
    outages = [
        incident
        for incident in await cluster.list(INCIDENT, namespace, labels=f"{names.LABEL_TARGET_HASH}={target}")
        if fields.items(incident, "spec", "alerts")
        and not fields.mapping(incident, "spec", "prediction")
        and _get_created(incident) >= _get_created(prediction)
    ]
    if outages:
        await _patch_status(cluster, prediction, "outage", fields.name(min(outages, key=_get_created)))
    return bool(outages)


async def _patch_status(cluster: Cluster, incident: Object, key: str, value: str) -> None:
    with contextlib.suppress(NotFound):
        await write_status(cluster, INCIDENT, fields.namespace(incident), fields.name(incident), {key: value})


def _get_created(incident: Object) -> str:
    return fields.text(incident, "metadata", "creationTimestamp")
