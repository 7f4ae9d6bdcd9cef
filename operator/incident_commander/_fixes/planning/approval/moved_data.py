"""Find an edit after which pods may have written to another place on a persistent volume. Pure."""

from collections.abc import Iterator
from pathlib import PurePosixPath

from incident_commander._core.ports import Object
from incident_commander._facts.kube.storage import iter_claim_mounts
from incident_commander._facts.workloads.dependants import find_dependants
from incident_commander._fixes.planning.approval.edits import iter_reverted_settings
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api import kinds

_PATH = compile_lazily(r"(?<![\w/.])/[\w.-][\w./-]*")
_VOLUME_FIELDS = ("claimName", "subPath")


def explain_moved_data(write: Write) -> str | None:
    """Name a reverted setting that selects a volume, a folder on one, or a Service that has one.

    Pods that never ran have written nothing.
    """
    if write.source is None or (write.revision is not None and write.situation.revision_history.has_started() is False):
        return None
    folders = {mount.get("mountPath", "") for user in _iter_users(write) for _, mount in iter_claim_mounts(user)} - {""}
    services = write.situation.related.get(kinds.SERVICE.resource, ())
    for change in iter_reverted_settings(write):
        if change.switches_store(services, write.situation.stateful_services):
            return f"the change to {write.step.target} moved from or to a Service with data, and may be a cutover"
        added = map(PurePosixPath, set(_PATH.findall(change.new)) - set(_PATH.findall(change.old)))
        is_moved = change.key != "mountPath" and any(path.is_relative_to(f) for path in added for f in folders)
        if is_moved or (folders and change.key in _VOLUME_FIELDS):
            return (
                f"the change to {write.step.target} selects another place on a persistent volume, "
                "and data may already be there"
            )
    return None


def _iter_users(write: Write) -> Iterator[Object]:
    """Yield the workloads that run with the edited settings."""
    target = write.situation.target
    if write.step.target.kind == kinds.CONFIG_MAP.kind:
        yield from (reader.workload for reader in find_dependants(target, write.situation.related))
    else:
        yield target
