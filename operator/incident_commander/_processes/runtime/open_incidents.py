"""The open Incidents, counted from what the watch sees."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from incident_commander._adapters.telemetry.gauges import IncidentGauges, PhaseStats
from incident_commander._core.ports import Clock
from incident_commander._facts.kube import fields
from incident_commander._processes.runtime.workqueue import Key
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import Phase
from incident_commander.api.reasons import Reason

_ACTIVE_PHASES = frozenset(Phase) - {Phase.AWAITING_APPROVAL, Phase.AWAITING_MERGE, Phase.VERIFYING}


@dataclass(frozen=True, slots=True)
class _OpenIncident:
    phase: str
    since: datetime
    storm: bool
    grouped: bool
    """Waits for a shared cause to end, without a deadline, so it is neither stuck nor in progress."""


class OpenIncidents:
    """A watch listener that tracks open Incidents for metrics."""

    def __init__(self, gauges: IncidentGauges, clock: Clock) -> None:
        self._gauges = gauges
        self._clock = clock
        self._open: dict[Key, _OpenIncident] = {}
        self._before: dict[Key, _OpenIncident] = {}
        """The Incidents that were open before the latest relist."""

    def begin(self) -> None:
        """Start a relist. Incidents missing from it were deleted while the watch was down."""
        self._before |= self._open
        self._open = {}

    def saw(self, event_type: str | None, body: Mapping[str, Any]) -> None:
        """Handle a watch event. ``event_type`` is None for the initial list."""
        meta = body.get("metadata") or {}
        key = Key(str(meta.get("namespace")), str(meta.get("name")))
        phase = str((body.get("status") or {}).get("phase") or Phase.PENDING.value)
        if event_type == "DELETED" or phase not in list(Phase) or Phase(phase).terminal:
            self._open.pop(key, None)
            return
        known = self._open.get(key) or self._before.pop(key, None)
        since = known.since if known is not None and known.phase == phase else self._clock.now()
        grouped = fields.condition(dict(body), ConditionType.PLANNED).get("reason") == Reason.SHARED_CAUSE_GROUPED
        self._open[key] = _OpenIncident(phase, since, bool((body.get("spec") or {}).get("storm")), grouped)

    def look_again(self) -> None:
        """Discard the state from before the last relist, which is complete by now."""
        self._before = {}

    def has_pending_work(self) -> bool:
        """Return True if any Incident is waiting for the operator rather than for approval or verification."""
        return any(incident.phase in _ACTIVE_PHASES and not incident.grouped for incident in self._open.values())

    def show(self) -> None:
        """Update the Prometheus gauges of open Incidents."""
        now = self._clock.now()
        phases: dict[str, PhaseStats] = {}
        for incident in self._open.values():
            totals = phases.get(incident.phase, PhaseStats())
            age = max(totals.max_seconds, 0.0 if incident.grouped else (now - incident.since).total_seconds())
            phases[incident.phase] = PhaseStats(totals.count + 1, age)
        self._gauges.show(phases, sum(incident.storm for incident in self._open.values()))
