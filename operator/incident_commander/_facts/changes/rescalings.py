"""Detect changes in the change journal that modified only a workload's replica count."""

from datetime import datetime, timedelta
from typing import NamedTuple

from incident_commander._core.ports import Object
from incident_commander._facts.changes.edited import list_edits
from incident_commander._facts.changes.writes import find_scaling
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import last_alteration
from incident_commander._facts.kube.versions import list_versions
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api import kinds

ACCIDENTAL_SCALE_WINDOW = timedelta(minutes=30)
"""A scale change that went unnoticed for longer than this is assumed to be intentional."""
MANUAL_FIELD_MANAGERS = frozenset({"kubectl", "kubectl-patch", "kubectl-edit"})
"""Field managers of manual scaling.

``kubectl scale`` to zero records no manager, because a Scale omits a count of 0 (k8s.io/api, autoscaling/v1).
"""


class Rescaling(NamedTuple):
    """A change in a workload's replica count."""

    at: datetime
    before: int
    after: int


def find_recent_scaling(evidence: Evidence, workload: Object) -> Rescaling | None:
    """Return the workload's latest change if it is recent and only moved between non-zero replica counts."""
    kind = kinds.find_kind_by_name(fields.text(workload, "kind"))
    history = list_versions(evidence.versions, kind, fields.namespace(workload), fields.name(workload)) if kind else []
    if len(history) < 2 or evidence.captured_at - history[0].at > ACCIDENTAL_SCALE_WINDOW:
        return None
    entry, replicas = list_edits(history[:2])[0], fields.integer(workload, "spec", "replicas")
    scaled = find_scaling(entry) if len(entry.differences) == 1 else None
    if scaled and isinstance(scaled.before, int) and scaled.before and replicas and scaled.after == replicas:
        return Rescaling(entry.version.at, scaled.before, replicas)
    return None


def may_be_manually_scaled(workload: Object) -> bool:
    """Return True if the replica count may have been set by a user, so the journal is worth querying."""
    entries = fields.items(workload, "metadata", "managedFields")
    edit = last_alteration(workload)
    owned = (
        fields.mapping(entry, "fieldsV1", "f:spec")
        for entry in entries
        if fields.text(entry, "manager") in MANUAL_FIELD_MANAGERS or (edit and entry.get("manager") == edit.author)
    )
    return fields.integer(workload, "spec", "replicas") == 0 or any("f:replicas" in spec for spec in owned)
