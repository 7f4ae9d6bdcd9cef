"""A pod finds no node. The scheduler says why, node by node; else its filters are tried again."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import timedelta

from incident_agents.diagnosis.analysers.scheduling import filters
from incident_agents.diagnosis.analysers.scheduling.messages import MISSING_CLAIM, TAINT, Reason, parse, reason_of
from incident_agents.diagnosis.analysers.scheduling.placement_remedies import loosened, tolerated, unlabelled
from incident_agents.diagnosis.analysers.scheduling.preemption import preempted
from incident_agents.diagnosis.analysers.scheduling.rejected import refused
from incident_agents.diagnosis.analysers.scheduling.scale_ups import scale_up
from incident_agents.diagnosis.case import Case, grouped
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.topology.controllers import (
    AUTOSCALER,
    CLOUD,
    awaited,
    goes_by_itself,
    opener,
    responsible,
)
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, placement, pods
from incident_commander.evidence.evidence import target_of
from incident_commander.evidence.owners import claims_of, controller
from incident_commander.ports import Object

QUESTION = Question(
    topic="scheduling",
    causes={
        Cause.NODE_CORDONED,
        Cause.NODE_FAULTY,
        Cause.NODE_PRESSURE,
        Cause.UNSCHEDULABLE_AFFINITY,
        Cause.UNSCHEDULABLE_RESOURCES,
        Cause.UNSCHEDULABLE_TAINT,
        Cause.UNSCHEDULABLE_VOLUME,
    },
    needs=Needs(kinds=(kinds.NODE,), events=True),
)

_OF_THE_NODE = "node.kubernetes.io/"
"""Taints that the node controller puts: the node is the matter, not the pod."""
_OF_CLOUDS = "node.cloudprovider.kubernetes.io/"
_PASSING = {
    "node.cloudprovider.kubernetes.io/uninitialized": "Look at the cloud controller manager: it takes that taint off "
    "each new node, and has not done so.",
    "ToBeDeletedByClusterAutoscaler": "Wait, or add nodes: the autoscaler is removing that node.",
    "karpenter.sh/disrupted": "Wait: Karpenter replaces that node.",
    "node.cilium.io/agent-not-ready": "Look at the Cilium pod of that node: it takes the taint off when it works.",
    "ebs.csi.aws.com/agent-not-ready": "Look at the EBS driver's pod of that node: it takes the taint off.",
}
"""Taints that somebody takes off again, by the beginning of their key: to tolerate them is no help."""
_OF_VOLUMES = {
    "max volume count": "Add nodes, or delete volumes that nobody uses: each of these machines has as many as it can "
    "take.",
    "ReadWriteOncePod": Remedy(
        explanation="Its claim serves one pod only:",
        action="end the pod that has it (kubectl describe pvc: Used By), or give each pod a claim of its own.",
    ),
    "node affinity": Remedy(
        explanation="Its volume is in another zone, or on another node:",
        action="add room there (kubectl describe pv says where).",
    ),
}
"""By words of the scheduler, where no more is known."""
_RETOLD, _PASSES = 4, 26
"""How much less sure: the filters were tried again here; and a node passes them, so something is not known."""


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each workload with pods that cannot be scheduled, and for the nodes behind it."""
    for group in grouped((one for one in case.sick if _is_stuck(one[1])), lambda one: one[0].ref).values():
        yield from _findings(case, group[0][0], [pod for _, pod in group])
    yield from refused(case)


def _is_stuck(pod: Object) -> bool:
    """Whether it finds no node, and is not held back on purpose."""
    told = fields.condition(pod, "PodScheduled")
    return pods.phase(pod) == "Pending" and told.get("status") == "False" and told.get("reason") != "SchedulingGated"


