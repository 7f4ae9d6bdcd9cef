"""Services that lead nowhere."""

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    deployment,
    endpoint_slice,
    evidence,
    incident,
    is_healthy,
    log,
    merged,
    pod,
    replica_set,
    running,
    service,
    template,
    told,
)
from tests.unit.agents.diagnosis.shop import shop


def test_a_selector_that_no_pod_has_is_named_with_the_workload_that_was_meant() -> None:
    web = deployment()
    rs = replica_set(web, "6d4b75cb6d")
    svc = service("web", {"app": "wbe"})
    found = diagnose(evidence(svc, web, rs, pod(rs, "a"), pod(rs, "b"), endpoint_slice(svc)), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.confidence >= 80) == (Cause.SERVICE_SELECTS_NOTHING, True), told(found)
    assert top.object is not None
    assert (top.object.kind, top.facts["selector"]) == ("Service", "app=wbe")
    assert "Deployment/shop/web" in top.summary


def test_a_target_port_by_a_name_that_no_container_has_is_wrong() -> None:
    web = deployment()
    rs = replica_set(web, "6d4b75cb6d")
    svc = service("web", {"app": "web"}, target="grpc")
    unresolved = endpoint_slice(svc, True) | {"ports": []}
    found = diagnose(evidence(svc, web, rs, pod(rs, "a"), pod(rs, "b"), unresolved), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.confidence >= 80) == (Cause.SERVICE_WRONG_PORT, True), told(found)
    assert (top.facts["targetPort"], top.facts["containerPorts"]) == ("grpc", "8080")


def test_a_port_that_kubernetes_has_resolved_is_not_called_wrong() -> None:
    web = deployment(template=template("web", container(ports=[{"containerPort": 8080}])))
    rs = replica_set(web, "6d4b75cb6d")
    svc = service("web", {"app": "web"}, target="http")
    found = diagnose(evidence(svc, web, rs, pod(rs, "a"), pod(rs, "b"), endpoint_slice(svc, True)), incident(), NOW)
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)


def test_an_undeclared_port_number_is_only_a_suspicion_until_callers_complain() -> None:
    web, caller = deployment(), deployment("caller", ready=0)
    rs, caller_rs = replica_set(web, "6d4b75cb6d"), replica_set(caller, "5b5c9d7f6c", ready=0)
    svc = service("web", {"app": "web"}, target=9999)
    sick = pod(caller_rs, "a", running("caller", ready=False))
    objects = [web, rs, pod(rs, "a"), pod(rs, "b"), svc, endpoint_slice(svc, True, True), caller, caller_rs, sick]
    quiet = diagnose(evidence(svc, *objects), incident(), NOW)
    assert quiet.hypotheses[0].confidence < 60, told(quiet)
    words = log(sick, "dial tcp 10.96.14.7:80: connect: connection refused", container="caller")
    heard = diagnose(evidence(svc, *objects, logs=[words]), incident(), NOW)
    assert (heard.hypotheses[0].cause, heard.hypotheses[0].confidence >= 75) == (Cause.SERVICE_WRONG_PORT, True), told(
        heard
    )


def test_a_workload_that_is_scaled_to_zero_does_not_make_the_selector_wrong() -> None:
    web = deployment(replicas=0)
    svc = service("web", {"app": "web"})
    found = diagnose(
        evidence(svc, web, replica_set(web, "6d4b75cb6d", replicas=0, ready=0), endpoint_slice(svc)), incident(), NOW
    )
    assert Cause.SERVICE_SELECTS_NOTHING not in {h.cause for h in found.hypotheses}


def test_a_service_that_still_selects_the_version_before_is_wrong_not_that_version() -> None:
    made = shop()
    for name, version in (("orders", "blue"), ("db", "green")):
        for labels in (
            made.deployments[name]["spec"]["template"]["metadata"]["labels"],
            made.pods[name]["metadata"]["labels"],
        ):
            labels |= {"part": "orders", "version": version}
    made.deployments["orders"]["spec"]["replicas"] = 0
    del made.pods["orders"]
    made.services["orders"]["spec"]["selector"] = {"part": "orders", "version": "blue"}
    made.endpoints["orders"] = ()
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.SERVICE_SELECTS_NOTHING, "Service/shop/orders")
    assert "Deployment/shop/db has similar labels" in top.summary


def test_a_service_of_another_transport_protocol_reaches_nobody() -> None:
    made = shop()
    made.services["orders"]["spec"]["ports"][0]["protocol"] = "UDP"
    found = made.diagnose()
    top = found.hypotheses[0]
    assert (top.cause, top.facts["protocol"], top.confidence >= 85) == (
        Cause.SERVICE_PROTOCOL_MISMATCH,
        "UDP",
        True,
    ), told(found)


def test_a_port_that_is_not_declared_beside_one_that_is_reached_is_everyday_life() -> None:
    made = shop()
    metrics = merged(made.services["orders"], {"metadata": {"name": "orders-metrics"}})
    metrics["spec"]["ports"][0] |= {"port": 9113, "targetPort": 9113}
    made.services["orders-metrics"], made.endpoints["orders-metrics"] = metrics, (True,)
    made.services["orders"]["spec"]["ports"].append({"name": "peers", "port": 4369, "protocol": "TCP"})
    assert all(h.confidence < 30 for h in made.diagnose().hypotheses)


