"""Discovery of the monitoring stack before installation."""

import shlex

import pytest

from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._cli.checks.examination import check_before_installation
from incident_commander._cli.checks.facts import Unread
from incident_commander._cli.checks.inputs import DoctorOptions
from incident_commander._cli.doctor.report import is_healthy
from incident_commander._cli.doctor.setup import write_values
from incident_commander._cli.work.failure import CommandError
from tests.unit.cli.doctor.stacks import Servers, build, discover, grafana, operator_stack, server, service
from tests.unit.cli.doctor.test_checks import installation

STACK_URL = "http://obs-kube-prometheus-stack-prometheus.monitoring.svc:9090"


@pytest.mark.parametrize(
    ("image", "args", "pod_port", "path"),
    [
        ("prom/prometheus", [], 9090, ""),
        ("rancher/mirrored-prometheus-prometheus:v3", ["--web.route-prefix", "/a/"], 9090, "/a"),
        ("prom/prometheus", ["--web.external-url=https://example.com/b", "--web.listen-address=:81"], 81, "/b"),
        ("prom/prometheus", ["--web.route-prefix=/{{x}},?"], 9090, "/%7B%7Bx%7D%7D%2C%3F"),
        ("victoriametrics/victoria-metrics:v1", ["-httpListenAddr=:8429", "-http.pathPrefix=/vm"], 8429, "/vm"),
        ("victoriametrics/vmselect:v1-cluster", [], 8481, "/select/0/prometheus"),
        ("thanos/thanos:v0.39.0", ["query", "--web.external-prefix=thanos"], 10902, "/thanos"),
        ("thanos/thanos:v0.39.0", ["store"], 10902, None),
        ("prom/prometheus", ["--agent"], 9090, None),
        ("prom/prometheus", ["--enable-feature=exemplar-storage,agent"], 9090, None),
        ("prom/prometheus", ["--web.listen-address=127.0.0.1:9090"], 9090, None),
        ("prometheus/pushgateway", [], 9090, None),
    ],
)
async def test_url_comes_from_the_container(image, args, pod_port, path):
    values = (await discover(server("db", image, *args, port=80, pod_port=pod_port))).values
    if path is None:
        assert values == {}
    else:
        assert values["prometheus"]["url"] == f"http://db.monitoring.svc:80{path}"
        assert values["networkPolicies"] == {"prometheusPorts": [pod_port]}


async def test_operator_stack_needs_no_options():
    argo = server("cd", "argoproj/argocd:v3", "/usr/local/bin/argocd-application-controller", namespace="cd")
    flux = server("source-controller", "fluxcd/source-controller:v1", namespace="flux-system")
    setup = await discover(operator_stack() + grafana(LABEL="board", NAMESPACE="ALL") + argo + flux)
    assert setup.findings == []
    assert list(setup.components) == ["Prometheus", "Alertmanager", "Grafana", "Argo CD", "Flux"]
    assert setup.values["prometheus"]["url"] == STACK_URL
    assert setup.values["alertPolling"]["url"] == "http://alertmanager-operated.monitoring.svc:9093"
    assert setup.values["prometheusRule"] == {"enabled": True, "additionalLabels": {"release": "obs"}}
    assert setup.values["grafanaDashboard"] == {"enabled": True, "label": {"key": "board", "value": "1"}}
    assert setup.values["gitOps"] == {"argoNamespace": "cd"}


@pytest.mark.parametrize(
    "spec",
    [
        {"ruleSelector": None},
        {"ruleSelector": {"matchLabels": {"app.kubernetes.io/instance": "obs"}}},
        {"ruleNamespaceSelector": None},
        {"ruleNamespaceSelector": {"matchLabels": {"team": "a"}}},
    ],
)
async def test_selector_that_cannot_match_is_named(spec):
    setup = await discover(operator_stack(**spec))
    assert "prometheusRule" not in setup.values
    assert setup.findings[0].advice.endswith(*spec)


TEAM = {"matchLabels": {"team": "a"}}


@pytest.mark.parametrize(
    ("select_all", "selector", "namespaces", "expected"),
    [
        (True, None, None, {}),
        (False, None, {}, {}),
        (False, TEAM, {}, {"additionalLabels": {"team": "a"}}),
        (False, None, None, "spec.serviceScrapeSelector"),
        (True, TEAM, None, "spec.serviceScrapeNamespaceSelector"),
        (True, None, TEAM, "spec.serviceScrapeNamespaceSelector"),
    ],
)
async def test_the_victoriametrics_operator_gets_its_own_resources(select_all, selector, namespaces, expected):
    spec = {"serviceScrapeSelector": selector, "serviceScrapeNamespaceSelector": namespaces}
    agent = build("VMAgent", "vm", spec | {"selectAllByDefault": select_all})
    alert = build("VMAlert", "vm", {"selectAllByDefault": True})
    setup = await discover([*server("vmsingle", "victoriametrics/victoria-metrics:v1", port=8428), agent, alert])
    assert setup.values["prometheusRule"] == {"enabled": True, "kind": "VMRule"}
    if isinstance(expected, str):
        assert setup.findings[0].advice.endswith(expected)
    else:
        assert setup.values["metrics"] == {"serviceMonitor": {"enabled": True, "kind": "VMServiceScrape", **expected}}


