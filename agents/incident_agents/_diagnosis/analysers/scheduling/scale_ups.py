"""The node autoscaler's response to an unschedulable pod: a scale-up, or the reason there is none."""

import re
from dataclasses import dataclass
from datetime import timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.platform_failures import Failure, load_failures, match_failure_mode
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.trim import event_time
from incident_commander._facts.snapshot import citing
from incident_commander.api.statement import Citation
from incident_commander.api.stored_text import defuse_commands

_SCALE_UP_REASONS = ("TriggeredScaleUp", "Nominated")
"""Events of Cluster Autoscaler, and of Karpenter."""
_NO_SCALE_UP_REASONS = ("NotTriggerScaleUp", "FailedScaleUp", "FailedToScaleUpGroup", "FailedScheduling")
_FAILURES = load_failures("scale-up", Failure)
"""https://github.com/kubernetes/autoscaler/blob/master/cluster-autoscaler/core/scaleup/orchestrator/skipped_reasons.go,
and the events in https://github.com/kubernetes-sigs/karpenter/blob/main/pkg/controllers/provisioning/scheduling."""


@dataclass(frozen=True, slots=True)
class ScaleUp:
    """The outcome of a scale-up for a pod. ``reason`` is empty while a node is being added."""

    reason: str
    description: str
    remedy: str
    evidence: Citation


def find_scale_up(case: Case, pod: Object) -> ScaleUp | None:
    """Return the latest scale-up outcome from the pod's autoscaler events, or None if there is none."""
    outcome: ScaleUp | None = None
    for event in sorted(case.events(pod, *_SCALE_UP_REASONS, *_NO_SCALE_UP_REASONS), key=event_time, reverse=True):
        if fields.text(event, "reason") in _SCALE_UP_REASONS:
            return (
                outcome
                or _check_provision_timeout(case, event)
                or ScaleUp("", _IN_PROGRESS_TEXT, "Wait for the new node.", citing.cite_event(event))
            )
        match = match_failure_mode(fields.text(event, "message"), _FAILURES)
        # Prefer the cloud provider's error to the backoff that follows it.
        if match is not None and (outcome is None or outcome.reason == "GroupInBackoff"):
            failure, groups = match
            detail = f"the autoscaler cannot add a node: {failure.description.format_map(groups)}"
            lacks_storage = failure.reason == "NodeUnsuited" and "Insufficient ephemeral-storage" in groups.get(
                "why", ""
            )
            outcome = ScaleUp(
                failure.reason,
                detail,
                _SCALE_FROM_ZERO_REMEDY if lacks_storage else failure.remedy,
                citing.cite_event(event),
            )
    return outcome


_SCALE_FROM_ZERO_REMEDY = Remedy(
    explanation="The autoscaler may not know the ephemeral-storage of a group with 0 nodes.",
    action=(
        "Set it in the node template (AWS: tag "
        "k8s.io/cluster-autoscaler/node-template/resources/ephemeral-storage), or keep one node. If the disks are "
        "too small, request less."
    ),
)
"""https://github.com/kubernetes/autoscaler/issues/1650 and https://github.com/kubernetes/autoscaler/issues/1869"""
_IN_PROGRESS_TEXT = "the autoscaler is adding a node for it"
_PROVISION_TIMEOUT = timedelta(minutes=15)
"""The default of Cluster Autoscaler's ``--max-node-provision-time``."""
_LAUNCH_ERROR = re.compile(r"Status Reason: (?P<why>[^\n]{1,300}?)\.? Launching EC2 instance failed")
"""https://docs.aws.amazon.com/autoscaling/ec2/userguide/ec2-auto-scaling-troubleshooting.html"""


def _check_provision_timeout(case: Case, event: Object) -> ScaleUp | None:
    """Return a failed outcome if the scale-up has timed out, with the EC2 launch error if it is in saved output."""
    requested_at = fields.parse_moment(event_time(event))
    if requested_at is None or case.now - requested_at < _PROVISION_TIMEOUT:
        return None
    detail = (
        f"the autoscaler requested a node {(case.now - requested_at).total_seconds() // 60:.0f} min ago, but none "
        "has joined"
    )
    for note in case.evidence.notes:
        for line in note.lines:
            if (match := _LAUNCH_ERROR.search(line)) is not None:
                error = defuse_commands(match["why"])
                remedy = f"Fix the node group's launch error, for example in its launch template: {error}"
                return ScaleUp("MachineRefused", f"{detail}: {match['why']}", remedy, citing.cite_note(note, line))
    remedy = "Check the node group's activity history at the cloud provider to see why no instance was launched."
    return ScaleUp("MachineRefused", detail, remedy, citing.cite_event(event))