def _findings(case: Case, workload: Workload, waiting: list[Object]) -> Iterator[Finding]:
    pod = waiting[0]
    message, evidence = _message(case, pod)
    told = parse(message)
    found, doubt = (told, 0) if told or not _is_silent(message) else _tried(case, pod)
    reasons = _meant(case, pod, _spelled_out(case, pod, found))
    telling = [r for r in reasons if not r.background] or reasons
    telling.sort(
        key=lambda r: (
            not _is_unopened(case, pod, r),
            not (r.cause is Cause.NODE_CORDONED and _has_room(case, pod)),
            -_WEIGHT.get(r.cause, 0) * 1000 - r.nodes,
        )
    )
    changed = {
        c for spec in fields.items(pod, "spec", "containers") for c in workload.changed(fields.text(spec, "name"))
    }
    for place, reason in enumerate(telling[:3]):
        confidence = 90 if len(telling) == 1 else (80 if place == 0 else 50)
        if workload.recent_rollout and changed & set(reason.cause.record.brought_by.split()):
            confidence += 6
        confidence -= doubt
        if reason.cause is Cause.NODE_CORDONED:
            yield from _cordoned(case, workload, waiting, confidence, evidence)
            continue
        note, facts, more = _details(case, pod, reason)
        growth = scale_up(case, pod) if place == 0 else None
        gone = preempted(case, workload) if reason.cause is Cause.UNSCHEDULABLE_RESOURCES else None
        if gone is not None:
            note, more = f"{note}; {gone.words}", [*more, *gone.cited]
            facts = {"remedy": gone.remedy} | facts
        if growth is not None:
            note, more = f"{note}; {growth.words}", [*more, growth.evidence]
            facts = {"remedy": growth.remedy} | {k: v for k, v in facts.items() if v} | {"reason": growth.reason}
        if place == 0 and workload.surges and not changed & set(reason.cause.record.brought_by.split()):
            note = (
                f"{note}; its rollout wants one pod more than the {workload.health.desired} that run, before one goes"
            )
            if reason.cause is Cause.UNSCHEDULABLE_RESOURCES:
                unknown = not case.evidence.of(kinds.NODE)  # then what it says of devices is a guess
                facts = (
                    facts
                    if facts.get("remedy") and not unknown
                    else facts | {"remedy": f"{workload.one_by_one} Or add a node."}
                )
            elif "ReadWriteOncePod" in reason.detail:
                facts["remedy"] = workload.one_by_one
        where = f"on {reason.nodes} node{'s' if reason.nodes > 1 else ''}" if reason.nodes else "on all nodes"
        finding = of_workload(
            reason.cause,
            workload,
            waiting,
            confidence=confidence,
            summary=f"pod {fields.name(pod)} finds no node: {reason.detail} {where}{note}",
            evidence=[*evidence, *more],
            facts={"avoid": reason.cause.record.avoid} | facts,
            depends_on=_points_to(case, pod, reason),
        )
        first = gone.by_default if gone is not None else None
        yield finding if first is None else replace(finding, object=target_of(first))


def _tried(case: Case, pod: Object) -> tuple[list[Reason], int]:
    """By the objects. Where a node would do as far as is known, what is not known is who else takes its room."""
    found = filters.filtered(case, pod)
    if not found.passed and not found.reasons and scale_up(case, pod) is not None:  # no node was read
        return [Reason(Cause.UNSCHEDULABLE_RESOURCES, 0, "Insufficient room")], _RETOLD
    if not found.passed:
        return list(found.reasons), _RETOLD
    nodes = [n for n in case.evidence.of(kinds.NODE) if fields.name(n) in found.passed]
    tightest = filters.tightest(case, pod, nodes)
    room = [Reason(Cause.UNSCHEDULABLE_RESOURCES, len(nodes), f"Insufficient {tightest}")] if tightest else []
    return [*room, *found.reasons], _PASSES


def _spelled_out(case: Case, pod: Object, reasons: list[Reason]) -> list[Reason]:
    """The reasons again, with the taints of the nodes where the scheduler only counts them (newer ones do)."""
    found = []
    for reason in reasons:
        unnamed = reason.cause is Cause.UNSCHEDULABLE_TAINT and not reason.taint
        open_ = [n for n in case.evidence.of(kinds.NODE) if unnamed and not fields.flag(n, "spec", "unschedulable")]
        counted = Counter(taints[0] for n in open_ if (taints := placement.untolerated(pod, n)))
        named = [reason_of(f"node(s) had untolerated taint {{{taint}}}", nodes) for taint, nodes in counted.items()]
        found += [r for r in named if r is not None] or [reason]
    return found


