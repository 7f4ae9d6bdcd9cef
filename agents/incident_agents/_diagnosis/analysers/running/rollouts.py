"""A rollout is stuck: it is paused, past its deadline, or waiting for an old pod or a readiness gate.

Other analysers cover the usual reason for a missed deadline, containers that do not become ready.
"""

import re
from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta

from incident_agents._diagnosis.analysers.running.ordered import check_ordered_rollout
from incident_agents._diagnosis.analysers.running.slow_shutdown import check_slow_shutdown
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources import tools
from incident_agents._diagnosis.custom_resources.relations import get_resources
from incident_agents._diagnosis.finding import Finding, Question, build_workload_finding
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.kube.revisions import is_in_newest_revision
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.redaction.trim import event_time
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.stored_text import defuse_commands

QUESTION = Question(
    topic="stuck rollouts",
    causes={Cause.ROLLOUT_STUCK},
)

_READINESS_GATE_TIMEOUT = timedelta(minutes=5)
"""A load balancer normally registers and health-checks a new pod within this time."""
_ROLLOUT_ALERT_NAME = re.compile(r"roll(?:ed)?_?-?out|generation|update", re.IGNORECASE)
"""Matches the names of alerts about incomplete rollouts."""
_DEFAULT_GATE_ADVICE = "Check the controller that sets the gate, and its health check: path, port and firewall rules."
_PAUSED_FIELD_PATHS = (("spec", "updateStrategy", "paused"), ("spec", "updateStrategy", "rollingUpdate", "paused"))
"""The pause fields of OpenKruise CloneSets, and of its StatefulSets and DaemonSets."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield the reason that each workload's rollout is stuck."""
    for workload in case.workloads:
        findings = list(check_ordered_rollout(case, workload)) if workload.kind == "StatefulSet" else []
        if workload.kind in ("StatefulSet", "DaemonSet") and not findings and _has_rollout_alert(case, workload):
            findings = list(_check_update_strategy(workload))
        if workload.kind == "Deployment":
            findings = [
                *_check_paused(case, workload),
                *(_check_readiness_gates(case, workload) or _check_progress_deadline(case, workload)),
            ]
        yield from (
            findings
            or _check_readiness_gates(case, workload)
            or _check_finalizers(case, workload)
            or check_slow_shutdown(case, workload)
        )


def _has_rollout_alert(case: Case, workload: Workload) -> bool:
    """Return True if an alert reports an incomplete rollout of the workload."""
    return any(
        about is workload and _ROLLOUT_ALERT_NAME.search(alert.name) for alert, about in find_workload_alerts(case)
    )


def _check_update_strategy(workload: Workload) -> Iterator[Finding]:
    """Yield a finding if OnDelete or a partition keeps pods on an older template.

    https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#update-strategies
    """
    obj, count_fields = workload.object, ("updatedReplicas", "replicas")
    if workload.kind == "DaemonSet":
        count_fields = ("updatedNumberScheduled", "desiredNumberScheduled")
    updated, total = (fields.integer(obj, "status", count) or 0 for count in count_fields)
    partition = fields.integer(obj, "spec", "updateStrategy", "rollingUpdate", "partition") or 0
    on_delete = fields.text(obj, "spec", "updateStrategy", "type") == "OnDelete"
    if updated >= total or not (on_delete or partition):
        return
    reason = (
        "its updateStrategy is OnDelete" if on_delete else f"partition {partition} of its updateStrategy excludes them"
    )
    old_pod = next(
        (p for p in workload.active_pods if is_in_newest_revision(p, obj, workload.revisions) is False), None
    )
    command = (
        f"kubectl delete pod {fields.name(old_pod)} -n {workload.namespace}"
        if old_pod is not None
        else "kubectl delete pod"
    )
    yield build_workload_finding(
        Cause.ROLLOUT_STUCK,
        workload,
        [old_pod] if old_pod is not None else [],
        confidence=estimate(Basis.OBSERVED, "update strategy"),
        summary=f"{total - updated} of {total} pods of {workload.ref} still use an older template: {reason}",
        evidence=[citing.cite_object(obj, "spec.updateStrategy"), citing.cite_object(obj, f"status.{count_fields[0]}")],
        facts={
            "reason": "ReplacedByHand",
            "remedy": (
                f"Delete them one at a time, waiting for each replacement to be ready: `{command}`. "
                "Or set RollingUpdate."
            )
            if on_delete
            else f"Set partition to 0 once the updated pods are healthy: `kubectl edit statefulset {workload.name} -n "
            f"{workload.namespace}`",
            "avoid": "restarting the rollout: it would not replace these pods either",
        },
    )


