"""A pod is scheduled, but its sandbox cannot be created because of memory, networking or its runtime class."""

import re
from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.node_faults import node_signatures
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.platform_failures import Failure
from incident_agents._diagnosis.topology.sandbox_failures import classify_sandbox_failure
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.redaction.trim import event_time
from incident_commander._facts.snapshot import citing
from incident_commander._facts.workloads.config_state import has_started_since
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="mounts and container set-up",
    causes={Cause.MEMORY_LIMIT_TOO_LOW, Cause.POD_SANDBOX_FAILED},
    needs=Needs(events=True),
)

_OOM = re.compile(r"OOM-killed|memory limit too low", re.IGNORECASE)
"""runc: "container init was OOM-killed (memory limit too low?)"."""
_MIN_MEMORY_BYTES = 6 * 1024 * 1024
"""Docker's minimum memory limit; CRI-O's is twice this. runc's init process alone needs several megabytes."""
_CREATION_TIMEOUT = timedelta(seconds=60)
_AFTER_SET_UP = ("Pulling", "Pulled", "Created", "Started")
"""The kubelet emits these Events only once the volumes are mounted and the sandbox exists."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each workload whose pod sandbox cannot be created."""
    reported: set[str] = set()
    for workload, pod in case.unhealthy_pods:
        if workload.ref not in reported and (finding := _check_sandbox(case, workload, pod)) is not None:
            reported.add(workload.ref)
            yield finding


def waits_for_start(pod: Object) -> bool:
    """Return True if the pod is scheduled but its containers have not been created yet."""
    return any(c.waiting in ("ContainerCreating", "PodInitializing") for c in pods.containers(pod)) or (
        pods.phase(pod) == "Pending" and bool(fields.text(pod, "spec", "nodeName"))
    )


def list_setup_errors(case: Case, pod: Object, *reasons: str) -> list[Object]:
    """Return the pod's Events with these reasons, except those after which the set-up has succeeded.

    A busy kubelet reports its progress in Events long before it updates the pod's status.
    """
    progress = [at for e in case.events(pod, *_AFTER_SET_UP) if (at := fields.parse_moment(event_time(e)))]
    dated = ((event, fields.parse_moment(event_time(event))) for event in case.events(pod, *reasons))
    return [e for e, at in dated if at is None or not (has_started_since(pod, at) or at < max(progress, default=at))]


def _check_sandbox(case: Case, workload: Workload, pod: Object) -> Finding | None:
    """Return a finding if the pod's sandbox cannot be created, or its start runs out of memory."""
    reasons = ("FailedCreatePodSandBox", "FailedCreatePodContainer")
    errors = [(e, fields.text(e, "message")) for e in case.events(pod, *reasons)]
    failed_starts = [c for c in pods.containers(pod) if c.waiting in ("RunContainerError", "CreateContainerError")]
    oom_statuses = [citing.cite_object(pod, path) for path in _find_init_oom_messages(pod)]
    oom_events = [e for e, message in errors if _OOM.search(message)]
    oom_events += [e for e in case.events(pod, "Failed") if failed_starts and _OOM.search(fields.text(e, "message"))]
    if oom_events or oom_statuses:
        return _build_memory_finding(
            workload, pod, [*(citing.cite_event(e) for e in oom_events[:2]), *oom_statuses[:2]]
        )
    if not errors and (undersized := _find_undersized_container(case, pod)):
        return replace(
            _build_memory_finding(workload, pod, [citing.cite_object(pod, undersized)]),
            confidence=estimate(Basis.OBSERVED, alternatives=1),
        )
    if not list_setup_errors(case, pod, *reasons) or not waits_for_start(pod):
        return None
    message, node = clean_line(errors[0][1]), fields.text(pod, "spec", "nodeName")
    failure = classify_sandbox_failure(errors[0][1], node)
    node_error = node_signatures.match_node_error(message) if failure is None else None
    if node_error is not None:
        node_label = f"node {node}" if node else "its node"
        failure = Failure(
            node_error.name, f"{node_label} {node_error.words}", node_signatures.format_node_remedy(node_error, node)
        )
    problem = failure.description if failure is not None else message
    return build_workload_finding(
        Cause.POD_SANDBOX_FAILED,
        workload,
        [pod],
        confidence=estimate(Basis.OBSERVED, failure is not None, gaps=failure is None),
        summary=Summary(f"the sandbox of pod {fields.name(pod)} cannot be set up", problem),
        evidence=[citing.cite_event(e) for e, _ in errors[:3]],
        facts={
            "node": node,
            "reason": message,
            "problem": failure.reason if failure is not None else "",
            "remedy": failure.remedy if failure is not None else "",
            "avoid": Cause.POD_SANDBOX_FAILED.record.avoid,
        },
        depends_on=[f"Node/{node}"],
    )


def _find_init_oom_messages(pod: Object) -> Iterator[str]:
    """Yield the field paths of status messages reporting that the container's init process was OOM-killed."""
    for container in pods.containers(pod):
        if _OOM.search(container.waiting_message):
            yield f"{container.path}.state.waiting.message"
        path, terminated = container.termination() or ("", {})
        if _OOM.search(fields.text(terminated, "message")):
            yield f"{path}.message"


def _find_undersized_container(case: Case, pod: Object) -> str:
    """Return the status path of a container stuck in creation with no events and too small a memory limit, if any."""
    created = fields.created(pod)
    if created is None or case.now - created < _CREATION_TIMEOUT or case.events(pod):
        return ""
    for spec in fields.items(pod, "spec", "containers"):
        limit = fields.quantity(spec, "resources", "limits", "memory")
        container = pods.container(pod, fields.text(spec, "name"))
        if (
            container is not None
            and container.waiting == "ContainerCreating"
            and limit is not None
            and limit < _MIN_MEMORY_BYTES
        ):
            return f"{container.path}.state.waiting.reason"
    return ""


def _build_memory_finding(workload: Workload, pod: Object, evidence: list[Citation]) -> Finding:
    """Build a finding for a memory limit that is too low even for the runtime's init process."""
    smallest: tuple[int, int] | None = None
    for n, spec in enumerate(fields.items(pod, "spec", "containers")):
        limit = fields.quantity(spec, "resources", "limits", "memory")
        if limit is not None and (smallest is None or limit < smallest[0]):
            smallest = int(limit), n
    name = limit_text = ""
    if smallest is not None:
        spec = fields.items(pod, "spec", "containers")[smallest[1]]
        name, limit_text = fields.text(spec, "name"), fields.text(spec, "resources", "limits", "memory")
        evidence = [*evidence, citing.cite_object(pod, f"spec.containers[{smallest[1]}].resources.limits.memory")]
    return build_workload_finding(
        Cause.MEMORY_LIMIT_TOO_LOW,
        workload,
        [pod],
        name,
        confidence=estimate(Basis.REPORTED, "memory limit", "sandbox event"),
        summary=f"pod {fields.name(pod)} is OOM-killed at its memory limit before its first process starts"
        + (f" (limit {limit_text})" if limit_text else ""),
        evidence=evidence,
        facts={"memoryLimit": limit_text},
    )
