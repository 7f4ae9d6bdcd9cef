"""Name the release behind a forecast, with the facts from which its revert is planned. Pure."""

from collections.abc import Iterator
from datetime import datetime, timedelta

from incident_agents._diagnosis.attribution.findings import build_change_finding
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.engine import build_hypothesis
from incident_commander._facts.changes.edits import ChangeKind
from incident_commander._facts.changes.workload_changes import Change, list_changes
from incident_commander._facts.collect.release_growth import ReleaseGrowth
from incident_commander._facts.workloads.revisions import RevisionHistory
from incident_commander._fixes.planning.change_steps import FACT_BY_ACTION, REVERT_EFFECTS, SUSPECTED_CHANGE
from incident_commander._fixes.planning.preventive_revert import GROWING_RELEASE
from incident_commander._fixes.planning.replacement.downgrades import (
    FIRST_LOG_LOST,
    MIGRATION_FACTS,
)
from incident_commander.api.statement import Hypothesis

_LOOKBACK = timedelta(days=3)
"""As long as the history from which revisions are compared."""
_REVERT_FACTS = (
    *FACT_BY_ACTION.values(),
    *MIGRATION_FACTS,
    FIRST_LOG_LOST,
    SUSPECTED_CHANGE,
    REVERT_EFFECTS,
    "changedBy",
    "inexactRevert",
    "revertCommand",
)
"""The prefixes of the facts that describe a change and the way back from it."""


def name_release(case: Case, hypothesis: Hypothesis, growth: ReleaseGrowth) -> Hypothesis:
    """Add the suspected release to the hypothesis of a forecast. Only a release that is found can be reverted."""
    facts = hypothesis.facts | {GROWING_RELEASE: growth.comparison.message}
    summary, workload = f"{hypothesis.summary}. Cause: {growth.comparison.message}", str(hypothesis.object)
    change = next(_iter_releases(case, workload, growth.previous_revision), None)
    if change is None or workload not in case.by_ref:
        return hypothesis.model_copy(update={"summary": summary[:1024], "facts": facts})
    author = f" by {change.author}" if change.author else ""
    finding = build_change_finding(
        case,
        change,
        confidence=hypothesis.confidence,
        summary=f"{summary}. {change.description}{author} at {change.at:%Y-%m-%d %H:%M} UTC",
        evidence=hypothesis.evidence,
        measured=True,
        workload=case.by_ref[workload],
    )
    named = build_hypothesis(finding)
    objection = _object_to_revision(case.by_ref[workload].history, growth.previous_revision, case.now)
    facts |= {"remedy": objection or named.facts["remedy"], "nextStep": "Find what the new revision accumulates"}
    if not objection and str(named.object) == workload:
        # If the objects differ, an operator owns the workload and would undo the revert.
        facts |= {name: value for name, value in named.facts.items() if name.startswith(_REVERT_FACTS)}
    return hypothesis.model_copy(update={"summary": named.summary, "evidence": named.evidence, "facts": facts})


def _object_to_revision(history: RevisionHistory, number: int, now: datetime) -> str:
    """Return the advice to roll forward if a healthy workload should not return to this revision."""
    for template in (revision.template for revision in history.revisions if revision.number == number):
        if history.has_failed(template, now):
            return f"Roll forward with a fix, because revision {number} failed when it last ran."
        if history.was_rolled_back(template):
            return f"Roll forward with a fix, because revision {number} was rolled back."
    return ""


def _iter_releases(case: Case, workload: str, previous_revision: int) -> Iterator[Change]:
    """Yield the change that replaced the workload's previous revision, with the edits that were applied together."""
    for change in list_changes(case.evidence, _LOOKBACK):
        releases = (edit for edit in change.edits if edit.kind is ChangeKind.RELEASE and str(edit.object) == workload)
        if any(edit.previous_revision and edit.previous_revision.number == previous_revision for edit in releases):
            yield change
