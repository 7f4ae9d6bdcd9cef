"""Doctor reports a detector that is missing or not ready, and the servers that it lacks."""

from datetime import UTC, datetime

import pytest

from incident_commander._cli.checks.detection import check_detector
from incident_commander._cli.checks.facts import Facts
from incident_commander._cli.checks.finding import Verdict
from incident_commander.api import kinds
from incident_commander.settings import PREFIX

SERVERS = ("PROMETHEUS_URL", "ALERTMANAGER_URL")


def build_deployment(name, *settings, ready=1):
    pod = {"containers": [{"env": [{"name": PREFIX + setting, "value": "set"} for setting in settings]}]}
    metadata = {"name": name, "namespace": "incident-commander"}
    return kinds.DEPLOYMENT.body(metadata=metadata, spec={"template": {"spec": pod}}, status={"readyReplicas": ready})


@pytest.mark.parametrize(
    ("deployment", "verdict", "expected"),
    [
        (build_deployment("detector", *SERVERS), Verdict.OK, "watches"),
        (build_deployment("detector", *SERVERS, ready=0), Verdict.WARN, "not ready"),
        (build_deployment("detector", "PROMETHEUS_URL"), Verdict.WARN, "notifications.alertmanagerUrl"),
        (build_deployment("detector", "ALERTMANAGER_URL"), Verdict.WARN, "prometheus.url"),
        (build_deployment("coordinator", *SERVERS), Verdict.WARN, "not installed"),
    ],
)
def test_each_gap_is_one_finding(deployment, verdict, expected):
    objects = {kinds.DEPLOYMENT.resource: [deployment]}
    (finding,) = check_detector(Facts(datetime.now(UTC), "incident-commander", "admin", objects=objects))
    assert finding.verdict is verdict
    assert expected in str(finding)
