"""One link in a cause chain."""

from __future__ import annotations

from dataclasses import dataclass

from incident_agents.diagnosis.workload import Workload
from incident_commander.api.statement import Citation


@dataclass(frozen=True, slots=True)
class Reason:
    """An underlying reason for a finding.

    ``words`` describes it. ``remedy`` is empty if the cause's default advice applies. ``blamed`` is the workload to
    examine next. ``sure`` is False if the reason is only inferred, for example from timing. ``lasting`` marks the
    remedy as the permanent fix, where a rollback restores service sooner.
    """

    words: str
    evidence: tuple[Citation, ...]
    remedy: str = ""
    blamed: Workload | None = None
    sure: bool = True
    lasting: bool = False
