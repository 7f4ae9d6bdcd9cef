"""All metrics, grouped and ordered as in docs/reference/metrics.md."""

from types import ModuleType
from typing import Any

from incident_commander._adapters.telemetry.instruments import (
    audit,
    changes,
    consensus,
    gateway,
    incidents,
    models,
    predictions,
    process,
    releases,
)
from incident_commander._adapters.telemetry.instruments.instrument import Instrument


def list_instruments(module: ModuleType) -> tuple[Instrument[Any], ...]:
    """Return the instruments declared in a module."""
    return tuple(value for value in vars(module).values() if isinstance(value, Instrument))


CHAPTERS: dict[str, tuple[Instrument[Any], ...]] = {
    "Incidents and remediation": list_instruments(incidents),
    "Agents and consensus": list_instruments(consensus),
    "Change journal": list_instruments(changes),
    "Predictions": list_instruments(predictions),
    "Release analysis": list_instruments(releases),
    "Language models": list_instruments(models),
    "Audit events": list_instruments(audit),
    "The gateway": list_instruments(gateway),
    "Every process": list_instruments(process),
}
CATALOGUE: tuple[Instrument[Any], ...] = tuple(instrument for chapter in CHAPTERS.values() for instrument in chapter)
