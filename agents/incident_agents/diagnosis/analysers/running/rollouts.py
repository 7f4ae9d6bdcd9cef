"""A rollout cannot go on by itself: a StatefulSet waits for a pod of an older revision; a Deployment is paused or late.

The usual reason why a Deployment is late, pods that do not get ready, has analysers of its own. Pods that wait for a
readiness gate are ready but for somebody else's word.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta

from incident_agents.diagnosis.analysers.custom import tools
from incident_agents.diagnosis.analysers.custom.ties import resources
from incident_agents.diagnosis.analysers.running.ordered import waiting
from incident_agents.diagnosis.analysers.running.slow_ends import slow_ends
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, Question, of_workload
from incident_agents.diagnosis.symptoms.alerts import alerted
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.lines import clean_line
from incident_commander.evidence.owners import controller
from incident_commander.evidence.revisions import in_newest
from incident_commander.evidence.trim import event_time
from incident_commander.ports import Object

QUESTION = Question(
    topic="rollouts that are stuck",
    causes={Cause.ROLLOUT_STUCK},
)

_OPENS = timedelta(minutes=5)
"""A load balancer registers a new pod, and finds it healthy, in less."""
_OF_UPDATES = re.compile(r"roll(?:ed)?_?-?out|generation|update", re.IGNORECASE)
"""In the names of alerts."""
_ANY_GATE = "Look at the controller that sets the gate, and at what it checks: path, port, firewalls."
_PAUSES = (("spec", "updateStrategy", "paused"), ("spec", "updateStrategy", "rollingUpdate", "paused"))
"""Of OpenKruise's CloneSets, and of its StatefulSets and DaemonSets."""


def analyse(case: Case) -> Iterator[Finding]:
    """At most one finding for each workload."""
    for workload in case.workloads:
        found = list(waiting(case, workload)) if workload.kind == "StatefulSet" else []
        if workload.kind in ("StatefulSet", "DaemonSet") and not found and _missed(case, workload):
            found = list(_by_hand(workload))
        if workload.kind == "Deployment":
            found = [*_paused(case, workload), *(_shut(case, workload) or _late(case, workload))]
        yield from found or _shut(case, workload) or _lingering(case, workload) or slow_ends(case, workload)


def _missed(case: Case, workload: Workload) -> bool:
    """Whether somebody is called because its newest template does not arrive."""
    return any(about is workload and _OF_UPDATES.search(alert.name) for alert, about in alerted(case))


def _by_hand(workload: Workload) -> Iterator[Finding]:
    """Pods that keep an older template, since nobody but people may replace them.

    https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#update-strategies
    """
    obj, of = workload.object, ("updatedReplicas", "replicas")
    if workload.kind == "DaemonSet":
        of = ("updatedNumberScheduled", "desiredNumberScheduled")
    updated, all_ = (fields.integer(obj, "status", count) or 0 for count in of)
    partition = fields.integer(obj, "spec", "updateStrategy", "rollingUpdate", "partition") or 0
    on_delete = fields.text(obj, "spec", "updateStrategy", "type") == "OnDelete"
    if updated >= all_ or not (on_delete or partition):
        return
    why = "its updateStrategy is OnDelete" if on_delete else f"partition {partition} of its updateStrategy keeps them"
    old = next((p for p in workload.living if in_newest(p, obj, workload.revisions) is False), None)
    one = f"kubectl delete pod {fields.name(old)} -n {workload.namespace}" if old is not None else "kubectl delete pod"
    yield of_workload(
        Cause.ROLLOUT_STUCK,
        workload,
        [old] if old is not None else [],
        confidence=84,
        summary=f"{all_ - updated} of {all_} pods of {workload.ref} keep an older template: {why}",
        evidence=[citing.of_object(obj, "spec.updateStrategy"), citing.of_object(obj, f"status.{of[0]}")],
        facts={
            "reason": "ReplacedByHand",
            "remedy": f"Delete them one after another, each when the one before is ready: {one}. Or set RollingUpdate."
            if on_delete
            else f"Set partition to 0 when the pods above it are well: kubectl edit statefulset {workload.name} -n "
            f"{workload.namespace}",
            "avoid": "a restart of the rollout: its pods are kept as well",
        },
    )


