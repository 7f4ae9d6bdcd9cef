"""Which Alertmanager silences cover a detected failure."""

import re
from datetime import UTC, datetime

import pytest

from incident_commander._facts.intake.silences import is_silenced
from incident_commander.api.incident import Alert

ALERT = Alert(
    fingerprint="1",
    status="firing",
    labels={"alertname": "DetectedCrashLoop", "namespace": "shop", "deployment": "web"},
    annotations={"pods": "web-1 web-2", "nodes": "node-1", "containers": "app"},
    starts_at=datetime(2026, 1, 1, tzinfo=UTC),
)


def build_silence(text, state="active"):
    matchers = [
        {"name": name, "value": value, "isRegex": "~" in operator, "isEqual": "!" not in operator}
        for name, operator, value in re.findall(r"(\w+)(=~|!~|!=|=)(\S*)", text)
    ]
    return {"status": {"state": state}, "matchers": matchers}


@pytest.mark.parametrize(
    "text",
    [
        "namespace=shop",
        "namespace=~sh.* severity=critical",
        "namespace!=billing alertname!=Watchdog",
        "alertname=KubePodCrashLooping pod=web-2 container=app instance=10.0.0.1:8080 job=kube-state-metrics",
        "deployment=web pod=kube-state-metrics-1 container=kube-state-metrics",
        "alertname=PodRestartsOften namespace=shop",
        "app=web",
        "node=node-1",
        "cluster=east",
        "namespace=~(",
    ],
)
def test_a_silence_for_the_same_failure_applies_while_active(text):
    assert is_silenced(ALERT, [build_silence(text)])
    assert not is_silenced(ALERT, [build_silence(text, "expired"), build_silence(text, "pending")])


@pytest.mark.parametrize(
    "text",
    [
        "namespace=billing",
        "namespace=~sho",
        "namespace!~sh.*",
        "namespace=shop pod=~db-.*",
        "namespace=shop statefulset=db",
        "namespace=shop alertname=CPUThrottlingHigh",
        "alertname=DetectedOOMKills",
        "severity=info",
        "alertname=KubeHpaReplicasMismatch",
        "alertname=NodeOOMKill",
        "job=node-exporter",
    ],
)
def test_an_unrelated_silence_does_not_apply(text):
    assert not is_silenced(ALERT, [build_silence(text)])


@pytest.mark.parametrize("doubt", ["job=redis", "alertname=PostgresqlRestarted", "cluster=staging"])
def test_a_doubtful_silence_never_pauses_a_page(doubt):
    assert is_silenced(ALERT, [build_silence("namespace=shop")], strict=True)
    assert not is_silenced(ALERT, [build_silence(f"namespace=shop {doubt}")], strict=True)
