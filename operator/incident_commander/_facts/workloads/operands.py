"""Relate a custom resource to the objects that its controller manages. Pure."""

from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import CREATION_WINDOW
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR

_MAX_RECONCILE_DELAY = timedelta(minutes=2)


def is_custom(kind: Kind) -> bool:
    """Return True for a third party's custom resource."""
    return kinds.custom_kind(kind.api_version, kind.kind, kind.plural) is not None


def is_owned_by(obj: Object, kind: Kind, name: str) -> bool:
    """Return True if the resource owns the object. A re-created owner has another UID, so none is compared."""
    return any(
        (fields.text(owner, "apiVersion").partition("/")[0], owner.get("kind"), owner.get("name"))
        == (kind.group, kind.kind, name)
        for owner in fields.items(obj, "metadata", "ownerReferences")
    )


def is_reconciliation(author: str, at: datetime, edited_at: datetime) -> bool:
    """Return True if a write to an owned object can be the controller's response to an edit of the owner."""
    is_user = author.startswith("kubectl") or author in ("helm", FIELD_MANAGER_EXECUTOR)
    return not is_user and -CREATION_WINDOW <= at - edited_at <= _MAX_RECONCILE_DELAY
