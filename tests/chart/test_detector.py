"""The detector's manifests."""

import pytest

from charts.helm import HelmError
from incident_commander._fixes.journal.watched import WRITERS, store_names
from incident_commander.settings import Settings
from tests.chart.test_console import render


def test_the_detector_reads_no_secrets_and_reaches_the_gateway_and_alertmanager():
    manifests = render("detector.enabled=true", "notifications.alertmanagerUrl=http://alertmanager:9093")
    rules = manifests["ClusterRole/incident-commander-detector"]["rules"]
    assert [rule["resources"] for rule in rules if {*rule["verbs"]} - {"list", "watch"}] == [["incidents"]]
    assert not any("secrets" in rule["resources"] for rule in rules)
    assert [rule["ports"][0]["port"] for rule in manifests["NetworkPolicy/detector"]["spec"]["egress"]] == [8080, 9093]
    (container,) = manifests["Deployment/detector"]["spec"]["template"]["spec"]["containers"]
    assert {"name": "INCIDENT_COMMANDER_ALERTMANAGER_URL", "value": "http://alertmanager:9093"} in container["env"]


def test_silences_are_ignored_only_on_request():
    with pytest.raises(HelmError, match="ignoreSilences"):
        render("detector.enabled=true")


def test_the_detector_signs_for_a_managed_alertmanager_without_access_to_prometheus():
    workspace = "https://aps.example/workspaces/ws-1"
    manifests = render(
        f"detector.enabled=true,notifications.alertmanagerUrl={workspace}/alertmanager",
        f"prometheus.url={workspace},prometheus.sigv4.region=eu-west-1",
    )
    (container,) = manifests["Deployment/detector"]["spec"]["template"]["spec"]["containers"]
    settings = Settings.from_environment({env["name"]: env["value"] for env in container["env"] if "value" in env})
    assert (settings.prometheus_url, settings.prometheus_sigv4_region) == (None, "eu-west-1")
    egress = manifests["NetworkPolicy/detector"]["spec"]["egress"]
    assert [rule["ports"][0]["port"] for rule in egress] == [8080, 443, 80]
    (excluded,) = manifests["NetworkPolicy/prometheus"]["spec"]["podSelector"]["matchExpressions"]
    assert "detector" in excluded["values"]


def test_release_analysis_adds_prometheus_and_no_write_but_events():
    values = "detector.releaseAnalysis=true,notifications.alertmanagerUrl=http://am:9093,prometheus.url=https://p:9090"
    with pytest.raises(HelmError, match=r"requires detector\.enabled"):
        render(values)
    manifests = render(values, "detector.enabled=true,prometheus.sigv4.region=eu-west-1")
    (container,) = manifests["Deployment/detector"]["spec"]["template"]["spec"]["containers"]
    assert len({env["name"] for env in container["env"]}) == len(container["env"])
    settings = Settings.from_environment({env["name"]: env["value"] for env in container["env"] if "value" in env})
    assert (settings.prometheus_url, settings.detector_release_analysis) == ("https://p:9090", True)
    assert (
        "detector" not in manifests["NetworkPolicy/prometheus"]["spec"]["podSelector"]["matchExpressions"][0]["values"]
    )
    rules = manifests["ClusterRole/incident-commander-detector"]["rules"]
    assert [rule["resources"] for rule in rules if {*rule["verbs"]} - {"list", "watch"}] == [["events"], ["incidents"]]


def test_change_analysis_adds_only_jobs_and_the_journals():
    values = "detector.enabled=true,detector.ignoreSilences=true,detector.releaseAnalysis=true,prometheus.url=http://p"
    for missing in ("detector.releaseAnalysis=false", "changes.enabled=false"):
        with pytest.raises(HelmError, match=r"changeAnalysis requires"):
            render(values, "detector.changeAnalysis=true", missing)
    before, after = render(values), render(values, "detector.changeAnalysis=true")
    (container,) = after["Deployment/detector"]["spec"]["template"]["spec"]["containers"]
    settings = Settings.from_environment({env["name"]: env["value"] for env in container["env"] if "value" in env})
    assert settings.detector_change_analysis
    old, new = (manifests["ClusterRole/incident-commander-detector"]["rules"] for manifests in (before, after))
    assert [(rule["resources"], rule["verbs"]) for rule in new if rule not in old] == [(["jobs"], ["list", "watch"])]
    rules = after["Role/incident-commander-detector"]["rules"]
    assert [(rule["verbs"], rule["resourceNames"]) for rule in rules] == [(["get"], [*store_names(w)]) for w in WRITERS]