def test_the_only_port_of_a_service_that_is_not_declared_is_wrong() -> None:
    made = shop()
    made.services["orders"]["spec"]["ports"][0]["targetPort"] = 8008
    found = made.diagnose()
    assert (found.hypotheses[0].cause, found.hypotheses[0].confidence >= CONFIDENCE_THRESHOLD) == (
        Cause.SERVICE_WRONG_PORT,
        True,
    ), told(found)


def test_a_target_port_of_an_odd_type_is_passed_over() -> None:
    made = shop()
    made.services["orders"]["spec"]["ports"][0]["targetPort"] = {"number": [8080]}
    assert made.diagnose().hypotheses


def test_a_name_that_does_not_resolve_says_nothing_of_a_port() -> None:
    made = shop()
    made.services["db-metrics"] = merged(made.services["db"], {"metadata": {"name": "db-metrics"}})
    made.services["db-metrics"]["spec"]["ports"][0] |= {"port": 9104, "targetPort": 9104}
    made.endpoints["db-metrics"] = (True,)
    words = "Failed to send spans: db-metrics:9104: unknown host"
    made.logs.append(log(made.pods["orders"], *["INFO served"] * 40, *[words] * 6, container="orders"))
    found = made.diagnose()
    assert all(
        h.cause is not Cause.SERVICE_WRONG_PORT or h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses
    ), told(found)


def test_a_service_that_selects_nothing_and_that_nobody_misses_was_forgotten() -> None:
    made = shop()
    made.services["debug"] = service("debug-nodeport", {"run": "debug"})
    made.endpoints["debug"] = ()
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in made.diagnose().hypotheses), told(made.diagnose())


def test_a_complaint_about_one_port_says_nothing_of_another() -> None:
    made = shop()
    made.services["db"]["spec"]["ports"].append({"name": "mgmt", "port": 33060, "protocol": "TCP", "targetPort": 33060})
    made.logs = [log(made.pods["orders"], *["cannot connect to db:3306: connection refused"] * 5, container="orders")]
    found = made.diagnose()
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses if h.facts.get("port") == "33060"), told(
        found
    )


def test_a_service_that_leads_to_what_measures_the_application_is_wrong() -> None:
    made = shop()
    helper = container("exporter", ports=[{"name": "metrics", "containerPort": 9104, "protocol": "TCP"}])
    made.pods["db"]["spec"]["containers"].append(helper)
    made.services["db"]["spec"]["ports"][0]["targetPort"] = 9104
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object), top.facts["targetPort"]) == (
        Cause.SERVICE_WRONG_PORT,
        "Service/shop/db",
        "9104",
    )
    helper["ports"][0]["name"] = "proxy"
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in made.diagnose().hypotheses)


def test_a_port_that_is_offered_by_both_protocols_needs_no_second_declaration() -> None:
    made = shop()
    made.services["orders"]["spec"]["ports"].append(
        {"name": "udp", "port": 8080, "protocol": "UDP", "targetPort": 8080}
    )
    assert is_healthy(found := made.diagnose()), told(found)


def test_a_port_that_a_program_is_told_to_listen_at_needs_no_declaration() -> None:
    made = shop()
    made.services["orders"]["spec"]["ports"][0]["targetPort"] = 8443
    made.pods["orders"]["spec"]["containers"][0]["args"] = ["--entryPoints.secure.address=:8443/tcp"]
    assert is_healthy(found := made.diagnose()), told(found)


def test_two_applications_whose_services_select_both_are_mixed_up() -> None:
    made = shop()
    for who, other in (("web", "orders"), ("orders", "web")):
        made.pods[who]["metadata"]["labels"] |= {"kind": "site"}
        made.services[who]["spec"]["selector"] = {"kind": "site"}
        assert other
    top = made.diagnose().hypotheses[0]
    assert "half of the requests reach the wrong application" in top.summary


def test_callers_that_ask_a_port_which_a_service_does_not_offer_are_told_the_right_one() -> None:
    made = shop()
    made.logs.append(
        log(made.pods["orders"], *["ERROR dial tcp web:81: connect: connection refused"] * 5, container="orders")
    )
    found = next(one for one in made.diagnose().hypotheses if one.cause is Cause.SERVICE_WRONG_PORT)
    assert "use port 80, or add port 81 to Service web" in found.facts["remedy"]


def test_a_port_at_which_a_store_has_answered_is_not_wrong_whatever_its_pods_declare():
    made = shop("postgres:17", 5432)
    made.pods["db"]["spec"]["containers"][0]["ports"] = [{"containerPort": 9187}]
    refused = "ERROR connection to db:5432 failed: FATAL: sorry, too many clients already"
    made.logs.append(log(made.pods["orders"], *[refused] * 5, container="orders"))
    assert not [h for h in made.diagnose().hypotheses if h.cause is Cause.SERVICE_WRONG_PORT and h.confidence >= 60]
