"""Estimate a finding's confidence from facts about its evidence.

Analysers state facts and never choose a number. Each fact shifts the log-odds by the same weight for every cause.
``python -m bench.calibration`` checks the weights against recorded cases.
"""

import math
from dataclasses import dataclass
from enum import Enum

MAX_CONFIDENCE = 97
MAX_UNCONFIRMED_CONFIDENCE = 79
MAX_REMARK_CONFIDENCE = 44
"""The limit for a defect that does no visible harm now. ``Unknown`` ranks above it."""
WEIGHTS = {"sources": 0.4, "timing": 0.35, "alternatives": -0.55, "gaps": -0.35, "background": -1.8}
"""The change in log-odds per unit of each field of ``Support``."""


class Basis(Enum):
    """How directly the main evidence shows the cause. The value is the log-odds without further facts."""

    REPORTED = 2.15
    """The component that made the decision states it, or it follows necessarily from the objects."""
    OBSERVED = 1.25
    """A spec, status or metric shows the defect. That it causes the failure is inferred."""
    INTERPRETED = 0.8
    """An error message or exit code usually has this meaning."""
    CIRCUMSTANTIAL = 0.2
    """Nothing shows the defect. Names, coincidence or elimination suggest it."""


@dataclass(frozen=True, slots=True)
class Support:
    """The facts behind a confidence. See ``estimate``."""

    basis: Basis
    sources: int = 0
    timing: bool = False
    alternatives: int = 0
    gaps: int = 0
    impact: bool = True
    background: bool = False

    @property
    def ceiling(self) -> int:
        """The highest confidence that this evidence allows, even if it explains other findings.

        An indirect basis needs three confirmations: the first two usually show only that the failure is real.
        """
        is_indirect = self.basis in (Basis.INTERPRETED, Basis.CIRCUMSTANTIAL)
        is_unconfirmed = self.alternatives or (is_indirect and self.sources + self.timing < 3)
        return MAX_UNCONFIRMED_CONFIDENCE if is_unconfirmed else MAX_CONFIDENCE

    def __str__(self) -> str:
        counts = {"confirming sources": self.sources, "other explanations": self.alternatives, "gaps": self.gaps}
        flags = {
            "began with a change": self.timing,
            "no current impact": not self.impact,
            "old or routine": self.background,
        }
        facts = [f"{name}: {n}" for name, n in counts.items() if n] + [name for name, flag in flags.items() if flag]
        return ", ".join((f"{self.basis.name.lower()} evidence", *facts))


class Confidence(int):
    """A percentage that retains its facts. Arithmetic on it gives a plain ``int``."""

    support: Support


def estimate(
    basis: Basis | int,
    *sources: object,
    timing: object = False,
    alternatives: int = 0,
    gaps: int = 0,
    impact: object = True,
    background: bool = False,
) -> int:
    """Return the confidence for a basis, or for an earlier estimate with further facts. Other numbers are final.

    Each true item of ``sources`` is an independent observation that agrees. ``timing``: the failure began with a change
    to the object. ``alternatives`` counts other explanations that fit as well, and ``gaps`` the checks that missing
    evidence prevented. ``impact``: something fails now that the defect could explain. ``background``: the evidence
    is old or also occurs in normal operation.
    """
    if not isinstance(basis, Basis | Confidence):
        return basis
    prior = Support(basis) if isinstance(basis, Basis) else basis.support
    support = Support(
        prior.basis,
        prior.sources + sum(map(bool, sources)),
        prior.timing or bool(timing),
        prior.alternatives + alternatives,
        prior.gaps + gaps,
        prior.impact and bool(impact),
        prior.background or background,
    )
    log_odds = support.basis.value + sum(weight * getattr(support, fact) for fact, weight in WEIGHTS.items())
    percent = round(50 * (1 + math.tanh(log_odds / 2)))
    confidence = Confidence(max(1, min(percent, support.ceiling if support.impact else MAX_REMARK_CONFIDENCE)))
    confidence.support = support
    return confidence
