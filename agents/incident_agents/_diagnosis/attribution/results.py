"""The result of reverting the change that a finding suspects."""

from collections.abc import Sequence
from dataclasses import replace

from incident_agents._diagnosis.attribution.candidates import list_timeline
from incident_agents._diagnosis.attribution.trials import Trial, list_trials, list_written
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.reasons.migrations import describe_migration
from incident_commander._core.tables.cause.facts import FixResult
from incident_commander._facts.changes.edits import UNREVERTED_KINDS, ChangeKind, ObjectEdit
from incident_commander._facts.changes.reverts import invert
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.kube.revisions import has_same_template
from incident_commander._fixes.planning.failed_reverts import (
    CHANGE_CAUSES,
    advise_after_revert,
    drop_revert_facts,
    is_allowed_again,
)
from incident_commander.api.causes import Cause

REVERT_RESULT = "revertResult"
_KIND_BY_CAUSE = {Cause.CONFIGURATION_CHANGED: ChangeKind.CONFIG, Cause.REPLICAS_CHANGED: ChangeKind.SCALING}


def assess_fix_result(case: Case, finding: Finding) -> FixResult:
    """Return the result of reverting the finding's change.

    It is never ``RECOVERED``: a failure that exists now is not the one that a revert ended.
    """
    return _assess_advised_revert(case, finding) if finding.cause in CHANGE_CAUSES else FixResult.UNTESTED


def withdraw_failed_revert(case: Case, finding: Finding) -> Finding:
    """Remove the facts and the advice that lead to a revert which has already failed."""
    if (result := _assess_advised_revert(case, finding)) is FixResult.UNTESTED:
        return finding
    facts = drop_revert_facts(finding.facts)
    if finding.advises_rollback or finding.cause in CHANGE_CAUSES:
        facts["remedy"] = advise_after_revert(is_still_suspected=result is FixResult.LASTING)
    return replace(finding, facts=facts, advises_rollback=False)


def assess_revert(case: Case, change: Change) -> FixResult:
    """Return the result of reverting the whole change during the current failure."""
    edits = [edit for edit in change.edits if edit.kind not in UNREVERTED_KINDS]
    trial = next((t for t in list_trials(case) if _covers(t, edits) and not _is_outdated(case, t, change)), None)
    if trial is None:
        return FixResult.UNTESTED
    released = (case.by_ref.get(str(edit.object)) for edit in edits if edit.kind is not ChangeKind.SCALING)
    may_last = trial.is_still_suspected or any(describe_migration(case, w) for w in filter(None, released))
    return FixResult.LASTING if may_last else FixResult.UNCHANGED


def _assess_advised_revert(case: Case, finding: Finding) -> FixResult:
    if finding.cause is Cause.HARMFUL_CHANGE:
        return FixResult[finding.facts.get(REVERT_RESULT, "Untested").upper()]
    may_advise = finding.cause in CHANGE_CAUSES or finding.advises_rollback or "servedRevision" in finding.facts
    edit = _find_edit(case, finding) if may_advise and list_trials(case) else None
    return assess_revert(case, Change((edit,))) if edit else FixResult.UNTESTED


def _find_edit(case: Case, finding: Finding) -> ObjectEdit | None:
    """Return the edit that an analyser's finding would revert, unless its rollback goes back further."""
    kind, ref = _KIND_BY_CAUSE.get(finding.cause, ChangeKind.RELEASE), str(finding.object)
    edits = (edit for change in reversed(list_timeline(case)) for edit in change.edits)
    edit = next((e for e in edits if e.kind is kind and e.is_current and ref in (*e.workloads, str(e.object))), None)
    served = case.by_ref[ref].served if ref in case.by_ref else None
    if edit and edit.previous_revision and served and not has_same_template(edit.previous_revision, served):
        return None
    return edit


def _covers(trial: Trial, edits: Sequence[ObjectEdit]) -> bool:
    """Return True if the trial reverted the edits. A revert that changed nothing is also no cause itself."""
    if not edits or not trial.objects.issuperset(str(edit.object) for edit in edits):
        return False
    written = list_written(edits)
    if not (written and trial.written):
        return all(edit.at < trial.applied_at or Change((edit,)).is_own for edit in edits)
    return invert(written) <= trial.written or (written == trial.written and not trial.is_still_suspected)


def _is_outdated(case: Case, trial: Trial, change: Change) -> bool:
    """Return True if a user may since have fixed a second cause, which hid the effect of the revert."""
    later = (other for other in list_timeline(case) if other.at > trial.measured_at and not other.is_own)
    settings = (edit for other in later for edit in other.edits if edit.kind in (ChangeKind.CONFIG, ChangeKind.SECRET))
    is_edited = any(edit.workloads & trial.objects for edit in settings)
    return is_edited or any(is_allowed_again(case.object_of(ref), trial.applied_at) for ref in change.objects)
