"""Decide whether the edit that a RevertChange step reverts is demonstrably invalid. Pure."""

from collections.abc import Iterator, Mapping, Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.changes.helm_upgrade import find_upgraded_release
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.mounts import list_readers, pod_spec
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.kube.revisions import list_revisions
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions import withheld
from incident_commander._fixes.actions.edits import has_previous_version
from incident_commander._fixes.actions.fields import decode, read
from incident_commander._fixes.actions.restore.span import get_span
from incident_commander._fixes.planning.approval.writes import Source, Write, list_writes, read_template
from incident_commander._fixes.planning.config_values import ValueChange, diff_container_settings
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.plan import Plan, Step
from incident_commander.api.statement import Diagnosis, Hypothesis
from incident_commander.errors import Refusal

REJECTED_IN_LOGS = "rejectedInLogs"
"""A fact that a voter without logs sets for itself, to leave the verdict on an edit to the log readers."""
_RELEASE_FIELDS = frozenset({"image", "command"})
_KILLED_EXIT_CODES = (137, 143)


def may_be_invalid(step: Step, situation: Situation) -> bool:
    """Return True if the live objects allow that the edit being reverted is a mistake.

    A Service must route to no pod. A ConfigMap's pods must have crashed or be unready, without an OOM kill. A CronJob's
    edit must not involve ``activeDeadlineSeconds``.
    """
    match step.target.kind:
        case "Service":
            return _routes_nowhere(step, situation)
        case "CronJob":
            return "activeDeadlineSeconds" not in _changed_fields(step)
        case "ConfigMap":
            reader_pods = list_pods(_find_reader(step, situation), situation.related)
            return not was_oom_killed(reader_pods) and (
                _has_crashed(reader_pods) or not all(map(pods.is_ready, reader_pods))
            )
    return False


def reverts_invalid_edit(plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation]) -> bool:
    """Return True if the plan reverts an edit that its reader rejects, or that left a Service without backends."""
    workload = situations.get(str(plan.object))
    services = workload.related.get(kinds.SERVICE.resource, ()) if workload is not None else ()
    return any(
        may_be_invalid(write.step, write.situation)
        and (write.step.target.kind == "Service" or is_rejected(write.step, write.situation, hypothesis, services))
        for write in list_writes(plan, situations)
        if write.source is Source.LAST_EDIT
    )


def names_reverted_setting(write: Write, hypothesis: Hypothesis) -> bool:
    """Return True if the failing pods' error names a setting that the write takes back, or its file."""
    if write.source is None or REJECTED_IN_LOGS in hypothesis.facts:
        return write.source is not None
    error = hypothesis.facts.get("configError", "")
    old, new = (fields.strings(obj, "data") for obj in write.edit)
    changes = [
        ValueChange(key, old.get(key, ""), new.get(key, "")) for key in old | new if old.get(key) != new.get(key)
    ]
    restored, current = (pods.all_containers(pod_spec(read_template(obj))) for obj in write.edit)
    changes += (change for pair in zip(restored, current, strict=False) for change in diff_container_settings(*pair))
    return any(change.is_malformed or change.is_named_in(error) for change in changes)


def add_reported_config_error(hypothesis: Hypothesis, reported: Diagnosis | None) -> Hypothesis:
    """Copy the ``configError`` fact from the signed statement of the diagnosis agent, for a voter without logs."""
    for other in reported.hypotheses if reported is not None else ():
        if (error := other.facts.get("configError")) and str(other.object) == str(hypothesis.object):
            return hypothesis.model_copy(update={"facts": {"configError": error} | hypothesis.facts})
    return hypothesis


