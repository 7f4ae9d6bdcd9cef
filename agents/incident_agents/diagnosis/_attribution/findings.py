"""Turn a suspected change into a finding that lists the writes which take it back."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from incident_agents.diagnosis._attribution.commands import advise_revert
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import MAX_FACT_LENGTH, Finding, build_workload_finding
from incident_agents.diagnosis.reasons.migrations import flag_migration
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName
from incident_commander.api.statement import Citation
from incident_commander.evidence._workloads.changes import Change, ChangeKind, ObjectEdit
from incident_commander.evidence.config_state import has_started_since
from incident_commander.planning._change_steps import MEASURED_HARM, Reversal, encode_reversals

_REVERTIBLE = (ChangeKind.CONFIG, ChangeKind.SCALING, ChangeKind.AUTOSCALER, ChangeKind.SERVICE, ChangeKind.ROUTE)


def build_change_finding(
    case: Case, change: Change, *, confidence: int, summary: str, evidence: Iterable[Citation], measured: bool
) -> Finding:
    """Build the HarmfulChange finding. Unless the harm was ``measured``, its plan needs approval."""
    cause, citations = Cause.HARMFUL_CHANGE, (*evidence, *change.citations)
    workload = _choose_workload(case, change)
    if workload is None:
        finding = Finding(cause, change.main_edit.object, confidence, summary, citations)
    else:
        finding = build_workload_finding(cause, workload, confidence=confidence, summary=summary, evidence=citations)
    reversals = _list_reversals(case, change, workload)
    writes = encode_reversals(reversals)
    facts = {
        MEASURED_HARM: "true" if measured else "",
        **(writes if all(len(listed) <= MAX_FACT_LENGTH for listed in writes.values()) else {}),
        "inexactRevert": next(_list_deviations(change, reversals), ""),
        **_find_migrations(case, finding, reversals),
        "changedBy": change.author,
        "remedy": advise_revert(change, reversals, measured=measured),
    }
    return replace(
        finding,
        facts={name: value for name, value in facts.items() if value} | dict(finding.facts),
        affected=finding.affected | change.workloads | set(map(str, change.objects)),
        coincides=not measured,
        advises_rollback=change.kind is ChangeKind.RELEASE,
    )


def _choose_workload(case: Case, change: Change) -> Workload | None:
    """Return the workload that the finding is about, or None if it is about the edited object.

    Voters require a link to the Incident's target, which an edit of a Service may have cut.
    """
    refs = {ref for edit in change.edits if edit.kind is change.kind for ref in edit.workloads} & case.by_ref.keys()
    if change.kind is ChangeKind.SERVICE and change.main_edit.verb == "edited":
        refs &= {str(case.evidence.target)}
    nearest = min(refs, key=lambda ref: (ref not in case.target_refs, ref not in case.near_refs, ref), default="")
    return case.by_ref.get(nearest)


def _list_reversals(case: Case, change: Change, subject: Workload | None) -> list[Reversal]:
    """Return at most one write for each object. A rollback also makes the pods load reverted configuration."""
    reversals: dict[str, Reversal] = {}
    for edit in sorted(change.edits, key=lambda edit: edit.kind.value):
        ref = str(edit.object)
        if edit.kind is ChangeKind.RELEASE and edit.previous_revision is not None:
            # If the previous rollout failed, an earlier revision was serving before the change.
            released = case.by_ref.get(ref)
            served = released.served if released is not None and released.previous_healthy == "false" else None
            number = str(min(revision.number for revision in (edit.previous_revision, served) if revision))
            reversals.setdefault(ref, Reversal(ActionName.ROLLBACK_ROLLOUT, edit.object, number))
        elif edit.kind in _REVERTIBLE and edit.is_current and edit.verb not in ("created", "deleted"):
            reversals.setdefault(ref, Reversal(ActionName.REVERT_CHANGE, edit.object))
            for reader in _list_started_readers(case, change, edit, subject):
                reversals.setdefault(reader.ref, Reversal(ActionName.RESTART_ROLLOUT, reader.target))
    return list(reversals.values())


def _list_started_readers(case: Case, change: Change, edit: ObjectEdit, subject: Workload | None) -> Iterator[Workload]:
    """Yield the change's workloads whose pods started with an edited ConfigMap, and so may never reload it."""
    written = set(map(str, change.objects))
    for ref in sorted(edit.workloads & case.by_ref.keys()) if edit.kind is ChangeKind.CONFIG else ():
        reader = case.by_ref[ref]
        if (reader is subject or ref in written) and any(has_started_since(p, edit.at) for p in reader.active_pods):
            yield reader


def _list_deviations(change: Change, reversals: Sequence[Reversal]) -> Iterator[str]:
    """Describe how the state after the writes differs from the state before the change."""
    actions = {str(reversal.target): reversal.action for reversal in reversals}
    for edit in change.edits:
        if edit.kind is ChangeKind.RELEASE:
            if not any(other.is_current and other.revision for other in change.edits if other.object == edit.object):
                yield f"it also discards a later release of {edit.object.short_ref}"
        elif edit.kind is not ChangeKind.RESTART and (
            not edit.is_current or actions.get(str(edit.object)) is not ActionName.REVERT_CHANGE
        ):
            yield f"{edit.object.short_ref} remains {edit.verb}"


def _find_migrations(case: Case, finding: Finding, reversals: Sequence[Reversal]) -> dict[str, str]:
    """Return the migration facts of every workload that would be rolled back."""
    released = (reversal.target for reversal in reversals if reversal.action is ActionName.ROLLBACK_ROLLOUT)
    flagged = [flag_migration(case, replace(finding, object=target)).facts for target in released]
    return {name: facts[name] for facts in flagged for name in ("migrated", "migrationUnknown") if name in facts}
