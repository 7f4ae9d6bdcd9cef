"""Parsers of the operator's own sentences, which the views no longer need."""

from __future__ import annotations

import re
from collections.abc import Iterable

from incident_commander.api.causes import Cause
from incident_commander.api.statement import Brief, Hypothesis
from incident_commander.api.stored_text import strip_step_name

_VERDICT = re.compile(
    r"(did not help|service worse|still unhealthy)(?: and was undone)?(?: \((?:[^()]|\([^()]*\))*\))?"
)


def parse_conclusion(message: str, failed_checks: Iterable[str], undo_command: str) -> str:
    """Reduce a status message to what the field ``conclusion`` would hold: no prefix, check or undo command."""
    for detail in failed_checks:
        message = message.replace(f" ({detail})", "").replace(f": {detail}", "")
    message = _VERDICT.sub(r"\1", re.sub(r"^(proposed fix \S+|waiting|undoing): ", "", message))
    return re.sub(
        rf"(\. To revert the change|; to revert it), run {re.escape(undo_command)}", "", strip_step_name(message)
    )


def parse_workload_failing_after_job(summary: str) -> str:
    """Return the ``Kind/name`` that a Job's signed summary reports as failing since its run, or an empty string."""
    match = re.search(r"; (\w+/[a-z0-9.-]+) has been failing since the Job ran", summary)
    return match[1] if match else ""


def read_brief(hypothesis: Hypothesis) -> Brief:
    """Return the field ``brief``. Without it, the symptom is the text before the plot in its citation."""
    if hypothesis.brief is not None:
        return hypothesis.brief
    symptom = next((c.value.partition(" [")[0] for c in hypothesis.evidence if c.path == "alert_symptom"), "")
    rest = hypothesis.summary.partition(symptom)[2] if symptom and hypothesis.cause is not Cause.UNKNOWN else ""
    cause = f"it began{rest[1:]}" if rest.startswith(",") else rest.removeprefix("; ")
    if hypothesis.cause is Cause.UNKNOWN and ";" not in hypothesis.summary:
        cause = hypothesis.summary
    return Brief(symptom=symptom[:256], cause=cause[:1024], suspect=hypothesis.object)