def _check_paused(case: Case, workload: Workload) -> Iterator[Finding]:
    """Yield a finding if a paused Deployment has pods left to update. A pause is usually intentional."""
    obj = workload.object
    replicas = fields.integer(obj, "spec", "replicas")
    updated = fields.integer(obj, "status", "updatedReplicas") or 0
    if fields.flag(obj, "spec", "paused") and replicas is not None and updated < replicas:
        yield build_workload_finding(
            Cause.ROLLOUT_STUCK,
            workload,
            confidence=estimate(Basis.OBSERVED, "alert", impact=_has_rollout_alert(case, workload)),
            summary=f"{workload.ref} is paused: {updated} of {replicas} pods use its newest template",
            evidence=[citing.cite_object(obj, "spec.paused"), citing.cite_object(obj, "status.updatedReplicas")],
            facts={
                "reason": "Paused",
                "remedy": f"If the pause is no longer needed: `kubectl rollout resume deployment {workload.name} -n "
                f"{workload.namespace}`",
            },
        )


def _find_gated_pod(workload: Workload) -> list[tuple[Object, int]]:
    """Return the first pod blocked only by a readiness gate, with the index of its Ready condition, or an empty
    list.
    """
    for pod in workload.active_pods:
        for index, condition in enumerate(fields.items(pod, "status", "conditions")):
            if condition.get("type") == "Ready" and condition.get("reason") == "ReadinessGatesNotReady":
                return [(pod, index)]
    return []


def _check_readiness_gates(case: Case, workload: Workload) -> list[Finding]:
    """Return a finding if a pod's containers are ready but one of its readiness gates is not."""
    findings = []
    for pod, ready_index in _find_gated_pod(workload):
        conditions = fields.items(pod, "status", "conditions")
        indexes = {fields.text(condition, "type"): n for n, condition in enumerate(conditions)}
        gates = [fields.text(gate, "conditionType") for gate in fields.items(pod, "spec", "readinessGates")]
        gate = next(
            (g for g in gates if g not in indexes or fields.text(conditions[indexes[g]], "status") != "True"), ""
        )
        evidence = [citing.cite_object(pod, f"status.conditions[{ready_index}].message")]
        reason = "no controller has set it"
        if gate in indexes:
            parts = [part for part in ("reason", "message") if fields.text(conditions[indexes[gate]], part)]
            reason = ", ".join(fields.text(conditions[indexes[gate]], part) for part in parts) or "no reason is given"
            evidence += [
                citing.cite_object(pod, f"status.conditions[{indexes[gate]}].{part}") for part in parts or ["status"]
            ]
        else:
            evidence.append(citing.cite_object(pod, "spec.readinessGates"))
        state = reason if gate in indexes else "<unset>"  # the lookup key for tools.toml
        if gate not in indexes and (paused := _find_paused_owner(case, pod)) is not None:
            owner, path = paused
            reason += f", and its {fields.text(owner, 'kind')} {fields.name(owner)} is paused"
            state += f" paused={fields.text(owner, 'kind')} {fields.name(owner)}"
            evidence.append(citing.cite_object(owner, path))
        advice = tools.build_advice_facts("ReadinessGate", pod, f"{gate}: {state}")
        # Pasted evidence has no reliable age, so known permanent failures skip the timeout.
        since = fields.moment(pod, "status", "conditions", ready_index, "lastTransitionTime")
        if (
            since is not None
            and case.now - since < _READINESS_GATE_TIMEOUT
            and not (case.evidence.pasted and advice and gate in indexes)
        ):
            continue
        warning = _find_gate_warning(case, gate)
        if warning is not None:
            message = clean_line(fields.text(warning, "message"))
            reason, evidence = f"{reason}; its controller reports: {message}", [citing.cite_event(warning), *evidence]
            remedy = f"Fix the error reported by the gate's controller: {defuse_commands(message)}"[:256]
        else:
            remedy = advice.get("remedy", _DEFAULT_GATE_ADVICE)
        finding = build_workload_finding(
            Cause.ROLLOUT_STUCK,
            workload,
            [pod],
            confidence=estimate(Basis.OBSERVED, warning),
            summary=(
                f"the containers of pod {fields.name(pod)} are ready, but its readiness gate {gate} is not: {reason}"
            ),
            evidence=evidence,
            facts={
                "reason": "ReadinessGatesNotReady",
                "remedy": remedy,
                "avoid": "changing the readiness probe: the application already passes it",
            },
        )
        gate_object = _involved_object_ref(warning) if warning is not None else None
        findings.append(
            replace(finding, object=gate_object, affected=finding.affected | {str(gate_object)})
            if gate_object is not None
            else finding
        )
    return findings


