"""What a RemediationPolicy allows, derived from the built-in Runbooks, the approval rules and the deny list."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from incident_commander._fixes.guards import deny_list
from incident_commander._fixes.planning.approval.table import iter_active_rules
from incident_commander._fixes.planning.policy import allows_safe_fixes
from incident_commander._fixes.planning.prevention import allows_prevention
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.runbook import Runbook

_QUEUE_CAUSES = frozenset({Cause.MESSAGE_QUEUE_BACKLOG, Cause.CONSUMER_STALLED})


class PolicyEffects(NamedTuple):
    """The Runbooks that change something, by how they can run."""

    automatic: list[Runbook]
    with_approval: list[Runbook]
    never: list[Runbook]
    approval_rules: dict[str, str]
    """The description of each rule that makes an automatic Runbook wait for approval, by its code."""
    denied_kinds: list[str]
    safe_fixes: Sequence[str] = ()
    """What ``spec.safeFixes`` changes."""


def derive_effects(policy: RemediationPolicy, runbooks: Iterable[Runbook]) -> PolicyEffects:
    """Return the most that each Runbook can do if no other policy matches."""
    rules = {rule.code: rule.description for rule in iter_active_rules(policy)}
    groups: dict[Mode, list[Runbook]] = {mode: [] for mode in Mode}
    for runbook in sorted(filter(list_changes, runbooks), key=lambda runbook: runbook.metadata.name):
        groups[_find_mode(policy, runbook, list(rules))].append(runbook)
    automatic = groups[Mode.AUTO]
    return PolicyEffects(
        automatic,
        groups[Mode.APPROVE],
        groups[Mode.OBSERVE],
        rules if automatic else {},
        sorted(deny_list.KINDS),
        _describe_safe_fixes(policy),
    )


def _describe_safe_fixes(policy: RemediationPolicy) -> list[str]:
    if not allows_safe_fixes(policy) or policy.spec.mode is Mode.OBSERVE:
        return []
    automatic = [
        "A fix is applied without a page if the harm is serious, the cause fits and the way back is known to be safe, "
        "even if it reverts a user's edit.",
        "If only timing points to the cause, such a fix pages first. It is applied "
        f"{policy.spec.safe_fixes.wait_seconds} s after the page is delivered, unless a user claims or rejects it.",
    ]
    return [
        *(automatic if policy.spec.mode is Mode.AUTO else ["Every fix still needs approval in mode Approve."]),
        "A rollback over a migration can be approved, and an owner can declare a version compatible.",
        "A fix does not wait for Helm's own rollback while no pod serves.",
    ]


def list_changes(runbook: Runbook) -> list[ActionName]:
    """Return the Runbook's actions that change the cluster."""
    return list(dict.fromkeys(step.action for step in runbook.spec.steps if step.action is not ActionName.ESCALATE))


def _find_mode(policy: RemediationPolicy, runbook: Runbook, active_rules: Sequence[str]) -> Mode:
    causes = set(runbook.spec.match.causes)
    is_preventive = causes == {Cause.EXHAUSTION_PREDICTED}
    is_listed = set(list_changes(runbook)) <= set(policy.spec.actions)
    if policy.spec.mode is Mode.OBSERVE or not is_listed or (is_preventive and not allows_prevention(policy)):
        return Mode.OBSERVE
    applies_to_every_plan = {
        "Prevention": is_preventive and policy.spec.prevention is Mode.APPROVE,
        "QueueWorker": bool(causes) and causes <= _QUEUE_CAUSES,
        "InterruptedJob": any(step.parameters.get("evenIfUnsafe") == "true" for step in runbook.spec.steps),
    }
    return Mode.APPROVE if any(map(applies_to_every_plan.get, active_rules)) else policy.spec.mode
