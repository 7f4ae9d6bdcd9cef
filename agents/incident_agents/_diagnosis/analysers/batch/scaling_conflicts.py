"""Conflicts between an HPA and another controller over a workload's replica count."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.scalings import list_scalings
from incident_agents._diagnosis.topology.custom_owners import iter_custom_resources
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_SIZE = re.compile(r"New size: (?P<size>\d+)")
"""https://github.com/kubernetes/kubernetes/blob/master/pkg/controller/podautoscaler/horizontal.go"""
_MIN_REPEATS = 2


def find_scaling_conflicts(case: Case) -> Iterator[Finding]:
    """Yield findings for HPAs whose scaling is reverted or that share a target with another autoscaler."""
    by_target: dict[str, list[Object]] = {}
    for hpa in case.evidence.list_objects(kinds.HORIZONTAL_POD_AUTOSCALER):
        scaled = case.topology.scale_target(hpa)
        if scaled is None:
            continue
        by_target.setdefault(reference(scaled), []).append(hpa)
        if (conflict := _detect_conflict(case, hpa, scaled)) is not None:
            yield _build_reverted_finding(case, hpa, scaled, conflict)
    yield from _find_vpa_conflicts(case, by_target)
    for ref, hpas in by_target.items():
        if len(hpas) > 1:
            yield _build_duplicate_hpa_finding(ref, hpas)


@dataclass(frozen=True, slots=True)
class _ScalingConflict:
    """The replica counts set by the HPA and by the conflicting controller, with their events."""

    desired: int
    reverted_to: int
    events: Sequence[Object]


def _detect_conflict(case: Case, hpa: Object, scaled: Object) -> _ScalingConflict | None:
    """Detect a ReplicaSet that the HPA repeatedly scales up and another client scales back down."""
    hpa_events = case.events(hpa, "SuccessfulRescale")
    sizes = {int(m["size"]) for e in hpa_events if (m := _SIZE.search(fields.text(e, "message"))) is not None}
    history = list_scalings(case, scaled)
    ups = [scaling for scaling in history if scaling.is_scale_up and scaling.after in sizes]
    downs = [scaling for scaling in history if not scaling.is_scale_up and scaling.after not in {0, *sizes}]
    for up in ups:
        reverts = [scaling for scaling in downs if scaling.replica_set == up.replica_set and scaling.after < up.after]
        repeats = (
            scaling.event for scaling in ups if (scaling.replica_set, scaling.after) == (up.replica_set, up.after)
        )
        if (
            _count_occurrences(scaling.event for scaling in reverts) >= _MIN_REPEATS
            and _count_occurrences(repeats) >= _MIN_REPEATS
        ):
            return _ScalingConflict(up.after, reverts[0].after, [up.event, reverts[0].event, *hpa_events[:1]])
    return None


def _count_occurrences(events: Iterator[Object] | Sequence[Object]) -> int:
    return sum(fields.integer(event, "count") or 1 for event in events)


def _build_reverted_finding(case: Case, hpa: Object, scaled: Object, conflict: _ScalingConflict) -> Finding:
    """Build the finding for an HPA whose scaling another controller keeps reverting."""
    manager, remedy, application = _identify_replica_manager(case, scaled)
    short = f"{fields.text(scaled, 'kind')}/{fields.name(scaled)}"
    return build_object_finding(
        Cause.HPA_CANNOT_SCALE,
        hpa,
        confidence=estimate(Basis.REPORTED),
        summary=(
            f"HPA {fields.name(hpa)} scales {short} to {conflict.desired}, and {manager} sets it back to "
            f"{conflict.reverted_to} each time"
        ),
        evidence=(
            *map(citing.cite_event, conflict.events),
            citing.cite_object(scaled, "spec.replicas"),
            *([citing.cite_object(application, "spec.syncPolicy")] if application is not None else []),
        ),
        facts={
            "hpa": fields.name(hpa),
            "reason": "ReplicasContested",
            "remedy": Remedy(remedy.format(short=short), target=short),
            "avoid": "scaling manually or restarting: the replica count will be reverted again",
        },
        affected=[scaled, application],
    )


