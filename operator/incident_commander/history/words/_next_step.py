"""The next step after an escalation, rendered from the diagnosis's fields. Pure."""

from __future__ import annotations

import shlex
from collections.abc import Sequence

from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from incident_commander.api.stored_text import mentions_command

_MIN_SUSPECT_CONFIDENCE = 41
"""Findings that are unrelated to the target rank lower."""


def suggest_next_step(hypotheses: Sequence[Hypothesis]) -> str:
    """Return the advice for the best suspect with a command. A specific cause is preferred to a mere location."""
    best = find_suspect(hypotheses) or next(iter(hypotheses), None)
    if best is None:
        return ""
    advice, ref = best.facts.get("remedy", "").rstrip("."), best.object
    if ref is not None and not mentions_command(advice):
        scope = ("-n", ref.namespace) if ref.namespace else ()
        command = shlex.join(("kubectl", "describe", f"{ref.kind.lower()}/{ref.name}", *scope))
        advice = f"{advice}{advice and '. '}Start with: {command}"
    suspect = f"Best suspect: {best.cause}{f' in {ref}' if ref else ''} ({best.confidence}%)"
    return ". ".join(filter(None, ("" if best is hypotheses[0] else suspect, advice)))


def find_suspect(hypotheses: Sequence[Hypothesis]) -> Hypothesis | None:
    """Return the best hypothesis that names a cause, unless it is weak or refuted."""
    return next(filter(_is_suspect, hypotheses), None)


def _is_suspect(hypothesis: Hypothesis) -> bool:
    is_refuted = any(not check.passed and check.name != "AdviceSafe" for check in hypothesis.checks or ())
    return hypothesis.cause is not Cause.UNKNOWN and hypothesis.confidence >= _MIN_SUSPECT_CONFIDENCE and not is_refuted
