"""AbortRollout: return an Argo Rollout to its stable revision, like ``kubectl argo rollouts abort``."""

from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.ownership import ROLLOUT_HASH
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.pod_history import has_crashed_recently
from incident_commander._fixes.actions.action import Action, StepRequest
from incident_commander._fixes.actions.fields import pointer
from incident_commander._fixes.actions.steps import build_patch_step, check, require_related
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, Risk, Step, Undo
from incident_commander.errors import Refusal


class AbortRollout(Action):
    """No parameters. Only if every stable pod is ready and no canary pod is healthy. Cannot be undone.

    Only the status is written, so there is no drift from git. The Rollout stays Degraded until its template changes.
    """

    name = ActionName.ABORT_ROLLOUT
    kinds = frozenset({"Rollout"})

    def step(self, request: StepRequest) -> Step:
        """Build the step that sets ``status.abort``, for this canary revision only."""
        target = check(request)
        stable, canary = (fields.text(target, "status", key) for key in ("stableRS", "currentPodHash"))
        if not stable or canary in ("", stable):
            raise Refusal("NoCanary", f"{reference(target)} has no update in progress; revert the release instead")
        healthy: dict[str, list[bool]] = {}
        for pod in require_related(request.situation, kinds.POD):
            if not pods.is_terminating(pod) and not pods.is_finished(pod):
                is_healthy = pods.is_ready(pod) and not has_crashed_recently(pod, request.issued_at)
                healthy.setdefault(fields.text(pod, "metadata", "labels", ROLLOUT_HASH), []).append(is_healthy)
        if not all(healthy.get(stable, [False])):
            raise Refusal("StableUnhealthy", f"the stable revision of {reference(target)} is not healthy either")
        if any(healthy.get(canary, [True])):
            raise Refusal("CanaryNotFailing", f"the canary of {reference(target)} has healthy pods, or none yet")
        step = build_patch_step(
            request,
            values={pointer("status", "abort"): True},
            pins=[pointer("status", "currentPodHash"), pointer("status", "stableRS")],
            subresource="status",
            risk=Risk.LOW,
            summary=f"abort canary {canary} of {reference(target)}: stable revision {stable} takes over",
        )
        undo = Undo(possible=False, reason="to release the canary again, run kubectl argo rollouts retry rollout")
        return step.model_copy(update={"undo": undo})
