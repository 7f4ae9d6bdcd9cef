"""An Incident's own identifiers are not mistaken for echoed credentials."""

from datetime import UTC, datetime

from incident_commander._facts.snapshot.echoes import hide_echoes
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api.incident import Alert


def test_an_alert_name_with_digits_is_not_hidden():
    name, now = "Http5xxP99SloBurn1h", datetime(2026, 1, 5, tzinfo=UTC)
    alert = Alert(fingerprint="f", status="firing", labels={"alertname": name}, starts_at=now)
    assert hide_echoes(name, Evidence(None, now)) != name
    assert hide_echoes(name, Evidence(None, now), [alert]) == name
