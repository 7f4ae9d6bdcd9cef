"""An agent's own check of the changes that a proposed fix leaves to the approver to take back. Pure."""

import re
from collections.abc import Iterator, Sequence
from contextlib import closing
from datetime import datetime

from incident_agents._diagnosis.attribution.admission import list_refusals
from incident_agents._diagnosis.attribution.links import iter_links
from incident_agents._diagnosis.attribution.suspects import list_suspects
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.engine import run_diagnosis
from incident_agents._diagnosis.finding import Finding
from incident_commander._facts.changes.edits import ObjectEdit
from incident_commander._facts.changes.workload_changes import Change, list_all_changes
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._fixes.actions.edits import MAX_EDIT_AGE
from incident_commander._fixes.planning.fix_proposals.reverts import is_shared_object
from incident_commander.api import kinds
from incident_commander.api.delegation import RecordedRevert
from incident_commander.api.incident import Incident
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.reasons import VoteReason
from incident_commander.errors import Refusal


def list_unlinked_reverts(
    incident: Incident, plan: Plan, evidence: Evidence, now: datetime, *, reads_logs: bool
) -> list[RecordedRevert]:
    """Return the plan's reverts that nothing but timing links to the failure.

    Raises ``Refusal`` if one is of a shared object. An agent whose role reads no logs leaves a change that reaches the
    failing workloads to the log readers, without whose approval there is no certificate.
    """
    reverts = [step.delegation.revert for step in plan.steps if step.delegation and step.delegation.revert]
    if not reverts:
        return []
    workup = run_diagnosis(evidence, incident, now)
    with closing(workup.case) as case:
        findings, failing = list(filter(None, workup.findings)), case.target_refs | case.near_refs
        edits = [edit for change in list_all_changes(case.evidence, MAX_EDIT_AGE) for edit in change.edits]
        unlinked = []
        for revert in (revert for revert in reverts if str(revert.object) != str(plan.object)):
            own = [edit for edit in edits if _is_reverted_by(edit, revert)]
            if any(_iter_links(case, revert, own, findings)):
                continue
            is_reached = any((edit.workloads | edit.callers) & failing for edit in own)
            if is_shared_object(revert.object, incident.metadata.namespace) and (reads_logs or not is_reached):
                raise _refuse_unlinked(plan, revert)
            unlinked.append(revert)
        return unlinked


def _is_reverted_by(edit: ObjectEdit, revert: RecordedRevert) -> bool:
    return str(edit.object) == str(revert.object) and edit.recorded is not None and edit.recorded.id in revert.changes


def _iter_links(
    case: Case, revert: RecordedRevert, edits: Sequence[ObjectEdit], findings: Sequence[Finding]
) -> Iterator[bool]:
    """Yield whether each kind of evidence points to the change, cheapest first."""
    failing, ref = case.target_refs | case.near_refs, revert.object
    if kinds.find_kind(ref.api_version, ref.kind) is None:  # A policy engine's refusal names its custom resource.
        name = re.compile(rf"(?<![\w.-]){re.escape(ref.name)}(?![\w-])")
        workloads = (workload for workload in case.workloads if workload.ref in failing)
        messages = (refusal.message for workload in workloads for refusal in list_refusals(case, workload))
        yield any(name.search(message.partition(" denied ")[2]) for message in messages)
    yield from (any(iter_links(case, Change((edit,)), failing, findings)) for edit in edits)
    for suspect in list_suspects(case, findings) if edits else ():
        yield bool(suspect.link) and all(_is_reverted_by(edit, revert) for edit in suspect.change.edits)


def _refuse_unlinked(plan: Plan, revert: RecordedRevert) -> Refusal:
    scope = f" -n {revert.object.namespace or plan.object.namespace}"
    return Refusal(
        VoteReason.ACTS_ELSEWHERE,
        f"no refusal, event or logged error of {plan.object} points to {revert.description}, and timing alone does not"
        f" justify reverting a shared object; an administrator can run kubectl incident revert"
        f" {' '.join(revert.changes)}{scope}",
    )


def require_whole_upgrade(plan: Plan, evidence: Evidence) -> None:
    """Raise ``Refusal`` unless a Helm rollback has a step for each workload that the last upgrade rolled out.

    Helm rolls all of them back, so each must pass its own guards.
    """
    steps = [step for step in plan.steps if step.action is ActionName.ROLLBACK_HELM_RELEASE]
    changes = list_all_changes(evidence, MAX_EDIT_AGE) if steps else []
    upgrades = [
        {str(e.object): e.object for e in change.edits if e.helm_release and e.previous_revision and e.is_current}
        for change in reversed(changes)
    ]
    planned = {str(step.target) for step in steps}
    for step in steps:
        rollouts = next((upgrade for upgrade in upgrades if str(step.target) in upgrade), None)
        if rollouts is None:
            problem = f"no Helm upgrade of the last day made the current rollout of {step.target}"
            raise Refusal("NotAHelmRelease", f"{problem}; propose RollbackRollout, or the revert of a change")
        if rollouts.keys() != planned:
            names = ", ".join(sorted(ref.short_ref for ref in rollouts.values()))
            message = f"the upgrade rolled out {names}; propose one {step.action} step for each, and no other"
            raise Refusal("IncompleteRollback", message)
