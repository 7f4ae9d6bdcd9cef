"""DaemonSets that have no pod on a node because of an untolerated taint, which Kubernetes does not report."""

from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, placement
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="scheduling",
    causes={Cause.UNSCHEDULABLE_TAINT},
    needs=Needs(kinds=(kinds.NODE,)),
)

_SYSTEM_TAINT_PREFIXES = ("node.kubernetes.io/", "node-role.kubernetes.io/")
"""Taints that DaemonSet pods tolerate automatically or that mark control plane nodes."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each DaemonSet that taints exclude from worker nodes, although that is often intended."""
    for workload in case.workloads:
        if workload.kind == "DaemonSet" and workload.health.rollout_complete is not None:
            yield from _check_excluded_nodes(case, workload)


def _check_excluded_nodes(case: Case, workload: Workload) -> Iterator[Finding]:
    """Yield a finding if a taint keeps a DaemonSet off otherwise eligible nodes."""
    template = fields.mapping(workload.object, "spec", "template")
    covered = {fields.text(p, "spec", "nodeName") for p in workload.pods}
    eligible = placement.find_eligible_nodes(template, case.evidence.list_objects(kinds.NODE))
    excluded = [
        (n, taint) for n in eligible if fields.name(n) not in covered and (taint := _find_blocking_taint(template, n))
    ]
    if not excluded:
        return
    node, taint = excluded[0]
    is_target = workload.ref in case.target_refs or any(reference(n) in case.target_refs for n, _ in excluded)
    all_excluded = (
        len(excluded) == len(eligible) and fields.integer(workload.object, "status", "desiredNumberScheduled") == 0
    )
    names = ", ".join(fields.name(n) for n, _ in excluded[:4])
    yield build_workload_finding(
        Cause.UNSCHEDULABLE_TAINT,
        workload,
        confidence=estimate(Basis.OBSERVED, gaps=1 if all_excluded else 2, impact=all_excluded or is_target),
        summary=f"{workload.ref} has no pod on {names}: it does not tolerate the taint {taint}",
        evidence=[
            citing.cite_object(node, "spec.taints"),
            citing.cite_object(workload.object, "status.desiredNumberScheduled"),
        ],
        facts={"taint": taint},
    )


def _find_blocking_taint(template: Object, node: Object) -> str:
    """Return the first untolerated taint key, or "" if there is none or any of them is a system taint."""
    keys = placement.find_untolerated_taints(template, node)
    return keys[0] if keys and not any(key.startswith(_SYSTEM_TAINT_PREFIXES) for key in keys) else ""
