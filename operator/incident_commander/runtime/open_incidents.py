"""The open Incidents, counted from what the watch sees."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from incident_commander.adapters.telemetry.gauges import IncidentGauges, Standing
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import Phase
from incident_commander.api.reasons import Reason
from incident_commander.evidence import fields
from incident_commander.ports import Clock
from incident_commander.runtime.workqueue import Key

_UNDER_WAY = frozenset(Phase) - {Phase.AWAITING_APPROVAL, Phase.VERIFYING}


@dataclass(frozen=True, slots=True)
class _Open:
    phase: str
    since: datetime
    storm: bool
    grouped: bool
    """Waits for a shared cause to end, without a deadline, so it is neither stuck nor in progress."""


class OpenIncidents:
    """Listens to the watch, and shows what is open whenever the metrics are scraped."""

    def __init__(self, gauges: IncidentGauges, clock: Clock) -> None:
        self._gauges = gauges
        self._clock = clock
        self._open: dict[Key, _Open] = {}
        self._before: dict[Key, _Open] = {}
        """What was open when the last list began."""

    def begin(self) -> None:
        """A list begins: what it does not show was deleted while nobody watched."""
        self._before |= self._open
        self._open = {}

    def saw(self, event_type: str | None, body: Mapping[str, Any]) -> None:
        """An event of the watch; ``event_type`` None is an object of the initial list."""
        meta = body.get("metadata") or {}
        key = Key(str(meta.get("namespace")), str(meta.get("name")))
        phase = str((body.get("status") or {}).get("phase") or Phase.PENDING.value)
        if event_type == "DELETED" or phase not in list(Phase) or Phase(phase).terminal:
            self._open.pop(key, None)
            return
        known = self._open.get(key) or self._before.pop(key, None)
        since = known.since if known is not None and known.phase == phase else self._clock.now()
        grouped = fields.condition(dict(body), ConditionType.PLANNED).get("reason") == Reason.SHARED_CAUSE_GROUPED
        self._open[key] = _Open(phase, since, bool((body.get("spec") or {}).get("storm")), grouped)

    def look_again(self) -> None:
        """A list that began a while ago has shown everything."""
        self._before = {}

    def under_way(self) -> bool:
        """Whether one of them waits for the operator, and neither for people nor for time to pass."""
        return any(found.phase in _UNDER_WAY and not found.grouped for found in self._open.values())

    def show(self) -> None:
        """Set the gauges."""
        now = self._clock.now()
        phases: dict[str, Standing] = {}
        for found in self._open.values():
            known = phases.get(found.phase, Standing())
            age = max(known.longest_seconds, 0.0 if found.grouped else (now - found.since).total_seconds())
            phases[found.phase] = Standing(known.count + 1, age)
        self._gauges.show(phases, sum(found.storm for found in self._open.values()))
