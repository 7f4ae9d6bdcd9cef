"""RevertChange: revert an object's last edit, or the changes between two recorded versions."""

from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.restore.last_edit import revert_spec
from incident_commander._fixes.actions.restore.last_scaling import SCALED, revert_replicas
from incident_commander._fixes.actions.restore.span import RETRY, VERSIONS, Span
from incident_commander._fixes.actions.restore.step import build_restore_step, build_retry_step
from incident_commander._fixes.actions.restore.table import EXECUTOR_KINDS
from incident_commander._fixes.actions.steps import check
from incident_commander._fixes.actions.values import build_choice_parser
from incident_commander.api.plan import ActionName, Step


class RevertChange(Action):
    """For a ConfigMap, the parameter ``workload`` names the failing workload that reads it: ``Deployment/web``.

    Reverts the fields of one edit made within the last day: keys of a ConfigMap; the selector and ports of a Service
    that no longer reaches a ready pod; narrowed bounds of an autoscaler; or the image, command, arguments, variables
    and deadline of a CronJob that has not completed since. Also restores the replicas of a workload without claims
    that a user scaled within the last half hour. Previous values come from the change journals, or else from the
    last-applied annotation. Values that look like secrets are refused. Unless the edit is demonstrably invalid, the
    plan needs approval even in mode Auto.

    ``evenIfReady: "true"`` is for harm that only metrics show. It also reverts a ConfigMap or Service whose pods are
    ready, replicas that a manifest set, and the rules and annotations of an Ingress or HTTPRoute.

    In a step with ``actOn: Change``, the planner may add two parameters. ``versions`` names the versions before
    and after any number of changes, including a creation or deletion. ``retry`` only annotates a workload, so that its
    controller tries again to create pods that a quota had refused.
    """

    name = ActionName.REVERT_CHANGE
    takes = Parameters(
        optional=("workload", "evenIfReady", VERSIONS, RETRY),
        parsers={"evenIfReady": build_choice_parser("true", "false"), VERSIONS: Span.parse},
    )
    kinds = EXECUTOR_KINDS

    def step(self, request: StepRequest) -> Step:
        """Build the revert step. Refuse if the object was edited again or another workload relies on the edit."""
        target = check(request)
        if VERSIONS in request.parameters:
            return build_restore_step(request)
        if RETRY in request.parameters:
            return build_retry_step(request)
        return revert_replicas(request) if fields.text(target, "kind") in SCALED else revert_spec(request)
