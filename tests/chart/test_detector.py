"""The detector's manifests."""

from incident_commander._facts.metrics.queues.bindings import BINDING_KINDS
from incident_commander._fixes.journal.watched import WRITERS, store_names
from incident_commander.settings import Settings
from tests.chart.test_console import read_env, render


def test_the_detector_reads_no_secrets_and_reaches_the_gateway_and_alertmanager():
    manifests = render("notifications.alertmanagerUrl=http://alertmanager:9093")
    rules = manifests["ClusterRole/incident-commander-detector"]["rules"]
    assert [rule["resources"] for rule in rules if {*rule["verbs"]} - {"list", "watch"}] == [["events"], ["incidents"]]
    assert not any("secrets" in rule["resources"] for rule in rules)
    assert [rule["ports"][0]["port"] for rule in manifests["NetworkPolicy/detector"]["spec"]["egress"]] == [8080, 9093]
    (container,) = manifests["Deployment/detector"]["spec"]["template"]["spec"]["containers"]
    assert {"name": "INCIDENT_COMMANDER_ALERTMANAGER_URL", "value": "http://alertmanager:9093"} in container["env"]


def read_settings(manifests):
    return Settings.from_environment(read_env(manifests["Deployment/detector"]))


def test_the_detector_runs_without_any_server():
    settings = read_settings(render())
    assert (settings.prometheus_url, settings.alertmanager_url) == (None, None)


def test_the_silences_of_a_polled_alertmanager_are_honoured():
    manifests = render(r"alertPolling.url=http://first:9094\, http://second:9094")
    assert read_settings(manifests).alertmanager_url == "http://first:9094"
    assert [rule["ports"][0]["port"] for rule in manifests["NetworkPolicy/detector"]["spec"]["egress"]] == [8080, 9094]


def test_the_detector_signs_for_a_managed_prometheus_and_alertmanager():
    workspace = "https://aps.example/workspaces/ws-1"
    manifests = render(
        f"notifications.alertmanagerUrl={workspace}/alertmanager",
        f"prometheus.url={workspace},prometheus.sigv4.region=eu-west-1",
    )
    (container,) = manifests["Deployment/detector"]["spec"]["template"]["spec"]["containers"]
    assert len({env["name"] for env in container["env"]}) == len(container["env"])
    settings = read_settings(manifests)
    assert (settings.prometheus_url, settings.prometheus_sigv4_region) == (workspace, "eu-west-1")
    egress = manifests["NetworkPolicy/detector"]["spec"]["egress"]
    assert [rule["ports"][0]["port"] for rule in egress] == [8080, 443, 80]
    (excluded,) = manifests["NetworkPolicy/prometheus"]["spec"]["podSelector"]["matchExpressions"]
    assert "detector" not in excluded["values"]


def test_the_detector_reads_only_the_journals_in_its_namespace():
    rules = render()["Role/incident-commander-detector"]["rules"]
    assert [(rule["verbs"], rule["resourceNames"]) for rule in rules] == [(["get"], [*store_names(w)]) for w in WRITERS]


def test_the_detector_may_list_everything_that_names_a_workers_queue():
    rules = render()["ClusterRole/incident-commander-detector"]["rules"]
    listed = {resource for rule in rules if "list" in rule["verbs"] for resource in rule["resources"]}
    assert {kind.plural for kind in BINDING_KINDS} <= listed
