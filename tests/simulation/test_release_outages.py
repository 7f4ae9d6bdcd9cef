"""A release of api that fails every request, with 30 s scrapes and no alert rule. web calls api."""

from dataclasses import replace

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.objects import is_ready
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.test_release_watch import APPLICATION, MAX_FIX_SECONDS, PROXY


def log_in_store(world, line):
    (process,) = (process for pod, process in world.kubelet.running() if pod["metadata"]["labels"]["app"] == "store")
    process.write_log(f"{world.clock.now():%FT%TZ} {line}")


async def release(seen_by, monitoring=APPLICATION, status="503", also_web=False, store_error=""):
    world = World(1, target_labels=True)
    policy = build_policy(Mode.AUTO, detection="Watch", verification={"windowSeconds": 180})
    system = RehearsedSystem(world, policies=[policy])
    world.add_namespace("shop", managed=True, rollback="safe")
    world.add_node("node", cpu="32", memory="64Gi")
    Traffic(world, replace(monitoring, is_lazy=True))
    scrape_all = world.prometheus.exporters["http"]

    def scrape():
        for metric, labels, value in scrape_all():
            if labels["service"] in seen_by:
                yield metric, {k: status if v == "503" else v for k, v in labels.items()}, value
        if "probe" in seen_by:
            images = [p["spec"]["containers"][0]["image"] for p in world.api.store.scan(kinds.POD) if is_ready(p)]
            is_up, labels = not any(image.endswith("api:2") for image in images), {"instance": "http://api.shop/"}
            yield "probe_success", labels, float(is_up)
            yield "probe_http_status_code", labels, float(200 if is_up else status)
        if "passing probe" in seen_by:
            yield "probe_success", {"instance": "http://api.shop/about"}, 1.0
            yield "probe_http_status_code", {"instance": "http://api.shop/about"}, 200.0

    world.prometheus.exporters["http"] = scrape
    env = {"STORE": "http://store"} if store_error else {}
    errors = {"1": 0.0, "2": 0.0 if store_error else 1.0}  # An access log with errors would date the failure too.
    api = Service(world, "shop", "api", lambda c: Behaviour(error_ratio=errors[c.tag]), ("1", "2"), 2, env=env)
    if store_error:
        Service(world, "shop", "store", lambda _: Behaviour(), ("1",), 1).deploy()
    web = Service(
        world, "shop", "web", lambda _: Behaviour(upstreams=("api",)), ("1", "2"), 2, env={"API": "http://api"}
    )
    users = Service(world, "shop", "users", lambda _: Behaviour(requests_per_second={"web": 5}), ("1",), 1)
    for service in (api, web, users):
        service.deploy()
    await system.engine.run(seconds=380)  # The alert then coincides with the first sample of the error rate.
    for _ in range(5) if store_error else ():
        await system.engine.run(seconds=120)
        log_in_store(world, store_error)
    for service in (api, web) if also_web else (api,):
        service.roll_out(tag="2")
    return system, world.clock.now()


@pytest.mark.parametrize(
    ("seen_by", "monitoring", "max_seconds"),
    [
        pytest.param({"api", "web"}, APPLICATION, 110, marks=pytest.mark.slow),
        pytest.param({"api"}, PROXY, 110, marks=pytest.mark.slow),
        ({"web"}, APPLICATION, 110),
        ({"probe"}, APPLICATION, 140),
    ],
    ids=["pods", "proxy", "caller", "probe"],
)
async def test_it_is_rolled_back_and_verified(seen_by, monitoring, max_seconds):
    system, released_at = await release(seen_by, monitoring)
    await system.engine.run(seconds=480)
    (incident,) = system.incidents()
    status = incident.status
    assert (status.outcome, status.action) == (Outcome.REMEDIATED, "RollbackRollout"), status.message
    assert status.plan.steps[0].target.name == "api"
    assert (status.execution.attempts[0].started_at - released_at).total_seconds() <= max_seconds
    assert (status.execution.attempts[0].started_at - status.started_at).total_seconds() < MAX_FIX_SECONDS


@pytest.mark.slow
async def test_client_errors_that_a_probe_confirms_are_rolled_back_without_proof():
    system, _ = await release({"api", "probe"}, status="404")
    await system.engine.run(seconds=150)
    (incident,) = system.incidents()
    assert (incident.status.phase, incident.status.plan.autonomy.link) == (Phase.VERIFYING, "Fitting")


@pytest.mark.slow
async def test_one_failing_probe_of_two_needs_no_request_rate():
    system, _ = await release({"probe", "passing probe"})
    await system.engine.run(seconds=180)
    (incident,) = system.incidents()
    assert (incident.status.phase, incident.status.plan.autonomy.rule) == (Phase.VERIFYING, "DeclaredFix")
    assert "doubt" not in incident.status.hypotheses[0].facts


@pytest.mark.slow
async def test_a_probe_dates_the_failure_and_clears_the_chronic_error_of_a_dependency():
    line = "ERROR report not sent: x509: certificate has expired or is not yet valid"
    system, _ = await release({"probe"}, store_error=line)
    await system.engine.run(seconds=180)
    (incident,) = system.incidents()
    assert (incident.status.cause, incident.status.phase) == ("HarmfulChange", Phase.VERIFYING)


@pytest.mark.slow
async def test_a_second_release_authorises_no_write():
    system, _ = await release({"web"}, also_web=True)
    await system.engine.run(seconds=240)
    assert not any(incident.status.execution.attempts for incident in system.incidents())
