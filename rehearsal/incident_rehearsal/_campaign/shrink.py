"""Reduce a failing trial to the parts that the failure needs, by delta debugging."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import Any

from incident_rehearsal._campaign.model import Trial, TrialResult

MAX_SHRINK_RUNS = 100
PARTS = ("disruptions", "activities", "second_events", "proposed_fixes", "faults", "services")


@dataclass(frozen=True, slots=True)
class ShrunkTrial:
    """The smallest failing trial that was found."""

    trial: Trial
    result: TrialResult
    is_minimal: bool
    """True if removing any one part makes the trial pass; False if a limit ended the search."""


def count_parts(trial: Trial) -> int:
    """Return the number of services, faults, activities, second events, proposed fixes and disruptions."""
    return sum(len(getattr(trial, part)) for part in PARTS)


def shrink_trial(
    trial: Trial, invariant: str, run: Callable[[Trial], TrialResult | None], max_runs: int = MAX_SHRINK_RUNS
) -> ShrunkTrial | None:
    """Return the smallest variant that violates the invariant, or None if the trial itself does not.

    ``run`` returns None to end the search early.
    """
    best: ShrunkTrial | None = None
    attempted: list[Trial] = []
    candidates = iter([trial])
    while (candidate := next((entry for entry in candidates if entry not in attempted), None)) is not None:
        if len(attempted) >= max_runs or (result := run(candidate)) is None:
            return best
        attempted.append(candidate)
        if any(violation.invariant == invariant for violation in result.violations):
            best = ShrunkTrial(candidate, result, is_minimal=False)
            candidates = _generate_candidates(candidate)
    return best and replace(best, is_minimal=True)


def _generate_candidates(trial: Trial) -> Iterator[Trial]:
    """Yield smaller trials: first without uninvolved services, then without whole parts, halves, quarters and so on."""
    involved = {fault.service for fault in trial.faults} | {activity.service for activity in trial.activities}
    yield replace(trial, services=tuple(service for service in trial.services if service.key in involved))
    for level in range(count_parts(trial).bit_length()):
        for part in PARTS:
            items = getattr(trial, part)
            size = max(1, len(items) >> level)
            for start in range(0, len(items), size):
                changes: dict[str, Any] = {part: items[:start] + items[start + size :]}
                yield replace(trial, **changes)
