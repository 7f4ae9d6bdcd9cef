"""Init containers whose traffic goes to a sidecar that does not run yet."""

import pytest

from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import ended, log
from tests.unit.agents.diagnosis.shop import shop

REFUSED = "ERROR migrate: dial tcp 10.96.0.1:3306: connect: connection refused"


def first(*order: str, native: bool = False, said: str = REFUSED) -> Hypothesis:
    made = shop()
    pod = made.pods["orders"]
    proxy = {"name": "istio-proxy", "image": "istio/proxyv2:1.27"}
    pod["spec"]["initContainers"] = [{"name": name, "image": "x"} for name in order]
    pod["spec"]["initContainers" if native else "containers"].append(proxy)
    fails = {
        "name": "migrate",
        "ready": False,
        "restartCount": 6,
        "state": {"waiting": {"reason": "CrashLoopBackOff", "message": "back-off"}},
        "lastState": ended(1, "Error"),
    }
    pod["status"] |= {"phase": "Pending", "initContainerStatuses": [fails]}
    pod["status"]["conditions"][1]["status"] = "False"
    made.endpoints["orders"] = ()
    made.logs = [log(pod, "migrating", said, container="migrate")]
    return made.diagnose().hypotheses[0]


def test_who_calls_before_the_sidecar_runs_gets_no_answer() -> None:
    top = first("istio-init", "migrate")
    assert (top.cause, top.object and top.object.name) == (Cause.NETWORK_POLICY_BLOCKS, "orders")
    assert 'excludeOutboundPorts: "3306"' in top.facts["remedy"]


@pytest.mark.parametrize(
    ("order", "native", "said"),
    [
        (("migrate", "istio-init"), False, REFUSED),
        (("istio-init", "migrate"), True, REFUSED),
        (("istio-init", "migrate"), False, "ERROR migrate: relation orders exists"),
    ],
    ids=["before the capture", "a native sidecar", "another reason"],
)
def test_others_are_not_captured(order: tuple[str, ...], native: bool, said: str) -> None:
    assert first(*order, native=native, said=said).cause is not Cause.NETWORK_POLICY_BLOCKS