def _meant(case: Case, pod: Object, reasons: list[Reason]) -> list[Reason]:
    """The reasons again, with what is only background marked.

    The scheduler names for each node the first filter that it fails, so most clauses are about nodes that never
    were for this pod. When its own selector, its affinity and its volumes accept some nodes, those were meant: what
    keeps the pod from *them* is the reason. A cordoned or tainted node of the control plane is never meant by an
    ordinary pod.
    """
    nodes = case.evidence.of(kinds.NODE)
    every = _accepted(case, pod)
    owner = controller(pod)
    for_one = owner is not None and owner.kind == kinds.DAEMON_SET.kind  # its pods are for one node each
    accepted = every if for_one else [n for n in every if not _kept_free(n, nodes)]
    narrowed = len(accepted) < len([n for n in nodes if not _kept_free(n, nodes)])
    shut = [n for n in accepted if fields.flag(n, "spec", "unschedulable")]
    found = []
    for reason in reasons:
        of_volume = reason.cause is Cause.UNSCHEDULABLE_VOLUME and "node affinity" in reason.detail
        by_node = any(words in reason.detail.lower() for words in ("node affinity", "nodeaffinity", "selector"))
        of_node = of_volume or (reason.cause is Cause.UNSCHEDULABLE_AFFINITY and by_node)
        open_ = reason.cause is Cause.NODE_CORDONED and bool(nodes) and not shut
        background = reason.background or (bool(accepted) and of_node) or open_
        if reason.cause is Cause.UNSCHEDULABLE_TAINT and narrowed and accepted:
            keys = {key for n in accepted for key in placement.untolerated(pod, n)}
            background = background or reason.taint not in keys
        found.append(replace(reason, background=background))
    return found


def _accepted(case: Case, pod: Object) -> list[Object]:
    """The nodes that the pod would accept, and from which its volumes can be reached."""
    return [n for n in placement.allowed(pod, case.evidence.of(kinds.NODE)) if filters.reachable(case, pod, n)]


def _kept_free(node: Object, nodes: Sequence[Object]) -> bool:
    """A node of the control plane, while there are others."""
    return placement.is_control_plane(node) and not all(placement.is_control_plane(n) for n in nodes)


_WEIGHT = {
    Cause.UNSCHEDULABLE_VOLUME: 4,
    Cause.UNSCHEDULABLE_RESOURCES: 3,
    Cause.UNSCHEDULABLE_AFFINITY: 2,
    Cause.NODE_CORDONED: 1,
    Cause.UNSCHEDULABLE_TAINT: 1,
}
"""Which of several reasons is named first: those that hold for the pod on any node, then by number of nodes."""


def _message(case: Case, pod: Object) -> tuple[str, list[Citation]]:
    conditions = fields.items(pod, "status", "conditions")
    at = next(n for n, c in enumerate(conditions) if c.get("type") == "PodScheduled")
    message = fields.text(conditions[at], "message")
    events = sorted(case.events(pod, "FailedScheduling"), key=lambda event: _is_silent(fields.text(event, "message")))
    if not _is_silent(message) or (message and not events):
        return message, [citing.of_object(pod, f"status.conditions[{at}].message")]
    if events:
        return fields.text(events[0], "message"), [citing.of_event(events[0])]
    return "", [citing.of_object(pod, f"status.conditions[{at}].reason")]


def _is_silent(message: str) -> bool:
    """Whether it has no word of the scheduler. Karpenter gives its own events the same reason, and begins them so.

    https://github.com/kubernetes-sigs/karpenter/blob/main/pkg/controllers/provisioning/scheduling/events.go
    """
    return not message or message.startswith("Failed to schedule pod")


