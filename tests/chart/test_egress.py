"""NetworkPolicies open the ports that the configured integrations use."""

import json
from pathlib import Path
from typing import Any

import pytest
import yaml

from charts.helm import template
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander.settings import Settings

REPOSITORY = {"url": "https://git.example/a/b", "provider": "Gitea", "namespaces": ["shop"], "credentials": "forge"}
URL = "https://service.example"
EVERYTHING = {
    "prometheus": {"url": URL},
    "alertPolling": {"url": f"{URL}, https://user:hunter2@other.example", "matchers": ['a=~"b,c|d"', "e!=f"]},
    "logStore": {"type": "loki", "url": URL},
    "traceStore": {"tempoUrl": URL},
    "tracing": {"endpoint": URL},
    "gitOps": {"repositories": [REPOSITORY]},
    "notifications": {
        "destinations": {"hook": {"type": "webhook", "urlFile": {"name": "hook", "key": "url"}}},
        "alertmanagerUrl": URL,
    },
    "audit": {"sinks": {"archive": {"type": "postgresql", "url": "postgresql://audit@db.example/audit"}}},
    "memory": {"store": {"type": "opensearch", "url": URL}},
    "languageModels": {"models": {"hosted": {"type": "bedrock", "region": "eu-west-1"}}},
    "console": {"enabled": True, "url": URL, "oidc": {"issuer": URL, "clientId": "console"}},
    "investigator": {"enabled": True},
}
CORE = {"gateway", "coordinator", "executor", "agent-diagnosis", "agent-detection"}
PODS = CORE | {"console", "detector", "scanner", "investigator", "setup"}
CALLERS = {
    "apiServerTo": PODS,
    "prometheusTo": PODS - {"gateway", "executor", "setup"},
    "alertmanagerTo": {"gateway", "coordinator", "detector"},
    "tracingTo": CORE,
    "forgesTo": {"executor"},
    "oidcTo": {"console"},
    **{value: {"agent-diagnosis", "investigator"} for value in ("logStoreTo", "traceStoreTo")},
    **{value: {"coordinator"} for value in ("notificationsTo", "auditTo", "memoryTo")},
    **{value: {"coordinator", "investigator"} for value in ("languageModelsTo", "stsTo")},
}
UNKNOWN_HOST = 200


def egress_ports(folder: Path, policy: str, **values: Any) -> set[int]:
    (folder / "values.yaml").write_text(json.dumps(values))
    text = template("--values", str(folder / "values.yaml"), "--show-only", "templates/network-policies.yaml")
    [spec] = [item["spec"] for item in yaml.safe_load_all(text) if item and item["metadata"]["name"] == policy]
    return {port["port"] for rule in spec["egress"] for port in rule["ports"]}


def test_smtp_and_default_url_ports_are_opened(tmp_path: Path) -> None:
    mail = {"type": "email", "host": "smtp.example", "from": "a@example.com", "to": "b@example.com"}
    destinations = {
        "starttls": mail,
        "tls": mail | {"encryption": "tls"},
        "plain": mail | {"encryption": "none"},
        "custom": mail | {"port": 2525},
        "hook": {"type": "webhook", "url": "http://hooks.example/v1:9"},
    }
    assert egress_ports(tmp_path, "notifications", notifications={"destinations": destinations}) == {
        25,
        80,
        443,
        465,
        587,
        2525,
    }


def test_proxy_ports_are_opened(tmp_path: Path) -> None:
    proxies = {"HTTPS_PROXY": "proxy.example:3128", "http_proxy": "http://u:1@proxy.example:8080/", "NO_PROXY": "a:9"}
    default = egress_ports(tmp_path, "incident-commander")
    assert egress_ports(tmp_path, "incident-commander", extraEnv=proxies) - default == {3128, 8080}


def peers(host):
    return [{"ipBlock": {"cidr": f"192.0.2.{host}/32"}}]


def render(**values):
    text = template(*(f"--set-json={key}={json.dumps(value)}" for key, value in values.items()))
    return [manifest for manifest in yaml.load_all(text, yaml.CSafeLoader) if manifest]


