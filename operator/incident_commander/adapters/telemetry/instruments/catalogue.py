"""All metrics, grouped and ordered as in docs/reference/metrics.md."""

from __future__ import annotations

from types import ModuleType
from typing import Any

from incident_commander.adapters.telemetry.instruments import (
    audit,
    changes,
    consensus,
    gateway,
    incidents,
    models,
    process,
)
from incident_commander.adapters.telemetry.instruments.instrument import Instrument


def declared(module: ModuleType) -> tuple[Instrument[Any], ...]:
    """Return the instruments declared in a module."""
    return tuple(value for value in vars(module).values() if isinstance(value, Instrument))


CHAPTERS: dict[str, tuple[Instrument[Any], ...]] = {
    "Incidents and remediation": declared(incidents),
    "Agents and consensus": declared(consensus),
    "Change journal": declared(changes),
    "Language models": declared(models),
    "Audit events": declared(audit),
    "The gateway": declared(gateway),
    "Every process": declared(process),
}
CATALOGUE: tuple[Instrument[Any], ...] = tuple(instrument for chapter in CHAPTERS.values() for instrument in chapter)
