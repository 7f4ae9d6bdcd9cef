"""Compare a workload's pods with each other, and with the pods that they replaced."""

import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from incident_agents._diagnosis.attribution.caveats import iter_caveats
from incident_agents._diagnosis.attribution.headroom import explain_missing_headroom
from incident_agents._diagnosis.attribution.outages import Outage
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import MAX_REMARK_CONFIDENCE, Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.failure_rate import measure_log_failures
from incident_agents._diagnosis.topology.stores import detect_datastore
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.storage import has_claims
from incident_commander._facts.logs.errors import get_severity, is_error
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.transcript import RECENCY_CURRENT
from incident_commander._facts.metrics.symptoms.steps import Points, Step, average
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._facts.promql.queries import pod_pattern
from incident_commander.api.causes import Cause

NORMAL, AFFECTED = 0.2, 0.5
"""Positions on a step, where 0 is the baseline and 1 is the new level."""
_WARM_UP_SECONDS = 300
_MIN_TOTAL_FAILURE_RATIO = 0.95
_MAX_SHARE_FACTOR = 1.8
"""How much more than its even share of the requests one pod is assumed to receive."""


@dataclass(frozen=True, slots=True)
class Replicas:
    """One symptom's samples for each pod of a workload, including deleted pods."""

    workload: Workload
    symptom: Symptom
    step: Step
    by_pod: Mapping[str, Points]

    @property
    def are_comparable(self) -> bool:
        """Whether every pod has been scraped since the step. Until then, a failing pod can still look normal."""
        return self.symptom.points[-1][0] - self.step.first_bad_at >= self.symptom.scrape_seconds

    def get_current(self, pod: Object) -> float | None:
        """Return a pod's recent value."""
        since = max(self.step.first_bad_at, self.symptom.points[-1][0] - 2 * self.symptom.window_seconds)
        return average(self.by_pod.get(fields.name(pod), ()), since)

    def is_serving(self, pod: Object) -> bool:
        """Return False only if nearly all of the pod's requests are measured to fail."""
        if not self.symptom.quantity.is_ratio or not (points := self.by_pod.get(fields.name(pod))):
            return True
        latest = points[-1][1]
        return (latest if self.symptom.sign > 0 else 1 - latest) < _MIN_TOTAL_FAILURE_RATIO

    def partition(self) -> tuple[list[Object], list[Object]]:
        """Return the ready pods that are clearly affected, and those that clearly are not."""
        values = [(pod, self.get_current(pod)) for pod in self.workload.ready]
        levels = [(pod, self.step.scale(value)) for pod, value in values if value is not None]
        return [pod for pod, n in levels if n >= AFFECTED], [pod for pod, n in levels if n <= NORMAL]

    def were_affected_without(self, new_pods: Sequence[Object]) -> bool:
        """Return True if every other pod that served during the outage was affected too."""
        new = set(map(fields.name, new_pods))
        last = [points[-1] for name, points in self.by_pod.items() if name not in new and points]
        levels = [self.step.scale(value) for at, value in last if at >= self.step.first_bad_at]
        return bool(levels) and min(levels) > NORMAL

    def began_healthy(self, new_pods: Sequence[Object]) -> bool:
        """Return True if a pod served normally, for longer than a new error counter takes to show."""
        needed = self.symptom.scrape_seconds * (1.5 if self.symptom.quantity.is_ratio else 0.5)
        for points in filter(None, (self.by_pod.get(fields.name(pod)) for pod in new_pods)):
            first_bad_at = next((at for at, value in points if self.step.scale(value) > NORMAL / 4), points[0][0])
            if first_bad_at - points[0][0] > needed:
                return True
        return False


def iter_replicas(outage: Outage, workload: Workload) -> Iterator[Replicas]:
    """Yield each split of the outage's series whose values are the workload's pod names or addresses."""
    by_address = {fields.text(pod, "status", "podIP"): fields.name(pod) for pod in workload.active_pods}
    is_pod_name = re.compile(pod_pattern(workload.kind, workload.name)).fullmatch
    for symptom in outage.on_path:
        for groups in symptom.splits.values() if symptom.quantity.is_service_level else ():
            named = {by_address.get(value.rpartition(":")[0] or value, value): p for value, p in groups.items()}
            if symptom.step and (by_pod := {name: points for name, points in named.items() if is_pod_name(name)}):
                yield Replicas(workload, symptom, symptom.step, by_pod)


def describe_affected_pods(outage: Outage, workload: Workload) -> str | None:
    """State which of the workload's pods are affected, and their node if only its pods are."""
    for replicas in iter_replicas(outage, workload):
        affected, normal = replicas.partition()
        if len(affected) == len(workload.ready) > 1:
            return f"all {len(affected)} pods of {workload.short_ref} are affected"
        if affected and normal:
            nodes, other_nodes = ({fields.text(p, "spec", "nodeName") for p in pods} for pods in (affected, normal))
            location = f", on node {min(nodes)}" if len(nodes) == 1 and not nodes & other_nodes else ""
            names = ", ".join(sorted(map(fields.name, affected))[:3])
            return f"it affects {len(affected)} of {len(workload.ready)} pods ({names}{location})"
    return None


