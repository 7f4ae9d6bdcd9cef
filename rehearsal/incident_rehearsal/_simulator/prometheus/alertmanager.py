"""A simulated Alertmanager, which groups alerts and queues webhook v4 payloads."""

from collections import deque
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from functools import partial
from typing import Any
from urllib.parse import quote_plus

from incident_rehearsal._simulator.clock import VirtualClock
from incident_rehearsal._simulator.prometheus.rules import ActiveAlert, format_timestamp, group_key

_ZERO_TIME = "0001-01-01T00:00:00Z"
_EXTERNAL_URL = "http://alertmanager.monitoring:9093"
_GENERATOR_URL = "http://prometheus.monitoring:9090/graph"


@dataclass(slots=True)
class _Group:
    labels: Mapping[str, str]
    alerts: dict[str, ActiveAlert] = field(default_factory=dict)
    sent: frozenset[tuple[str, bool]] = frozenset()
    flush_planned: bool = False
    notified: bool = False


class Alertmanager:
    """A single route with ``send_resolved``. Undelivered payloads are in ``outbox``."""

    def __init__(
        self,
        clock: VirtualClock,
        *,
        group_by: tuple[str, ...] = ("namespace", "alertname"),
        group_wait_seconds: float = 5.0,
        group_interval_seconds: float = 30.0,
    ) -> None:
        self._clock = clock
        self._group_by = group_by
        self._wait = group_wait_seconds
        self._interval = group_interval_seconds
        self._groups: dict[str, _Group] = {}
        self.outbox: deque[dict[str, Any]] = deque()
        self.silences: list[Mapping[str, str]] = []
        """Equality matchers. A silenced alert is left out of webhooks, also when it resolves."""
        self._silence_starts: dict[frozenset[tuple[str, str]], datetime] = {}

    def add_silence(self, matchers: Mapping[str, str]) -> None:
        """Add a silence, and record when it began."""
        self.silences.append(matchers)
        self._silence_starts.setdefault(frozenset(matchers.items()), self._clock.now())

    def receive(self, alerts: list[ActiveAlert]) -> None:
        """Receive the firing and newly resolved alerts of one rule evaluation."""
        for alert in alerts:
            labels = {name: alert.labels.get(name, "") for name in self._group_by}
            group = self._groups.setdefault(group_key(labels), _Group(labels))
            group.alerts[alert.fingerprint] = alert
            if not group.flush_planned and _get_alert_states(group) != group.sent:
                group.flush_planned = True
                self._clock.after(self._interval if group.notified else self._wait, partial(self._flush, group))

    def active(self) -> list[dict[str, Any]]:
        """Return the firing alerts, like ``GET /api/v2/alerts``."""
        return [
            _serialize_alert(alert)
            for group in self._groups.values()
            for alert in group.alerts.values()
            if alert.resolved_at is None
        ]

    async def alert_states(self) -> dict[str, bool]:
        """Return whether each firing alert is silenced, by fingerprint."""
        return {alert["fingerprint"]: self.is_silenced(alert["labels"]) for alert in self.active()}

    async def list_silences(self) -> list[dict[str, Any]]:
        """Return the silences, like ``GET /api/v2/silences``."""
        return [
            {
                "id": str(index),
                "status": {"state": "active"},
                "matchers": [{"name": name, "value": labels[name]} for name in labels],
            }
            for index, labels in enumerate(self.silences)
        ]

    def is_silenced(self, labels: Mapping[str, str], by: datetime | None = None) -> bool:
        """Return True if a silence matches, excluding those that ``add_silence`` added after ``by``."""
        matching = (frozenset(silence.items()) for silence in self.silences if silence.items() <= labels.items())
        return any(by is None or self._silence_starts.get(key, by) <= by for key in matching)

    def _flush(self, group: _Group) -> None:
        """Queue a webhook for a group whose alerts have changed, then drop its resolved alerts.

        Silenced alerts are not marked as sent, so they are delivered if they outlast the silence.
        """
        group.flush_planned = False
        state = _get_alert_states(group)
        if state == group.sent:
            return
        silenced = {key for key, alert in group.alerts.items() if self.is_silenced(alert.labels)}
        if alerts := [alert for key, alert in group.alerts.items() if key not in silenced]:
            self.outbox.append(self._build_payload(group, alerts))
        group.notified = True
        group.alerts = {key: alert for key, alert in group.alerts.items() if alert.resolved_at is None}
        group.sent = frozenset(entry for entry in _get_alert_states(group) if entry[0] not in silenced)

    def _build_payload(self, group: _Group, alerts: list[ActiveAlert]) -> dict[str, Any]:
        return {
            "version": "4",
            "groupKey": group_key(group.labels),
            "truncatedAlerts": 0,
            "status": "firing" if any(a.resolved_at is None for a in alerts) else "resolved",
            "receiver": "incident-commander",
            "groupLabels": dict(group.labels),
            "commonLabels": _find_common_pairs([alert.labels for alert in alerts]),
            "commonAnnotations": _find_common_pairs([alert.annotations for alert in alerts]),
            "externalURL": _EXTERNAL_URL,
            "alerts": [_serialize_alert(alert) for alert in alerts],
        }


def _get_alert_states(group: _Group) -> frozenset[tuple[str, bool]]:
    """Return the fingerprint of each alert in the group, paired with whether it is resolved."""
    return frozenset((key, alert.resolved_at is not None) for key, alert in group.alerts.items())


def _serialize_alert(alert: ActiveAlert) -> dict[str, Any]:
    fired: datetime = alert.fired_at or alert.pending_since
    return {
        "status": "firing" if alert.resolved_at is None else "resolved",
        "labels": dict(alert.labels),
        "annotations": dict(alert.annotations),
        "startsAt": format_timestamp(fired),
        "endsAt": _ZERO_TIME if alert.resolved_at is None else format_timestamp(alert.resolved_at),
        "generatorURL": f"{_GENERATOR_URL}?g0.expr={quote_plus(alert.expression)}&g0.tab=1",
        "fingerprint": alert.fingerprint,
    }


def _find_common_pairs(maps: list[Mapping[str, str]]) -> dict[str, str]:
    if not maps:
        return {}
    return {key: value for key, value in maps[0].items() if all(m.get(key) == value for m in maps)}
