"""Two want to decide how many replicas a workload has: what an autoscaler adds, another takes away again."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.scalings import scalings
from incident_agents.diagnosis.symptoms.suffering import felt
from incident_agents.diagnosis.topology.makers import custom
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields
from incident_commander.evidence.evidence import reference
from incident_commander.ports import Object

_SIZE = re.compile(r"New size: (?P<size>\d+)")
"""https://github.com/kubernetes/kubernetes/blob/master/pkg/controller/podautoscaler/horizontal.go"""
_OFTEN = 2


def contested(case: Case) -> Iterator[Finding]:
    """One finding for each autoscaler whose work somebody undoes, and for each two of one workload."""
    by_target: dict[str, list[Object]] = {}
    for hpa in case.evidence.of(kinds.HORIZONTAL_POD_AUTOSCALER):
        scaled = case.topology.scale_target(hpa)
        if scaled is None:
            continue
        by_target.setdefault(reference(scaled), []).append(hpa)
        if (tug := _tug(case, hpa, scaled)) is not None:
            yield _undone(case, hpa, scaled, tug)
    yield from _beside_vertical(case, by_target)
    for ref, rivals in by_target.items():
        if len(rivals) > 1:
            yield _rivals(ref, rivals)


@dataclass(frozen=True, slots=True)
class _Tug:
    """``wanted`` by the autoscaler, ``least`` by who takes it back; ``events`` of both."""

    wanted: int
    least: int
    events: Sequence[Object]


def _tug(case: Case, hpa: Object, scaled: Object) -> _Tug | None:
    """The same ReplicaSet is scaled up and down again and again, and down not by the autoscaler."""
    own = case.events(hpa, "SuccessfulRescale")
    sizes = {int(m["size"]) for e in own if (m := _SIZE.search(fields.text(e, "message"))) is not None}
    told = scalings(case, scaled)
    ups = [one for one in told if one.up and one.after in sizes]
    downs = [one for one in told if not one.up and one.after not in {0, *sizes}]
    for up in ups:
        back = [one for one in downs if one.replica_set == up.replica_set and one.after < up.after]
        again = (one.event for one in ups if (one.replica_set, one.after) == (up.replica_set, up.after))
        if _times(one.event for one in back) >= _OFTEN and _times(again) >= _OFTEN:
            return _Tug(up.after, back[0].after, [up.event, back[0].event, *own[:1]])
    return None


def _times(events: Iterator[Object] | Sequence[Object]) -> int:
    return sum(fields.integer(event, "count") or 1 for event in events)


def _undone(case: Case, hpa: Object, scaled: Object, tug: _Tug) -> Finding:
    who, remedy, syncs = _author(case, scaled)
    short = f"{fields.text(scaled, 'kind')}/{fields.name(scaled)}"
    return of_object(
        Cause.HPA_CANNOT_SCALE,
        hpa,
        confidence=88,
        summary=f"HPA {fields.name(hpa)} scales {short} to {tug.wanted}, and {who} sets it back to {tug.least} "
        "each time",
        evidence=(
            *map(citing.of_event, tug.events),
            citing.of_object(scaled, "spec.replicas"),
            *([citing.of_object(syncs, "spec.syncPolicy")] if syncs is not None else []),
        ),
        facts={
            "hpa": fields.name(hpa),
            "reason": "ReplicasContested",
            "remedy": Remedy(remedy.format(short=short), target=short),
            "avoid": "more replicas by hand, or a restart: they are taken back as well",
        },
        about=[scaled, syncs],
    )