def _helps(reason: Reason) -> str:
    """With a volume, where no more is known than what the scheduler says."""
    return next((helps for words, helps in _OF_VOLUMES.items() if words in reason.detail), "")


_MOST = 0.4
"""Of what the nodes have."""
_CROWD = 10


def _reserved(case: Case, pod: Object, resource: str) -> str:
    """Who has reserved most of it, where that is a crowd of small ones such as previews or runs of a pipeline."""
    total = sum(fields.quantity(n, "status", "allocatable", resource) or 0 for n in case.evidence.of(kinds.NODE))
    placed = [p for p in case.evidence.of(kinds.POD) if fields.text(p, "spec", "nodeName") and not pods.finished(p)]
    for stem, alike in sorted(grouped(placed, _stem).items(), key=lambda one: -len(one[1]))[:1]:
        taken = sum(filters.requested(p, resource) for p in alike)
        if len(alike) >= _CROWD and total and taken >= _MOST * float(total) and stem != _stem(pod):
            names = f"as {fields.name(alike[0])} in namespace {fields.namespace(alike[0])}"
            return f"; {len(alike)} pods ({names}) have reserved {float(taken) / float(total):.0%} of it"
    return ""


def _stem(pod: Object) -> str:
    """The first word of a name, which those of one kind have in common."""
    return fields.name(pod).partition("-")[0]


def _lacking(case: Case, pod: Object, resource: str) -> tuple[str, dict[str, str], list[Citation]]:
    requested, cited = _requested(pod, resource)
    note = f" (requested: {requested})" if requested else ""
    note += _reserved(case, pod, resource)
    facts = {"resource": resource, "requested": requested}
    most = [fields.quantity(n, "status", "allocatable", resource) or 0 for n in case.evidence.of(kinds.NODE)]
    if "/" in resource and most and not any(most):
        note = f"{note}, and no node offers any"
        facts["remedy"] = f"Add a node that has {resource}; if there is one, its device plugin does not report it."
    elif "/" in resource and not most:
        facts["remedy"] = (
            f"See Allocatable in kubectl describe node: where it has no {resource}, its device plugin does not run or "
            "reports none; else all are in use, and it takes more nodes."
        )
    elif resource == "pods" and any(most):
        note = f"{note}: each takes {max(most):.0f} at most"
        facts["remedy"] = (
            "Add nodes, or have each take more pods: larger machines, maxPods of the kubelet, and on AWS more "
            "addresses for each (ENABLE_PREFIX_DELEGATION of the VPC CNI)."
        )
    elif any(most) and filters.requested(pod, resource) > max(most):
        note = f"{note}, more than any node has in all"
        facts["remedy"] = f"Lower the request for {resource}, or add larger nodes: more of the same do not help."
    return note, facts, cited


