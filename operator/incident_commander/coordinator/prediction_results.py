"""Link the scanner's Incidents to the outages that follow them, and count the results."""

from __future__ import annotations

import contextlib
from collections import Counter, defaultdict

from incident_commander.api import names
from incident_commander.api.incident import Outcome
from incident_commander.api.kinds import INCIDENT
from incident_commander.errors import NotFound
from incident_commander.evidence import fields
from incident_commander.intake.predictions import find_risk_end, is_current
from incident_commander.ports import Clock, Cluster, Object, PatchType
from incident_commander.ports.cluster import pages


async def review_predictions(cluster: Cluster, clock: Clock) -> Counter[str]:
    """Record new links, and count the retained predictions as Outage, Prevented, Passed or Open."""
    records: defaultdict[tuple[str, str], Counter[str]] = defaultdict(Counter)
    unrated = []
    async for page in pages(cluster, INCIDENT, names.LABEL_PREDICTED_TARGET):
        for prediction in page:
            record = records[fields.namespace(prediction), fields.text(prediction, "spec", "prediction", "resource")]
            status = fields.mapping(prediction, "status")
            is_recent = bool(status) and is_current(prediction, clock.now())
            if "outage" in status or (is_recent and await _link_outage(cluster, prediction)):
                record["Outage"] += 1
            elif fields.text(prediction, "status", "outcome") == Outcome.PREVENTED:
                record["Prevented"] += 1
            else:
                record["Open" if find_risk_end(prediction) is None else "Passed"] += 1
            if is_recent and "hitRate" not in status:
                unrated.append((prediction, record))
    for prediction, record in unrated:
        if decided := record["Outage"] + record["Passed"]:
            await _patch_status(cluster, prediction, "hitRate", f"{record['Outage']}/{decided}")
    return sum(records.values(), Counter[str]())


async def _link_outage(cluster: Cluster, prediction: Object) -> bool:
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
        await cluster.patch(
            INCIDENT,
            fields.namespace(incident),
            fields.name(incident),
            {"status": {key: value}},
            subresource="status",
            patch_type=PatchType.MERGE,
            field_manager=names.FIELD_MANAGER_COORDINATOR,
        )


def _get_created(incident: Object) -> str:
    return fields.text(incident, "metadata", "creationTimestamp")
