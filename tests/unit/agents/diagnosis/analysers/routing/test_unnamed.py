"""Names that lead nowhere because the objects behind them say so; the cluster's DNS is not at fault."""

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import log, told
from tests.unit.agents.diagnosis.shop import Shop, shop


def _top(made: Shop) -> Hypothesis:
    found = made.diagnose()
    assert found.hypotheses[0].confidence >= CONFIDENCE_THRESHOLD, told(found)
    assert found.hypotheses[0].cause is Cause.DNS_RESOLUTION_FAILURE, told(found)
    return found.hypotheses[0]


def _asks(made: Shop, who: str, host: str) -> None:
    line = f"ERROR connect to {host}:8080 failed: dial tcp: lookup {host} on 10.96.0.10:53: no such host"
    made.logs.append(log(made.pods[who], *[line] * 4, container=who))


def _peers(*, subdomain: str, publish: bool) -> Shop:
    """The pods of orders look for each other before they are ready."""
    made = shop()
    made.restarts("orders")
    made.services["orders"]["spec"] |= {"clusterIP": "None", "publishNotReadyAddresses": publish}
    made.pods["orders"]["spec"]["subdomain"] = subdomain
    _asks(made, "orders", f"{made.pods['orders']['metadata']['name']}.orders")
    return made


def test_an_alias_of_a_name_that_nobody_knows_is_the_alias_fault() -> None:
    made = shop()
    made.services["orders"]["spec"] = {"type": "ExternalName", "externalName": "odrers.shop.svc.cluster.local"}
    made.endpoints["orders"] = ()
    _asks(made, "web", "orders")
    top = _top(made)
    assert str(top.object) == "Service/shop/orders"
    assert "is an alias of odrers.shop.svc.cluster.local, which does not resolve" in top.summary


def test_pods_that_are_named_below_another_service_are_not_found_below_this_one() -> None:
    top = _top(_peers(subdomain="orders-peers", publish=True))
    assert str(top.object) == "Deployment/shop/orders"
    assert "under orders-peers, not under Service orders" in top.summary


def test_pods_that_need_each_other_to_become_ready_have_no_names_before() -> None:
    top = _top(_peers(subdomain="orders", publish=False))
    assert str(top.object) == "Service/shop/orders"
    assert "publishNotReadyAddresses" in top.summary


def test_where_the_objects_are_right_the_caller_is_named() -> None:
    top = _top(_peers(subdomain="orders", publish=True))
    assert str(top.object) == "Deployment/shop/orders"
    assert "cannot resolve" in top.summary
