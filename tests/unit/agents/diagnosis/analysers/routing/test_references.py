"""Addresses that lead nowhere, names that do not resolve, routes, and workloads at zero."""

import pytest

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_commander._core.ports import Object
from incident_commander._facts.redaction.trim import trim
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    ago,
    container,
    incident,
    log,
    meta,
    replica_set,
    template,
    told,
    waiting,
)
from tests.unit.agents.diagnosis.shop import Shop, shop, tier


def given(made: Shop, who: str, **env: str) -> None:
    variables = made.pods[who]["spec"]["containers"][0]["env"]
    for variable in variables:
        variable["value"] = env.get(variable["name"], variable["value"])


def says(made: Shop, who: str, line: str) -> None:
    made.logs.append(log(made.pods[who], *["up"] * 5, *[line] * 5, container=who))


@pytest.mark.parametrize(
    ("env", "line", "problem", "address"),
    [
        (
            {"ORDERS_URL": "http://order:8080"},
            'Get "http://order:8080/": dial tcp: lookup order on 10.96.0.10:53: no such host',
            "Host",
            "order:8080",
        ),
        (
            {"ORDERS_URL": "http://orders:8081"},
            "java.net.ConnectException: Connection refused: orders/10.96.0.2:8081",
            "Port",
            "orders:8081",
        ),
    ],
)
def test_a_wrong_address_is_the_callers_trouble(env: dict[str, str], line: str, problem: str, address: str) -> None:
    made = shop()
    given(made, "web", **env)
    says(made, "web", line)
    top = made.diagnose().hypotheses[0]
    assert top.object is not None
    assert (top.cause, top.object.name, top.facts["problem"], top.facts["address"]) == (
        Cause.DEPENDENCY_ADDRESS_WRONG,
        "web",
        problem,
        address,
    )
    assert top.confidence >= 80


def test_a_program_may_say_the_address_above_the_exception() -> None:
    made = shop()
    given(made, "web", ORDERS_URL="http://orderz:8080")
    failure = (
        "2026-03-03T11:59:02.207Z fail: Shop.Web.Clients.OrderClient[0] gRPC call failed, target http://orderz:8080",
        'Grpc.Core.RpcException: Status(StatusCode="Unavailable", Detail="Error connecting to subchannel.", '
        'DebugException="System.Net.Sockets.SocketException: Name or service not known")',
    )
    made.logs.append(log(made.pods["web"], *failure * 5, container="web"))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, top.facts["address"]) == (Cause.DEPENDENCY_ADDRESS_WRONG, "orderz:8080")
    assert top.confidence >= 80


@pytest.mark.parametrize("known", [True, False])
def test_a_rollout_that_took_the_right_address_away_is_blamed_though_nobody_complains(known: bool) -> None:
    made = shop()
    given(made, "web", ORDERS_URL="http://orders-v2-internal:8080")
    now = tier("web", "registry.example.com/web:7", 8000, ORDERS_URL="http://orders-v2-internal:8080")
    before = tier("web", "registry.example.com/web:7", 8000, ORDERS_URL="http://orders:8080")
    owner = made.deployments["web"]
    owner["spec"]["template"] = template("web", now)
    made.more = [o for o in made.more if not o["metadata"]["name"].startswith("web-")]
    newest = replica_set(owner, "6d4b75cb6d", replicas=1, ready=1, revision=2, age=600)
    older = replica_set(owner, "5c9d8f7b66", replicas=0, ready=0, revision=1, template=template("web", before))
    made.more += [newest, *([older] if known else [])]
    says(made, "web", "ready")
    found = made.diagnose()
    blamed = [
        h
        for h in found.hypotheses
        if h.confidence >= CONFIDENCE_THRESHOLD and h.cause is Cause.DEPENDENCY_ADDRESS_WRONG
    ]
    assert bool(blamed) is known, told(found)


def test_an_address_in_a_namespace_without_that_service_is_the_callers_trouble() -> None:
    made = shop()
    given(made, "web", ORDERS_URL="http://orders.staging.svc.cluster.local:8080")
    says(made, "web", "Caused by: java.net.UnknownHostException: orders.staging.svc.cluster.local")
    top = made.diagnose().hypotheses[0]
    assert (top.cause, top.object and top.object.name) == (Cause.DEPENDENCY_ADDRESS_WRONG, "web")
    assert top.facts["expected"] == "orders.shop"


def test_a_database_that_is_called_like_a_service_is_no_address_of_it() -> None:
    made = shop()
    variables = made.pods["web"]["spec"]["containers"][0]["env"]
    variables += [{"name": name, "value": "db"} for name in ("PGDATABASE", "DB_NAME", "AMQP_QUEUE", "DB_USER")]
    case = Case(made.evidence(), None, NOW)
    assert build_call_graph(case)["Deployment/shop/web"] == {"Deployment/shop/orders"}


