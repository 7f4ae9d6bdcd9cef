"""The guards and policy fields that kept fixes from running, as recorded in Incidents."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence

from incident_commander.api.incident import Incident, Outcome
from incident_rehearsal.campaign.model import Block, Miss

_SOURCES = {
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
    "LocalData": ("blast-radius", "spec.limits.deleteEmptyDirData"),
    "NotSureEnough": ("confidence", ""),
    "OtherNamespace": ("scope", ""),
    "UndoneByPerson": ("undone", ""),
    "DisruptionBudgetSpent": ("disruption-budget", ""),
    "TargetLocked": ("target-lock", ""),
    "Cooldown": ("cooldown", "spec.limits.cooldownSeconds"),
    "ReleaseGracePeriod": ("release-grace", "spec.releaseGraceSeconds"),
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
_POLICY_FIELD = re.compile(r"spec\.(?:limits\.\w+|networkPolicies)")


def list_blocks(incident: Incident) -> Iterator[Block]:
    """Yield what blocked each of an Incident's fixes."""
    status = incident.status
    planned = status.plan.runbook if status.plan and not status.plan.only_asks else ""
    # The alternatives to a fix that worked were not needed.
    is_fixed = status.outcome is Outcome.REMEDIATED and status.execution.attempts
    for rejected in () if is_fixed else status.rejected_plans or ():
        limit = _POLICY_FIELD.search(rejected.message)
        if source := _SOURCES.get(rejected.reason, ("policy", limit[0]) if limit else None):
            yield Block(source[0], rejected.reason, status.policy, source[1], rejected.runbook)
    reasons = [entry.reason for entry in status.timeline]
    reasons += [guard.reason for guard in status.execution.guards if not guard.allowed]
    deferrals = " ".join(entry.message for entry in status.timeline if entry.reason == "HeldUp")
    reasons += [reason for reason, (_, field) in _SOURCES.items() if field and field in deferrals]
    if planned and status.mode == "Observe":
        reasons.append("ObserveMode" if status.policy else "NoPolicy")
    for reason in reasons:
        if source := _SOURCES.get(reason):
            yield Block(source[0], reason, status.policy, source[1], planned)


def explain_miss(incidents: Sequence[Incident], unfixed: Collection[str]) -> Miss:
    """Explain a missed fix by the last Incident about one of the ``unfixed`` services, or else by the last of all."""
    if not incidents:
        return Miss("NoIncident", "no alert opened an Incident")
    own = [i for i in incidents if (ref := i.spec.target_ref) and f"{ref.namespace}/{ref.name}" in unfixed]
    incident = max(own or incidents, key=lambda entry: str(entry.metadata.creation_timestamp))
    status = incident.status
    reasons = {block.reason for block in list_blocks(incident)}
    if not reasons and not status.execution.attempts and (status.plan is None or status.plan.only_asks):
        reasons = {plan.reason for plan in status.rejected_plans or ()}
    ending = next((entry.reason for entry in reversed(status.timeline) if entry.phase), str(status.phase))
    details = (status.plan.approval_reason if status.plan and not status.execution.attempts else "") or status.message
    return Miss(", ".join(sorted(reasons)) or ending, f"diagnosis {status.cause or 'missing'}: {details}")
