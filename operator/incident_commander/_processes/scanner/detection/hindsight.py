"""Apply the detector's rules to a workload that an alert rule has reported. Pure."""

from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.kube.owners import Objects
from incident_commander._processes.scanner.detection.rollbacks import is_canary_running
from incident_commander._processes.scanner.detection.store import WORKLOAD_KINDS
from incident_commander._processes.scanner.detection.symptoms import list_symptoms
from incident_commander._processes.scanner.detection.workloads import list_workloads
from incident_commander.api.detection import DetectedFailure


def find_detectable_release(target: Object, related: Objects, now: datetime) -> datetime | None:
    """Return the time of the target's release if the detector reports it as failed from the start."""
    objects = {**related, **{kind.resource: [target] for kind in WORKLOAD_KINDS if kind.kind == target.get("kind")}}
    for workload in (workloads := list_workloads(objects, now)):
        names = {symptom.name for symptom in list_symptoms(workload, workloads)} - {DetectedFailure.OOM_KILLS}
        if names and not is_canary_running(workload, workloads):
            return workload.released_at
    return None
