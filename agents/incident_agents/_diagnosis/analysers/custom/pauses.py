"""Paused or suspended autoscalers, releases and schedules that other workloads depend on."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.analysers.custom.suspended_jobs import find_suspended_cron_jobs
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources import tools
from incident_agents._diagnosis.custom_resources.relations import (
    find_alert_for,
    find_relations,
    get_controller_annotations,
    get_resources,
)
from incident_agents._diagnosis.finding import Finding, Question, build_object_finding
from incident_agents._diagnosis.symptoms.impact import is_affected
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import get_tool_name
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="pauses",
    causes={Cause.RECONCILIATION_PAUSED},
)

_PAUSE_FIELDS = ("suspend", "suspended", "paused", "pause")
"""Spec fields used by Flux, Velero, CloudNativePG, Flagger, Argo Rollouts and Cluster API."""
_PAUSE_ANNOTATION = re.compile(r"paus|suspend|hibernat", re.IGNORECASE)
"""Annotation names used by KEDA, Strimzi, Crossplane, Cluster API and CloudNativePG."""
_RECONCILE_ANNOTATION = re.compile(r"reconcil", re.IGNORECASE)
_OFF = frozenset({"false", "off", "no", "disabled"})


@dataclass(frozen=True, slots=True)
class _Pause:
    path: str
    """The field path or annotation key."""
    description: str
    annotation: bool


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each paused resource that could explain an alert or an unhealthy workload."""
    yield from find_suspended_cron_jobs(case)
    for obj in get_resources(case).values():
        pause = _detect_pause(obj)
        if pause is None:
            continue
        relations = find_relations(case, obj)
        idle = [w for w in relations.managed if not w.active_pods and fields.integer(w.object, "spec", "replicas") == 0]
        affected = [w for w in relations.workloads if is_affected(case, w)]
        alert = find_alert_for(case, obj)
        # A paste with a paused resource, its idle workload and no other failure is a question about missing pods.
        is_quiet_paste = case.evidence.pasted and not case.unhealthy_pods
        if alert is None and not affected and not (idle and (case.alerts or is_quiet_paste)):
            continue
        kind, name = fields.text(obj, "kind"), fields.name(obj)
        idle_note = f", which keeps {idle[0].ref} at zero replicas" if idle else ""
        yield build_object_finding(
            Cause.RECONCILIATION_PAUSED,
            obj,
            confidence=estimate(Basis.REPORTED, alert)
            if alert is not None
            else estimate(Basis.OBSERVED, idle)
            if idle and (case.alerts or affected)
            else estimate(Basis.OBSERVED, gaps=1),
            summary=f"{kind} {name} is paused ({pause.description}){_describe_author(obj, pause)}{idle_note}",
            evidence=(_cite_pause(obj, pause), *((citing.cite_alert(alert),) if alert is not None else ())),
            facts={
                "reason": pause.description,
                "remedy": f"If the pause is no longer needed, run: `{_build_resume_command(obj, pause)}`",
            },
            affected=relations.workloads,
        )


def _detect_pause(obj: Object) -> _Pause | None:
    """Return the field or annotation that pauses the object's reconciliation, if any."""
    for field in _PAUSE_FIELDS:
        if fields.flag(obj, "spec", field):
            return _Pause(f"spec.{field}", f"spec.{field}: true", False)
    for key, value in get_controller_annotations(obj).items():
        name, off = key.rpartition("/")[2], value.lower() in _OFF
        if (_PAUSE_ANNOTATION.search(name) and not off) or (
            _RECONCILE_ANNOTATION.search(name) and not _PAUSE_ANNOTATION.search(name) and off
        ):
            return _Pause(key, f"annotation {key}: {value}", True)
    out_of_sync = fields.text(obj, "status", "sync", "status") == "OutOfSync"
    syncing = fields.text(obj, "status", "operationState", "phase") == "Running"
    if out_of_sync and not syncing and not fields.value(obj, "spec", "syncPolicy", "automated"):
        return _Pause("status.sync.status", "out of sync, with automated sync disabled", False)
    return None


def _cite_pause(obj: Object, pause: _Pause) -> Citation:
    return citing.cite_object(obj, "metadata.annotations" if pause.annotation else pause.path)


def _build_resume_command(obj: Object, pause: _Pause) -> str:
    kind, name, namespace = fields.text(obj, "kind").lower(), fields.name(obj), fields.namespace(obj)
    namespace_flag = f" -n {namespace}" if namespace else ""
    if pause.annotation:
        return f"kubectl annotate {kind} {name}{namespace_flag} {pause.path}-"
    patch = json.dumps({"spec": {pause.path.removeprefix("spec."): False}})
    return tools.get_resume_command(obj) or f"kubectl patch {kind} {name}{namespace_flag} --type=merge -p '{patch}'"


def _describe_author(obj: Object, pause: _Pause) -> str:
    """Return a summary suffix with the field manager that set the pause and the time, or "" if not recorded."""
    path = ("f:metadata", "f:annotations") if pause.annotation else ("f:spec",)
    field_key = f"f:{pause.path.removeprefix('spec.')}"
    for entry in fields.items(obj, "metadata", "managedFields"):
        if field_key in fields.mapping(entry, "fieldsV1", *path):
            timestamp = fields.text(entry, "time")
            return f" by {get_tool_name(fields.text(entry, 'manager'))}" + (f" since {timestamp}" if timestamp else "")
    return ""
