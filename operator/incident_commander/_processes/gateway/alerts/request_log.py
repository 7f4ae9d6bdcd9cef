"""Gateway logs that let an operator trace an alert.

There is one line per write, per request that changes nothing (debug), and per rejection (rate limited). Tokens are
never logged, and alerts only by name and fingerprint.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from http import HTTPStatus
from typing import Any

import structlog

from incident_commander._core.ports import Clock
from incident_commander._facts.intake.correlate import Arrival, Fate
from incident_commander._facts.intake.correlation_key import Lane
from incident_commander._facts.intake.foreign import IgnoreReason
from incident_commander._facts.intake.storm import TokenBucket
from incident_commander._processes.gateway.http_error import HttpRefusal
from incident_commander.api.incident import Alert

STEP = "Intake"
_MAX_LOGGED_ITEMS = 5
"""The most alerts named in one line. The ``fates`` field has the full counts."""
_IGNORED_PER_LINE = 50
_MAX_NAME_LENGTH = 128
_BURST, _PER_SECOND = 10, 0.2
"""The rate limit for rejection logs, per HTTP status."""
_UNWRITTEN = frozenset({Fate.UNCHANGED, Fate.ALREADY_OVER})
_EVENTS = {
    Fate.JOINED: "Alerts joined the Incident",
    Fate.COUNTED: "Alerts were counted in the Incident",
    Fate.UPDATED: "Alerts of the Incident fire again",
    Fate.RESOLVED: "Alerts of the Incident resolved",
}
"""Log messages by outcome, most significant first."""
_STORM = "Alert storm: one Incident collects all further alerts of the namespace"
_log = structlog.get_logger(__name__)


def log_created(incident: str, lane: Lane, arrivals: Iterable[Arrival], outcomes: Collection[Fate]) -> None:
    """Log the creation of an Incident (``namespace/name``)."""
    context = _build_context(incident, lane, arrivals, outcomes)
    if lane.storm:
        _log.warning(_STORM, **context)
    else:
        _log.info("Incident created", **context)


def log_updated(incident: str, lane: Lane, arrivals: Iterable[Arrival], outcomes: Collection[Fate]) -> None:
    """Log that alerts were written to an existing Incident."""
    event = next(
        (event for fate, event in _EVENTS.items() if fate in outcomes), "Alerts were truncated by Alertmanager"
    )
    _log.info(event, **_build_context(incident, lane, arrivals, outcomes))


def log_unchanged(alerts: Iterable[Alert], outcomes: Collection[Fate], incidents: Collection[str]) -> None:
    """Log a notification that caused no write."""
    if outcomes and _UNWRITTEN.issuperset(outcomes):
        known = sorted(set(incidents) - {""})[:_MAX_LOGGED_ITEMS]
        _log.debug(
            "Alerts changed nothing",
            step=STEP,
            incidents=known,
            fates=_count_fates(outcomes),
            alerts=_format_alerts(alerts),
        )


def log_ignored(alerts: Sequence[tuple[Alert, IgnoreReason]], unreadable: int) -> None:
    """Log every ignored alert. Meta-alerts such as Watchdog always fire, so they are logged at debug level."""
    by_reason: dict[IgnoreReason, list[Alert]] = {}
    for alert, reason in alerts:
        by_reason.setdefault(reason, []).append(alert)
    for reason, group in by_reason.items():
        log = _log.debug if reason is IgnoreReason.SIGNAL else _log.info
        for start in range(0, len(group), _IGNORED_PER_LINE):
            names = _format_alerts(group[start : start + _IGNORED_PER_LINE], _IGNORED_PER_LINE)
            log("Alerts were ignored", step=STEP, reason=reason.value, count=len(names), alerts=names)
    if unreadable:
        _log.warning("Alerts were ignored", step=STEP, reason=IgnoreReason.UNREADABLE.value, count=unreadable)


class RefusalLog:
    """A rate-limited log of rejected requests."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._buckets: dict[int, TokenBucket] = {}
        self._suppressed: Counter[int] = Counter()

    def refused(self, refusal: HttpRefusal, client: str, request: str = "", alerts: Iterable[Alert] = ()) -> None:
        """Log a rejection. ``client`` is an address; ``request`` is the method and path, if unusual.

        The ``left_out`` field counts the lines suppressed for this status since the previous one.
        """
        status, now = refusal.status, self._clock.now()
        bucket = self._buckets.setdefault(status, TokenBucket(_BURST, _PER_SECOND, now))
        if not bucket.take(now):
            self._suppressed[status] += 1
            return
        context: dict[str, Any] = {"request": request, "alerts": _format_alerts(alerts)}
        context["left_out"] = self._suppressed.pop(status, 0)
        _log.warning(
            "Alerts were not stored" if status >= HTTPStatus.INTERNAL_SERVER_ERROR else "Alerts were refused",
            step=STEP,
            status=status,
            reason=str(refusal),
            client=client,
            **{name: value for name, value in context.items() if value},
        )


def _build_context(incident: str, lane: Lane, changed: Iterable[Arrival], outcomes: Collection[Fate]) -> dict[str, Any]:
    target = str(lane.target) if lane.target is not None else "none"
    arrivals = list(changed)
    return {
        "incident": incident,
        "step": STEP,
        "target": target,
        "fates": _count_fates(outcomes),
        "alerts": _format_alerts(arrival.alert for arrival in arrivals),
        "clients": sorted({arrival.client for arrival in arrivals if arrival.client})[:_MAX_LOGGED_ITEMS],
    }


def _count_fates(outcomes: Iterable[Fate]) -> dict[str, int]:
    return {fate.value: count for fate, count in Counter(outcomes).items()}


def _format_alerts(alerts: Iterable[Alert], limit: int = _MAX_LOGGED_ITEMS) -> list[str]:
    """Return the name and fingerprint of the first few alerts."""
    return [
        f"{alert.name[:_MAX_NAME_LENGTH]} {alert.fingerprint}" for alert, _ in zip(alerts, range(limit), strict=False)
    ]
