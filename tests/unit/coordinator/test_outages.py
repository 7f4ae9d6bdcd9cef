"""Incidents of different namespaces belong to one outage only if both record the forwarded alert."""

from unittest.mock import AsyncMock

import pytest

from incident_commander.api import kinds
from incident_commander.api._forwarding import FORWARDED_FROM, FORWARDED_TO
from incident_commander.api.incident import Incident
from incident_commander.api.meta import format_time
from incident_commander.coordinator._relations.outages import Outages
from incident_rehearsal.world import World


def build(namespace, at, annotations, alert_annotations):
    alert = {"fingerprint": "1", "status": "firing", "labels": {}, "annotations": alert_annotations, "startsAt": at}
    entry = {"at": at, "actor": "coordinator", "reason": "Escalated", "message": "", "phase": "Escalated", "serial": 1}
    return kinds.INCIDENT.body(
        metadata={"namespace": namespace, "name": "web", "annotations": annotations},
        spec={"alerts": [alert]},
        status={"phase": "Escalated", "timeline": [entry]},
    )


@pytest.mark.parametrize(("link", "others"), [({FORWARDED_TO: "bank/web"}, ["shop/web"]), ({}, [])])
async def test_a_forwarded_alert_links_two_namespaces(link, others, monkeypatch):
    world = World(1)
    cluster, at = world.cluster(), format_time(world.clock.now())
    monkeypatch.setattr(cluster, "get", AsyncMock(return_value=build("shop", at, link, {})))
    callee = Incident.model_validate(build("bank", at, {}, {FORWARDED_FROM: "shop/web"}))
    assert [other.key for other in await Outages(cluster, world.clock).list_others(callee)] == others
