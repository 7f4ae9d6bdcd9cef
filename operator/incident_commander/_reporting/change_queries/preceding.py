"""The changes that are shown with an Incident because they preceded it."""

from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Version
from incident_commander._facts.changes.edited import ObjectChange, list_edits
from incident_commander._fixes.actions.restore.preview import check_commands
from incident_commander._reporting.formatting.story import began_at, opened_at
from incident_commander._reporting.history.audience import select_visible_edits
from incident_commander._reporting.reports.verdicts import get_onset
from incident_commander.api.incident import Incident

_NEAR_ONSET, _INSTALLATION_TIME = timedelta(minutes=15), timedelta(minutes=1)
CHANGED_BEFORE = timedelta(hours=1)


def get_change_scope(incident: Incident) -> tuple[str | None, datetime] | None:
    """Return the namespace and the earliest time of the changes that are shown with an Incident."""
    began, ref = began_at(incident), incident.spec.target_ref
    namespace = ref.namespace if ref is not None else incident.metadata.namespace
    return (namespace, began - CHANGED_BEFORE) if began is not None else None


def select_preceding_changes(versions: Sequence[Version], incident: Incident) -> list[ObjectChange]:
    """Return the edits before the Incident that its readers may see, without the target's installation.

    Those near the onset come first, and among them the target's.
    """
    scope, opened = get_change_scope(incident), opened_at(incident)
    if scope is None or opened is None:
        return []
    before = [edit for edit in check_commands(list_edits(versions, scope[1])) if edit.version.at <= opened]
    target, recent = str(incident.spec.target_ref), (get_onset(incident) or opened) - _NEAR_ONSET
    visible = select_visible_edits(before, incident)
    created = [edit.version for edit in visible if edit.ref == target and edit.change_type == "Created"]
    for installed in (version.at for version in created if version.namespace):  # A new node is no installation.
        visible = [e for e in visible if e.change_type != "Created" or e.version.at > installed + _INSTALLATION_TIME]
    return sorted(visible, key=lambda edit: (edit.version.at < recent, edit.ref != target))
