"""Turn a suspected change into a finding that lists the writes which take it back."""

from collections.abc import Iterable
from dataclasses import replace

from incident_agents._diagnosis.attribution.change_sets import describe_change_set
from incident_agents._diagnosis.attribution.commands import (
    COMMAND_FACTS,
    advise_revert,
    describe_effects,
    list_revert_commands,
)
from incident_agents._diagnosis.attribution.delegation import describe_approver_reverts, describe_helm_rollback
from incident_agents._diagnosis.attribution.effects import list_differences
from incident_agents._diagnosis.attribution.results import REVERT_RESULT, assess_revert
from incident_agents._diagnosis.attribution.reversals import plan_revert
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import MAX_FACT_LENGTH, Finding, build_workload_finding
from incident_agents._diagnosis.reasons.migrations import ROLL_FORWARD_REMEDY, describe_way_back
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.tables.cause.facts import FixResult
from incident_commander._core.tables.revert_method import Way
from incident_commander._facts.changes.edits import ChangeKind
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.migrators import runs_migration_tool
from incident_commander._facts.kube.mounts import pod_spec
from incident_commander._facts.kube.pods import all_containers
from incident_commander._fixes.planning.change_steps import (
    MEASURED_HARM,
    REVERT_EFFECTS,
    SUSPECTED_CHANGE,
    UNUSUAL_EDIT,
    encode_reversals,
)
from incident_commander._fixes.planning.replacement.downgrades import merge_migration_facts
from incident_commander.api.causes import Cause
from incident_commander.api.plan import MAX_STEPS
from incident_commander.api.statement import Citation


def build_change_finding(
    case: Case,
    change: Change,
    *,
    confidence: int,
    summary: str,
    evidence: Iterable[Citation],
    measured: bool,
    doubt: str = "",
    is_linked: bool = False,
    workload: Workload | None = None,
) -> Finding:
    """Build the HarmfulChange finding. Unless the harm was ``measured``, its plan needs approval."""
    cause, citations = Cause.HARMFUL_CHANGE, (*evidence, *change.citations)
    workload = workload or choose_workload(case, change)
    if workload is None:
        finding = Finding(cause, change.main_edit.object, confidence, summary, citations)
    else:
        finding = build_workload_finding(cause, workload, confidence=confidence, summary=summary, evidence=citations)
    revert = plan_revert(case, change, workload)
    writes, migrations = encode_reversals(revert.writes), find_migrations(case, change)
    fits = len(revert.writes) <= MAX_STEPS and all(len(listed) <= MAX_FACT_LENGTH for listed in writes.values())
    commands = () if "migrated" in migrations else list_revert_commands(revert, case.evidence.namespace)
    home = finding.object.namespace if finding.object else None
    delegated = describe_approver_reverts(revert, home, is_linked=measured or is_linked) if commands and home else {}
    if delegated and workload is not None and workload.owning_resource is not None:
        # The step acts on the workload, and the revert replaces the general advice to edit its custom resource.
        own_facts = {name: value for name, value in finding.facts.items() if name != "remedy"}
        finding = replace(finding, object=workload.target, facts=own_facts)
    result = assess_revert(case, change)
    facts = {
        REVERT_RESULT: "" if result is FixResult.UNTESTED else str(result.name).title(),
        **dict(zip(COMMAND_FACTS, commands, strict=False)),
        REVERT_EFFECTS: describe_effects(revert) if commands else "",
        UNUSUAL_EDIT: "true" if Way.RESTORE_IF_APPROVED in revert.ways else "",
        MEASURED_HARM: "true" if measured else "",
        **(writes if fits else {}),
        **delegated,
        **describe_helm_rollback(change, revert),
        "inexactRevert": next(iter(revert.deviations), ""),
        **migrations,
        "doubt": "" if measured else doubt,
        SUSPECTED_CHANGE: identify_change(change),
        **describe_change_set(case, change),
        "changedBy": change.author,
        "remedy": ROLL_FORWARD_REMEDY
        if "migrated" in migrations
        else advise_revert(change, revert, commands, measured=measured or is_linked),
    }
    return replace(
        finding,
        facts={name: value for name, value in facts.items() if value} | dict(finding.facts),
        affected=finding.affected | change.workloads | set(map(str, change.objects)),
        coincides=not measured,
        advises_rollback=change.kind is ChangeKind.RELEASE,
    )


def identify_change(change: Change) -> str:
    """Return a name on which all agents agree, although their journals' times may differ."""
    first, more = change.edits[0], len(change.edits) - 1
    version = first.revision.number if first.revision else first.recorded.id if first.recorded else first.verb
    return f"{first.object.short_ref} {version}{f' and {more} more' if more else ''}"


def choose_workload(case: Case, change: Change) -> Workload | None:
    """Return the workload that the finding is about, or None if it is about the edited object.

    Voters require a link to the Incident's target, which an edit of a Service may have cut.
    """
    refs = {ref for edit in change.edits if edit.kind is change.kind for ref in edit.workloads} & case.by_ref.keys()
    if change.kind is ChangeKind.SERVICE and change.main_edit.verb == "edited":
        refs &= {str(case.evidence.target)}
    nearest = min(refs, key=lambda ref: (ref not in case.target_refs, ref not in case.near_refs, ref), default="")
    return case.by_ref.get(nearest)


def find_migrations(case: Case, change: Change) -> dict[str, str]:
    """Return the migration facts of every workload whose pod template would be restored."""
    facts: dict[str, str] = {}
    for edit in change.edits:
        if edit.verb in ("released", "re-created") and str(edit.object) in case.by_ref:
            workload = case.by_ref[str(edit.object)]
            changes_code = any(difference.key == "image" for difference in list_differences(edit))
            containers = all_containers(pod_spec(workload.object))
            upgraded = [fields.text(spec, "name") for spec in containers if changes_code and edit.revision is None]
            name = f"{workload.short_ref}: " if sum(e.kind is ChangeKind.RELEASE for e in change.edits) > 1 else ""
            found = describe_way_back(case, workload, upgraded)
            facts = merge_migration_facts(facts, {fact: name + text for fact, text in found.items()})
            is_unseen = not edit.is_current or edit.revision is None  # The checks compare the last two revisions.
            if changes_code and is_unseen and any(map(runs_migration_tool, containers)):
                doubt = f"{workload.short_ref} runs a migration tool, and its image changed"
                facts = merge_migration_facts(facts, {"migrationUnknown": doubt})
    return facts
