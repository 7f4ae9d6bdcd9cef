"""An outage elsewhere that has its own suspect is no common cause."""

import pytest

from incident_commander.api.reasons import Reason
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.scenarios.scenario import Service
from tests.simulation.test_ready_pod_outages import Teams


def add_frontend(teams, namespace):
    """Add a caller of the namespace's ``api``, which fails with it."""
    world, env = teams.world, {"UPSTREAM_URL": "http://api"}
    Service(world, namespace, "front", lambda _: Behaviour(upstreams=("api",)), ("1",), 1, env=env).deploy()
    load = Behaviour(requests_per_second={"front": 10})
    Service(world, namespace, "visitors", lambda _: load, ("1",), 1, port=None).deploy()


@pytest.mark.parametrize("has_caller", [False, True])
async def test_a_bad_release_is_rolled_back_while_another_namespace_has_its_own(has_caller):
    teams = Teams(shop="", bank="")
    if has_caller:
        add_frontend(teams, "bank")
    await teams.fail(700)
    teams.system.engine.stop("executor")  # The other outage goes on.
    teams.apis["bank"].roll_out(tag="bad")
    await teams.fail(60)
    teams.apis["shop"].roll_out(tag="bad")
    await teams.fail(150)
    (incident,) = teams.system.incidents("shop")
    assert incident.status.plan.autonomy.decision == "Apply", incident.status.plan.approval_reason
    assert all(entry.reason != Reason.CORRELATING for entry in incident.status.timeline)


async def test_two_bad_releases_whose_incidents_open_together_are_both_rolled_back():
    teams = Teams(shop="", bank="")
    await teams.fail(700)
    for api in teams.apis.values():
        api.roll_out(tag="bad")
    await teams.fail(200)
    assert teams.list_fixed() == ["bank", "shop"]


async def test_a_failure_without_a_suspect_still_holds_both_releases():
    teams = Teams(shop="", bank="", mail="")
    await teams.fail(700)
    for team in ("shop", "bank"):
        teams.apis[team].roll_out(tag="2")
    await teams.fail(200, shop=0.4, bank=0.4, mail=0.4)
    assert teams.list_fixed() == []
