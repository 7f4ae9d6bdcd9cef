"""Replicas that should be one cluster, and each of which runs alone."""

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import is_healthy, log, merged
from tests.unit.agents.diagnosis.shop import Shop, shop

ALONE = "INFO no members discovered after 2003 ms: creating cluster as coordinator"
TOGETHER = "INFO Received new cluster view for channel ISPN: [web-1|1] (2) [web-1, web-2]"


def clustered(*second: str) -> Shop:
    made = shop()
    made.pods["other"] = merged(made.pods["web"], {"metadata": {"name": "web-6d4b75cb6d-other", "uid": "u-other"}})
    made.logs.append(log(made.pods["web"], ALONE, *second, container="web"))
    made.logs.append(log(made.pods["other"], ALONE, container="web"))
    return made


def test_none_that_found_another_is_a_fault_though_all_are_ready() -> None:
    top = clustered().diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.APPLICATION_ERROR, "Deployment/shop/web")
    assert "did not find each other" in top.summary


def test_who_starts_first_is_alone_for_a_while() -> None:
    assert is_healthy(clustered(TOGETHER).diagnose())


def test_the_service_that_they_look_for_and_that_is_not_there_is_named() -> None:
    made = clustered()
    option = {"name": "JAVA_OPTS", "value": "-Djgroups.dns.query=web-discovery.shop.svc.cluster.local"}
    made.deployments["web"]["spec"]["template"]["spec"]["containers"][0]["env"].append(option)
    assert "Create a headless Service web-discovery" in made.diagnose().hypotheses[0].facts["remedy"]
