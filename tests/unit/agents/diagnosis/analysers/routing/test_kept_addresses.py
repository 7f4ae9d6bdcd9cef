"""A caller looked a name up once, and goes on calling what it led to then."""

import pytest

from incident_commander._facts.redaction.trim import trim
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import ago, container, log, meta
from tests.unit.agents.diagnosis.shop import Shop, shop

FORMER = "10.244.1.99"


def calling(address: str = FORMER, *, headless: bool = True, replaced: float = 900, well_since: int = 0) -> Shop:
    """web runs since an hour; the pod of orders, or else its Service, was made anew."""
    made = shop()
    if headless:
        made.services["orders"]["spec"]["clusterIP"] = "None"
        made.pods["orders"]["metadata"]["creationTimestamp"] = ago(seconds=replaced)
    else:
        made.services["orders"]["metadata"]["creationTimestamp"] = ago(seconds=replaced)
    failed = f"ERROR request failed: dial tcp {address}:8080: connect: no route to host"
    made.logs = [log(made.pods["web"], *[failed] * 14, *["INFO served"] * well_since, container="web")]
    return made


def kept(made: Shop) -> list[Hypothesis]:
    return [one for one in made.diagnose().hypotheses if "still calls" in one.summary]


@pytest.mark.parametrize("made", [calling(), calling("10.96.7.7", headless=False)], ids=["of a pod", "of a Service"])
def test_who_keeps_an_address_that_nobody_has_any_more_is_to_look_it_up_again(made: Shop) -> None:
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.DEPENDENCY_ADDRESS_WRONG, "Deployment/shop/web")
    assert "Service orders" in top.summary
    assert "kubectl rollout restart deployment/web" in top.facts["remedy"]


@pytest.mark.parametrize(
    "made",
    [
        calling("10.244.1.21"),
        calling("192.168.7.4"),
        calling("192.168.7.4", headless=False),
        calling(replaced=7200),
        calling(replaced=20),
        calling(well_since=60),
    ],
    ids=["a pod has it", "no pod's", "no Service's", "started later", "just replaced", "it has learnt"],
)
def test_other_addresses_that_fail_are_not_kept_ones(made: Shop) -> None:
    assert kept(made) == []


def test_an_address_that_it_was_given_comes_back_with_a_restart() -> None:
    made = calling()
    made.pods["web"]["spec"]["containers"][0]["env"].append({"name": "SPARE_URL", "value": f"http://{FORMER}:8080"})
    assert kept(made) == []


@pytest.mark.parametrize(("headless", "restarted"), [(False, "Service/orders"), (True, None)])
def test_a_restart_is_planned_where_the_service_itself_was_made_anew(headless: bool, restarted: str | None) -> None:
    (found,) = kept(calling(FORMER if headless else "10.96.7.7", headless=headless, replaced=130 if headless else 40))
    assert found.facts.get("changedSinceStart") == restarted


def test_a_proxy_that_has_the_name_in_its_own_configuration_keeps_it_too() -> None:
    made = calling("10.96.7.7", headless=False)
    volumes = [{"name": "routes", "configMap": {"name": "routes"}}]
    made.pods["web"]["spec"] |= {"volumes": volumes, "containers": [container("web", "nginx:1.27")]}
    data = {"nginx.conf": "server { listen 8000; location / { proxy_pass http://orders:8080; } }"}
    routes = kinds.CONFIG_MAP.body(metadata=meta("routes"), data=data)
    made.more.append(trim(kinds.CONFIG_MAP, routes, frozenset({"orders"})))
    assert [one.facts["changedSinceStart"] for one in kept(made)] == ["Service/orders"]


def test_a_headless_service_need_not_offer_the_port_at_which_its_pods_are_called() -> None:
    made = shop()
    made.services["orders"]["spec"] |= {"clusterIP": "None", "ports": [{"port": 80, "targetPort": 8080}]}
    made.logs = [log(made.pods["web"], *["ERROR dial tcp orders-1.orders:8080: i/o timeout"] * 14)]
    assert Cause.SERVICE_WRONG_PORT not in {one.cause for one in made.diagnose().hypotheses}
