"""Describe what blocks a fix and which setting to change, for both ``doctor`` and ``rehearse``."""

from dataclasses import dataclass

from incident_commander._core.ports import Object
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.kube.storage import DISPOSABLE_ADVICE
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.ownership import OwnershipKind, find_declared_owner
from incident_commander.api.approval_reason import DATA_ON_VOLUME, MUTABLE_IMAGE
from incident_commander.api.names import ANNOTATION_ROLLBACK
from incident_commander.api.plan import Plan

SOURCES = {
    "ActionDisabled": ("enabled", ""),
    "OptedOut": ("opt-in", ""),
    "NotOptedIn": ("opt-in", ""),
    "OwnObject": ("deny-list", ""),
    "SystemNamespace": ("deny-list", "spec.match.namespaces"),
    "NoPolicy": ("policy", "spec.match"),
    "ObserveMode": ("policy", "spec.mode"),
    "ActionNotAllowed": ("policy", "spec.actions"),
    "PreventionDisabled": ("prevention", "spec.prevention"),
    "DependantRestricted": ("blast-radius", ""),
    "OthersRelyOnIt": ("blast-radius", ""),
    "LocalData": ("blast-radius", ""),
    "RollbackForbidden": ("blast-radius", ""),
    "NoPreviousRevision": ("", ""),
    "OnDeleteStrategy": ("", ""),
    "NotSureEnough": ("confidence", ""),
    "OtherNamespace": ("scope", ""),
    "UndoneByPerson": ("undone", ""),
    "DisruptionBudgetSpent": ("disruption-budget", ""),
    "TargetLocked": ("target-lock", ""),
    "Cooldown": ("cooldown", "spec.limits.cooldownSeconds"),
    "ReleaseGracePeriod": ("release-grace", "spec.releaseGraceSeconds"),
    "StartupGracePeriod": ("release-grace", ""),
    "AttemptsExhausted": ("attempts", "spec.limits.maxAttempts"),
    "TooManyAtOnce": ("concurrency", "spec.limits.maxConcurrent"),
    "HourlyBudgetSpent": ("hourly-budget", "spec.limits.maxPerHour"),
    "BelowHealthyFloor": ("min-healthy", "spec.limits.minHealthyPercent"),
    "FreezeWindow": ("freeze", "spec.freezeWindows"),
    "BreakerTripped": ("circuit-breaker", ""),
    "NamespaceBreakerTripped": ("circuit-breaker", ""),
    "LoopDetected": ("loop", ""),
    "GitOpsProposal": ("gitops", "spec.gitOps"),
    "TakenOver": ("claim", ""),
    "RejectedByPerson": ("approval", ""),
    "ApprovalExpired": ("approval", "spec.approval.expiresAfterSeconds"),
}
"""The guard and policy field behind each reason. Other reasons mean that a Runbook did not fit."""
_ADVICE = {
    "NoIncident": "add an alerting rule, or set the chart value prometheusRule.workloads.enabled=true",
    "NoPolicy": "create a RemediationPolicy whose spec.match selects the workload (docs/policies.md)",
    "ObserveMode": "set spec.mode to Approve or Auto in the RemediationPolicy",
    "ActionNotAllowed": "add the action to spec.actions in the RemediationPolicy",
    "RollbackForbidden": f"set {ANNOTATION_ROLLBACK}: never only on deployments that cannot be rolled back",
    "NoPreviousRevision": "set the workload's spec.revisionHistoryLimit to at least 1",
    "OnDeleteStrategy": "set the workload's spec.updateStrategy.type to RollingUpdate",
    "GitOpsProposal": "for Argo CD or Flux, set the policy's spec.gitOps to PullRequest or Mitigate (docs/gitops.md)",
}
_APPROVAL_BLOCKERS = (
    ("SideEffects", MUTABLE_IMAGE, "MutableImage", "pin a digest, or a version tag with imagePullPolicy: IfNotPresent"),
    ("SideEffects", DATA_ON_VOLUME, "DataOnVolume", "no setting skips this approval"),
    ("ChangedSecret", "", "ChangedSecret", "restart the workload after each change to its Secrets"),
    ("UnknownSecret", "", "UnknownSecret", "let Prometheus retain that metric of kube-state-metrics"),
    ("LocalData", "", "LocalData", DISPOSABLE_ADVICE),
    ("TooFewPods", "", "BelowHealthyFloor", "add replicas, or use a rolling update with surge pods"),
)
"""An approval rule's code, the finding if the rule has several, and the blocker's reason and advice."""
_PROOF_ADVICE = {
    "Undeclared": f"if its rollbacks are safe, annotate it or its Namespace with {ANNOTATION_ROLLBACK}=safe",
    "OwnerAsks": f"check the value of {ANNOTATION_ROLLBACK}; anything but safe or never asks",
}
"""By the row of the table of proofs, which is also the blocker's reason."""


@dataclass(frozen=True, slots=True)
class Blocker:
    """A reason against an automatic fix. ``advice`` is empty if the message has the next step."""

    reason: str
    message: str
    advice: str = ""


def describe_blocker(reason: str, message: str) -> Blocker:
    """Describe a refusal of the planner or a guard."""
    _, setting = SOURCES.get(reason, ("", ""))
    default = f"see {setting} in the RemediationPolicy" if setting not in message else ""
    return Blocker(str(reason), message, _ADVICE.get(reason, default))


def describe_owning_operator(target: Object, related: Objects) -> Blocker | None:
    """Describe the operator that would revert a fix, if any. No pull request can change an object that it generates."""
    managed, owner = find_declared_owner(target, related)
    if owner.kind is not OwnershipKind.CONTROLLER:
        return None
    message = f"{reference(managed)} is managed by {owner}, whose controller would revert a patch"
    return Blocker("GitOpsProposal", message, "make the fix in the owning resource; no policy setting automates that")


def describe_approval(plan: Plan) -> Blocker:
    """Describe why a new plan needs approval even in mode Auto."""
    concerns = plan.autonomy.concerns if plan.autonomy else []
    known = (
        (reason, advice)
        for code, finding, reason, advice in _APPROVAL_BLOCKERS
        if any(concern.code == code and finding in concern.message for concern in concerns)
    )
    proof = (plan.autonomy and plan.autonomy.proof) or ""
    is_deciding = plan.lacks_only_declaration or proof == "OwnerAsks"
    reason, advice = next(known, (proof, _PROOF_ADVICE.get(proof, "")) if is_deciding else ("ApprovalRequired", ""))
    return Blocker(reason, f"needs approval: {plan.approval_reason}", advice)
