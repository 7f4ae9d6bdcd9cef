"""Check that the detector and the policies that need it agree."""

from collections.abc import Iterator

from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, ok, warn
from incident_commander._cli.checks.inputs import find_env_value
from incident_commander._facts.kube import fields
from incident_commander.api import kinds
from incident_commander.api.policy import Detection
from incident_commander.settings import PREFIX


def check_detector(facts: Facts) -> Iterator[Finding]:
    """Warn if detection is enabled only in the chart or only in a policy, or if the detector is not ready."""
    deployments, policies = facts.list_objects(kinds.DEPLOYMENT), facts.list_objects(kinds.REMEDIATION_POLICY)
    if isinstance(deployments, Unread) or isinstance(policies, Unread):
        return
    detector = next((obj for obj in deployments if fields.name(obj) == "detector"), None)
    judging = [p for p in policies if fields.text(p, "spec", "detection") != Detection.ALERTS]
    names = ", ".join(map(fields.name, judging))
    if judging and not may_judge_releases(facts):
        problem = f"release analysis is not installed, but needed by {', '.join(map(fields.name, judging))}"
        yield warn("Detector", problem, "set the chart values detector.enabled and detector.releaseAnalysis")
    elif detector is None:
        if names:
            yield warn("Detector", f"not installed, but needed by {names}", "set the chart value detector.enabled")
    elif not fields.integer(detector, "status", "readyReplicas"):
        advice = (
            f"check its access to Alertmanager{', Prometheus' if judging else ''} and the gateway: "
            f"kubectl logs deployment/detector -n {facts.namespace}"
        )
        yield warn("Detector", "not ready, so Incidents may wait for alert rules", advice)
    elif not names:
        yield warn(
            "Detector",
            "no policy enables it",
            "set spec.detection to Watch in a RemediationPolicy",
        )
    else:
        yield ok("Detector", f"enabled by {names}")


def may_judge_releases(facts: Facts) -> bool:
    """Return False if release analysis is known not to be installed."""
    deployments = facts.list_objects(kinds.DEPLOYMENT)
    return (
        isinstance(deployments, Unread) or find_env_value(deployments, f"{PREFIX}DETECTOR_RELEASE_ANALYSIS") == "true"
    )
