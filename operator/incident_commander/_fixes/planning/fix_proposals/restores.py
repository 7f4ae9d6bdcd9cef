"""The allow-list of fields, applied to a proposed revert or rollback. Pure."""

import copy
from datetime import timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.json_patch import already_applied
from incident_commander._fixes.actions.patch.result import require_allowed
from incident_commander._fixes.actions.patch.table import PATCHABLE_KINDS
from incident_commander._fixes.planning.approval.writes import Source, Write, read_template
from incident_commander.api.incident import Incident
from incident_commander.api.names import GROUP
from incident_commander.errors import Refusal

_MAX_CHANGE_AGE = timedelta(hours=1)
_BOOKKEEPING = (f"{GROUP}/", "kubectl.kubernetes.io/restartedAt", "helm.sh/chart")


def require_restorable(incident: Incident, write: Write) -> None:
    """Raise ``Refusal`` if the step restores a field that no patch may write, unless it changed around the alert.

    An older version may have privileges, a ServiceAccount or Secrets that were removed on purpose. Other kinds,
    creations and deletions have their own allow-list in ``actions.restore``.
    """
    step, before = write.step, write.before
    if not (write.source and step.target.kind in PATCHABLE_KINDS and before) or already_applied(step, before):
        return
    if write.source is Source.JOURNAL and not write.situation.versions:
        return  # An advisory check without the journals. Voters and the executor need them to derive the step.
    if (after := write.after) is None:
        return
    try:
        require_allowed(_omit_bookkeeping(before), _omit_bookkeeping(after))
    except Refusal as refusal:
        if not _is_recent(incident, write):
            rule = "unless the change was made since an hour before the alert, its revert has the limits of a patch"
            raise Refusal(refusal.reason, f"{rule}. {refusal}") from None


def _is_recent(incident: Incident, write: Write) -> bool:
    """Return True if every change that the step reverts is known to be recent enough to have caused the alert."""
    times = [state.since for state in write.states[1:]]
    if write.source is Source.REVISION and (restored := write.revision):
        # An undo renumbers an old revision, so only its creation shows its age.
        revisions = write.situation.revision_history.revisions
        times = [fields.created(revision.source) for revision in revisions if revision.number > restored.number]
    onset = min((alert.starts_at for alert in incident.spec.alerts), default=None)
    return onset is not None and bool(times) and all(at and at >= onset - _MAX_CHANGE_AGE for at in times)


def _omit_bookkeeping(obj: Object) -> Object:
    """Drop the pod labels and annotations that only record a restart or a release."""
    result = copy.deepcopy(obj)
    meta = fields.mapping(read_template(result), "metadata")
    for key in ("labels", "annotations"):
        meta[key] = {
            name: text for name, text in fields.strings(meta, key).items() if not name.startswith(_BOOKKEEPING)
        }
    return result
