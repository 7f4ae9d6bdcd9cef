"""Link the scanner's Incidents to the outages that follow them, and count the results."""

from __future__ import annotations

import contextlib
from collections import Counter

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
    results: Counter[str] = Counter()
    async for page in pages(cluster, INCIDENT, names.LABEL_PREDICTED_TARGET):
        for prediction in page:
            is_linked = fields.text(prediction, "metadata", "annotations", names.ANNOTATION_OUTAGE)
            if is_linked or (is_current(prediction, clock.now()) and await _link_outage(cluster, prediction)):
                results["Outage"] += 1
            elif fields.text(prediction, "status", "outcome") == Outcome.PREVENTED:
                results["Prevented"] += 1
            else:
                results["Open" if find_risk_end(prediction) is None else "Passed"] += 1
    return results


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
        patch = {"metadata": {"annotations": {names.ANNOTATION_OUTAGE: fields.name(min(outages, key=_get_created))}}}
        with contextlib.suppress(NotFound):
            await cluster.patch(
                INCIDENT,
                namespace,
                fields.name(prediction),
                patch,
                patch_type=PatchType.MERGE,
                field_manager=names.FIELD_MANAGER_COORDINATOR,
            )
    return bool(outages)


def _get_created(incident: Object) -> str:
    return fields.text(incident, "metadata", "creationTimestamp")
