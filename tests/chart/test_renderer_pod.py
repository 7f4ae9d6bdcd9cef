"""The renderer's pod has no credentials, admits only the executor, and reaches only its sources."""

import pytest

from incident_commander._facts.kube.selectors import matches_selector
from tests.chart.test_egress import EVERYTHING, REPOSITORY, peers, render

COMPONENT = "app.kubernetes.io/component"


def render_pod(settings, **values):
    """Return the renderer's pod spec and the NetworkPolicies that select it."""
    manifests = render(**EVERYTHING | {"gitOps": {"repositories": [REPOSITORY], "renderer": settings}} | values)
    (pod,) = (
        m["spec"]["template"] for m in manifests if (m["kind"], m["metadata"]["name"]) == ("Deployment", "renderer")
    )
    policies = [m["spec"] for m in manifests if m["kind"] == "NetworkPolicy"]
    return pod["spec"], [spec for spec in policies if matches_selector(pod["metadata"]["labels"], spec["podSelector"])]


def test_no_renderer_without_gitops(rendered):
    assert not [m for m in rendered if "renderer" in m["metadata"]["name"]]


@pytest.mark.parametrize("caller", ["executor", "all-in-one"])
def test_renderer_is_isolated(caller):
    pod, (policy,) = render_pod({}, extraEnv={"KEY": "hunter2"}, allInOne={"enabled": caller == "all-in-one"})
    assert pod["automountServiceAccountToken"] is False
    assert [volume["name"] for volume in pod["volumes"]] == ["tmp"]
    assert pod["containers"][0]["securityContext"]["readOnlyRootFilesystem"]
    assert "hunter2" not in str(pod)
    assert (policy["policyTypes"], policy.get("egress")) == (["Ingress", "Egress"], None)
    assert [peer["podSelector"]["matchLabels"][COMPONENT] for rule in policy["ingress"] for peer in rule["from"]] == [
        caller
    ]


def test_sources_open_only_their_ports_and_dns():
    sources = ["oci://registry.example/acme", "http://charts.example:8080"]
    pod, (policy,) = render_pod({"sources": sources}, networkPolicies={"renderSourcesTo": peers(1)})
    assert pod["containers"][0]["args"][1:] == [f"--source={source}" for source in sources]
    rules = [({port["port"] for port in rule["ports"]}, rule.get("to")) for rule in policy["egress"]]
    assert rules == [({53}, None), ({443, 8080}, peers(1))]
