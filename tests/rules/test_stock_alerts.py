"""Workload alerts from a real Prometheus get the right target, and verification finds them again.

STOCK_RULES names a folder of kube-prometheus' PrometheusRule manifests; without it, the chart's rules are used. Only
`for` is removed. The series are synthetic: one failing object of each kind, with each distribution's target labels.
"""

import json
import os
import re
import time
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import quote_plus

import pytest
import yaml

from incident_commander._adapters.prometheus.metrics import PrometheusMetrics
from incident_commander._facts.intake.payload import parse_notification
from incident_commander._facts.intake.target import find_alert_targets
from incident_commander._facts.promql.alert_history import query_history
from incident_commander._facts.promql.scraping import describe_lost_source
from incident_commander._processes.coordinator.alerts import check_alerts_resolved
from tests.functional.installed import wait
from tests.rules import promtool
from tests.rules.test_rules import rules_of

EXPORTER_POD = "kps-kube-state-metrics-5b6d7c9f4-x2x4z"
STATE_METRICS = {
    "kube-prometheus": {"container": "kube-rbac-proxy-main"},
    "kube-prometheus-stack": {
        "namespace": "monitoring",
        "pod": EXPORTER_POD,
        "container": "kube-state-metrics",
        "service": "kps-kube-state-metrics",
        "endpoint": "http",
    },
}
KUBELET = {"job": "kubelet", "service": "kps-kubelet", "endpoint": "https-metrics", "node": "n1"}
FAILURES = yaml.safe_load(Path(__file__).with_name("failing_objects.yaml").read_text())
APPLICATIONS = ("web", "postgres-exporter", "node-exporter", "metrics-server", "kube-state-metrics")
STOCK_GROUPS = ("kubernetes-apps", "kubernetes-resources", "kubernetes-storage")
CLUSTER_WIDE = re.compile(r"Overcommit|PersistentVolumeErrors")
UNAGGREGATED = [
    {"alert": "DeploymentEmpty", "expr": "kube_deployment_status_replicas_available < 1"},
    {"alert": "QuotaInUse", "expr": 'kube_resourcequota{type="used"} > 0'},
    {"alert": "ContainerBlocked", "expr": "kube_pod_container_status_waiting_reason == 1"},
]
"""The chart's rules aggregate the exporter's labels away. These keep them, as most stock rules do."""


def find_failure(rule):
    return next((failure for failure in FAILURES if re.search(failure["alerts"], rule["alert"])), None)


def load_rules():
    if not (folder := os.environ.get("STOCK_RULES")):
        names = {name for failure in FAILURES for name in failure["chart"]}
        return [*UNAGGREGATED, *(rule for rule in rules_of("workloads") if rule["alert"] in names)]
    manifests = [m for path in sorted(Path(folder).glob("*.yaml")) for m in yaml.safe_load_all(path.read_text()) if m]
    groups = [group for m in manifests for group in m.get("spec", m).get("groups", ()) if group["name"] in STOCK_GROUPS]
    assert groups, f"STOCK_RULES={folder} has none of the rule groups {', '.join(STOCK_GROUPS)}"
    return [rule for group in groups for rule in group["rules"] if not CLUSTER_WIDE.search(rule["alert"])]


RULES = load_rules()


def list_series(distribution):
    """Yield each series' name, labels, current value and change per minute."""
    scrapes = {
        "kube": {"job": "kube-state-metrics", **STATE_METRICS[distribution]},
        "kubelet": KUBELET | {"metrics_path": "/metrics"},
        "container": KUBELET | {"metrics_path": "/metrics/cadvisor"},
    }
    for scrape in scrapes.values():
        # The job stays up, so the lost target is detected only if the alert's input series are found.
        yield "up", scrape | {"instance": "source"}, 0, 0
        yield "up", scrape | {"instance": "other"}, 1, 0
    for failure in FAILURES:
        for line in failure["series"]:
            name, *pairs, values = line.split()
            value, _, slope = values.partition(",")
            labels = scrapes[name.partition("_")[0]] | {"instance": "source", "namespace": "shop"}
            labels |= dict(pair.split("=") for pair in pairs)
            for application in APPLICATIONS:
                own = {key: text.replace("APP", application) for key, text in (labels | failure["labels"]).items()}
                yield (
                    name,
                    own | ({"uid": "1"} if name.startswith("kube_pod_") else {}),
                    float(value),
                    float(slope or 0),
                )


@pytest.fixture(scope="module", params=STATE_METRICS)
def prometheus_url(request, tmp_path_factory):
    now, samples = int(time.time()) - 1, []
    for name, labels, value, slope in list_series(request.param):
        selector = ",".join(f'{key}="{text}"' for key, text in labels.items())
        samples += [f"{name}{{{selector}}} {value + slope * ago / 60} {now + ago}\n" for ago in (-120, -60, -5, 0)]
    rules = [{key: rule[key] for key in ("alert", "expr", "labels") if key in rule} for rule in RULES]
    rules.append({"alert": "Last", "expr": "vector(1)"})
    with promtool.run_prometheus(tmp_path_factory.mktemp("prometheus"), samples, rules) as url:
        # Range queries may round their end down to a second.
        wait("the rules were not evaluated", lambda: bool(promtool.query(url, 'ALERTS{alertname="Last"} offset 1s')))
        yield url


@pytest.fixture
async def metrics(prometheus_url):
    client = PrometheusMetrics(prometheus_url)
    yield client
    await client.close()


@pytest.mark.parametrize("rule", RULES, ids=lambda rule: rule["alert"])
async def test_an_alert_gets_its_target_and_is_found_again(prometheus_url, metrics, rule):
    failure, now = find_failure(rule), datetime.now(UTC)
    assert failure, "add this alert's object to failing_objects.yaml"
    ((label, name),) = failure["labels"].items()
    firing = promtool.query(prometheus_url, f'ALERTS{{alertname="{rule["alert"]}"}}')
    for application in APPLICATIONS:
        own = [labels for labels in firing if labels[label] == name.replace("APP", application)]
        assert own, f"the rule did not fire for {application}"
        # The Incident's copy has external labels, predates a restart of the exporter, and claims to be resolved.
        labels = {key: text for key, text in own[0].items() if key not in ("__name__", "alertstate")}
        labels |= {"cluster": "eu"} | ({"pod": f"{EXPORTER_POD[:-1]}q"} if labels.get("pod") == EXPORTER_POD else {})
        link = f"{prometheus_url}/graph?g0.expr={quote_plus(' '.join(rule['expr'].split()))}"
        entry = {"labels": labels, "status": "resolved", "startsAt": now.isoformat(), "generatorURL": link}
        (alert,) = parse_notification(json.dumps({"version": "4", "alerts": [entry]}).encode(), now).alerts
        candidates = find_alert_targets(alert)
        assert candidates.namespace == "shop"
        expected = [(failure["kind"], labels[label])] if failure["kind"] else []
        assert [(ref.kind, ref.name) for ref in candidates.refs[:1]] == expected
        # The gateway replaces a pod with its top controller.
        owners = [ref for ref in candidates.suggested if ref.kind == "Deployment"]
        target = next(iter(owners or candidates.refs), None)

        history = await query_history(metrics, alert, target, now)
        assert {series.labels[label] for series in history} == {labels[label]}
        assert "is still firing" in (await check_alerts_resolved(metrics, [alert], target, now)).message
        assert "scrape target source" in await describe_lost_source(metrics, alert, target, now)
