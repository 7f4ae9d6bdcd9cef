"""ScaleWorkload: set the number of replicas."""

from incident_commander._facts.kube import fields
from incident_commander._facts.kube.rollouts import desired_pods, ready_pods
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.fields import pointer
from incident_commander._fixes.actions.restore.zero_replicas import has_other_backends, require_may_start
from incident_commander._fixes.actions.steps import (
    build_patch_step,
    cap_increase,
    check,
    parse_whole_number,
    require_related,
)
from incident_commander._fixes.actions.values import parse_count, parse_increment
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, Risk, Step
from incident_commander.errors import Refusal


class ScaleWorkload(Action):
    """Parameter ``replicas``, or ``addReplicas`` for an increase. Refused for workloads managed by an autoscaler.

    The result of ``addReplicas`` is capped to the policy's ``maxReplicas``.

    Scaling from or to zero needs an approver who may patch the workload. Only a stateless Deployment, such as a canary,
    is scaled to zero, only by a proposed fix, and only if each of its Services has at least as many other ready pods.
    """

    name = ActionName.SCALE_WORKLOAD
    takes = Parameters(
        needed=("replicas",),
        relative={"replicas": "addReplicas"},
        parsers={"replicas": parse_count, "addReplicas": parse_increment},
    )
    kinds = frozenset({"Deployment", "StatefulSet"})

    def step(self, request: StepRequest) -> Step:
        """Build the scale step. Refuse HPA-managed workloads, and counts outside the policy's limits."""
        target = check(request)
        current = desired_pods(target)
        if "addReplicas" in request.parameters:
            requested = current + parse_whole_number(request, "addReplicas")
            replicas = cap_increase(current, requested, request.bounds.max_replicas)
        else:
            replicas = parse_whole_number(request, "replicas")
        hpas = require_related(request.situation, kinds.HORIZONTAL_POD_AUTOSCALER)
        if hpas:
            raise Refusal(
                "ScaledByHPA",
                f"{reference(target)} is scaled by HorizontalPodAutoscaler {fields.name(hpas[0])}, which would undo"
                " this; use PatchHPA on it",
            )
        if current == 0:
            require_may_start(request.situation)
        floor = -(-current * request.bounds.min_healthy_percent // 100)
        if target["kind"] == "Deployment" and (ready := ready_pods(target)):  # Its unready pods are removed first.
            floor = min(floor, ready)
        if replicas < max(1, floor) and not (replicas == 0 and has_other_backends(request.situation)):
            raise Refusal(
                "BelowHealthyFloor",
                f"{replicas} replicas are fewer than {max(1, floor)}, which {reference(target)} must keep under"
                f" minHealthyPercent ({request.bounds.min_healthy_percent} % of {current});"
                f" scale it to {max(1, floor)} or more",
            )
        if replicas > max(current, request.bounds.max_replicas):
            raise Refusal(
                "AboveBound",
                f"{replicas} replicas of {reference(target)} are more than the policy allows"
                f" ({request.bounds.max_replicas}, spec.limits.maxReplicas)",
            )
        return build_patch_step(
            request,
            values={pointer("spec", "replicas"): replicas},
            risk=Risk.LOW if replicas > current > 0 else Risk.MEDIUM,
            summary=f"scale {reference(target)} from {current} to {replicas} replicas",
        )
