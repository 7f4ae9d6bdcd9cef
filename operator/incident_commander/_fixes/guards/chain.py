"""The ordered guard chain. Every guard is evaluated and recorded; the first denial is reported."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime

from incident_commander._fixes.guards.approval import check_approval
from incident_commander._fixes.guards.attempts import check_max_attempts
from incident_commander._fixes.guards.blast_radius import check_blast_radius
from incident_commander._fixes.guards.breaker import check_breaker
from incident_commander._fixes.guards.claim import check_claims
from incident_commander._fixes.guards.concurrency import check_concurrency
from incident_commander._fixes.guards.cooldown import check_cooldown
from incident_commander._fixes.guards.deny_list import check_deny_list
from incident_commander._fixes.guards.disruption_budget import check_disruption_budgets
from incident_commander._fixes.guards.enabled import check_action_enabled
from incident_commander._fixes.guards.freeze import check_freeze_windows
from incident_commander._fixes.guards.gitops import check_gitops
from incident_commander._fixes.guards.guard import Guard, GuardInput, GuardVerdict
from incident_commander._fixes.guards.hourly_budget import check_hourly_budget
from incident_commander._fixes.guards.loop import check_loop
from incident_commander._fixes.guards.min_healthy import check_min_healthy
from incident_commander._fixes.guards.opt_in import check_opt_in
from incident_commander._fixes.guards.policy_mode import check_policy
from incident_commander._fixes.guards.prevention import check_prevention_enabled
from incident_commander._fixes.guards.recent_votes import check_recent_votes
from incident_commander._fixes.guards.release_grace import check_release_grace
from incident_commander._fixes.guards.scope import check_scope
from incident_commander._fixes.guards.target_lock import check_target_lock
from incident_commander._fixes.guards.undone_by_person import check_user_undo
from incident_commander.api.plan import Verb
from incident_commander.api.reasons import Reason

CHAIN: tuple[tuple[str, Guard], ...] = (
    ("enabled", check_action_enabled),
    ("opt-in", check_opt_in),
    ("scope", check_scope),
    ("deny-list", check_deny_list),
    ("policy", check_policy),
    ("prevention", check_prevention_enabled),
    ("blast-radius", check_blast_radius),
    ("undone", check_user_undo),
    ("target-lock", check_target_lock),
    ("cooldown", check_cooldown),
    ("release-grace", check_release_grace),
    ("attempts", check_max_attempts),
    ("concurrency", check_concurrency),
    ("hourly-budget", check_hourly_budget),
    ("min-healthy", check_min_healthy),
    ("disruption-budget", check_disruption_budgets),
    ("freeze", check_freeze_windows),
    ("circuit-breaker", check_breaker),
    ("loop", check_loop),
    ("gitops", check_gitops),
    ("claim", check_claims),
    ("approval", check_approval),
    ("recent-votes", check_recent_votes),
)
"""The guards by name. Permanent denials come before temporary ones."""


TEMPORARY_REASONS = frozenset(
    {
        Reason.FREEZE_WINDOW,
        Reason.COOLDOWN,
        Reason.TARGET_LOCKED,
        Reason.TOO_MANY_AT_ONCE,
        Reason.HOURLY_BUDGET_SPENT,
        Reason.RELEASE_GRACE_PERIOD,
        Reason.STARTUP_GRACE_PERIOD,
        Reason.VOTES_OUTDATED,
    }
)
"""Denial reasons that expire with time and do not indicate a problem with the plan."""
BEFORE_APPROVAL: tuple[tuple[str, Guard], ...] = tuple(
    entry for entry in CHAIN if entry[1] not in (check_approval, check_claims, check_recent_votes)
)
"""The guards that can be evaluated before the vote: all except approval, claim and recent-votes."""
_RATE_LIMITS = (check_cooldown, check_max_attempts, check_concurrency, check_hourly_budget, check_loop)
AFTER_UNDO: tuple[tuple[str, Guard], ...] = tuple(
    entry for entry in CHAIN if entry[1] not in (*_RATE_LIMITS, check_user_undo, check_approval, check_recent_votes)
)
"""The guards for removing the failing pods of an undone fix, which is neither a new attempt nor a new decision."""


def evaluate(inputs: GuardInput, guards: Sequence[tuple[str, Guard]] = CHAIN) -> list[GuardVerdict]:
    """Evaluate every guard. A step that writes nothing (Escalate) is always allowed."""
    if inputs.step.verb is Verb.NONE:
        return [GuardVerdict(allowed=True, reason="NothingWritten", guard="nothing-written")]
    return [replace(guard(inputs), guard=name) for name, guard in guards]


def first_denial(verdicts: Sequence[GuardVerdict]) -> GuardVerdict | None:
    """Return the first denial, or None if all guards allow the step."""
    return next((v for v in verdicts if not v.allowed), None)


def waiting_until(verdicts: Sequence[GuardVerdict]) -> datetime | None:
    """Return the time to retry, or None unless every denial is temporary."""
    times = [v.retry_at for v in verdicts if not v.allowed]
    known = [t for t in times if t is not None]
    return max(known) if known and len(known) == len(times) else None