def _paused(case: Case, workload: Workload) -> Iterator[Finding]:
    """A template that waits behind a pause: on purpose, as a rule."""
    obj = workload.object
    wanted = fields.integer(obj, "spec", "replicas")
    updated = fields.integer(obj, "status", "updatedReplicas") or 0
    if fields.flag(obj, "spec", "paused") and wanted is not None and updated < wanted:
        yield of_workload(
            Cause.ROLLOUT_STUCK,
            workload,
            confidence=84 if _missed(case, workload) else 44,
            summary=f"{workload.ref} is paused: {updated} of {wanted} pods are of its newest template",
            evidence=[citing.of_object(obj, "spec.paused"), citing.of_object(obj, "status.updatedReplicas")],
            facts={
                "reason": "Paused",
                "remedy": f"If nobody is at work on it: kubectl rollout resume deployment {workload.name} -n "
                f"{workload.namespace}",
            },
        )


def _gated(workload: Workload) -> list[tuple[Object, int]]:
    """A pod whose containers are ready, and that waits for a condition that somebody else has to set; and where."""
    for pod in workload.living:
        for at, condition in enumerate(fields.items(pod, "status", "conditions")):
            if condition.get("type") == "Ready" and condition.get("reason") == "ReadinessGatesNotReady":
                return [(pod, at)]
    return []


def _shut(case: Case, workload: Workload) -> list[Finding]:
    """A readiness gate that nobody opens: the pod's own containers and probes are well."""
    found = []
    for pod, at in _gated(workload):
        conditions = fields.items(pod, "status", "conditions")
        set_ = {fields.text(condition, "type"): n for n, condition in enumerate(conditions)}
        gates = [fields.text(gate, "conditionType") for gate in fields.items(pod, "spec", "readinessGates")]
        gate = next((g for g in gates if g not in set_ or fields.text(conditions[set_[g]], "status") != "True"), "")
        evidence = [citing.of_object(pod, f"status.conditions[{at}].message")]
        why = "nobody has set it"
        if gate in set_:
            told = [part for part in ("reason", "message") if fields.text(conditions[set_[gate]], part)]
            why = ", ".join(fields.text(conditions[set_[gate]], part) for part in told) or "no reason is given"
            evidence += [
                citing.of_object(pod, f"status.conditions[{set_[gate]}].{part}") for part in told or ["status"]
            ]
        else:
            evidence.append(citing.of_object(pod, "spec.readinessGates"))
        state = why if gate in set_ else "<unset>"  # the lookup key for tools.toml
        if gate not in set_ and (paused := _paused_owner(case, pod)) is not None:
            owner, path = paused
            why += f", and its {fields.text(owner, 'kind')} {fields.name(owner)} is paused"
            state += f" paused={fields.text(owner, 'kind')} {fields.name(owner)}"
            evidence.append(citing.of_object(owner, path))
        known = tools.advice("ReadinessGate", pod, f"{gate}: {state}")
        # A paste does not tell how long ago its newest fact was: what does not pass by itself counts at once.
        since = fields.moment(pod, "status", "conditions", at, "lastTransitionTime")
        if since is not None and case.now - since < _OPENS and not (case.evidence.pasted and known and gate in set_):
            continue
        warned = _of_opener(case, gate)
        if warned is not None:
            said = clean_line(fields.text(warned, "message"))
            why, evidence = f"{why}; its controller says: {said}", [citing.of_event(warned), *evidence]
            remedy = f"Mend what the controller of the gate complains of: {said}"[:256]
        else:
            remedy = known.get("remedy", _ANY_GATE)
        one = of_workload(
            Cause.ROLLOUT_STUCK,
            workload,
            [pod],
            confidence=76 if warned is None else 86,
            summary=f"the containers of pod {fields.name(pod)} are ready, but its readiness gate {gate} is not: {why}",
            evidence=evidence,
            facts={
                "reason": "ReadinessGatesNotReady",
                "remedy": remedy,
                "avoid": "another readiness probe: the program passes the one that it has",
            },
        )
        opener = _reference(warned) if warned is not None else None
        found.append(replace(one, object=opener, about=one.about | {str(opener)}) if opener is not None else one)
    return found