def _details(case: Case, pod: Object, reason: Reason) -> tuple[str, dict[str, str], list[Citation]]:
    if reason.cause is Cause.UNSCHEDULABLE_RESOURCES:
        resource = reason.detail.lower().removeprefix("insufficient ").strip() if "nsuff" in reason.detail else "pods"
        return _lacking(case, pod, resource)
    if reason.cause is Cause.UNSCHEDULABLE_TAINT:
        found = TAINT.search(reason.detail)
        remedy = _opened(case, reason.taint) or tolerated(pod, reason.taint)
        return "", {"taint": found["taint"] if found is not None else "", "remedy": remedy}, []
    if reason.cause is Cause.UNSCHEDULABLE_AFFINITY:
        constraint, cited = _constraint(pod, reason.detail, case.evidence.of(kinds.NODE))
        key = unlabelled(case, pod) if constraint == "topologySpreadConstraints" else ""
        words = f"; it must spread by the label {key}, which no node has" if key else ""
        return words, {"constraint": constraint, "remedy": loosened(case, pod, constraint)}, cited
    if reason.cause is Cause.UNSCHEDULABLE_VOLUME:
        named = MISSING_CLAIM.search(reason.detail)
        claims = claims_of(pod)
        pending = [c for c in claims if _claim_phase(case, pod, c) not in ("Bound", "")]
        claim = named["claim"] if named is not None else next(iter(pending or claims), "")
        remedy = _helps(reason)
        place = filters.tied_to(case, fields.namespace(pod), claim) if "node affinity" in reason.detail else ""
        what, _, name = place.partition(" ")
        if what == "zone":
            remedy = f"Add a node in {place}, where its volume is, or restore its data into a new one elsewhere."
        elif what and case.find(kinds.NODE, "", name) is not None:
            remedy = f"See what keeps the pod from {place}: its volume is there, and cannot be used elsewhere."
        elif what:
            remedy = (
                f"Bring {place} back, on which its volume is. Only if other replicas hold the same data, delete claim "
                f"{claim} and the pod: they get a new volume."
            )
        facts = {"claim": claim, "remedy": remedy}
        if "node affinity" in reason.detail and _bound_first(case, pod):
            facts["remedy"] = Remedy(
                explanation="Its volume was made before a node was chosen:",
                action="make the StorageClass anew with volumeBindingMode: WaitForFirstConsumer, then "
                f"claim {claim} and the pod. No pod has used that claim yet.",
            )
            facts["avoid"] = "deleting a claim that a pod has used: its data may go with it"
        where = f"claim {claim}{f', whose volume is at {place}' if place else ''}"
        return (f" ({where})" if claim else ""), facts, []
    return "", {}, []


def _opened(case: Case, taint: str) -> str:
    """What helps against a taint that somebody takes off again."""
    remedy = next((said for key, said in _PASSING.items() if taint.startswith(key)), "")
    if taint.startswith(_OF_CLOUDS) and not responsible(case, CLOUD):
        return f"{remedy} No pod here is one: install that of your cloud, unless the cloud itself runs it."
    return remedy


def _bound_first(case: Case, pod: Object) -> bool:
    """Whether the pod, which never had a node, first waited for a claim that is bound without regard to pods.

    https://kubernetes.io/docs/concepts/storage/storage-classes/#volume-binding-mode
    """
    return any(_UNBOUND in fields.text(event, "message") for event in case.events(pod, "FailedScheduling"))


_UNBOUND = "unbound immediate PersistentVolumeClaims"


def _requested(pod: Object, resource: str) -> tuple[str, list[Citation]]:
    asked = [
        (fields.quantity(c, "resources", "requests", resource), n)
        for n, c in enumerate(fields.items(pod, "spec", "containers"))
    ]
    known = [(amount, n) for amount, n in asked if amount is not None]
    if not known:
        return "", []
    _, n = max(known)
    path = f"spec.containers[{n}].resources.requests"
    written = fields.value(pod, "spec", "containers", n, "resources", "requests", resource)
    plain = resource.isalnum()
    return str(written)[:64], [citing.of_object(pod, f"{path}.{resource}" if plain else path)]


def _constraint(pod: Object, detail: str, nodes: Sequence[Object]) -> tuple[str, list[Citation]]:
    """Which field of the pod leaves no node."""
    text = detail.lower()
    if "topology spread" in text:
        return "topologySpreadConstraints", [citing.of_object(pod, "spec.topologySpreadConstraints")]
    if "free ports" in text:
        return "hostPort", []
    if "anti-affinity" in text:
        return "podAntiAffinity", [citing.of_object(pod, "spec.affinity")]
    if "pod affinity" in text:
        return "podAffinity", [citing.of_object(pod, "spec.affinity")]
    selector = bool(fields.mapping(pod, "spec", "nodeSelector"))
    if selector and placement.required_terms(pod) and any(placement.selected(pod, n) for n in nodes):
        selector = False  # some node has the selector's labels: the affinity is what leaves none
    if selector:
        return "nodeSelector", [citing.of_object(pod, "spec.nodeSelector")]
    return "nodeAffinity", [citing.of_object(pod, "spec.affinity")]


