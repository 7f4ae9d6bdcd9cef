"""What the doctor says of a Prometheus that it cannot ask itself, and of what stands between it and the operator."""

import base64
from typing import Any

import pytest

from incident_commander._adapters.kubernetes.http_answer import ServiceResponse
from incident_commander._adapters.kubernetes.service_proxy import proxy_path
from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._cli.checks import login, monitoring, monitoring_checks
from incident_commander._cli.checks.facts import Facts, PrometheusNetwork, Queries, Unread
from incident_commander._cli.checks.finding import Verdict
from incident_commander._cli.checks.inputs import DoctorOptions
from incident_commander._cli.checks.network_policies import find_blocking_policy
from incident_commander.api import kinds
from incident_commander.errors import NotFound, Unavailable
from tests.unit.cli.doctor.test_checks import NAMESPACE, installation, the
from tests.unit.core.consensus.council import NOW

AWAY = {"reachable": Unread("http://prometheus.monitoring:9090: connection refused")}


class TestOneThatCannotBeAskedFromHere:
    @pytest.mark.parametrize(
        ("queries", "verdict", "said"),
        [
            (Queries(90, 10), Verdict.SKIPPED, "90 of the operator's 100 queries succeeded"),
            (Queries(0, 10), Verdict.FAIL, "all 10 of the operator's queries"),
            (Queries(0, 0), Verdict.UNKNOWN, "no query results from the operator yet"),
            (Unread("403"), Verdict.UNKNOWN, "connection refused"),
            (None, Verdict.UNKNOWN, "connection refused"),
        ],
    )
    def test_is_judged_by_what_it_answered_the_operator(self, queries: Any, verdict: Verdict, said: str) -> None:
        facts = installation(metrics=AWAY, queries=queries)
        finding = the("Prometheus", monitoring_checks.check_prometheus(facts))
        assert finding.verdict is verdict
        assert said in finding.message


def policy(*peers: dict[str, Any], name: str = "prometheus-k8s") -> dict[str, Any]:
    """As kube-prometheus has it, with these peers."""
    spec = {
        "podSelector": {"matchLabels": {"app.kubernetes.io/name": "prometheus"}},
        "policyTypes": ["Egress", "Ingress"],
        "ingress": [{"from": list(peers), "ports": [{"port": 9090}]}],
    }
    return {"metadata": {"name": name, "namespace": "monitoring"}, "spec": spec}


PROMETHEUS = {
    "metadata": {"name": "k8s-0", "namespace": "monitoring", "labels": {"app.kubernetes.io/name": "prometheus"}}
}
OWN_ONLY = policy({"podSelector": {"matchLabels": {"app.kubernetes.io/name": "prometheus"}}})
HOME = {"kubernetes.io/metadata.name": NAMESPACE}
OURS = {"podSelector": {"matchLabels": {"app.kubernetes.io/name": "incident-commander"}}}


class TestNetworkPolicies:
    def test_that_let_in_chosen_pods_only_are_named_with_the_value_that_helps(self) -> None:
        finding = the(
            "Network",
            monitoring_checks.check_prometheus(
                installation(prometheus_network=PrometheusNetwork(PROMETHEUS, [OWN_ONLY]))
            ),
        )
        assert finding.verdict is Verdict.WARN
        assert "monitoring/prometheus-k8s" in finding.message
        assert "networkPolicies.prometheusIngress.namespace=monitoring" in finding.advice

    def test_are_not_spoken_of_when_prometheus_answers_the_operator_all_the_same(self) -> None:
        facts = installation(prometheus_network=PrometheusNetwork(PROMETHEUS, [OWN_ONLY]), queries=Queries(1, 0))
        assert not [f for f in monitoring_checks.check_prometheus(facts) if f.check == "Network"]

    @pytest.mark.parametrize(
        ("policies", "kept_out"),
        [
            ([], False),
            ([OWN_ONLY], True),
            ([OWN_ONLY, policy({"namespaceSelector": {}}, name="more")], False),
            ([policy({"namespaceSelector": {"matchLabels": HOME}} | OURS)], False),
            ([policy({"namespaceSelector": {"matchLabels": {"team": "other"}}} | OURS)], True),
            ([policy(OURS)], True),
            ([policy({"ipBlock": {"cidr": "10.0.0.0/8"}})], False),
            ([policy()], False),
            ([OWN_ONLY | {"spec": OWN_ONLY["spec"] | {"podSelector": {"matchLabels": {"app": "x"}}}}], False),
            ([OWN_ONLY | {"spec": OWN_ONLY["spec"] | {"policyTypes": ["Egress"]}}], False),
            ([OWN_ONLY | {"spec": OWN_ONLY["spec"] | {"ingress": []}}], True),
        ],
        ids=[
            "none", "its own only", "another lets all in", "ours by namespace", "another namespace", "ours, but there",
            "addresses", "everybody", "of other pods", "outwards only", "nobody",
        ],
    )  # fmt: skip
    def test_add_up(self, policies: list[dict[str, Any]], kept_out: bool) -> None:
        home = {"metadata": {"name": NAMESPACE, "labels": HOME}}
        caller = {"app.kubernetes.io/name": "incident-commander"}
        assert bool(find_blocking_policy(policies, PROMETHEUS, caller, home)) is kept_out


