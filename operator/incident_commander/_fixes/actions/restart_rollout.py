"""RestartRollout: replace a workload's pods, like ``kubectl rollout restart``."""

from incident_commander._facts.kube import fields
from incident_commander._facts.kube.rollouts import desired_pods, ready_pods
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions import rollouts
from incident_commander._fixes.actions.action import Action, StepRequest
from incident_commander._fixes.actions.fields import pointer
from incident_commander._fixes.actions.steps import build_patch_step, check
from incident_commander.api.meta import format_time
from incident_commander.api.names import ANNOTATION_RESTARTED_AT
from incident_commander.api.plan import ActionName, Step
from incident_commander.errors import Refusal


class RestartRollout(Action):
    """No parameters. The undo replaces the pods again, so it is automatic only while the restart is incomplete.

    An Argo Rollout is restarted through ``spec.restartAt``, because a template change would start a canary.
    """

    name = ActionName.RESTART_ROLLOUT
    kinds = rollouts.KINDS | {"Rollout"}

    def step(self, request: StepRequest) -> Step:
        """Build the restart step. Refuse paused rollouts and OnDelete workloads."""
        target = check(request)
        rollouts.require_rolling(target)
        path = pointer("spec", "template", "metadata", "annotations", ANNOTATION_RESTARTED_AT)
        if target["kind"] == "Rollout":
            if fields.mapping(target, "spec", "workloadRef"):
                raise Refusal("KindNotSupported", f"{reference(target)} uses workloadRef; restart it manually")
            if ready_pods(target) < desired_pods(target):
                raise Refusal("RestartWouldStall", f"{reference(target)} restarts pods only while the others are ready")
            path = pointer("spec", "restartAt")
        return build_patch_step(
            request,
            values={path: format_time(request.issued_at)},
            risk=rollouts.assess_rollout_risk(target),
            summary=f"restart {reference(target)}: its pods are replaced one after the other",
        )
