"""A request failure has one level, with or without an alert, live and in a bundle."""

from dataclasses import replace
from datetime import timedelta
from types import SimpleNamespace

import pytest

from incident_agents._diagnosis.attribution.outages import find_outages
from incident_agents._diagnosis.engine import build_case, diagnose
from incident_agents._investigation.scope import Sources, build_scope
from incident_agents._investigation.tools.objects import list_workloads
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.metrics.symptoms.recording import decode_symptoms, encode_symptoms
from incident_commander.api import kinds
from tests.unit.processes.scanner.test_regressions import deploy, workload


async def collect(during, began, ended=0, usual=(10, 0)):
    """Collect evidence behind a proxy. Rates are successes and failures per second, and times are seconds ago."""
    world, counts = deploy(workload()), [9000.0, 0.0]
    service = {"metadata": {"name": "web"}, "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]}}
    world.apply(kinds.SERVICE, "shop", service)
    now = world.clock.now() + timedelta(minutes=20)
    for ago in range(1200, -1, -1):
        counts = [count + rate for count, rate in zip(counts, during if ended <= ago < began else usual, strict=True)]
        if ago % 30 == 0:
            samples = [
                ("haproxy_backend_http_responses_total", {"proxy": "shop_web_80", "code": code}, round(count))
                for code, count in zip(("2xx", "5xx"), counts, strict=True)
            ]
            world.prometheus.tsdb.append("test", now.timestamp() - ago, samples)
    clock = SimpleNamespace(now=lambda: now, sleep=world.clock.sleep)
    return world, await gather(None, cluster=world.cluster(), metrics=world.metrics(), clock=clock, namespace="shop")


def list_outages(evidence, **changes):
    return find_outages(build_case(replace(evidence, **changes), None, evidence.captured_at))


@pytest.mark.parametrize(
    ("rates", "began", "level"), [((0, 10), 70, 1), ((0, 0.2), 130, 1), ((9.5, 0.5), 160, 0.05), ((5, 5), 500, 0.5)]
)
async def test_a_failure_without_an_alert_is_measured_since_its_onset(rates, began, level):
    world, evidence = await collect(rates, began)
    (live,) = list_outages(evidence)
    assert f"from 0% to {level:.0%} at" in live.describe()
    assert live.failed_per_second == pytest.approx(rates[1], rel=0.01)
    assert live.onset[0] <= evidence.captured_at.timestamp() - began <= live.onset[1]
    assert not diagnose(evidence, None, evidence.captured_at).healthy

    (replayed,) = list_outages(evidence, symptoms=decode_symptoms(list(encode_symptoms(evidence.symptoms))))
    assert replayed.symptom.level == live.symptom.level
    (estimated,) = list_outages(evidence, symptoms=())
    assert estimated.symptom.level.value == pytest.approx(level, rel=0.15)

    (row,) = (await list_workloads(await build_scope(Sources(world.cluster()), evidence, "shop"))).rows
    assert row.status.endswith(live.symptom.describe())


@pytest.mark.parametrize(
    "course",
    [((0, 10), 220, 130), ((0, 10), 600, 130), ((9, 1), 70, 67), ((9.4, 0.6), 200, 0, (9.5, 0.5))],
    ids=["a short outage has ended", "a long outage has ended", "three errors", "the usual errors"],
)
async def test_no_outage(course):
    _, evidence = await collect(*course)
    assert not list_outages(evidence)
