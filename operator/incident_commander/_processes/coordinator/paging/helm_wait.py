"""Find the Helm release whose running command an Incident must not race."""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from datetime import datetime

from incident_commander._core.ports import Cluster, Metrics, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import (
    HELM_NAMESPACE,
    get_helm_release,
    is_helm_manager,
    list_helm_managers,
)
from incident_commander._facts.kube.rollouts import is_fully_rolled_out
from incident_commander._facts.metrics.helm_records import is_helm_running, read_records
from incident_commander._fixes.actions.send import fetch_object
from incident_commander._fixes.actions.write import get_address
from incident_commander._processes.coordinator.paging.rollback_wait import is_awaiting_rollback
from incident_commander._processes.coordinator.view import View
from incident_commander.api.incident import Phase
from incident_commander.api.role import Role
from incident_commander.api.statement import Diagnosis, Hypothesis
from incident_commander.errors import Forbidden, Refusal

_FLUX_MANAGER = "helm-controller"
"""Its HelmRelease shows what it is doing, which the executor checks before it pauses Flux."""


async def add_running_helm(cluster: Cluster, metrics: Metrics | None, view: View) -> View:
    """Check the releases of the target and of the suspect, if a plan is due. Raises ``ClusterError``."""
    if (hypotheses := _get_hypotheses(view)) is None:
        return view
    objects, timeout = [view.target_object], view.settings.helm_timeout
    for suspect in (
        h.object for h in hypotheses[:1] if h.object and str(h.object) != str(view.incident.spec.target_ref)
    ):
        with suppress(Forbidden, Refusal):
            objects.append(await fetch_object(cluster, get_address(suspect)))
    has_rolled_out = any(map(_has_rolled_out, filter(None, objects)))
    for obj in (obj for obj in objects if obj and get_helm_release(obj)):
        writes = dict(_iter_helm_writes(obj))
        if _FLUX_MANAGER in writes:
            continue
        namespace = fields.text(obj, "metadata", "annotations", HELM_NAMESPACE) or fields.namespace(obj)
        records = await read_records(metrics, namespace, get_helm_release(obj), timeout, view.now)
        if is_helm_running(
            records, max(writes.values(), default=None), timeout, view.now, has_rolled_out=has_rolled_out
        ):
            return replace(view, running_helm_release=get_helm_release(obj))
    return view


def _has_rolled_out(obj: Object) -> bool:
    if fields.condition(obj, "Progressing").get("reason") == "NewReplicaSetAvailable":
        return True  # It stays if the pods fail later.
    return bool(fields.mapping(obj, "spec", "template")) and is_fully_rolled_out(obj)


def _get_hypotheses(view: View) -> list[Hypothesis] | None:
    status = view.incident.status
    if status.phase is Phase.DIAGNOSING:
        diagnosis = view.get_statement(Role.DIAGNOSIS, Diagnosis)
        return diagnosis.hypotheses if diagnosis else None
    return status.hypotheses if status.phase is Phase.PLANNING or is_awaiting_rollback(view.incident) else None


def _iter_helm_writes(obj: Object) -> Iterator[tuple[str, datetime]]:
    entries = sorted(fields.items(obj, "metadata", "managedFields"), key=lambda entry: fields.text(entry, "time"))
    for entry in entries:
        manager, at = fields.text(entry, "manager"), fields.moment(entry, "time")
        if at and is_helm_manager(manager, list_helm_managers(obj)):
            yield manager, at