def test_a_database_port_is_told_with_its_protocol() -> None:
    made = shop()
    given(made, "orders", DB_PORT="3307")
    says(made, "orders", "Can't connect to MySQL server on 'db:3307' (111)")
    top = made.diagnose().hypotheses[0]
    assert (top.cause, top.facts["problem"], top.facts["protocol"]) == (
        Cause.DEPENDENCY_ADDRESS_WRONG,
        "Port",
        "mysql",
    ), told(made.diagnose())


@pytest.mark.parametrize("configured", [True, False])
def test_an_init_container_that_waits_for_a_name_without_a_service_has_a_wrong_address(configured: bool) -> None:
    made = shop()
    if configured:
        given(made, "web", ORDERS_URL="http://purchases:8080")
    waits = {"name": "wait", "ready": False, "restartCount": 0, "state": {"running": {"startedAt": ago(minutes=40)}}}
    web = made.pods["web"]
    web["spec"]["initContainers"] = [container("wait", "busybox:1.37", ports=[])]
    web["status"] |= {"phase": "Pending", "initContainerStatuses": [waits]}
    web["status"]["containerStatuses"] = [waiting("PodInitializing")]
    web["status"]["conditions"][1]["status"] = "False"
    said = ("waiting for purchases", "nc: bad address 'purchases'")
    made.logs.append(log(web, *said * 20, container="wait"))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, top.facts["address"].split(":")[0]) == (Cause.DEPENDENCY_ADDRESS_WRONG, "purchases")
    assert said[1] in [cited.value for cited in top.evidence]


def test_a_url_without_a_port_speaks_for_the_usual_one() -> None:
    made = shop()
    made.services["orders"]["spec"]["ports"][0]["port"] = 80
    for name, url in (("web", "http://orders:8080/"), ("db", "http://orders/")):
        made.pods[name]["spec"]["containers"][0]["env"] = [{"name": "ORDERS_URL", "value": url}]
    line = "ERROR GET http://orders:8080/: connect: Connection refused"
    made.logs.append(log(made.pods["web"], *[line] * 4, container="web"))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.DEPENDENCY_ADDRESS_WRONG, "Deployment/shop/web")


def test_a_port_that_is_only_in_the_log_is_found_as_well() -> None:
    made = shop()
    made.pods["orders"]["spec"]["containers"][0]["env"] = []
    says(made, "orders", "dial tcp 10.96.0.1:3307: connect: connection refused")
    top = made.diagnose().hypotheses[0]
    assert (top.cause, top.facts["address"]) == (Cause.DEPENDENCY_ADDRESS_WRONG, "10.96.0.1:3307")


def test_a_variable_that_is_named_after_another_service_misroutes() -> None:
    made = shop()
    routes = [{"name": "ORDERS_URL", "value": "http://web:80"}]
    made.add("gateway", {"name": "gateway", "image": "nginx:1", "env": routes}, 80)
    top = made.diagnose().hypotheses[0]
    assert top.object is not None
    assert (top.cause, top.object.name, top.facts["expected"]) == (Cause.GATEWAY_MISROUTED, "gateway", "orders")


def test_an_ingress_to_a_service_that_does_not_exist_misroutes() -> None:
    made = shop()
    made.more.append(ingress("order", 8080))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, top.facts["route"], top.confidence >= 85) == (Cause.GATEWAY_MISROUTED, "shop.test/orders", True)


def test_an_ingress_that_leads_somewhere_is_well() -> None:
    made = shop()
    made.more.append(ingress("orders", 8080))
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in made.diagnose().hypotheses)


def ingress(name: str, port: int) -> Object:
    backend = {"service": {"name": name, "port": {"number": port}}}
    path = {"path": "/orders", "pathType": "Prefix", "backend": backend}
    return {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "Ingress",
        "metadata": meta("front"),
        "spec": {"rules": [{"host": "shop.test", "http": {"paths": [path]}}]},
    }


def test_a_pod_that_asks_another_resolver_does_not_resolve() -> None:
    made = shop()
    made.pods["web"]["spec"] |= {"dnsPolicy": "None", "dnsConfig": {"nameservers": ["192.0.2.1"]}}
    says(made, "web", "java.net.UnknownHostException: orders")
    top = made.diagnose().hypotheses[0]
    assert top.object is not None
    assert (top.cause, top.object.name, top.confidence >= 85) == (Cause.DNS_RESOLUTION_FAILURE, "web", True)


def test_a_workload_without_a_service_is_what_cannot_be_found() -> None:
    made = shop()
    del made.services["orders"]
    says(made, "web", "dial tcp: lookup orders on 10.96.0.10:53: no such host")
    top = made.diagnose().hypotheses[0]
    assert top.object is not None
    assert (top.cause, top.object.name) == (Cause.DNS_RESOLUTION_FAILURE, "orders")


def test_a_workload_at_zero_that_others_call_is_the_cause() -> None:
    made = shop()
    made.deployments["orders"]["spec"]["replicas"] = 0
    made.deployments["orders"]["status"] |= {"replicas": 0, "readyReplicas": 0}
    del made.pods["orders"]
    made.without_endpoints("orders")
    says(made, "web", 'Get "http://orders:8080/": dial tcp 10.96.0.2:8080: connect: connection refused')
    found = made.diagnose()
    top = found.hypotheses[0]
    assert (top.cause, top.object.name if top.object else "") == (Cause.SCALED_TO_ZERO, "orders"), told(found)
    assert top.confidence >= 85