def is_rejected(step: Step, situation: Situation, hypothesis: Hypothesis, services: Sequence[Object]) -> bool:
    """Return True if the reader of a ConfigMap, or the Job of a CronJob, rejects what the edit wrote."""
    error = hypothesis.facts.get("configError", "")
    crashed_release = find_helm_release(step, situation) is not None and _has_crashed(
        list_pods(_find_reader(step, situation), situation.related)
    )
    try:
        changes = list(_list_changes(step, situation.target))
    except Refusal:
        return False  # The target changed after the step was planned.
    if crashed_release and not any(change.is_endpoint or change.is_amount for change in changes):
        return True
    verdicts = [
        change.is_malformed
        or change.is_dangling(services)
        or (not change.new and hypothesis.cause is Cause.CONFIG_MISSING)
        or change.is_named_in(error)
        or (REJECTED_IN_LOGS in hypothesis.facts and not change.is_endpoint)
        for change in changes
    ]
    if step.target.kind == "CronJob" and _changed_fields(step) & _RELEASE_FIELDS:
        verdicts.append(True)
    # Without a journal, several edits by one field manager look like one, so each key needs its own evidence.
    return any(verdicts) and (has_previous_version(situation) or all(verdicts))


def find_helm_release(step: Step, situation: Situation) -> str | None:
    """Return the Helm release whose upgrade made the ConfigMap edit and rolled out its reader."""
    if step.target.kind != "ConfigMap":
        return None
    reader = _find_reader(step, situation)
    return find_upgraded_release(situation.target, reader, list_revisions(reader, situation.related))


def was_oom_killed(workload_pods: Sequence[Object]) -> bool:
    """Return True if the last termination of a container in these pods was an OOM kill."""
    return any(fields.text(state, "reason") == "OOMKilled" for state in _list_terminations(workload_pods))


def _has_crashed(reader_pods: Sequence[Object]) -> bool:
    """Return True if a container last exited with an error code other than those of SIGKILL and SIGTERM."""
    codes = (fields.integer(state, "exitCode") for state in _list_terminations(reader_pods))
    return any(code and code not in _KILLED_EXIT_CODES for code in codes)


def _list_terminations(reader_pods: Sequence[Object]) -> list[Object]:
    return [last[1] for pod in reader_pods for container in pods.containers(pod) if (last := container.termination())]


def _find_reader(step: Step, situation: Situation) -> Object:
    """Return the step's named workload if it reads the target ConfigMap, otherwise an empty object."""
    named = {
        f"{reader['kind']}/{fields.name(reader)}": reader
        for reader in list_readers(situation.target, situation.related)
    }
    return named.get(step.parameters.get("workload", ""), {})


def _changed_fields(step: Step) -> set[str]:
    """Return the last path segment of each of the step's JSON Patch operations."""
    return {operation.path.rpartition("/")[2] for operation in step.operations}


def _list_changes(step: Step, target: Object) -> Iterator[ValueChange]:
    """Yield the old and new value of each setting in the edit that the step reverts."""
    for operation in step.operations:
        key, old, new = operation.path.rpartition("/")[2], decode(operation.value), read(target, operation.path)
        old = withheld.resolve(old, new)  # The step refers to the unchanged lines and variables by digest.
        if step.target.kind == "ConfigMap":
            yield ValueChange(key, old if isinstance(old, str) else "", new if isinstance(new, str) else "")
        else:
            yield from diff_container_settings({key: old}, {key: new})


def _routes_nowhere(step: Step, situation: Situation) -> bool:
    """Return True if the edit left the Service without a matching pod and port.

    Unready pods are treated as matches: they may be the destination of a planned switch.
    """
    service, changed = situation.target, _changed_fields(step)
    if get_span(step):  # It can restore any field, and single labels of the selector.
        changed = {
            "selector" if o.path.startswith("/spec/selector") else o.path.rpartition("/")[2] for o in step.operations
        }
        if not changed <= {"selector", "targetPort"}:
            return False
    selector = fields.mapping(service, "spec", "selector")
    selected = [
        pod
        for pod in situation.related.get(kinds.POD.resource, ())
        if selects(selector, fields.strings(pod, "metadata", "labels"))
    ]
    if not selector or "port" in changed or ("selector" in changed and selected):
        return False
    ports = [read(service, operation.path) for operation in step.operations if operation.path.endswith("/targetPort")]
    return not any(pods.exposes_port(pod, port) for pod in selected for port in ports)
