"""Check that the detector is ready, and report what it cannot do without Prometheus or Alertmanager."""

from collections.abc import Iterator

from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, ok, warn
from incident_commander._cli.checks.inputs import find_env_value
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander.api import kinds
from incident_commander.settings import PREFIX

_CHECK = "Detector"


def check_detector(facts: Facts) -> Iterator[Finding]:
    """Warn if the detector is missing or not ready, or lacks a server. Silent if no component is installed."""
    deployments = facts.list_objects(kinds.DEPLOYMENT)
    if isinstance(deployments, Unread) or not deployments:
        return
    detector = next((obj for obj in deployments if fields.name(obj) == "detector"), None)
    if detector is None:
        yield warn(_CHECK, "not installed, so every Incident waits for an alert rule", "upgrade the chart")
    else:
        yield from list(_find_problems(detector, facts.namespace)) or [ok(_CHECK, "watches pods, releases and changes")]


def _find_problems(detector: Object, namespace: str) -> Iterator[Finding]:
    if not fields.integer(detector, "status", "readyReplicas"):
        advice = (
            "check its access to Alertmanager, Prometheus and the gateway: "
            f"kubectl logs deployment/detector -n {namespace}"
        )
        yield warn(_CHECK, "not ready, so Incidents may wait for alert rules", advice)
    if not find_env_value([detector], f"{PREFIX}PROMETHEUS_URL"):
        problem = "only failing pods are detected: release analysis, change analysis and forecasts need Prometheus"
        yield warn(_CHECK, problem, "set the chart value prometheus.url")
    if not find_env_value([detector], f"{PREFIX}ALERTMANAGER_URL"):
        problem = "silences stop neither the detector nor its fixes"
        yield warn(_CHECK, problem, "if you run Alertmanager, set the chart value notifications.alertmanagerUrl")


def may_judge_releases(facts: Facts) -> bool:
    """Return False if no detector with a Prometheus is installed."""
    deployments = facts.list_objects(kinds.DEPLOYMENT)
    if isinstance(deployments, Unread):
        return True
    detectors = [obj for obj in deployments if fields.name(obj) == "detector"]
    return find_env_value(detectors, f"{PREFIX}PROMETHEUS_URL") is not None
