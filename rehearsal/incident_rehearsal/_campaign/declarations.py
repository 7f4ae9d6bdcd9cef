"""Generation of the owners' rollback declarations. It has its own random numbers, so it changes no other draw."""

import random
from dataclasses import replace

from incident_rehearsal._campaign.families import FAMILIES
from incident_rehearsal._campaign.model import Fault, Trial
from incident_rehearsal._campaign.steps import Release

_WEIGHTS = {"safe": 16, "ask": 4, "never": 4, "Safe": 1, "true": 1, "nevre": 1}
_OVERRIDE_WEIGHTS = {**_WEIGHTS, "safe": 4}
_DECLARED_RATIO, _OVERRIDE_RATIO, _MARKED_RATIO = 0.45, 0.15, 0.45
"""The fractions of Namespaces and workloads, of releases, and of releases that must stay, that have a value."""


def add_declarations(trial: Trial) -> Trial:
    """Draw the values on Namespaces and workloads, and those that come with the faults' releases."""
    rng = random.Random(f"declarations/{trial.seed}")
    owners = dict.fromkeys(key for service in trial.services for key in (service.namespace, service.key))
    values = {owner: _draw_value(rng, _DECLARED_RATIO, _WEIGHTS) for owner in owners}
    return replace(
        trial,
        declarations={owner: value for owner, value in values.items() if value},
        faults=tuple(_add_override(rng, fault) for fault in trial.faults),
    )


def _add_override(rng: random.Random, fault: Fault) -> Fault:
    family = FAMILIES.get(fault.family)  # The events of a day-long trial have no family.
    if family and family.must_stay:
        return replace(fault, declaration=_draw_value(rng, _MARKED_RATIO, _OVERRIDE_WEIGHTS))
    if family and any(isinstance(step, Release) and not step.at and not step.on for step in family.steps):
        return replace(fault, declaration=_draw_value(rng, _OVERRIDE_RATIO, _OVERRIDE_WEIGHTS))
    return fault


def _draw_value(rng: random.Random, ratio: float, weights: dict[str, int]) -> str:
    return rng.choices(list(weights), list(weights.values()))[0] if rng.random() < ratio else ""
