"""Releases that Helm, Argo Rollouts or Flagger may still roll back by themselves. Pure."""

from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import Objects, find_controller, get_helm_release
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._processes.scanner.detection.store import HELM_MANAGER, WORKLOAD_KINDS
from incident_commander._processes.scanner.detection.workloads import Workload
from incident_commander.api import kinds

HELM_RECORDS = "owner=helm,status!=superseded"
"""Selects the Secrets in which Helm stores current releases (helm/helm, pkg/storage/driver/secrets.go)."""
_ROLLBACK_DELAY = timedelta(seconds=30)
_MAX_PENDING = timedelta(minutes=15)
"""A release stays pending for ever if the Helm client is killed."""
_DEFAULT_PROGRESS_DEADLINE_SECONDS = 600
_CANARY_INTERVAL = timedelta(minutes=1)
"""How often Flagger checks the deadline, by default."""


def is_helm_upgrading(target: Object, objects: Objects, helm_timeout: timedelta, now: datetime) -> bool:
    """Return True if Helm may be waiting for the target's release.

    Without the release's record, every upgrade is assumed to wait for ``helm_timeout`` and then roll back.
    """
    if not (release := get_helm_release(target)):
        return False
    records = (obj for obj in objects.get(kinds.SECRET.resource, ()) if _get_label(obj, "name") == release)
    record = max(records, key=lambda obj: _get_label(obj, "version").zfill(10), default={})
    members = (obj for kind in (*WORKLOAD_KINDS, kinds.SERVICE) for obj in objects.get(kind.resource, ()))
    written_at = _find_helm_write([record, *(obj for obj in members if get_helm_release(obj) == release)])
    status = _get_label(record, "status")
    if written_at is None or status == "deployed":
        return False
    wait = timedelta() if status == "failed" else max(helm_timeout, _MAX_PENDING) if status else helm_timeout
    return now < written_at + wait + _ROLLBACK_DELAY


def is_canary_running(workload: Workload, workloads: Sequence[Workload]) -> bool:
    """Return True until the progress deadline of a release that Argo Rollouts or Flagger can abort."""
    obj, spec = workload.object, fields.mapping(workload.object, "spec")
    seconds = _DEFAULT_PROGRESS_DEADLINE_SECONDS
    if obj["kind"] == kinds.ROLLOUT.kind:
        # An analysis step or a pre-promotion analysis starts only once the new pods are available.
        can_abort = bool(spec.get("progressDeadlineAbort") or fields.mapping(spec, "strategy", "canary", "analysis"))
        status = {**fields.mapping(obj, "status", "canary"), **fields.mapping(obj, "status", "blueGreen")}
        can_abort |= any(key.endswith("AnalysisRunStatus") for key in status)
        seconds = fields.integer(spec, "progressDeadlineSeconds") or seconds
        started_at = workload.released_at
    else:
        can_abort = has_canary_analysis(obj, [other.object for other in workloads])
        # Flagger scales the canary up for each analysis, also without a new revision.
        started_at = min(filter(None, map(fields.created, workload.new_pods)), default=workload.released_at)
    wait = timedelta(seconds=seconds) + _CANARY_INTERVAL + _ROLLBACK_DELAY
    return can_abort and started_at is not None and workload.now < started_at + wait


def has_lost_capacity(workload: Workload, workloads: Sequence[Workload]) -> bool:
    """Return True if fewer pods serve than desired. A canary may take capacity by design, so none must be left."""
    if not is_canary_running(workload, workloads):
        return len(workload.serving) < desired_pods(workload.object)
    primary = f"{fields.name(workload.object)}-primary"
    return not any(other.serving for other in workloads if other is workload or fields.name(other.object) == primary)


def has_canary_analysis(workload: Object, workloads: Sequence[Object]) -> bool:
    """Return True if Flagger or Argo Rollouts judges the workload's releases."""
    if workload["kind"] == kinds.ROLLOUT.kind:
        canary, blue_green = (fields.mapping(workload, "spec", "strategy", name) for name in ("canary", "blueGreen"))
        parts = (canary, blue_green, *fields.items(canary, "steps"))
        keys = ("analysis", "experiment", "prePromotionAnalysis", "postPromotionAnalysis")
        return any(part.get(key) for part in parts for key in keys)
    names = (fields.name(workload), f"{fields.name(workload)}-primary")
    owners = (find_controller(other) for other in workloads if fields.name(other) in names)
    return any(owner and owner.api_version.startswith("flagger.app/") for owner in owners)


def _find_helm_write(objects: Sequence[Object]) -> datetime | None:
    """Return when Helm last wrote one of the objects. Every write to a release's record is Helm's."""
    times = (
        fields.moment(entry, "time")
        for obj in objects
        for entry in fields.items(obj, "metadata", "managedFields")
        if entry["manager"] == HELM_MANAGER or obj["kind"] == kinds.SECRET.kind
    )
    return max(filter(None, times), default=None)


def _get_label(obj: Object, name: str) -> str:
    return fields.text(obj, "metadata", "labels", name)
