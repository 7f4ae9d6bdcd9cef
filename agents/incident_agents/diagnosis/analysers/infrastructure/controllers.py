"""Nodes, volumes, load balancers or figures are waited for: what keeps the controller that is to bring them?"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta

from incident_agents.diagnosis.analysers.custom import tools
from incident_agents.diagnosis.case import Case, grouped
from incident_agents.diagnosis.finding import Finding, of_workload
from incident_agents.diagnosis.remedy import WORKLOAD_SECRET, Remedy
from incident_agents.diagnosis.symptoms.known_errors import advice_about, first_of, possible_in
from incident_agents.diagnosis.topology.controllers import (
    AUTOSCALER,
    BALANCER,
    CLOUD,
    METRICS,
    awaited,
    responsible,
)
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.evidence import Log, reference, target_of
from incident_commander.evidence.logs import Level
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.logs.heads import level_in
from incident_commander.evidence.logs.transcript import LATELY
from incident_commander.evidence.mounts import of_environment, of_volume
from incident_commander.evidence.owners import claims_of
from incident_commander.ports import Object

_SURE, _NEW, _UNFELT = 93, 86, 70
"""Where pods wait for it, where somebody has just asked for it, and where nobody misses it yet."""
_PATIENCE, _LATELY_MADE = timedelta(minutes=3), timedelta(days=3)
_OFTEN = 3
"""Where nobody misses anything yet."""
_LONGEST = 2000
_PROVISIONERS = ("volume.kubernetes.io/storage-provisioner", "volume.beta.kubernetes.io/storage-provisioner")
_PASSING = re.compile(
    r"the object has been modified|context canceled|leader election|is forbidden: User", re.IGNORECASE
)
"""What the next attempt mends, or what ``permissions`` tells."""


@dataclass(frozen=True, slots=True)
class _Wait:
    """``key``: of who is responsible. ``felt``: the workloads that cannot go on without it."""

    key: str
    what: str
    about: tuple[str, ...]
    felt: tuple[Workload, ...] = ()
    new: bool = False


def awaited_in_vain(case: Case) -> Iterator[Finding]:
    """One finding for each controller that others wait for, and that says why it cannot do its work."""
    for key, waits in grouped(_waits(case), lambda wait: wait.key).items():
        those = responsible(case, key)
        if those and all(fields.integer(w.object, "spec", "replicas") == 0 for w in those):
            yield _switched_off(those[0], waits)
            continue
        often = 1 if any(wait.felt for wait in waits) else _OFTEN
        told = ((w, said) for w in those if (said := _complaint(case, w, often)) is not None)
        if (found := next(told, None)) is not None:
            yield _finding(case, *found, waits)


def _waits(case: Case) -> Iterator[_Wait]:
    stuck = [(w, pod) for w, pod in case.sick if pods.phase(pod) == "Pending"]
    unplaced = tuple({w.ref: w for w, pod in stuck if not fields.text(pod, "spec", "nodeName")}.values())
    for node in case.evidence.of(kinds.NODE):
        if (key := awaited(node)) and _late(case, node):
            yield _Wait(
                CLOUD if "cloudprovider" in key else key, f"node {fields.name(node)}", (reference(node),), unplaced
            )
    if unplaced:
        yield _Wait(AUTOSCALER, f"a node for {unplaced[0].short}", (), unplaced)
    yield from _volumes(case, stuck)
    for service in case.evidence.of(kinds.SERVICE):
        served = fields.items(service, "status", "loadBalancer", "ingress")
        if fields.text(service, "spec", "type") == "LoadBalancer" and not served and _late(case, service):
            key = fields.text(service, "spec", "loadBalancerClass") or BALANCER
            new = not _late(case, service, _LATELY_MADE)
            yield _Wait(key, f"Service {fields.name(service)}", (reference(service),), new=new)
    for ingress in case.evidence.of(kinds.INGRESS)[:1]:
        yield _Wait("external-dns", f"the DNS record of Ingress {fields.name(ingress)}", (reference(ingress),))
    for hpa in case.evidence.of(kinds.HORIZONTAL_POD_AUTOSCALER):
        if fields.condition(hpa, "ScalingActive").get("status") == "False":
            yield _Wait(METRICS, f"HorizontalPodAutoscaler {fields.name(hpa)}", (reference(hpa),))


def _volumes(case: Case, stuck: Sequence[tuple[Workload, Object]]) -> Iterator[_Wait]:
    """Claims without a volume, and volumes that are not attached, of pods that wait for them."""
    classes = {fields.name(one): fields.text(one, "provisioner") for one in case.evidence.of(kinds.STORAGE_CLASS)}
    for workload, pod in stuck:
        place = fields.namespace(pod)
        attached = not case.events(pod, "FailedAttachVolume")
        for name in claims_of(pod):
            claim = case.find(kinds.PERSISTENT_VOLUME_CLAIM, place, name)
            if claim is None or (attached and fields.text(claim, "status", "phase") != "Pending"):
                continue
            noted = fields.strings(claim, "metadata", "annotations")
            made_by = next((noted[key] for key in _PROVISIONERS if key in noted), "")
            if key := made_by or classes.get(fields.text(claim, "spec", "storageClassName"), ""):
                yield _Wait(key, f"claim {name}", (reference(claim),), (workload,))


def _late(case: Case, obj: Object, patience: timedelta = _PATIENCE) -> bool:
    made = fields.created(obj)
    return made is not None and case.now - made > patience


def _confidence(waits: Sequence[_Wait]) -> int:
    if any(wait.felt for wait in waits):
        return _SURE
    return _NEW if any(wait.new for wait in waits) else _UNFELT


@dataclass(frozen=True, slots=True)
class _Complaint:
    log: Log
    line: str
    advice: dict[str, str]


def _complaint(case: Case, workload: Workload, often: int) -> _Complaint | None:
    """The last thing that goes wrong for it, so often at least, and whose remedy is known."""
    for listened in case.listen_to(workload):
        for remark in reversed(listened.remarks):
            if remark.count < often or listened.recency(remark.last) < LATELY or _PASSING.search(remark.line):
                continue
            words = gist(remark.line, _LONGEST)
            told = first_of(possible_in(words.lower()), words)
            if told is not None and told.error.asked:
                continue
            advice = advice_about(words)
            if not advice and level_in(remark.line) < Level.WARN:
                continue
            advice = advice or tools.refused_by_cloud(workload.object, words)
            if advice := advice or tools.advice("Controller", workload.object, words):
                return _Complaint(listened.log, remark.line, advice)
    return None


def _finding(case: Case, workload: Workload, said: _Complaint, waits: Sequence[_Wait]) -> Finding:
    pod = next(pod for pod in workload.living if fields.name(pod) == said.log.pod)
    secrets = _secrets(workload)
    remedy = Remedy.of(said.advice["remedy"])
    if secrets and remedy.target == WORKLOAD_SECRET:
        remedy = remedy.with_target(f"Secret/{secrets[0]}").with_text(
            f"{remedy} The controller uses Secret {secrets[0]}."
        )
    refused = _refused(case, waits, said.line)
    finding = of_workload(
        Cause.APPLICATION_ERROR,
        workload,
        [pod],
        said.log.container,
        confidence=_confidence(waits),
        summary=f"{_named(waits)} for {workload.ref}, which says: {gist(said.line)}",
        evidence=[citing.of_log(said.log, said.line)],
        facts={**said.advice, "remedy": remedy},
        about=_about(waits),
    )
    return finding if refused is None else replace(finding, object=target_of(refused))


def _refused(case: Case, waits: Sequence[_Wait], line: str) -> Object | None:
    """Who waits, where the controller is well, and only cannot do what that one asks: it names him or his volume."""
    for kind, place, name in (ref.split("/") for wait in waits for ref in wait.about if ref.count("/") == 2):
        known = kinds.PERSISTENT_VOLUME_CLAIM if kind == "PersistentVolumeClaim" else kinds.SERVICE
        found = case.find(known, place, name) if kind == known.kind else None
        if found is not None and (fields.text(found, "spec", "volumeName") or f"{place}/{name}") in line:
            return found
    return None


def _switched_off(workload: Workload, waits: Sequence[_Wait]) -> Finding:
    return of_workload(
        Cause.SCALED_TO_ZERO,
        workload,
        confidence=_confidence(waits),
        summary=f"{_named(waits)} for {workload.ref}, which is scaled to zero",
        evidence=[citing.of_object(workload.object, "spec.replicas")],
        about=_about(waits),
    )


def _named(waits: Sequence[_Wait]) -> str:
    what = list(dict.fromkeys(wait.what for wait in waits))
    more = f" and {len(what) - 2} more" if len(what) > 2 else ""
    return f"{', '.join(what[:2])}{more} wait{'s' if len(what) == 1 else ''}"


def _about(waits: Iterable[_Wait]) -> Iterator[str]:
    for wait in waits:
        yield from (*wait.about, *(workload.ref for workload in wait.felt))


def _secrets(workload: Workload) -> list[str]:
    """Those that its containers read as variables, then those that are mounted."""
    spec = fields.mapping(workload.object, "spec", "template", "spec")
    uses = [use for container in fields.items(spec, "containers") for use in of_environment(container)]
    uses += [use for volume in fields.items(spec, "volumes") for use in of_volume(volume)]
    return list(dict.fromkeys(use.name for use in uses if use.kind is kinds.SECRET))
