"""A Service is gone and its callers miss it: people get the command that makes it again."""

import copy
from dataclasses import replace
from datetime import timedelta

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object, Version
from incident_commander._facts.kube.content import get_content
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import NOW, NS, log
from tests.unit.agents.diagnosis.shop import shop

LOST = "2026-03-03T11:59:58Z ERROR dial tcp: lookup orders on 10.96.0.10:53: no such host"


def without_orders(before: Object | None = None) -> Hypothesis:
    """``before``: what journals remember of it."""
    made = shop()
    del made.services["orders"]
    made.logs = [log(made.pods["web"], *[LOST] * 4, container="web")]
    held = made.evidence()
    if before is not None:
        was = Version(
            kinds.SERVICE, NS, "orders", "u", NOW - timedelta(days=2), "", get_content(kinds.SERVICE, before), "d"
        )
        held = replace(held, versions=(replace(was, at=NOW - timedelta(minutes=4), content=None, digest=""), was))
    found = diagnose(held, None, NOW).hypotheses
    return next(h for h in found if h.cause is Cause.DNS_RESOLUTION_FAILURE)


def test_what_journals_remember_comes_back_as_it_was() -> None:
    before = shop().services["orders"]
    before["spec"] |= {"type": "ClusterIP", "selector": {"app": "orders", "tier": "back"}}
    before["spec"]["ports"][0] |= {"port": 81, "targetPort": "main"}
    found = without_orders(before)
    assert "it was deleted at" in found.summary
    assert found.facts["remedy"] == (
        f"Recreate the Service: kubectl expose deployment/orders -n {NS} --name=orders --port=81 --target-port=main "
        "--selector=app=orders,tier=back"
    )


def test_else_callers_say_where_they_look_for_it() -> None:
    assert without_orders().facts["remedy"] == (
        f"Create the Service: kubectl expose deployment/orders -n {NS} --name=orders --port=8080 --target-port=8080"
    )


@pytest.mark.parametrize("change", [{"type": "LoadBalancer"}, {"ports": [{"port": 80}, {"port": 443}]}])
def test_what_one_command_cannot_make_again_is_said_in_words(change: dict[str, object]) -> None:
    before = copy.deepcopy(shop().services["orders"])
    before["spec"] |= {"type": "ClusterIP", **change}
    remedy = without_orders(before).facts["remedy"]
    assert (remedy.startswith("Create a Service orders for Deployment/orders (port"), "kubectl" in remedy) == (
        True,
        False,
    )