class Stored:
    """An API server that has these objects, by resource."""

    def __init__(self, **objects: list[dict[str, Any]]) -> None:
        self._objects = objects

    async def list(self, kind: kinds.Kind, namespace: str | None = None, **_: Any) -> list[dict[str, Any]]:
        return self._objects.get(kind.plural, [])

    async def get(self, kind: kinds.Kind, namespace: str | None, name: str) -> dict[str, Any]:
        for found in self._objects.get(kind.plural, []):
            if found["metadata"]["name"] == name:
                return found
        raise NotFound(f"{kind.plural} {name}")


class Pages:
    """Answers by a part of the URL, and remembers the headers that were sent."""

    def __init__(self, **pages: str) -> None:
        self._pages = pages
        self.sent: list[dict[str, str]] = []

    async def get(self, url: str, access: PrometheusAccess | None = None) -> ServiceResponse:
        self.sent.append(access.read_headers() if access is not None else {})
        for part, page in self._pages.items():
            if part in url:
                return ServiceResponse(200, page.encode(), "directly")
        raise Unavailable(f"{url}: no route to host")


def deployment(url: str) -> dict[str, Any]:
    """As the chart makes one with `prometheus.tokenSecret`."""
    folder = "/var/run/incident-commander/prometheus-token"
    told = {"URL": url, "TOKEN_FILE": f"{folder}/value", "HEADERS": "X-Scope-OrgID=team-a"}
    container = {
        "env": [{"name": f"INCIDENT_COMMANDER_PROMETHEUS_{name}", "value": value} for name, value in told.items()],
        "volumeMounts": [{"name": "prometheus-token", "mountPath": folder}],
    }
    secret = {"secretName": "thanos", "items": [{"key": "token", "path": "value"}]}
    pod = {"containers": [container], "volumes": [{"name": "prometheus-token", "secret": secret}]}
    return {"metadata": {"name": "coordinator"}, "spec": {"template": {"spec": pod}}}


SECRET = {"metadata": {"name": "thanos"}, "data": {"token": base64.b64encode(b"s3cret\n").decode()}}
ANSWER = '{"status": "success", "data": {"result": [{"value": [0, "7"]}]}}'


async def looked(web: Pages, url: str, **objects: list[dict[str, Any]]) -> Facts:
    facts = Facts(NOW, NAMESPACE, "jane", objects={kinds.DEPLOYMENT.resource: [deployment(url)]})
    return await monitoring.add_monitoring_facts(facts, Stored(secrets=[SECRET], **objects), web, DoctorOptions())  # type: ignore[arg-type]


