"""Detection of alerts that reflect the state of their rule or data source rather than a measurement.

Grafana alerts also change state on missing data, a failed query, an edited, paused or deleted rule, or a missing
series. Only Grafana reports this, in an annotation. Source: grafana/grafana, pkg/services/ngalert/models/alert_rule.go
(``StateReason...``) and state/compat.go.
"""

from incident_commander.api.incident import Alert, AlertStatus

STATE_REASON = "grafana_state_reason"
"""Annotation with the comma-separated reasons for a state change. Polling sets it on an expired alert."""
_UNMEASURED = frozenset({"NoData", "Error"})
_KEEP_LAST = "KeepLast"
_DATA_SOURCE_ALERTS = frozenset({"DatasourceNoData", "DatasourceError"})
"""Alerts that Grafana fires in place of a rule whose query failed or returned no data."""


def is_data_source_alert(alert: Alert) -> bool:
    """Return True if the alert reports a failing data source in place of the rule that queries it."""
    return alert.name in _DATA_SOURCE_ALERTS


def is_measured(alert: Alert) -> bool:
    """Return True if the alert is based on a measurement, rather than a failed or empty query."""
    if is_data_source_alert(alert):
        return False
    reasons = _parse_state_reasons(alert)
    return _KEEP_LAST in reasons or not _UNMEASURED & reasons


def confirms_recovery(alert: Alert) -> bool:
    """Return True if the alert resolved because its condition was measured to be false.

    Any state reason, including an unknown one, makes the result False.
    """
    return alert.status is AlertStatus.RESOLVED and not is_data_source_alert(alert) and not _parse_state_reasons(alert)


def _parse_state_reasons(alert: Alert) -> frozenset[str]:
    annotation = alert.annotations.get(STATE_REASON, "")
    return frozenset(reason for part in annotation.split(",") if (reason := part.strip()))