def test_a_workload_at_zero_that_nobody_calls_is_a_decision() -> None:
    made = shop()
    made.deployments["web"]["spec"]["replicas"] = 0
    del made.pods["web"], made.services["web"]
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in made.diagnose().hypotheses)


def test_a_workload_at_zero_that_an_alert_is_about_is_the_cause() -> None:
    made = shop()
    made.deployments["web"]["spec"]["replicas"] = 0
    made.deployments["web"]["status"] |= {"replicas": 0, "readyReplicas": 0}
    del made.pods["web"]
    made.without_endpoints("web")
    scaled = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
    hpa = {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": meta("web")}
    made.more.append(hpa | {"spec": {"scaleTargetRef": scaled, "minReplicas": 3, "maxReplicas": 9}})
    firing = incident("ProbeFailed")
    firing.spec.alerts[0].labels["service"] = "web"
    found = diagnose(made.evidence(), firing, NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.confidence >= 80) == (Cause.SCALED_TO_ZERO, True), told(found)
    assert "the HPA takes over, with a minimum of 3" in top.summary


def test_a_route_of_a_gateway_is_judged_by_what_stands_beside_its_address() -> None:
    made = shop()
    routes = [
        {"name": "SPRING_CLOUD_GATEWAY_ROUTES_0_ID", "value": "orders"},
        {"name": "SPRING_CLOUD_GATEWAY_ROUTES_0_PREDICATES_0", "value": "Path=/api/orders/**"},
        {"name": "SPRING_CLOUD_GATEWAY_ROUTES_0_URI", "value": "http://web:80"},
    ]
    made.add("front-gateway", {"name": "gateway", "image": "registry.example.com/front:1", "env": routes}, 80)
    top = made.diagnose().hypotheses[0]
    assert (top.cause, top.facts["backend"], top.facts["expected"]) == (Cause.GATEWAY_MISROUTED, "web:80", "orders")
    assert top.confidence >= CONFIDENCE_THRESHOLD


@pytest.mark.parametrize(
    "line",
    [
        "com.mysql.cj.jdbc.exceptions.CommunicationsException: Communications link failure",
        "java.sql.SQLNonTransientConnectionException: Unsupported protocol version: 11. Likely connecting to an X "
        "Protocol port.",
    ],
)
def test_a_driver_that_hides_the_address_is_believed_when_nobody_else_complains(line: str) -> None:
    made = shop()
    says(made, "orders", line)
    top = made.diagnose().hypotheses[0]
    assert (top.cause, top.facts["problem"], top.facts["protocol"]) == (
        Cause.DEPENDENCY_ADDRESS_WRONG,
        "Port",
        "mysql",
    )


NGINX = "location /orders/ {\n  proxy_pass http://web:80;\n}\nlocation /web/ {\n  proxy_pass http://web:80;\n}\n"
SPRING = "routes:\n- id: orders\n  uri: http://web:80\n  predicates:\n  - Path=/api/v1/orders/**\n- id: web\n  uri: http://web:80\n"


@pytest.mark.parametrize("text", [NGINX, SPRING])
def test_a_gateways_own_configuration_is_read(text: str) -> None:
    def told_of(written: str) -> list[tuple[Cause, str]]:
        made = shop()
        volumes = [{"name": "conf", "configMap": {"name": "routes"}}]
        made.add("entry", {"name": "entry", "image": "nginx:1"}, 80, volumes=volumes)
        whole: Object = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta("routes"), "data": {"f": written}}
        made.more.append(trim(kinds.CONFIG_MAP, whole, ["orders", "web"]))
        found = made.diagnose().hypotheses
        wrong = [h for h in found if h.cause is Cause.GATEWAY_MISROUTED]
        cited.extend((c.ref, c.path, c.value, c.resource_version) for h in wrong for c in h.evidence)
        return [(h.cause, h.facts.get("expected", "")) for h in found if h.confidence >= CONFIDENCE_THRESHOLD]

    cited: list[tuple[str, str, str, str | None]] = []
    assert told_of(text) == [(Cause.GATEWAY_MISROUTED, "orders")]
    assert cited[0] == ("ConfigMap/shop/routes", "data.f", "http://web:80", None)
    assert told_of(text.replace("web:80", "orders:8080", 1)) == []


def test_a_short_name_does_not_reach_a_service_of_another_namespace() -> None:
    made = shop()
    given(made, "web", ORDERS_URL="http://mailer:8080")
    says(made, "web", "Error: getaddrinfo ENOTFOUND mailer")
    there = meta("mailer") | {"namespace": "mail"}
    made.more.append({"apiVersion": "v1", "kind": "Service", "metadata": there, "spec": {"ports": [{"port": 8080}]}})
    top = made.diagnose().hypotheses[0]
    assert (top.cause, top.facts["expected"]) == (Cause.DEPENDENCY_ADDRESS_WRONG, "mailer.mail")