def _claim_phase(case: Case, pod: Object, claim: str) -> str:
    found = case.find(kinds.PERSISTENT_VOLUME_CLAIM, fields.namespace(pod), claim)
    return fields.text(found, "status", "phase") if found is not None else "Missing"


def _is_unopened(case: Case, pod: Object, reason: Reason) -> bool:
    """Whether nodes that would do have long waited for their controller: the pod needs no others beside them."""
    waiting = [n for n in case.evidence.of(kinds.NODE) if awaited(n) == reason.taint] or [pod]
    made = [at for obj in waiting if (at := fields.created(obj)) is not None]
    return goes_by_itself(reason.taint) and bool(made) and case.now - min(made) > _OPENED_IN


_OPENED_IN = timedelta(minutes=5)


def _points_to(case: Case, pod: Object, reason: Reason) -> list[str]:
    return [*_of_reason(case, pod, reason), *dict.fromkeys(workload.ref for workload in _bringers(case))]


def _bringers(case: Case) -> Iterator[Workload]:
    """Who would bring room for it, if it worked: who opens new nodes to pods, and who adds nodes."""
    for node in case.evidence.of(kinds.NODE):
        yield from opener(case, node)
    yield from responsible(case, AUTOSCALER)


def _of_reason(case: Case, pod: Object, reason: Reason) -> list[str]:
    if reason.cause is Cause.UNSCHEDULABLE_VOLUME:
        return [f"PersistentVolumeClaim/{fields.namespace(pod)}/{c}" for c in claims_of(pod)]
    if reason.cause is Cause.UNSCHEDULABLE_RESOURCES and "/" in reason.detail:
        return [w.ref for w in responsible(case, reason.detail.split()[-1])]  # who tells the kubelet of its devices
    if reason.cause is Cause.UNSCHEDULABLE_TAINT and f"{{{_OF_THE_NODE}" in reason.detail:
        return [f"Node/{fields.name(n)}" for n in case.evidence.of(kinds.NODE) if _troubled(n, reason.taint)]
    return []


def _troubled(node: Object, taint: str) -> bool:
    """Whether the node controller has a reason for the taint: the node is not ready, or under pressure."""
    keys = [fields.text(t, "key") for t in fields.items(node, "spec", "taints")]
    return taint in keys or fields.condition(node, "Ready").get("status") != "True"


def _has_room(case: Case, pod: Object) -> bool:
    """Whether a cordoned node would do for the pod, as it is now."""
    return any(not any(filters.lacking(case, pod, n)) for n in _closed(case, pod))


def _closed(case: Case, pod: Object) -> list[Object]:
    """Cordoned nodes that are ready and would do but for that; of the control plane only if there are no others."""
    nodes = case.evidence.of(kinds.NODE)
    cordoned = [n for n in _accepted(case, pod) if fields.flag(n, "spec", "unschedulable")]
    cordoned = [n for n in cordoned if not _kept_free(n, nodes)] or cordoned
    return [n for n in cordoned if fields.condition(n, "Ready").get("status") == "True"]


def _cordoned(
    case: Case, workload: Workload, waiting: list[Object], confidence: int, evidence: list[Citation]
) -> Iterator[Finding]:
    """The node to be uncordoned is the object: only a node that is ready, cordoned, and alone in that."""
    ready = _closed(case, waiting[0])
    objects = [target_of(n) for n in ready]
    names, are = ", ".join(o.name for o in objects) or "a node", "are" if len(objects) > 1 else "is"
    found = of_workload(
        Cause.NODE_CORDONED,
        workload,
        waiting,
        confidence=confidence if len(objects) == 1 else confidence - 5,
        summary=f"pod {fields.name(waiting[0])} finds no node: {names} would do, but {are} cordoned",
        evidence=[*evidence, *(citing.of_object(n, "spec.unschedulable") for n in ready[:3])],
        about=[str(o) for o in objects[:1]],
        depends_on=[str(o) for o in objects],
    )
    if objects:
        found = replace(found, object=objects[0], facts={"node": objects[0].name, "dependent": workload.short})
    yield found
