"""Failing controllers that should provide the nodes, volumes, load balancers or metrics that objects wait for."""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta

from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources import tools
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.remedy import WORKLOAD_SECRET, Remedy
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.known_errors import (
    advise_on_message,
    match_known_error,
    prefilter_known_errors,
)
from incident_agents._diagnosis.topology.controllers import (
    AUTOSCALER,
    BALANCER,
    CLOUD,
    METRICS,
    find_controllers,
    find_startup_taint,
)
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.mounts import iter_env_references, iter_volume_references
from incident_commander._facts.kube.ownership import list_claims
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.heads import get_level
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log, build_target_ref, reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_GRACE_PERIOD, _MAX_NEW_OBJECT_AGE = timedelta(minutes=3), timedelta(days=3)
_MIN_REPEATS = 3
"""How often an error must be logged if no workload is blocked."""
_MAX_MESSAGE_LENGTH = 2000
_PROVISIONERS = ("volume.kubernetes.io/storage-provisioner", "volume.beta.kubernetes.io/storage-provisioner")
_IGNORED_ERRORS = re.compile(
    r"the object has been modified|context canceled|leader election|is forbidden: User", re.IGNORECASE
)
"""Errors that a retry resolves or that the ``permissions`` analyser reports."""


@dataclass(frozen=True, slots=True)
class _Wait:
    """An object waiting for the controller identified by ``key``, and the workloads blocked as a result."""

    key: str
    label: str
    affected: tuple[str, ...]
    blocked: tuple[Workload, ...] = ()
    new: bool = False


def find_failing_controllers(case: Case) -> Iterator[Finding]:
    """Yield a finding for each controller that objects wait for and that is scaled to zero or logs a known error."""
    for key, waits in group_by(_find_waits(case), lambda wait: wait.key).items():
        controllers = find_controllers(case, key)
        if controllers and all(fields.integer(w.object, "spec", "replicas") == 0 for w in controllers):
            yield _build_scaled_to_zero_finding(controllers[0], waits)
            continue
        min_count = 1 if any(wait.blocked for wait in waits) else _MIN_REPEATS
        failures = (
            (w, error) for w in controllers if (error := _find_controller_error(case, w, min_count)) is not None
        )
        if (failure := next(failures, None)) is not None:
            yield _build_finding(case, *failure, waits)


def _find_waits(case: Case) -> Iterator[_Wait]:
    """Yield what may be waiting for a cluster controller, such as nodes, volumes and load balancers."""
    pending = [(w, pod) for w, pod in case.unhealthy_pods if pods.phase(pod) == "Pending"]
    unscheduled = tuple({w.ref: w for w, pod in pending if not fields.text(pod, "spec", "nodeName")}.values())
    for node in case.evidence.list_objects(kinds.NODE):
        if (key := find_startup_taint(node)) and _is_overdue(case, node):
            yield _Wait(
                CLOUD if "cloudprovider" in key else key, f"node {fields.name(node)}", (reference(node),), unscheduled
            )
    if unscheduled:
        yield _Wait(AUTOSCALER, f"a node for {unscheduled[0].short_ref}", (), unscheduled)
    yield from _find_volume_waits(case, pending)
    for service in case.evidence.list_objects(kinds.SERVICE):
        addresses = fields.items(service, "status", "loadBalancer", "ingress")
        if fields.text(service, "spec", "type") == "LoadBalancer" and not addresses and _is_overdue(case, service):
            key = fields.text(service, "spec", "loadBalancerClass") or BALANCER
            new = not _is_overdue(case, service, _MAX_NEW_OBJECT_AGE)
            yield _Wait(key, f"Service {fields.name(service)}", (reference(service),), new=new)
    for ingress in case.evidence.list_objects(kinds.INGRESS)[:1]:
        yield _Wait("external-dns", f"the DNS record of Ingress {fields.name(ingress)}", (reference(ingress),))
    for hpa in case.evidence.list_objects(kinds.HORIZONTAL_POD_AUTOSCALER):
        if fields.condition(hpa, "ScalingActive").get("status") == "False":
            yield _Wait(METRICS, f"HorizontalPodAutoscaler {fields.name(hpa)}", (reference(hpa),))


def _find_volume_waits(case: Case, pending: Sequence[tuple[Workload, Object]]) -> Iterator[_Wait]:
    """Yield a wait for each unbound claim or unattached volume of a pending pod."""
    classes = {
        fields.name(storage_class): fields.text(storage_class, "provisioner")
        for storage_class in case.evidence.list_objects(kinds.STORAGE_CLASS)
    }
    for workload, pod in pending:
        namespace = fields.namespace(pod)
        attached = not case.events(pod, "FailedAttachVolume")
        for name in list_claims(pod):
            claim = case.find(kinds.PERSISTENT_VOLUME_CLAIM, namespace, name)
            if claim is None or (attached and fields.text(claim, "status", "phase") != "Pending"):
                continue
            annotations = fields.strings(claim, "metadata", "annotations")
            provisioner = next((annotations[key] for key in _PROVISIONERS if key in annotations), "")
            if key := provisioner or classes.get(fields.text(claim, "spec", "storageClassName"), ""):
                yield _Wait(key, f"claim {name}", (reference(claim),), (workload,))


