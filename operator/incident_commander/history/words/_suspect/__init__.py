"""The hypothesis that users are shown as the cause. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis

_MIN_SUSPECT_CONFIDENCE = 41
"""Findings that are unrelated to the target rank lower."""


def find_suspect(hypotheses: Sequence[Hypothesis]) -> Hypothesis | None:
    """Return the best hypothesis that names a cause, unless it is weak or refuted."""
    return next(filter(_is_suspect, hypotheses), None)


def _is_suspect(hypothesis: Hypothesis) -> bool:
    is_refuted = any(not check.passed and check.name != "AdviceSafe" for check in hypothesis.checks or ())
    return hypothesis.cause is not Cause.UNKNOWN and hypothesis.confidence >= _MIN_SUSPECT_CONFIDENCE and not is_refuted
