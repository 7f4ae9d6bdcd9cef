"""Senders with a shape of their own, from what they post to alerts."""

import json
from datetime import UTC, datetime
from typing import Any

import pytest

from incident_commander._facts.intake.payload import parse_notification
from incident_commander._facts.intake.severity import get_severity
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.errors import InvalidPayload

NOW = datetime(2026, 12, 1, tzinfo=UTC)


def alerts(document: object) -> tuple[Alert, ...]:
    return parse_notification(json.dumps(document).encode(), NOW).alerts


def azure(state: str = "Fired", **context: Any) -> dict[str, Any]:
    essentials = {
        "alertRule": "Pods restart",
        "severity": "Sev1",
        "monitorCondition": state,
        "monitoringService": "Prometheus",
        "firedDateTime": "2026-11-30T12:00:00.1234567Z",
        "resolvedDateTime": "2026-11-30T13:00:00Z" if state == "Resolved" else None,
        "description": "too often",
    }
    return {"schemaId": "azureMonitorCommonAlertSchema", "data": {"essentials": essentials, "alertContext": context}}


class TestAzureMonitor:
    def test_tells_the_labels_of_a_prometheus_rule(self) -> None:
        [fired] = alerts(azure(labels={"alertname": "KubePodCrashLooping", "namespace": "shop", "pod": "api-0"}))
        assert fired.status is AlertStatus.FIRING
        assert (fired.name, fired.labels["pod"]) == ("KubePodCrashLooping", "api-0")
        assert get_severity(fired.labels).value == "Critical"
        assert fired.starts_at == datetime(2026, 11, 30, 12, 0, 0, 123000, UTC)

    def test_tells_the_dimensions_of_a_metric(self) -> None:
        dimensions = [{"name": "Kubernetes namespace", "value": "shop"}, {"name": "controllerName", "value": "api"}]
        [fired] = alerts(azure(condition={"allOf": [{"metricName": "restarts", "dimensions": dimensions}]}))
        assert (fired.name, fired.labels["Kubernetes namespace"]) == ("Pods restart", "shop")

    def test_ends_what_it_told(self) -> None:
        [fired], [resolved] = (alerts(azure(c, labels={"pod": "api-0"})) for c in ("Fired", "Resolved"))
        assert resolved.status is AlertStatus.RESOLVED
        assert resolved.ends_at == datetime(2026, 11, 30, 13, tzinfo=UTC)
        assert resolved.fingerprint == fired.fingerprint

    def test_has_an_older_schema_that_is_refused_with_the_way_round(self) -> None:
        with pytest.raises(InvalidPayload, match="common alert schema"):
            alerts({"schemaId": "AzureMonitorMetricAlert", "data": {}})


class TestLegacyGrafana:
    RULE = {"ruleId": 31, "ruleName": "Latency", "state": "alerting", "title": "[Alerting] Latency", "tags": {}}

    def test_that_names_objects_is_understood(self) -> None:
        matches = [{"metric": "p95", "value": 3, "tags": {"namespace": "shop", "pod": f"api-{n}"}} for n in range(2)]
        first, second = alerts(self.RULE | {"evalMatches": matches})
        assert (first.name, first.labels["pod"], second.labels["pod"]) == ("Latency", "api-0", "api-1")

    def test_that_names_none_is_refused_and_told_what_is_missing(self) -> None:
        with pytest.raises(InvalidPayload, match="neither tags nor evalMatches") as refused:
            alerts(self.RULE | {"evalMatches": [{"metric": "p95", "value": 3, "tags": None}]})
        assert refused.value.path == "alerts"

    def test_that_is_over_is_no_error(self) -> None:
        [over] = alerts(self.RULE | {"state": "ok", "evalMatches": []})
        assert over.status is AlertStatus.RESOLVED


class TestAmazonSns:
    def test_that_carries_the_webhook_is_understood(self) -> None:
        inner = {"alerts": [{"status": "firing", "labels": {"alertname": "Down"}, "startsAt": "2026-11-30T12:00:00Z"}]}
        [taken] = alerts({"Type": "Notification", "MessageId": "1", "Message": json.dumps(inner)})
        assert taken.name == "Down"

    def test_that_carries_text_is_refused_with_the_way_round(self) -> None:
        with pytest.raises(InvalidPayload, match="subscribe a function") as refused:
            alerts({"Type": "Notification", "MessageId": "1", "Message": "[FIRING:1] Down"})
        assert refused.value.path == "Message"

    def test_that_wants_a_subscription_confirmed_is_refused_and_its_url_never_fetched(self) -> None:
        with pytest.raises(InvalidPayload, match="never confirms") as refused:
            alerts({"Type": "SubscriptionConfirmation", "SubscribeURL": "http://127.0.0.1:1/", "Token": "t"})
        assert refused.value.path == "SubscribeURL"
