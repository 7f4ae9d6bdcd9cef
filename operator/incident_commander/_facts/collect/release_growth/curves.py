"""Reduce the lifetimes of two releases to a few bounded curves. Pure."""

import numpy as np

from incident_commander._facts.collect.release_growth.lifetimes import COARSE_STEP_SECONDS
from incident_commander._facts.forecasting.lifetimes import Lifetime
from incident_commander._facts.forecasting.revision_growth import get_age
from incident_commander.api.revision_curves import MAX_CURVE_POINTS, RevisionCurve

_HISTORY_SECONDS = 3 * 86400 - 2 * COARSE_STEP_SECONDS
"""A lifetime that starts earlier than this is cut off by the history."""


def build_curve(
    lifetime: Lifetime, revision: int, limit: float, now: float, *, previous_until: float | None = None
) -> RevisionCurve:
    """Sample a lifetime evenly. One of the previous revision is shown up to the age ``previous_until``."""
    is_age_unknown = now - lifetime.start >= _HISTORY_SECONDS
    span = min(get_age(lifetime), previous_until or np.inf)
    start = lifetime.end - span if is_age_unknown else lifetime.start
    ages = np.unique(np.linspace(0, span, min(MAX_CURVE_POINTS, len(lifetime.points))).round())
    usage = np.interp(start + ages, *lifetime.points.T)
    return RevisionCurve(
        revision=revision,
        pod=lifetime.pod[:256],
        is_previous=previous_until is not None,
        has_crashed=lifetime.has_crashed and start + span >= lifetime.end,
        is_age_unknown=is_age_unknown,
        age_seconds=[int(age) for age in ages],
        permille=[round(1000 * float(value) / limit) for value in usage],
    )
