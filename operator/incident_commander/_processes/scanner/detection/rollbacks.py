"""Releases that Argo Rollouts or Flagger may still roll back by themselves. Pure."""

from collections.abc import Sequence
from datetime import timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.metrics.helm_records import ROLLBACK_DELAY
from incident_commander._processes.scanner.detection.workloads import Workload
from incident_commander.api import kinds

_DEFAULT_PROGRESS_DEADLINE_SECONDS = 600
_CANARY_INTERVAL = timedelta(minutes=1)
"""How often Flagger checks the deadline, by default."""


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
    wait = timedelta(seconds=seconds) + _CANARY_INTERVAL + ROLLBACK_DELAY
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
