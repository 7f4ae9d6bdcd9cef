"""One-time reversal of a manual scaling that shows no sign of being intentional."""

from collections.abc import Sequence
from datetime import datetime

from incident_commander._core.ports import Version
from incident_commander._facts.changes.differences import diff_values
from incident_commander._facts.changes.rescalings import ACCIDENTAL_SCALE_WINDOW, MANUAL_FIELD_MANAGERS
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.kube.storage import has_claims
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import StepRequest
from incident_commander._fixes.actions.authorship import last_writer
from incident_commander._fixes.actions.edits import find_previous_version, reverts_working_edit
from incident_commander._fixes.actions.fields import pointer
from incident_commander._fixes.actions.restore.compute import Restore
from incident_commander._fixes.actions.steps import build_patch_step, require_related
from incident_commander.api import kinds
from incident_commander.api.plan import Risk, Step
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

SCALED = frozenset({"Deployment", "StatefulSet"})
_REPLICAS = pointer("spec", "replicas")


def revert_replicas(request: StepRequest) -> Step:
    """Build the step that restores the previous replica count.

    Refuse workloads with claims or automated scaling, and changes that are annotated, repeated or old.
    """
    situation, target = request.situation, request.situation.target
    if has_claims(target):
        raise Refusal(
            "KeepsData",
            f"{reference(target)} uses PersistentVolumeClaims and may have been scaled for volume maintenance",
        )
    is_harmful = reverts_working_edit(request)
    _require_manual_scaling(situation, allow_manifests=is_harmful)
    before = find_previous_version(situation, desired_pods)
    latest, replicas, current_replicas = (situation.versions or ())[0], desired_pods(before), desired_pods(target)
    if replicas == current_replicas:
        raise Refusal(
            Reason.NO_OP, f"the replicas of {reference(target)} did not change; use RollbackRollout for other changes"
        )
    if not replicas:
        raise Refusal("WouldScaleDown", f"{reference(target)} had no replicas before: reverting would stop it")
    if request.issued_at - latest.at > ACCIDENTAL_SCALE_WINDOW:
        raise Refusal(
            "ChangedLongAgo",
            f"{reference(target)} was scaled more than {ACCIDENTAL_SCALE_WINDOW} ago, too long to revert",
        )
    if other_paths := [
        change.path
        for change in diff_values(before, get_content(latest.kind, target))
        if change.path != "spec.replicas" and not (is_harmful and change.path.startswith("metadata.labels"))
    ]:
        raise Refusal("StoppedOnPurpose", f"the edit that scaled {reference(target)} also changed {other_paths[0]}")
    if replicas > request.bounds.max_replicas:
        raise Refusal(
            "AboveBound",
            f"{reference(target)} had {replicas} replicas, and the policy allows {request.bounds.max_replicas}"
            " (spec.limits.maxReplicas)",
        )
    return build_patch_step(
        request,
        values={_REPLICAS: replicas},
        risk=Risk.MEDIUM,
        summary=f"scale {reference(target)} back from {current_replicas} to {replicas} replicas",
    )


def is_plain_scaling(restore: Restore, versions: Sequence[Version], now: datetime) -> bool:
    """Return True for a first, recent change between two counts of a running workload without claims."""
    target = restore.live or {}
    try:
        before = find_previous_version(Situation(target, versions=versions), desired_pods)
    except Refusal:
        return False
    others = [d for d in diff_values(before, versions[0].content) if not d.path.startswith("metadata.labels")]
    is_recent = now - versions[0].at <= ACCIDENTAL_SCALE_WINDOW
    return len(others) == 1 and is_recent and 0 not in map(desired_pods, (before, target)) and not has_claims(target)


def _require_manual_scaling(situation: Situation, *, allow_manifests: bool) -> None:
    """Raise ``Refusal`` (``StoppedOnPurpose``) if a manifest, owner or autoscaler sets the replicas.

    A standalone HPA is inactive at zero replicas and is then ignored.
    """
    target, scalers = situation.target, require_related(situation, kinds.HORIZONTAL_POD_AUTOSCALER)
    owners = [owner.kind for obj in (target, *scalers) if (owner := find_controller(obj)) is not None]
    owners += [reference(obj) for obj in scalers if desired_pods(target)]
    _, writer = last_writer(target, [_REPLICAS])
    tools = (
        [writer.manager]
        if writer
        and not allow_manifests
        and (writer.manager not in MANUAL_FIELD_MANAGERS or writer.operation == "Apply")
        else []
    )
    if deciders := [*owners, *tools]:
        raise Refusal("StoppedOnPurpose", f"{deciders[0]} decides how many replicas {reference(target)} has")
