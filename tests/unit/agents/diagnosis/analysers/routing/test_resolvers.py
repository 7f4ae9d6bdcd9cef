"""Name servers that know different names, and are asked in turn."""

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._facts.redaction.trim import trim
from incident_commander.api.causes import Cause
from incident_commander.api.kinds import CONFIG_MAP
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import NOW, log, meta
from tests.unit.agents.diagnosis.shop import shop

LOST = (
    'Get "https://ledger.corp.example.net/api": dial tcp: lookup ledger.corp.example.net on 10.96.0.10:53: no such host'
)


def asked(*servers: str) -> Hypothesis:
    corefile = f".:53 {{\n    errors\n    forward . {' '.join(servers)} {{\n       max_concurrent 1000\n    }}\n}}\n"
    config = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {**meta("coredns"), "namespace": "kube-system"}}
    made = shop()
    made.more.append(trim(CONFIG_MAP, {**config, "data": {"Corefile": corefile}}, ()))
    lines = [line for _ in range(12) for line in (LOST, "import done")]
    made.logs.append(log(made.pods["orders"], *lines, LOST, container="orders"))
    return diagnose(made.evidence(), None, NOW).hypotheses[0]


def test_a_public_one_beside_that_of_the_company_does_not_know_its_names() -> None:
    top = asked("10.240.0.10", "8.8.8.8")
    assert (top.cause, str(top.object)) == (Cause.DNS_RESOLUTION_FAILURE, "ConfigMap/kube-system/coredns")
    assert "corp.example.net:53 { forward . 10.240.0.10 }" in top.facts["remedy"]


@pytest.mark.parametrize("servers", [("10.240.0.10", "10.240.0.11"), ("8.8.8.8",), ("/etc/resolv.conf",)])
def test_equal_ones_are_not_to_blame(servers: tuple[str, ...]) -> None:
    assert asked(*servers).cause is not Cause.DNS_RESOLUTION_FAILURE