def _find_paused_owner(case: Case, pod: Object) -> tuple[Object, str] | None:
    """Return the pod's owning custom resource and its pause field path, if its updates are paused."""
    owner_ref = find_controller(pod)
    owner = (
        get_resources(case).get(f"{owner_ref.kind}/{fields.namespace(pod)}/{owner_ref.name}")
        if owner_ref is not None
        else None
    )
    return next(
        ((owner, ".".join(path)) for path in _PAUSED_FIELD_PATHS if owner is not None and fields.flag(owner, *path)),
        None,
    )


def _check_finalizers(case: Case, workload: Workload) -> list[Finding]:
    """Return a finding if a finalizer keeps a deleted pod in Terminating."""
    overdue = [pod for pod in workload.pods if pods.is_stuck_terminating(pod, case.now)]
    blocked = [pod for pod in overdue if fields.get_strings(pod, "metadata", "finalizers")]
    if not blocked:
        return []
    pod, name = blocked[0], fields.name(blocked[0])
    finalizer = fields.get_strings(pod, "metadata", "finalizers")[0]
    return [
        build_workload_finding(
            Cause.ROLLOUT_STUCK,
            workload,
            [pod],
            # A StatefulSet cannot create the replacement until the pod's name is free.
            confidence=estimate(Basis.OBSERVED, "ordered replacement")
            if workload.kind == "StatefulSet"
            else estimate(Basis.CIRCUMSTANTIAL),
            summary=f"pod {name} is stuck in Terminating: its finalizer {finalizer} has not been removed",
            evidence=[
                citing.cite_object(pod, "metadata.finalizers"),
                citing.cite_object(pod, "metadata.deletionTimestamp"),
            ],
            facts={
                "reason": "FinalizerLeft",
                "remedy": (
                    f"Check the controller that added {finalizer}: it must finish its cleanup before the pod is "
                    "removed."
                ),
                "avoid": (
                    "force-deleting the pod or removing its finalizer before you know what that controller cleans up"
                ),
            }
            | tools.build_advice_facts("Finalizer", pod, " ".join(fields.get_strings(pod, "metadata", "finalizers"))),
        )
    ]


def _find_gate_warning(case: Case, gate: str) -> Object | None:
    """Return the latest Warning event for the object that the gate is named after, a load balancer controller
    convention.
    """
    name = gate.rpartition("/")[2]
    events = (e for e in case.evidence.list_objects(kinds.EVENT) if fields.text(e, "involvedObject", "name") == name)
    return max((e for e in events if e.get("type") == "Warning" and case.is_fresh(e)), key=event_time, default=None)


def _involved_object_ref(event: Object) -> TargetRef | None:
    involved = fields.mapping(event, "involvedObject")
    type_meta = {key: fields.text(involved, name) for key, name in (("api_version", "apiVersion"), ("kind", "kind"))}
    if not all(type_meta.values()):
        return None
    return TargetRef(
        **type_meta, namespace=fields.text(involved, "namespace") or None, name=fields.text(involved, "name")
    )


def _check_progress_deadline(case: Case, workload: Workload) -> Iterator[Finding]:
    """Yield a finding if the rollout has the condition reason ProgressDeadlineExceeded."""
    conditions = fields.items(workload.object, "status", "conditions")
    for n, condition in enumerate(conditions):
        if condition.get("type") != "Progressing" or condition.get("reason") != "ProgressDeadlineExceeded":
            continue
        unhealthy = case.list_unhealthy_pods(workload)
        failure = next((m for m, c in enumerate(conditions) if c.get("type") == "ReplicaFailure"), None)
        indexes = [index for index in (n, failure) if index is not None]
        evidence = [citing.cite_object(workload.object, f"status.conditions[{index}].message") for index in indexes]
        reason = fields.text(conditions[indexes[-1]], "message") or "its new pods did not become ready in time"
        for pod, index in _find_gated_pod(workload):
            reason = fields.text(pod, "status", "conditions", index, "message")
            evidence.append(citing.cite_object(pod, f"status.conditions[{index}].message"))
        yield build_workload_finding(
            Cause.ROLLOUT_STUCK,
            workload,
            unhealthy,
            # Findings about the unhealthy pods explain the delay better.
            confidence=estimate(Basis.CIRCUMSTANTIAL, gaps=bool(unhealthy)),
            summary=f"the rollout of {workload.ref} exceeded its progress deadline: {reason}",
            evidence=evidence,
            facts={"reason": "ProgressDeadlineExceeded"},
        )
