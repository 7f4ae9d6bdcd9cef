"""What the autoscaler of nodes does for a pod that finds none: it adds one, or it says why not."""

from __future__ import annotations

import re
from dataclasses import dataclass
from datetime import timedelta

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.platform_failures import Failure, recognised
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.trim import event_time
from incident_commander.ports import Object

_ADDS = ("TriggeredScaleUp", "Nominated")
"""Events of Cluster Autoscaler, and of Karpenter."""
_ADDS_NONE = ("NotTriggerScaleUp", "FailedScaleUp", "FailedToScaleUpGroup", "FailedScheduling")
_LIMIT = "Raise the maximum of the node group, or lower what its pods request."
_FAILURES = (
    Failure(
        "AddressesUsedUp",
        "no addresses are left for a new one and its pods (IP space exhausted)",
        "Give the cluster more addresses: another range of pods (on GKE for a new node pool), or a larger subnet; fewer"
        " pods per node need smaller ranges.",
    ),
    Failure(
        "MachinesSoldOut",
        "the cloud has no such machine left in that zone: {why}",
        "Allow other machine types and zones for the nodes, or wait until the cloud has some again. It is no matter "
        "of quota.",
    ),
    Failure(
        "MachineRefused",
        "the cloud gives no machine: {why}",
        "Raise the quota at the cloud, or allow other machine types and zones for the nodes.",
    ),
    Failure("GroupAtMaximum", "its group of nodes is at its maximum", _LIMIT),
    Failure(
        "ClusterAtMaximum",
        "the cluster is at the maximum that the autoscaler is given",
        "Raise the autoscaler's limit for the whole cluster, or lower what pods request.",
    ),
    Failure(
        "PoolAtLimit",
        "its NodePool is at its limits",
        "Raise spec.limits of the NodePool, or lower what its pods request.",
    ),
    Failure(
        "GroupInBackoff",
        "the cloud gave no machine when it was last asked",
        "See at the cloud why the last node was not made (quota, capacity, addresses); the autoscaler tries again.",
    ),
    Failure(
        "GroupNotReady",
        "its group of nodes has too many that are not ready",
        "Mend or remove the nodes of the group that are not ready: until then the autoscaler leaves it alone.",
    ),
    Failure(
        "MachineTooSmall",
        "no machine that it may order is large enough for the pod",
        "Lower what the pod requests, or allow larger machines in the requirements of the NodePool.",
    ),
    Failure(
        "NodeUnsuited",
        "a new node would not suit the pod either",
        "Change what the pod asks for (requests, selector, tolerations), or add a group of nodes that suits it.",
    ),
)
"""https://github.com/kubernetes/autoscaler/blob/master/cluster-autoscaler/core/scaleup/orchestrator/skipped_reasons.go,
and the events in https://github.com/kubernetes-sigs/karpenter/blob/main/pkg/controllers/provisioning/scheduling."""


@dataclass(frozen=True, slots=True)
class ScaleUp:
    """``reason`` is empty when a node is on its way."""

    reason: str
    words: str
    remedy: str
    evidence: Citation


def scale_up(case: Case, pod: Object) -> ScaleUp | None:
    """What the autoscaler said last about the pod; None where none spoke."""
    found: ScaleUp | None = None
    for event in sorted(case.events(pod, *_ADDS, *_ADDS_NONE), key=event_time, reverse=True):
        if fields.text(event, "reason") in _ADDS:
            return found or _unmet(case, event) or ScaleUp("", _COMES, "Wait for the new node.", citing.of_event(event))
        told = recognised(fields.text(event, "message"), _FAILURES)
        # That the cloud refused says more than that nobody asks it again yet.
        if told is not None and (found is None or found.reason == "GroupInBackoff"):
            failure, named = told
            words = f"the autoscaler adds no node: {failure.words.format_map(named)}"
            unknown = failure.reason == "NodeUnsuited" and "Insufficient ephemeral-storage" in named.get("why", "")
            found = ScaleUp(failure.reason, words, _FROM_ZERO if unknown else failure.remedy, citing.of_event(event))
    return found


_FROM_ZERO = Remedy(
    explanation="The autoscaler may know no ephemeral-storage of a group with 0 nodes:",
    action="state it in the group's node template (AWS: tag "
    "k8s.io/cluster-autoscaler/node-template/resources/ephemeral-storage), or keep one node. If "
    "its disks are too small, request less.",
)
"""https://github.com/kubernetes/autoscaler/issues/1650 and https://github.com/kubernetes/autoscaler/issues/1869"""
_COMES = "the autoscaler adds a node for it"
_PATIENCE = timedelta(minutes=15)
"""As long Cluster Autoscaler waits for a machine before it takes it for failed (``--max-node-provision-time``)."""
_LAUNCH = re.compile(r"Status Reason: (?P<why>[^\n]{1,300}?)\.? Launching EC2 instance failed")
"""https://docs.aws.amazon.com/autoscaling/ec2/userguide/ec2-auto-scaling-troubleshooting.html"""


def _unmet(case: Case, event: Object) -> ScaleUp | None:
    """A node that was asked for long ago, and has not come; the cloud says why, where somebody asked it."""
    asked = fields.parse_moment(event_time(event))
    if asked is None or case.now - asked < _PATIENCE:
        return None
    words = f"the autoscaler asked for a node {(case.now - asked).total_seconds() // 60:.0f} min ago, and none has come"
    for note in case.evidence.notes:
        for line in note.lines:
            if (told := _LAUNCH.search(line)) is not None:
                remedy = f"Mend what the cloud says of the group of nodes, as in its launch template: {told['why']}"
                return ScaleUp("MachineRefused", f"{words}: {told['why']}", remedy, citing.of_note(note, line))
    remedy = "See at the cloud why the group of nodes makes no machine: its activity history says so."
    return ScaleUp("MachineRefused", words, remedy, citing.of_event(event))