def _is_overdue(case: Case, obj: Object, grace_period: timedelta = _GRACE_PERIOD) -> bool:
    created_at = fields.created(obj)
    return created_at is not None and case.now - created_at > grace_period


def _score_confidence(waits: Sequence[_Wait]) -> int:
    if any(wait.blocked for wait in waits):
        return estimate(Basis.REPORTED, "blocked pods")
    return (
        estimate(Basis.OBSERVED, timing=True) if any(wait.new for wait in waits) else estimate(Basis.OBSERVED, gaps=1)
    )


@dataclass(frozen=True, slots=True)
class _ControllerError:
    log: Log
    line: str
    advice: dict[str, str]


def _find_controller_error(case: Case, workload: Workload, min_count: int) -> _ControllerError | None:
    """Return the controller's latest error that has a known remedy and was logged at least ``min_count`` times."""
    for transcript in case.listen_to(workload):
        for entry in reversed(transcript.remarks):
            if (
                entry.count < min_count
                or transcript.recency(entry.last) < RECENCY_RECENT
                or _IGNORED_ERRORS.search(entry.line)
            ):
                continue
            message = extract_message(entry.line, _MAX_MESSAGE_LENGTH)
            match = match_known_error(prefilter_known_errors(message.lower()), message)
            if match is not None and match.error.asked:
                continue
            advice = advise_on_message(message)
            if not advice and get_level(entry.line) < Level.WARN:
                continue
            advice = advice or tools.advise_on_cloud_error(workload.object, message)
            if advice := advice or tools.build_advice_facts("Controller", workload.object, message):
                return _ControllerError(transcript.log, entry.line, advice)
    return None


def _build_finding(case: Case, workload: Workload, error: _ControllerError, waits: Sequence[_Wait]) -> Finding:
    """Build the finding for a controller that logs an error while other objects wait for it."""
    pod = next(pod for pod in workload.active_pods if fields.name(pod) == error.log.pod)
    secrets = _list_secrets(workload)
    remedy = Remedy.of(error.advice["remedy"])
    if secrets and remedy.target == WORKLOAD_SECRET:
        remedy = remedy.with_target(f"Secret/{secrets[0]}").with_text(
            f"{remedy} The controller uses Secret {secrets[0]}."
        )
    rejected = _find_rejected_object(case, waits, error.line)
    finding = build_workload_finding(
        Cause.APPLICATION_ERROR,
        workload,
        [pod],
        error.log.container,
        confidence=_score_confidence(waits),
        summary=Summary(f"{_describe_waits(waits)} for {workload.ref}, which logs", extract_message(error.line)),
        evidence=[citing.cite_log(error.log, error.line)],
        facts={**error.advice, "remedy": remedy},
        affected=_iter_affected_refs(waits),
    )
    return finding if rejected is None else replace(finding, object=build_target_ref(rejected))


def _find_rejected_object(case: Case, waits: Sequence[_Wait], line: str) -> Object | None:
    """Return the waiting claim or Service that the error names. That object is then at fault, not the controller."""
    for kind, namespace, name in (ref.split("/") for wait in waits for ref in wait.affected if ref.count("/") == 2):
        expected = kinds.PERSISTENT_VOLUME_CLAIM if kind == "PersistentVolumeClaim" else kinds.SERVICE
        obj = case.find(expected, namespace, name) if kind == expected.kind else None
        if obj is not None and (fields.text(obj, "spec", "volumeName") or f"{namespace}/{name}") in line:
            return obj
    return None


def _build_scaled_to_zero_finding(workload: Workload, waits: Sequence[_Wait]) -> Finding:
    return build_workload_finding(
        Cause.SCALED_TO_ZERO,
        workload,
        confidence=_score_confidence(waits),
        summary=f"{_describe_waits(waits)} for {workload.ref}, which is scaled to zero",
        evidence=[citing.cite_object(workload.object, "spec.replicas")],
        affected=_iter_affected_refs(waits),
    )


def _describe_waits(waits: Sequence[_Wait]) -> str:
    labels = list(dict.fromkeys(wait.label for wait in waits))
    more = f" and {len(labels) - 2} more" if len(labels) > 2 else ""
    return f"{', '.join(labels[:2])}{more} wait{'s' if len(labels) == 1 else ''}"


def _iter_affected_refs(waits: Iterable[_Wait]) -> Iterator[str]:
    for wait in waits:
        yield from (*wait.affected, *(workload.ref for workload in wait.blocked))


def _list_secrets(workload: Workload) -> list[str]:
    """Return the names of the workload's Secrets: those used in environment variables first, then mounted ones."""
    spec = fields.mapping(workload.object, "spec", "template", "spec")
    uses = [use for container in fields.items(spec, "containers") for use in iter_env_references(container)]
    uses += [use for volume in fields.items(spec, "volumes") for use in iter_volume_references(volume)]
    return list(dict.fromkeys(use.name for use in uses if use.kind is kinds.SECRET))
