"""`doctor` on the rendered chart: it finds blocked target ports, and its advice names values that work."""

import json
import re

import pytest
import yaml

from charts.helm import CHART, ROOT, template
from incident_commander._cli.checks.egress import find_blocked_ports
from incident_commander._cli.checks.egress_peers import probe_egress_peers
from incident_commander._cli.checks.facts import Queries
from incident_commander._cli.checks.finding import Verdict
from incident_commander._cli.doctor.report import run_checks
from incident_commander.api import kinds
from tests.chart.test_egress import REPOSITORY, peers
from tests.unit.cli.doctor.test_checks import installation
from tests.unit.cli.doctor.test_prometheus import Stored

VALUES = {
    "logStore": {"type": "loki", "url": "http://logs.loki"},
    "alertPolling": {"url": "http://user:password@alerts.monitoring"},
    "gitOps": {"repositories": [REPOSITORY | {"url": "https://gitea.git/shop/config"}]},
    "prometheus": {"url": "http://mimir-gateway.mimir/prometheus"},
    "tracing": {"endpoint": "http://collector.otel.svc.cluster.local:4318"},
    "audit": {"sinks": {"archive": {"type": "postgresql", "url": "postgresql://audit@pooler.db.svc/audit"}}},
}
SERVICES = {"mimir-gateway": (80, "http"), "collector": (4318, 14318), "pooler": (5432, 6432)}
SERVICES |= {"logs": (80, 3100), "alerts": (80, 9093), "gitea": (443, 3000)}
POD = {
    "spec": {
        "containers": [
            {
                "ports": [{"name": "http", "containerPort": 8080}],
                "env": [{"name": "AWS_CONTAINER_CREDENTIALS_FULL_URI"}],
            }
        ]
    }
}
API_SERVER = {"metadata": {"name": "kubernetes"}, "endpoints": [{"addresses": ["192.0.2.1"]}]}


async def check(policy_values, *, crds=(), annotation="incidentcommander.io/egress", **service_spec):
    values = VALUES | {"networkPolicies": policy_values}
    text = template(*(f"--set-json={key}={json.dumps(value)}" for key, value in values.items()))
    text = text.replace("incidentcommander.io/egress", annotation)
    manifests = [m for m in yaml.load_all(text, yaml.CSafeLoader) if m]
    objects = {
        kind.plural: [m for m in manifests if m["kind"] == kind.kind]
        for kind in (kinds.DEPLOYMENT, kinds.CONFIG_MAP, kinds.NETWORK_POLICY)
    }
    services = [
        {
            "metadata": {"name": name},
            "spec": {"selector": {"app": name}, "ports": [{"port": port, "targetPort": target}], **service_spec},
        }
        for name, (port, target) in SERVICES.items()
    ]
    definitions = [{"metadata": {"name": name}} for name in crds]
    facts = installation(
        objects={kinds.DEPLOYMENT: objects["deployments"], kinds.CUSTOM_RESOURCE_DEFINITION: definitions}
    )
    cluster = Stored(services=services, pods=[POD], endpointslices=[API_SERVER], **objects)
    blocked, findings = await find_blocked_ports(cluster, facts), await probe_egress_peers(cluster, facts)
    facts = installation(blocked_ports=blocked, egress_peers=findings, queries=Queries(0, 3))
    return [f for f in run_checks(facts) if f.check == "Egress"]


async def test_policies_without_a_destination_list_are_still_checked():
    verdicts = {finding.advice: finding.verdict for finding in await check({}, annotation="other")}
    assert verdicts == {
        f"allow egress to port {port} in your NetworkPolicies in incident-commander": verdict
        for port, verdict in {8080: Verdict.FAIL, 6432: Verdict.WARN, 9093: Verdict.WARN, 14318: Verdict.WARN}.items()
    }


@pytest.mark.parametrize(
    ("values", "crds", "advice"),
    [
        ({"forgesTo": peers(2)}, [], ["networkPolicies.apiServerTo"]),
        ({"forgesTo": peers(2), "apiServerTo": peers(1)}, [], []),
        ({"apiServerTo": peers(9)}, [], ["add its addresses"]),
        ({}, ["ciliumnetworkpolicies.cilium.io"], ["cilium=true"]),
        ({"forgesTo": peers(2), "cilium": True}, ["ciliumnetworkpolicies.cilium.io"], []),
    ],
)
async def test_ineffective_and_outdated_peers_are_reported(values, crds, advice):
    findings = await check(values, crds=crds, clusterIP="None")
    assert all(text in finding.advice for text, finding in zip(advice, findings, strict=True))


async def test_following_the_advice_opens_the_blocked_ports():
    findings = await check({})
    assert sorted(finding.verdict for finding in findings) == [Verdict.FAIL, *[Verdict.WARN] * 5]
    advice = [re.fullmatch(r"add (.+) to the chart value networkPolicies\.(\w+)", f.advice) for f in findings]
    values = {match[2]: [yaml.safe_load(match[1])] for match in advice}
    assert values == {
        "prometheusPorts": [8080],
        "auditPorts": [6432],
        "tracingPorts": [14318],
        "logStorePorts": [3100],
        "alertmanagerPorts": [9093],
        "forgePorts": [3000],
    }
    assert await check(values) == []


@pytest.mark.parametrize(
    ("values", "spec"),
    [({}, {"clusterIP": "None"}), ({"extraEgress": [{"ports": [{"port": 3000, "endPort": 15000}]}]}, {})],
)
async def test_headless_services_and_port_ranges_are_not_reported(values, spec):
    assert await check(values, **spec) == []


def test_advice_sets_only_chart_values_that_exist():
    source = "".join(path.read_text() for path in (ROOT / "operator/incident_commander/_cli/checks").glob("*.py"))
    paths = re.findall(r"(?:set|chart value) ([a-z]\w*(?:\.\w+)+)[=)]", source)
    assert "metrics.serviceMonitor.enabled" in paths
    documented = (CHART / "README.md").read_text()
    assert [path for path in paths if f"`{path}`" not in documented] == []
