"""Deprecated selection of evidence gaps by their text."""

from __future__ import annotations

from incident_agents._investigation.scope import Scope


def select_gaps(scope: Scope, *subjects: str) -> list[str]:
    """Return the evidence gaps that mention any of the subjects."""
    return [gap for gap in scope.case.evidence.gaps if any(subject in gap for subject in subjects)]
