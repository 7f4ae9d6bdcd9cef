"""How what was read is cited, for people and for whoever checks it."""

from datetime import UTC, datetime

from incident_commander._facts.snapshot.citing import cite_alert
from incident_commander.api.incident import Alert, AlertStatus

NOW = datetime(2026, 3, 1, 12, 0, tzinfo=UTC)


def test_an_alert_is_cited_with_its_summary_and_its_description_and_without_secrets() -> None:
    told = {"summary": "Checkout is slow.", "description": "password is hunter2secret"}
    alert = Alert(fingerprint="f", status=AlertStatus.FIRING, annotations=told, starts_at=NOW)
    assert cite_alert(alert).value == "Checkout is slow; password is [REDACTED:named]"
    repeated = alert.model_copy(update={"annotations": {"summary": "Slow", "description": "Slow since noon"}})
    assert cite_alert(repeated).value == "Slow since noon"


def test_an_alert_without_a_description_is_cited_by_its_labels_as_prometheus_writes_them() -> None:
    labels = {"namespace": "shop", "alertname": "Exp"}
    cited = cite_alert(Alert(fingerprint="f", status=AlertStatus.FIRING, labels=labels, starts_at=NOW))
    assert (cited.ref, cited.value) == ("Exp", '{alertname="Exp", namespace="shop"}')