def find_degraded_replica(case: Case, outage: Outage, workload: Workload) -> Finding | None:
    """Return a finding if one pod got worse while all of its identical peers serve normally."""
    for replicas in iter_replicas(outage, workload):
        affected, normal = replicas.partition()
        if (
            replicas.are_comparable
            and len(affected) == 1
            and 0 < len(normal) == len(workload.ready) - 1
            and workload.only_newest(affected + normal)
        ):
            return _build_finding(case, outage, replicas, affected[0], normal)
    is_split = any(any(replicas.partition()) for replicas in iter_replicas(outage, workload))
    return None if is_split else _compare_logs(case, outage, workload)


def _compare_logs(case: Case, outage: Outage, workload: Workload) -> Finding | None:
    """Return a finding if some requests fail, and one stateless pod keeps logging errors that its peers do not log."""
    is_stateless = workload.kind == "Deployment" and not has_claims(workload.object) and not detect_datastore(workload)
    symptom = outage.symptom
    level = symptom.level.value if symptom.level else outage.step.after
    failed = level if symptom.sign > 0 else 1 - level
    if not (is_stateless and symptom.quantity.is_ratio and workload.only_newest(list(workload.ready))):
        return None
    read = [pod for pod in workload.ready if any(case.logs(pod))]
    failing = [(pod, found) for pod in read if (found := measure_log_failures(case, map(case.listen, case.logs(pod))))]
    if len(failing) != 1 or len(read) < 2 or failed > _MAX_SHARE_FACTOR / len(workload.ready):
        return None
    ((pod, failures),) = failing
    peers = (case.listen(log) for peer in read if peer is not pod for log in case.logs(peer) if not log.previous)
    errors = sum(
        g.count for log in peers for g in log.remarks if is_error(g.line) and log.recency(g.last) >= RECENCY_CURRENT
    )
    if errors > len(read):
        return None
    command = shlex.join(("kubectl", "delete", "pod", fields.name(pod), "-n", workload.namespace))
    error = extract_message(max((c.value for c in failures.citations), key=get_severity), 160)
    cause = f"of the {len(read)} pods whose logs were read, only {fields.name(pod)} logs errors: {error}"
    finding = build_workload_finding(
        Cause.REPLICA_DEGRADED,
        workload,
        [pod],
        confidence=estimate(Basis.INTERPRETED, "peers", alternatives=1),
        summary=f"{outage.describe()}; {cause}",
        evidence=[outage.cite(), *failures.citations],
        facts={
            "remedy": Remedy("Replace the pod", command=command),
            "unproven": "only its log shows that this pod fails unlike its peers",
        },
        affected=[outage.workload],
    )
    return replace(finding, explanation=cause)


def _build_finding(case: Case, outage: Outage, replicas: Replicas, pod: Object, peers: Sequence[Object]) -> Finding:
    workload, name = replicas.workload, fields.name(pod)
    value, usual = (replicas.symptom.format_value(replicas.get_current(p) or 0) for p in (pod, peers[0]))
    caveat, created = next(iter_caveats(replicas.symptom, replicas.step), ""), fields.created(pod)
    is_new = created is not None and replicas.symptom.points[-1][0] - created.timestamp() < _WARM_UP_SECONDS
    if is_new and replicas.symptom.quantity is not Quantity.ERROR_RATIO and not replicas.began_healthy([pod]):
        caveat = "it is new and may still be warming up"
    # Members with their own data or role, such as a primary, differ by design.
    is_replaceable = workload.kind == "Deployment" and not has_claims(workload.object) and not caveat
    verb, advice = (
        (("delete", "pod"), "Replace the pod") if is_replaceable else (("logs",), "Check the pod's role and log")
    )
    command = shlex.join(("kubectl", *verb, name, "-n", workload.namespace))
    cause = f"only pod {name} is affected, at {value} against {usual} for its peers" + (caveat and f", but {caveat}")
    overload = explain_missing_headroom(case, peers) if is_replaceable and replicas.is_serving(pod) else ""
    finding = build_workload_finding(
        Cause.REPLICA_DEGRADED,
        workload,
        [pod],
        confidence=estimate(Basis.OBSERVED, "baseline", "peers") if is_replaceable else MAX_REMARK_CONFIDENCE,
        summary=f"{outage.describe()}; {cause}",
        evidence=[outage.cite()],
        facts={"remedy": Remedy(advice, command=command), **({"unproven": overload} if overload else {})},
        affected=[outage.workload],
    )
    return replace(finding, explanation=cause)
