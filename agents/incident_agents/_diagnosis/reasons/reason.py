"""One link in a cause chain."""

from dataclasses import dataclass

from incident_agents._diagnosis.workload import Workload
from incident_commander.api.statement import Citation


@dataclass(frozen=True, slots=True)
class Reason:
    """An underlying reason for a finding.

    ``description`` describes it. ``remedy`` is empty if the cause's default advice applies. ``suspect`` is the workload
    to examine next. ``confirmed`` is False if the reason is only inferred, for example from timing.
    ``is_permanent_fix`` marks the remedy as the permanent fix, where a rollback restores service sooner.
    """

    description: str
    evidence: tuple[Citation, ...]
    remedy: str = ""
    suspect: Workload | None = None
    confirmed: bool = True
    is_permanent_fix: bool = False