def _find_vpa_conflicts(case: Case, by_target: Mapping[str, Sequence[Object]]) -> Iterator[Finding]:
    """Yield a finding for each VPA that acts on the same resource metric as the workload's HPA.

    https://github.com/kubernetes/autoscaler/blob/master/vertical-pod-autoscaler/docs/known-limitations.md
    """
    for vpa in case.evidence.list_objects(kinds.VERTICAL_POD_AUTOSCALER):
        mode = fields.text(vpa, "spec", "updatePolicy", "updateMode") or "Auto"
        target_ref = fields.mapping(vpa, "spec", "targetRef")
        ref = "/".join((fields.text(target_ref, "kind"), fields.namespace(vpa), fields.text(target_ref, "name")))
        workload = case.by_ref.get(ref)
        for hpa in by_target.get(ref, ()) if mode not in ("Off", "Initial") and workload is not None else ():
            metrics = fields.items(hpa, "spec", "metrics")
            hpa_resources = {fields.text(entry, "resource", "name") for entry in metrics} & {"cpu", "memory"}
            policies = fields.items(vpa, "spec", "resourcePolicy", "containerPolicies")
            shared = hpa_resources & {
                *(r for entry in policies for r in fields.get_strings(entry, "controlledResources"))
            } or (hpa_resources if not any("controlledResources" in entry for entry in policies) else set())
            if shared and workload is not None:
                resource_names, name = " and ".join(sorted(shared)), fields.name(vpa)
                yield build_object_finding(
                    Cause.HPA_CANNOT_SCALE,
                    vpa,
                    confidence=estimate(Basis.OBSERVED),
                    needs_impact=True,
                    summary=(
                        f"VerticalPodAutoscaler {name} and HPA {fields.name(hpa)} both scale {ref} on "
                        f"{resource_names}: each reacts to the other's changes"
                    ),
                    evidence=(citing.cite_object(vpa, "spec"), citing.cite_object(hpa, "spec.metrics")),
                    facts={
                        "hpa": fields.name(hpa),
                        "vpa": name,
                        "reason": "SameMetric",
                        "remedy": Remedy(
                            f"Set updateMode Off in VerticalPodAutoscaler {name}, or limit its controlledResources "
                            "to resources that the HPA does not use.",
                            target=f"VerticalPodAutoscaler/{name}",
                        ),
                    },
                    affected=[workload, hpa],
                )


_REMOVE_REPLICAS_REMEDY = "Remove spec.replicas from the manifest of {short}: its HPA manages that field."


def _identify_replica_manager(case: Case, scaled: Object) -> tuple[str, str, Object | None]:
    """Return the tool that keeps resetting replicas, a remedy template, and the Argo CD Application if any.

    https://argo-cd.readthedocs.io/en/stable/user-guide/best_practices/#leaving-room-for-imperativeness
    """
    ref = reference(scaled)
    for obj in iter_custom_resources(case):
        applied = (
            "/".join(filter(None, (fields.text(resource, key) for key in ("kind", "namespace", "name"))))
            for resource in fields.items(obj, "status", "resources")
        )
        if fields.text(obj, "kind") == "Application" and ref in applied:
            name = fields.name(obj)
            remedy = (
                f"Remove replicas from the manifest of {{short}}, or let Application {name} ignore it: "
                "ignoreDifferences with jsonPointers /spec/replicas, and the sync option RespectIgnoreDifferences=true."
            )
            return f"Argo CD (Application {name})", remedy, obj
    metadata = {**fields.strings(scaled, "metadata", "labels"), **fields.strings(scaled, "metadata", "annotations")}
    if any(key.startswith("argocd.argoproj.io/") for key in metadata):
        return (
            "Argo CD",
            f"{_REMOVE_REPLICAS_REMEDY} Or ignore /spec/replicas in ignoreDifferences of its Application.",
            None,
        )
    if any("toolkit.fluxcd.io/" in key for key in metadata):
        return "Flux", _REMOVE_REPLICAS_REMEDY, None
    manager = next(
        (
            fields.text(entry, "manager")
            for entry in fields.items(scaled, "metadata", "managedFields")
            if "f:replicas" in fields.mapping(entry, "fieldsV1", "f:spec") and not fields.text(entry, "subresource")
        ),
        "",
    )
    return manager or "another client", _REMOVE_REPLICAS_REMEDY, None


def _build_duplicate_hpa_finding(ref: str, hpas: Sequence[Object]) -> Finding:
    """Build the finding for a workload that has more than one HPA.

    https://kubernetes.io/docs/tasks/run-application/horizontal-pod-autoscale/
    """
    names = " and ".join(fields.name(hpa) for hpa in hpas[:3])
    managed = next((hpa for hpa in hpas if fields.items(hpa, "metadata", "ownerReferences")), None)
    redundant = next((hpa for hpa in hpas if hpa is not managed), hpas[0])
    return build_object_finding(
        Cause.HPA_CANNOT_SCALE,
        redundant,
        confidence=estimate(Basis.OBSERVED),
        summary=f"HPAs {names} both scale {ref} and override each other",
        evidence=[citing.cite_object(hpa, "spec.scaleTargetRef") for hpa in hpas[:3]],
        facts={
            "hpa": fields.name(redundant),
            "reason": "AmbiguousSelector",
            "remedy": f"Merge the metrics into one HPA, then run: `kubectl delete hpa {fields.name(redundant)} -n "
            f"{fields.namespace(redundant)}`",
        },
        affected=[ref, *hpas],
    )
