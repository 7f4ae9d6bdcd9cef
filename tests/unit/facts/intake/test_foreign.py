"""Alerts that are left: signals for Alertmanager, and other clusters'."""

import pytest

from incident_commander._facts.intake.foreign import IgnoreReason, find_ignore_reason
from tests.unit.facts.intake.board import alert


def why(own: dict[str, str] | None = None, /, **labels: str) -> IgnoreReason | None:
    return find_ignore_reason(alert().model_copy(update={"labels": {"alertname": "Down"} | labels}), own or {})


@pytest.mark.parametrize(
    "name",
    ["Watchdog", "InfoInhibitor", "DeadMansSwitch", "Dead man's switch", "PrometheusE2eDeadManSwitch", "AlwaysFiring"],
)
def test_what_always_fires_is_a_signal(name: str) -> None:
    assert why(alertname=name, severity="critical") is IgnoreReason.SIGNAL


def test_what_is_for_nobody_and_shows_that_alerting_works_is_a_signal() -> None:
    assert why(alertname="EndToEndHeartbeatTest", severity="none") is IgnoreReason.SIGNAL


@pytest.mark.parametrize("name", ["DeadMansSwitchMissing", "NodeWatchdogReset", "KafkaHeartbeatLost", "Down", ""])
def test_a_trouble_is_none_although_it_sounds_alike(name: str) -> None:
    assert why(alertname=name, severity="critical") is None


class TestAnAlertOfAnotherCluster:
    OWN = {"cluster": "east", "region": "eu"}

    def test_is_told_by_any_of_the_labels(self) -> None:
        assert why(self.OWN, cluster="west") is IgnoreReason.OTHER_CLUSTER
        assert why(self.OWN, cluster="east", region="us") is IgnoreReason.OTHER_CLUSTER

    @pytest.mark.parametrize("name", ["k8s.cluster.name", "k8s_cluster_name", "exported_cluster", "Cluster"])
    def test_is_told_however_the_label_is_spelled(self, name: str) -> None:
        assert why(self.OWN, **{name: "west"}) is IgnoreReason.OTHER_CLUSTER
        assert why(self.OWN, **{name: "east"}) is None

    def test_is_ours_where_nothing_says_otherwise(self) -> None:
        assert why(self.OWN, cluster="east") is None
        assert why(self.OWN) is None
        assert why({}, cluster="west") is None
