"""A headless Service gives names to pods, and passes no port on: which ones it lists does not matter."""

import pytest

from tests.unit.agents.diagnosis.builders import log
from tests.unit.agents.diagnosis.shop import shop


def said(address: str, *, given: bool) -> str:
    """web fails to call orders, whose pod declares 8080 and 9090; ``given``: the address stands in its environment."""
    made = shop()
    made.services["orders"]["spec"]["clusterIP"] = "None"
    made.pods["orders"]["spec"]["containers"][0]["ports"].append({"containerPort": 9090})
    for spec in (made.pods["web"]["spec"], made.deployments["web"]["spec"]["template"]["spec"]):
        spec["containers"][0]["env"] = [{"name": "ORDERS_URL", "value": f"http://{address}"}] if given else []
    made.logs = [log(made.pods["web"], *[f"ERROR dial tcp {address}: connect: connection refused"] * 3)]
    return " | ".join(one.summary for one in made.diagnose().hypotheses)


@pytest.mark.parametrize("given", [True, False])
@pytest.mark.parametrize("address", ["orders:9090", "orders-0.orders:7000"])
def test_a_port_of_the_pods_need_not_be_listed(address: str, *, given: bool) -> None:
    assert "offers" not in said(address, given=given)
