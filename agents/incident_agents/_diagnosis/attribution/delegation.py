"""List the writes with which an approver takes back a change that the executor cannot."""

from incident_agents._diagnosis.attribution.reversals import Revert
from incident_agents._diagnosis.finding import MAX_FACT_LENGTH
from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.kube.revisions import list_changed_checksums, names_secret
from incident_commander._fixes.actions.delegated.revert import format_change
from incident_commander._fixes.actions.restore.preview import Preview
from incident_commander._fixes.actions.restore.table import Reverter, find_reverter
from incident_commander._fixes.planning.change_steps import (
    APPROVER_REVERTS,
    HELM_ROLLBACKS,
    Reversal,
    encode_list,
    encode_reversals,
)
from incident_commander._fixes.planning.fix_proposals.reverts import is_shared_object
from incident_commander.api.delegation import MAX_CHANGE_IDS
from incident_commander.api.plan import MAX_STEPS, ActionName


def describe_approver_reverts(revert: Revert, namespace: str | None, *, is_linked: bool) -> dict[str, str]:
    """Return the facts that list a recorded change's objects, if the executor may lack permission for one.

    An object that other tenants rely on needs a link to the failure. Timing alone would let any tenant's outage put
    an administrator's change up for a revert.
    """
    previews = revert.previews
    if not revert.is_recorded or all(_find_reverter(preview) is Reverter.EXECUTOR for preview in previews):
        return {}
    if not is_linked and any(is_shared_object(preview.target, namespace) for preview in previews):
        return {}
    entries = list(map(format_change, previews))
    fits = len(entries) <= MAX_STEPS and all(len(preview.entries) <= MAX_CHANGE_IDS for preview in previews)
    return encode_list(APPROVER_REVERTS, entries) if fits and max(map(len, entries)) <= MAX_FACT_LENGTH else {}


def describe_helm_rollback(change: Change, revert: Revert) -> dict[str, str]:
    """Return the facts that list a Helm upgrade's rollouts, if only Helm can restore a part of it.

    The operator observes the rollback in those workloads, so an upgrade without a rollout has no plan.
    """
    rollouts = {str(edit.object): edit for edit in change.edits if edit.helm_release and edit.previous_revision}
    is_one_upgrade = len({edit.helm_release for edit in change.edits}) == 1 and change.is_current
    has_lost_part = revert.obstacles or any(map(_changes_secret, change.edits))
    if not (is_one_upgrade and has_lost_part and len(rollouts) <= MAX_STEPS):
        return {}
    action = ActionName.ROLLBACK_HELM_RELEASE
    writes = [Reversal(action, e.object, str(old.number)) for e in rollouts.values() if (old := e.previous_revision)]
    return encode_reversals(writes, {action: HELM_ROLLBACKS})


def _find_reverter(preview: Preview) -> Reverter:
    return find_reverter(preview.target.kind, preview.target.namespace, preview.span.change_type)


def _changes_secret(edit: ObjectEdit) -> bool:
    new, old = edit.revision, edit.previous_revision
    checksums = list_changed_checksums(old.template, new.template) if new and old else []
    return edit.kind is ChangeKind.SECRET or any(map(names_secret, checksums))