class TestWhatIsRead:
    async def test_prometheus_gets_the_headers_and_the_token_that_the_operator_sends(self) -> None:
        web = Pages(query=ANSWER)
        facts = await looked(web, "https://thanos.example")
        assert facts.metrics["reachable"] == 7
        assert web.sent[0] == {"X-Scope-OrgID": "team-a", "Authorization": "Bearer s3cret"}

    async def test_and_never_a_token_in_the_clear(self) -> None:
        web = Pages(query=ANSWER)
        await looked(web, "http://thanos.example")
        assert web.sent[0] == {"X-Scope-OrgID": "team-a"}

    @pytest.mark.parametrize(("shared", "verdict"), [("true", Verdict.FAIL), ("false", Verdict.OK)])
    async def test_series_are_asked_for_with_the_labels_of_the_cluster(self, shared: str, verdict: Verdict) -> None:
        operator = deployment("http://thanos.example")
        told = {"CLUSTER_LABELS": "cluster=north", "PROMETHEUS_SHARED": shared}
        (container,) = operator["spec"]["template"]["spec"]["containers"]
        container["env"] += [{"name": f"INCIDENT_COMMANDER_{name}", "value": value} for name, value in told.items()]
        facts = Facts(NOW, NAMESPACE, "jane", objects={kinds.DEPLOYMENT.resource: [operator]})
        web = Pages(north='{"status": "success", "data": {"result": []}}', query=ANSWER)
        facts = await monitoring.add_monitoring_facts(facts, Stored(), web, DoctorOptions())  # type: ignore[arg-type]
        finding = the("kube-state-metrics", monitoring_checks.check_prometheus(facts))
        assert (finding.verdict, "cluster=north" in finding.message) == (verdict, verdict is Verdict.FAIL)

    async def test_an_answer_that_is_not_whole_proves_nothing_missing(self) -> None:
        web = Pages(count='{"status": "success", "isPartial": true, "data": {"result": []}}', query=ANSWER)
        facts = await looked(web, "http://thanos.example")
        assert the("kube-state-metrics", monitoring_checks.check_prometheus(facts)).verdict is Verdict.UNKNOWN

    async def test_the_ca_and_the_secret_headers_of_the_operator_are_used(self) -> None:
        operator = deployment("https://thanos.example")
        (container,) = operator["spec"]["template"]["spec"]["containers"]
        file = f"{container['volumeMounts'][0]['mountPath']}/more"
        container["env"] += [
            {"name": f"INCIDENT_COMMANDER_PROMETHEUS_{name}_FILE", "value": file} for name in ("CA", "HEADERS")
        ]
        secret = SECRET | {"data": {"more": base64.b64encode(b"X-Key: 7").decode()}}
        found = await login.read_prometheus_access(Stored(secrets=[secret]), [operator], NAMESPACE, secret=True)  # type: ignore[arg-type]
        assert (found.ca, found.headers["X-Key"]) == ("X-Key: 7", "7")

    async def test_who_runs_it_can_give_a_login_before_anything_is_installed(self) -> None:
        web, own = Pages(query=ANSWER), PrometheusAccess(headers={"X-Scope-OrgID": "mine"})
        wanted = DoctorOptions(prometheus_url="http://localhost:9090", access=own)
        await monitoring.add_monitoring_facts(Facts(NOW, NAMESPACE, ("jane")), Stored(), web, wanted)  # type: ignore[arg-type]
        assert web.sent[0] == own.headers

    async def test_the_queries_of_the_operators_processes_are_added_up(self) -> None:
        name = "incident_commander_prometheus_query_duration_seconds_count"
        page = f'# TYPE x histogram\n{name}{{result="Answered"}} 5.0\n{name}{{component="a",result="Failed"}} 2.0\n'
        pods = [{"metadata": {"name": name}} for name in ("coordinator-1", "agent-1")]
        facts = await looked(Pages(metrics=page), "http://prometheus.monitoring:9090", pods=pods)
        assert isinstance(facts.metrics["reachable"], Unread)
        assert facts.queries == Queries(10, 4)

    async def test_the_policies_beside_a_service_are_read(self) -> None:
        service = {"metadata": {"name": "prometheus"}, "spec": {"selector": {"app.kubernetes.io/name": "prometheus"}}}
        objects = {"services": [service], "pods": [PROMETHEUS], "networkpolicies": [OWN_ONLY]}
        assert (
            await looked(Pages(), "http://prometheus.monitoring.svc:9090", **objects)
        ).prometheus_network == PrometheusNetwork(PROMETHEUS, [OWN_ONLY])
        assert (await looked(Pages(), "http://10.0.0.1:9090", **objects)).prometheus_network is None
        assert (await looked(Pages(), "http://prometheus.example.com", **objects)).prometheus_network is None


def test_a_pod_is_reached_through_the_api_server() -> None:
    path = proxy_path("http://coordinator-5d-x1.incident-commander.pod:8081/metrics")
    assert path == "/api/v1/namespaces/incident-commander/pods/http:coordinator-5d-x1:8081/proxy/metrics"
    assert proxy_path("http://prometheus.monitoring:9090/-/ready") == (
        "/api/v1/namespaces/monitoring/services/http:prometheus:9090/proxy/-/ready"
    )


@pytest.mark.parametrize(("page", "verdict"), [('{"config": {"original": "route: {}"}}', "OK"), ("[]", "SKIPPED")])
async def test_a_polled_alertmanager_needs_no_route_or_token(page: str, verdict: str) -> None:
    operator = deployment("")
    variable = {"name": "INCIDENT_COMMANDER_ALERT_POLLING_URL", "value": "http://first,http://second"}
    operator["spec"]["template"]["spec"]["containers"][0]["env"].append(variable)
    facts = installation(objects={kinds.DEPLOYMENT: [operator]}, token=None)
    facts = await monitoring.add_monitoring_facts(facts, Stored(), Pages(first=page), DoctorOptions())  # type: ignore[arg-type]
    findings = [*monitoring_checks.check_token(facts), *monitoring_checks.check_alertmanager(facts)]
    assert [finding.verdict for finding in findings] == [verdict]
