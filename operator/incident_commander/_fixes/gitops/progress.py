"""How far a GitOps tool has got with a revision, according to its status. Pure.

Flux publishes ``lastAttemptedRevision`` before it builds or applies anything, and ``lastAppliedRevision`` only after
the health checks have passed. Only the conditions show what lies between.
"""

from collections.abc import Sequence
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.gitops.source import APPLICATION, HELM_RELEASE, KUSTOMIZATION, Source
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR

_HEALTH_CHECK = "Running health checks"
_EXCLUSIONS = {"reconcile": ("disabled",), "ssa": ("ignore", "ifnotpresent")}


def _read_activity(reconciler: Object) -> str:
    """Return what a Flux controller is doing. Between retries, the reason is ProgressingWithRetry."""
    condition = fields.condition(reconciler, "Reconciling")
    is_running = (condition.get("status"), condition.get("reason")) == ("True", "Progressing")
    return fields.text(condition, "message") or "Reconciling" if is_running else ""


def explain_running_write(reconciler: Object) -> str:
    """Describe a Flux reconciliation that a patch must not race, if any. A pause does not interrupt it.

    It could overwrite the patch. An upgrade that only waits would see ready pods, and run the failed release's hooks.
    """
    activity = _read_activity(reconciler)
    if not activity or activity.startswith(_HEALTH_CHECK):
        return ""
    return f"{reference(reconciler)} is still reconciling ({activity[:200]})"


def _find_last_write(obj: Object, manager: str) -> datetime | None:
    entries = (entry for entry in fields.items(obj, "metadata", "managedFields") if entry.get("manager") == manager)
    return max(filter(None, (fields.moment(entry, "time") for entry in entries)), default=None)


def describe_health_check(source: Source) -> str:
    """Name the running health check or Helm action behind which a new revision waits, if any."""
    activity = _read_activity(source.reconciler)
    is_helm_action = source.reconciler["kind"] == HELM_RELEASE.kind and activity.startswith("Running")
    if is_helm_action or activity.startswith(_HEALTH_CHECK):
        return f"{reference(source.reconciler)} must first finish its health check ({activity[:200]})"
    return describe_health_check(source.parent) if source.parent else ""


def has_current_inputs(source: Source) -> bool:
    """Return True if each parent has applied the fetched revision to the reconciler below it, and to its values."""
    if source.parent is None:
        return True
    child, parent = source.reconciler, source.parent.reconciler
    if parent["kind"] == APPLICATION.kind:
        refs = (*fields.items(child, "spec", "valuesFrom"), fields.mapping(child, "spec", "chartRef"))
        inputs = {(child["kind"], fields.name(child)), *((ref.get("kind"), ref.get("name")) for ref in refs)}
        entries = (e for e in fields.items(parent, "status", "resources") if (e.get("kind"), e.get("name")) in inputs)
        is_applied = all(entry.get("status") == "Synced" for entry in entries)
    elif parent["kind"] == KUSTOMIZATION.kind:
        is_applied = _has_applied(parent) and not _is_excluded(child)
    else:
        ready = fields.condition(parent, "Ready")
        is_observed = ready.get("observedGeneration") == fields.value(parent, "metadata", "generation")
        is_applied = is_observed and ready.get("status") == "True"
    return is_applied and has_current_inputs(source.parent)


def _has_applied(kustomization: Object) -> bool:
    """Return True if the attempted revision has reached its health checks. A suspended child never passes them."""
    status = fields.mapping(kustomization, "status")
    if fields.text(status, "lastAppliedRevision") == fields.text(status, "lastAttemptedRevision"):
        return True
    is_unhealthy = fields.condition(kustomization, "Ready").get("reason") == "HealthCheckFailed"
    return is_unhealthy or _read_activity(kustomization).startswith(_HEALTH_CHECK)


def _is_excluded(obj: Object) -> bool:
    marks = fields.strings(obj, "metadata", "annotations")
    return any(marks.get(f"{KUSTOMIZATION.group}/{key}", "").lower() in values for key, values in _EXCLUSIONS.items())


def describe_failure(source: Source) -> str:
    """Name the Kustomization that cannot apply its revision, if any. Its message may concern another namespace."""
    ready = fields.condition(source.reconciler, "Ready")
    is_failed = ready.get("status") == "False" and ready.get("reason") not in (
        "HealthCheckFailed",
        "DependencyNotReady",
    )
    if is_failed and source.reconciler["kind"] == KUSTOMIZATION.kind:
        return f"{reference(source.reconciler)} reports {fields.text(ready, 'reason')}"
    return describe_failure(source.parent) if source.parent else ""


def is_patch_in_sync(application: Object, objects: Sequence[Object]) -> bool:
    """Return True if Argo CD has compared the patched objects with its current source and found no difference."""
    compared_at = fields.moment(application, "status", "reconciledAt")
    if compared_at is None or fields.items(application, "spec", "ignoreDifferences"):
        return False
    entries = (entry for entry in fields.items(application, "status", "resources") if entry.get("status") == "Synced")
    synced = {reference({"kind": entry.get("kind"), "metadata": entry}) for entry in entries}
    return all(
        reference(obj) in synced and (_find_last_write(obj, FIELD_MANAGER_EXECUTOR) or compared_at) < compared_at
        for obj in objects
    )