def _beside_vertical(case: Case, by_target: Mapping[str, Sequence[Object]]) -> Iterator[Finding]:
    """Two autoscalers follow the same figure, one by more pods, one by larger ones, each after the other's work.

    https://github.com/kubernetes/autoscaler/blob/master/vertical-pod-autoscaler/docs/known-limitations.md
    """
    for vertical in case.evidence.of(kinds.VERTICAL_POD_AUTOSCALER):
        mode = fields.text(vertical, "spec", "updatePolicy", "updateMode") or "Auto"
        named = fields.mapping(vertical, "spec", "targetRef")
        ref = "/".join((fields.text(named, "kind"), fields.namespace(vertical), fields.text(named, "name")))
        workload = case.by_ref.get(ref)
        for hpa in by_target.get(ref, ()) if mode not in ("Off", "Initial") and workload is not None else ():
            metrics = fields.items(hpa, "spec", "metrics")
            followed = {fields.text(one, "resource", "name") for one in metrics} & {"cpu", "memory"}
            controlled = fields.items(vertical, "spec", "resourcePolicy", "containerPolicies")
            both = followed & {*(r for one in controlled for r in fields.words(one, "controlledResources"))} or (
                followed if not any("controlledResources" in one for one in controlled) else set()
            )
            if both and workload is not None:
                what, name = " and ".join(sorted(both)), fields.name(vertical)
                yield of_object(
                    Cause.HPA_CANNOT_SCALE,
                    vertical,
                    confidence=74 if felt(case, workload) else 44,
                    summary=f"VerticalPodAutoscaler {name} and HPA {fields.name(hpa)} both follow {what} of {ref}: "
                    "what one "
                    "changes, the other reacts to",
                    evidence=(citing.of_object(vertical, "spec"), citing.of_object(hpa, "spec.metrics")),
                    facts={
                        "hpa": fields.name(hpa),
                        "vpa": name,
                        "reason": "SameMetric",
                        "remedy": Remedy(
                            f"Set updateMode Off in VerticalPodAutoscaler {name}, or have it control "
                            "what the HPA does not follow (controlledResources).",
                            target=f"VerticalPodAutoscaler/{name}",
                        ),
                    },
                    about=[workload, hpa],
                )


_MANIFEST = "Take replicas out of the manifest of {short}: its HPA decides it."


def _author(case: Case, scaled: Object) -> tuple[str, str, Object | None]:
    """Who applies the workload again and again, how that leaves the replicas alone, and the resource that says so.

    https://argo-cd.readthedocs.io/en/stable/user-guide/best_practices/#leaving-room-for-imperativeness
    """
    ref = reference(scaled)
    for obj in custom(case):
        applied = (
            "/".join(filter(None, (fields.text(one, key) for key in ("kind", "namespace", "name"))))
            for one in fields.items(obj, "status", "resources")
        )
        if fields.text(obj, "kind") == "Application" and ref in applied:
            name = fields.name(obj)
            ignored = (
                f"Take replicas out of the manifest of {{short}}, or let Application {name} ignore it: "
                "ignoreDifferences with jsonPointers /spec/replicas, and the sync option RespectIgnoreDifferences=true."
            )
            return f"Argo CD (Application {name})", ignored, obj
    marks = {**fields.strings(scaled, "metadata", "labels"), **fields.strings(scaled, "metadata", "annotations")}
    if any(key.startswith("argocd.argoproj.io/") for key in marks):
        return "Argo CD", f"{_MANIFEST} Or ignore /spec/replicas in ignoreDifferences of its Application.", None
    if any("toolkit.fluxcd.io/" in key for key in marks):
        return "Flux", _MANIFEST, None
    by = next(
        (
            fields.text(entry, "manager")
            for entry in fields.items(scaled, "metadata", "managedFields")
            if "f:replicas" in fields.mapping(entry, "fieldsV1", "f:spec") and not fields.text(entry, "subresource")
        ),
        "",
    )
    return by or "somebody else", _MANIFEST, None


def _rivals(ref: str, rivals: Sequence[Object]) -> Finding:
    """https://kubernetes.io/docs/tasks/run-application/horizontal-pod-autoscale/ knows one for each workload."""
    names = " and ".join(fields.name(hpa) for hpa in rivals[:3])
    made = next((hpa for hpa in rivals if fields.items(hpa, "metadata", "ownerReferences")), None)
    spare = next((hpa for hpa in rivals if hpa is not made), rivals[0])
    return of_object(
        Cause.HPA_CANNOT_SCALE,
        spare,
        confidence=76,
        summary=f"HPAs {names} both scale {ref}, and undo each other's work",
        evidence=[citing.of_object(hpa, "spec.scaleTargetRef") for hpa in rivals[:3]],
        facts={
            "hpa": fields.name(spare),
            "reason": "AmbiguousSelector",
            "remedy": f"Keep one of them, with the metrics of both: kubectl delete hpa {fields.name(spare)} -n "
            f"{fields.namespace(spare)}",
        },
        about=[ref, *rivals],
    )