def _paused_owner(case: Case, pod: Object) -> tuple[Object, str] | None:
    """The custom resource that controls the pod, if its updates are paused; and where it says so."""
    above = controller(pod)
    owner = resources(case).get(f"{above.kind}/{fields.namespace(pod)}/{above.name}") if above is not None else None
    return next(((owner, ".".join(path)) for path in _PAUSES if owner is not None and fields.flag(owner, *path)), None)


def _lingering(case: Case, workload: Workload) -> list[Finding]:
    """A pod that was deleted and does not go, on a node that works: a finalizer that nobody takes off."""
    late = [pod for pod in workload.pods if pods.lingers(pod, case.now)]
    held = [pod for pod in late if fields.words(pod, "metadata", "finalizers")]
    if not held:
        return []
    pod, name = held[0], fields.name(held[0])
    finalizer = fields.words(pod, "metadata", "finalizers")[0]
    return [
        of_workload(
            Cause.ROLLOUT_STUCK,
            workload,
            [pod],
            # Of a StatefulSet the next pod needs the name of this one.
            confidence=82 if workload.kind == "StatefulSet" else 56,
            summary=f"pod {name} was deleted and does not go: nobody has taken its finalizer {finalizer} off",
            evidence=[
                citing.of_object(pod, "metadata.finalizers"),
                citing.of_object(pod, "metadata.deletionTimestamp"),
            ],
            facts={
                "reason": "FinalizerLeft",
                "remedy": f"Look at the controller that put {finalizer} there: it does its work before the pod goes.",
                "avoid": "deleting the pod by force, or its finalizer, before you know what that controller cleans up",
            }
            | tools.advice("Finalizer", pod, " ".join(fields.words(pod, "metadata", "finalizers"))),
        )
    ]


def _of_opener(case: Case, gate: str) -> Object | None:
    """The newest warning about the object that a gate is named after, as load balancers' controllers name theirs."""
    name = gate.rpartition("/")[2]
    events = (e for e in case.evidence.of(kinds.EVENT) if fields.text(e, "involvedObject", "name") == name)
    return max((e for e in events if e.get("type") == "Warning" and case.is_fresh(e)), key=event_time, default=None)


def _reference(event: Object) -> TargetRef | None:
    about = fields.mapping(event, "involvedObject")
    known = {key: fields.text(about, name) for key, name in (("api_version", "apiVersion"), ("kind", "kind"))}
    if not all(known.values()):
        return None
    return TargetRef(**known, namespace=fields.text(about, "namespace") or None, name=fields.text(about, "name"))


def _late(case: Case, workload: Workload) -> Iterator[Finding]:
    conditions = fields.items(workload.object, "status", "conditions")
    for n, condition in enumerate(conditions):
        if condition.get("type") != "Progressing" or condition.get("reason") != "ProgressDeadlineExceeded":
            continue
        sick = case.sick_of(workload)
        failure = next((m for m, c in enumerate(conditions) if c.get("type") == "ReplicaFailure"), None)
        told = [at for at in (n, failure) if at is not None]
        evidence = [citing.of_object(workload.object, f"status.conditions[{at}].message") for at in told]
        why = fields.text(conditions[told[-1]], "message") or "its new pods did not get ready in time"
        for pod, at in _gated(workload):
            why = fields.text(pod, "status", "conditions", at, "message")
            evidence.append(citing.of_object(pod, f"status.conditions[{at}].message"))
        yield of_workload(
            Cause.ROLLOUT_STUCK,
            workload,
            sick,
            # Pods that are ill say themselves why it is late.
            confidence=46 if sick else 58,
            summary=f"the rollout of {workload.ref} was given up: {why}",
            evidence=evidence,
            facts={"reason": "ProgressDeadlineExceeded"},
        )
