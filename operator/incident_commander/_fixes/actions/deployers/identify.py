"""Identify the field manager that deploys an object. Pure."""

from collections.abc import Sequence

from incident_commander._core.ports import Object, Version
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.managed_fields import FieldPath, owned_paths
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR, FIELD_MANAGER_REVERT

CLIENT_SIDE_KUBECTL = "kubectl-client-side-apply"
_DECLARE_NOTHING = frozenset(
    {"", FIELD_MANAGER_EXECUTOR, FIELD_MANAGER_REVERT, "kube-controller-manager", "kubectl-rollout"}
)
_SELECTOR = ("f:spec", "f:selector")


def is_applier(entry: Object) -> bool:
    """Return True if a managedFields entry comes from a server-side apply of the main resource."""
    return fields.text(entry, "operation") == "Apply" and not fields.text(entry, "subresource")


def list_configured_paths(entry: Object) -> set[FieldPath]:
    """Return the fields that an entry owns outside the status."""
    return {path for path in owned_paths(entry) if path[0] != "f:status"}


def find_deployer(obj: Object) -> Object | None:
    """Return the managedFields entry of the client that declares the object as a whole.

    That is the applier of its selector, or else the manager with the most fields. A controller that applies only a few
    fields does not qualify: it would prune a fix within seconds.
    """
    entries = [entry for entry in fields.items(obj, "metadata", "managedFields") if _may_deploy(entry)]
    applied = {path for entry in filter(is_applier, entries) for path in owned_paths(entry)}

    def rank(entry: Object) -> tuple[bool, int]:
        paths = list_configured_paths(entry)
        return (_SELECTOR in paths, len(paths)) if is_applier(entry) else (False, len(paths - applied))

    return max(entries, key=rank, default=None)


def list_authors(versions: Sequence[Version]) -> set[str]:
    """Return the field managers that configured an object, according to its recorded versions."""
    return {version.by for version in versions if not version.is_deletion} - _DECLARE_NOTHING


def find_previous_applier(versions: Sequence[Version]) -> str | None:
    """Return the manager that may own a re-created object whole: its only author, if that can apply server-side.

    With a second author, the manager's next apply would prune that author's fields. A Job's generated selector is
    immutable, so it must not be pruned either.
    """
    authors = list_authors(versions)
    if len(authors) != 1 or versions[0].kind.kind == "Job":
        return None
    return next((author for author in authors if not author.startswith("kubectl-")), None)


def _may_deploy(entry: Object) -> bool:
    manager = fields.text(entry, "manager")
    is_manual_edit = manager.startswith("kubectl-") and manager not in (CLIENT_SIDE_KUBECTL, "kubectl-create")
    return not is_manual_edit and manager not in _DECLARE_NOTHING and not fields.text(entry, "subresource")