def list_callers(manifests, host, port, pods=PODS):
    """Evaluate the policies, and return the pods that can reach a host of ``peers`` or a Cilium entity."""
    labels = next(m["spec"]["template"]["metadata"]["labels"] for m in manifests if m["kind"] == "Deployment")
    specs = [m["spec"] for m in manifests if m["kind"].endswith("NetworkPolicy") and "egress" in m["spec"]]

    def allows(rule):
        if "toEntities" in rule:
            return host in rule["toEntities"] and {"port": str(port), "protocol": "TCP"} in rule["toPorts"][0]["ports"]
        is_open = not rule.get("ports") or {"port": port, "protocol": "TCP"} in rule["ports"]
        return is_open and (not rule.get("to") or peers(host)[0] in rule["to"])

    def can_connect(pod):
        own = labels | {"app.kubernetes.io/component": pod}
        applied = [s for s in specs if matches_selector(own, s.get("podSelector") or s["endpointSelector"])]
        applied = [spec for spec in applied if "Egress" in spec.get("policyTypes", ["Egress"])]
        return not applied or any(allows(rule) for spec in applied for rule in spec["egress"])

    return set(filter(can_connect, pods))


@pytest.mark.parametrize("all_in_one", [False, True])
def test_each_pod_reaches_only_its_own_destinations(all_in_one):
    limits = {value: peers(host) for host, value in enumerate([*CALLERS, "dnsTo"])}
    manifests = render(**EVERYTHING, networkPolicies=limits, allInOne={"enabled": all_in_one})

    def merge(pods):
        return {"all-in-one" if all_in_one and pod in CORE else pod for pod in pods}

    for host, (value, callers) in enumerate(CALLERS.items()):
        assert list_callers(manifests, host, 443, merge(PODS)) == merge(callers), value
    for port in (53, 80, 443, 5432, 6443, 8080, 8443, 9090):
        assert not list_callers(manifests, UNKNOWN_HOST, port, merge(PODS))
    assert "hunter2" not in str([m for m in manifests if m["kind"] == "NetworkPolicy"])
    [gateway] = [m for m in manifests if m["kind"] == "Deployment" and m["metadata"]["name"] in merge({"gateway"})]
    variables = gateway["spec"]["template"]["spec"]["containers"][0]["env"]
    settings = Settings.from_environment({env["name"]: env.get("value", "") for env in variables})
    assert settings.alert_polling_url == EVERYTHING["alertPolling"]["url"]
    assert settings.alert_polling_matchers.splitlines() == EVERYTHING["alertPolling"]["matchers"]


def test_the_defaults_reach_any_api_server_and_the_loki_gateway():
    manifests = render(logStore={"type": "loki", "url": "http://loki-gateway.loki"})
    assert all(list_callers(manifests, UNKNOWN_HOST, port) == PODS for port in (53, 443, 6443, 8443))
    assert list_callers(manifests, UNKNOWN_HOST, 8080) == CALLERS["logStoreTo"]


def test_cilium_entities_admit_the_api_server_and_pod_identity():
    manifests = render(languageModels=EVERYTHING["languageModels"], networkPolicies={"cilium": True})
    assert list_callers(manifests, "kube-apiserver", 6443) == PODS
    assert list_callers(manifests, "host", 80) == list_callers(manifests, UNKNOWN_HOST, 443) == {"coordinator"}


def test_a_protected_alertmanager_admits_its_callers():
    manifests = render(networkPolicies={"alertmanagerIngress": {"namespace": "monitoring"}})
    [spec] = [m["spec"] for m in manifests if m["metadata"].get("namespace") == "monitoring"]
    selector = spec["ingress"][0]["from"][0]["podSelector"]
    labels = {pod: selector["matchLabels"] | {"app.kubernetes.io/component": pod} for pod in PODS}
    assert {pod for pod in PODS if matches_selector(labels[pod], selector)} == CALLERS["alertmanagerTo"]