async def test_content_decides_among_servers_and_probes_carry_no_credentials():
    web, access = Servers(empty=[]), PrometheusAccess(headers={"X-Key": "secret"})
    objects = server("empty", "prom/prometheus") + server("full", "prom/prometheus", namespace="z")
    setup = await discover(objects, web, access=access)
    assert setup.values["prometheus"]["url"] == "http://full.z.svc:9090"
    assert "http://empty" in setup.findings[0].message
    assert web.credentials == [None] * 4


async def test_shards_give_way_to_a_shared_view_with_cluster_labels():
    shard = server("shard", "prom/prometheus", labels={"operator.prometheus.io/shard": "1"})
    web = Servers(kube_service_info=[{"cluster": "b"}], kube_pod_info=[{"cluster": "a"}, {"cluster": "b"}])
    setup = await discover(shard + server("all", "thanos/thanos", "query", port=10902), web)
    assert (list(setup.components), setup.values["clusterLabels"]) == (["Thanos Query"], {"cluster": "b"})


async def test_the_alertmanager_that_prometheus_uses_is_polled_even_without_pods():
    stack = operator_stack(alerting={"alertmanagers": [{"namespace": "ops", "name": "alertmanager"}]})
    setup = await discover([*stack, service("alertmanager", {}, 9093, 19093, "ops")])
    assert setup.values["alertPolling"]["url"] == "http://alertmanager.ops.svc:9093"
    assert setup.values["networkPolicies"] == {"alertmanagerPorts": [19093]}


async def test_missing_permissions_fall_back_to_service_names():
    setup = await discover(operator_stack(), forbidden=["StatefulSet"])
    assert setup.values["prometheus"]["url"] == STACK_URL
    assert "statefulsets" in setup.findings[0].message


@pytest.mark.parametrize(
    ("url", "expected"), [("http://localhost:9090", STACK_URL), ("https://a.example/", "https://a.example")]
)
async def test_an_option_wins_unless_it_is_a_port_forward(url, expected):
    assert (await discover(operator_stack(), prometheus_url=url)).values["prometheus"]["url"] == expected


@pytest.mark.parametrize("url", [None, STACK_URL])
async def test_only_a_server_that_the_user_named_changes_the_exit_code(url):
    facts = installation(metrics={"reachable": Unread("refused")}, alertmanager={"route": {}})
    findings = check_before_installation(facts, await discover(operator_stack()), DoctorOptions(prometheus_url=url))
    assert is_healthy(findings) is (url is None)


async def test_edited_values_are_kept_and_the_command_targets_the_same_cluster(tmp_path):
    setup, path = await discover(operator_stack(), image="a:1"), tmp_path / "my values"
    assert shlex.split(setup.format_command(str(path), None, "a;b"))[-3:] == [str(path), "--kube-context", "a;b"]
    write_values(setup, path)
    write_values(setup, path)
    path.write_text("edited: true")
    with pytest.raises(CommandError, match="other content"):
        write_values(setup, path)


@pytest.mark.parametrize(
    ("platforms", "architecture", "is_selected"),
    [
        (["linux/arm64", "linux/arm64"], "arm64", False),
        (["linux/arm64", "linux/amd64"], "amd64", True),
        (["linux/arm64", "linux/amd64/NoSchedule"], "arm64", True),
        (["linux/arm64", "windows/amd64"], "arm64", True),
    ],
)
async def test_pods_run_only_on_the_platform_of_the_image(platforms, architecture, is_selected):
    nodes = []
    for system, arch, *effects in (platform.split("/") for platform in platforms):
        nodes.append(build("Node", str(len(nodes)), {"taints": [{"effect": effect} for effect in effects]}))
        nodes[-1]["metadata"]["labels"] = {"kubernetes.io/os": system, "kubernetes.io/arch": arch}
    setup = await discover(nodes)
    assert setup.components["Nodes"].endswith(f"PLATFORM=linux/{architecture}")
    selector = {"kubernetes.io/os": "linux", "kubernetes.io/arch": architecture}
    assert setup.values.get("nodeSelector") == (selector if is_selected else None)


@pytest.mark.parametrize(
    ("node_address", "workload", "expected"),
    [
        ("192.0.2.1", "web", {"apiServerTo": [{"ipBlock": {"cidr": c}} for c in ("192.0.2.1/32", "fd00::1/128")]}),
        ("192.0.2.1", "cilium-operator", {"cilium": True}),
        ("192.0.2.9", "web", {}),
    ],
)
async def test_egress_is_restricted_unless_the_control_plane_is_managed(node_address, workload, expected):
    endpoints = {"endpoints": [{"addresses": ["192.0.2.1"]}], "ports": [{"port": 16443}]}
    objects = [
        build("EndpointSlice", "kubernetes", {}, "default") | endpoints,
        build("Service", "kubernetes", {"clusterIPs": ["fd00::1"]}, "default"),
        build("Node", "a", {}) | {"status": {"addresses": [{"address": node_address}]}},
        build("Deployment", workload, {}),
    ]
    assert (await discover(objects)).values["networkPolicies"] == {"apiServerPorts": [443, 16443], **expected}
