"""Incidents belong to one outage if a forwarded alert, a dependency or a diagnosis links them."""

from unittest.mock import AsyncMock

import pytest

from incident_commander._processes.coordinator.relations import outages
from incident_commander._processes.coordinator.relations.outages import Outages
from incident_commander.api import kinds
from incident_commander.api.forwarding import FORWARDED_FROM, FORWARDED_TO
from incident_commander.api.incident import Incident
from incident_commander.api.meta import format_time
from incident_rehearsal._simulator.world import World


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


def add_workload(world, name, **env):
    container = {"name": name, "image": name, "env": [{"name": key, "value": value} for key, value in env.items()]}
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}
    spec = {"selector": {"matchLabels": {"app": name}}, "template": template}
    world.apply(kinds.DEPLOYMENT, "shop", {"metadata": {"name": name}, "spec": spec})
    spec = {"selector": {"app": name}, "ports": [{"port": 5432}]}
    world.apply(kinds.SERVICE, "shop", {"metadata": {"name": name}, "spec": spec})


def refer(name, kind="Deployment"):
    return {"apiVersion": "apps/v1" if kind == "Deployment" else "v1", "kind": kind, "namespace": "shop", "name": name}


def suspect(target, confidence, **facts):
    return {"cause": "ApplicationError", "confidence": confidence, "summary": "x", "object": target, "facts": facts}


@pytest.mark.parametrize(
    ("hypotheses", "is_tied"),
    [
        ([suspect(refer("api"), 70)], True),
        ([suspect(refer("proxy"), 70), suspect(refer("db"), 40)], True),
        ([suspect(refer("team", "ResourceQuota"), 90, controller="Deployment/db")], True),
        ([suspect(refer("proxy"), 60, failingWorkloads="Deployment/proxy Deployment/api")], True),
        ([suspect(refer("proxy"), 70), suspect(refer("db"), 10)], False),
        ([suspect(refer("mail"), 70)], False),
    ],
)
async def test_a_diagnosis_links_a_proxy_whose_backend_only_its_configuration_names(hypotheses, is_tied, monkeypatch):
    world = World(1)
    world.add_namespace("shop")
    for name, env in {"proxy": {}, "api": {"DB_URL": "postgres://db.shop.svc:5432/shop"}, "db": {}, "mail": {}}.items():
        add_workload(world, name, **env)
    world.clock.advance(5)
    at, bodies = format_time(world.clock.now()), {}
    for name in ("proxy", "db"):
        body = bodies[name] = build("shop", at, {}, {})
        body["metadata"]["name"], body["spec"]["targetRef"] = name, refer(name)
    bodies["proxy"]["status"]["hypotheses"] = hypotheses

    async def iter_pages(*_):
        yield list(bodies.values())

    monkeypatch.setattr(outages, "iter_pages", iter_pages)
    for body in bodies.values():
        others = await Outages(world.cluster(), world.clock).list_others(Incident.model_validate(body))
        assert bool(others) == is_tied
