"""Helm accepts the values that `doctor` writes, and the rendered objects fit the discovered stack."""

import yaml

from charts.helm import template
from incident_commander._cli.doctor.setup import write_values
from incident_commander._facts.kube.selectors import matches_selector
from tests.unit.cli.doctor.stacks import Servers, build, discover, grafana, operator_stack, server


def render(setup, folder):
    write_values(setup, folder / "values.yaml")
    text = template(values=[folder / "values.yaml"])
    return text, [manifest for manifest in yaml.load_all(text, yaml.CSafeLoader) if manifest]


async def test_operator_stack_selects_the_rules_and_dashboards(tmp_path):
    selector = {"matchExpressions": [{"key": "team", "operator": "In", "values": ["y"]}]}
    objects = operator_stack(ruleSelector=selector) + grafana(
        LABEL="board", LABEL_VALUE="true", FOLDER_ANNOTATION="a: b"
    )
    text, manifests = render(await discover(objects, Servers(rules=[]), image="example.com:5000/ic:1234e56"), tmp_path)
    assert "example.com:5000/ic:1234e56" in text
    rules = [m["metadata"]["labels"] for m in manifests if m["kind"] == "PrometheusRule"]
    assert [matches_selector(labels, selector) for labels in rules] == [True, True]
    boards = [m["metadata"] for m in manifests if m["metadata"].get("labels", {}).get("board") == "true"]
    assert {board["namespace"] for board in boards} == {"monitoring"}


async def test_isolated_servers_become_reachable(tmp_path):
    objects = [
        *server("metrics", "prom/prometheus", port=80, pod_port=9090),
        *server("alerts", "prom/alertmanager", "--web.listen-address=:9000", port=80, pod_port=9000),
        build("NetworkPolicy", "deny", {"podSelector": {}}),
        build("Grafana", "main", {}, labels={"team": "ops"}),
    ]
    text, manifests = render(await discover(objects), tmp_path)
    assert "port: 9000" in text
    selectors = [m["spec"]["podSelector"] for m in manifests if m["metadata"].get("namespace") == "monitoring"]
    assert sorted(selectors, key=str) == [{"matchLabels": {"app": name}} for name in ("alerts", "metrics")]
    board = next(m for m in manifests if m["kind"] == "GrafanaDashboard")
    assert board["spec"]["instanceSelector"] == {"matchLabels": {"team": "ops"}}
