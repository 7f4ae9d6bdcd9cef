"""Removes parts of the evidence for ablation tests."""

import argparse
from dataclasses import replace

from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

_RESOURCES = {kind.plural: kind.resource for kind in vars(kinds).values() if isinstance(kind, Kind)}
_OTHERS = frozenset({"extra", "logs", "metrics", "alerts", "traces"})


def parts(text: str) -> frozenset[str]:
    """Parse a list such as ``events,logs``, converting plurals to resource names.

    Raises argparse.ArgumentTypeError for an unknown name.
    """
    names = frozenset(name.strip() for name in text.split(",") if name.strip())
    if unknown := sorted(names - _OTHERS - _RESOURCES.keys()):
        known = f"{', '.join(sorted(_OTHERS))}, or plurals of kinds such as events and replicasets"
        raise argparse.ArgumentTypeError(f"unknown evidence type {', '.join(unknown)}; known: {known}")
    return frozenset(_RESOURCES.get(name, name) for name in names)


def without(left_out: frozenset[str], evidence: Evidence) -> Evidence:
    """Return the evidence without the given parts. Removed resources are treated as never queried."""
    return replace(
        evidence,
        objects={resource: objects for resource, objects in evidence.objects.items() if resource not in left_out},
        notes=() if "extra" in left_out else evidence.notes,
        logs=() if "logs" in left_out else evidence.logs,
        baseline_logs=() if "logs" in left_out else evidence.baseline_logs,
        spans=() if "traces" in left_out else evidence.spans,
        metrics={} if "metrics" in left_out else evidence.metrics,
        series={} if "metrics" in left_out else evidence.series,
        alerts=() if "alerts" in left_out else evidence.alerts,
    )
