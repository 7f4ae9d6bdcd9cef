"""The ordered guard chain. Every guard is evaluated and recorded; the first denial is reported."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime

from incident_commander.api.plan import Verb
from incident_commander.api.reasons import Reason
from incident_commander.guards.approval import check_approval
from incident_commander.guards.attempts import attempts_left
from incident_commander.guards.blast_radius import check_blast_radius
from incident_commander.guards.breaker import breaker_closed
from incident_commander.guards.claim import unclaimed
from incident_commander.guards.concurrency import slot_free
from incident_commander.guards.cooldown import cooled_down
from incident_commander.guards.deny_list import not_denied
from incident_commander.guards.disruption_budget import within_disruption_budgets
from incident_commander.guards.enabled import enabled
from incident_commander.guards.freeze import not_frozen
from incident_commander.guards.gitops import not_reverted
from incident_commander.guards.guard import Guard, GuardInput, GuardVerdict, allow
from incident_commander.guards.hourly_budget import within_budget
from incident_commander.guards.loop import no_loop
from incident_commander.guards.min_healthy import enough_healthy
from incident_commander.guards.opt_in import opted_in
from incident_commander.guards.policy_mode import policy_allows
from incident_commander.guards.prevention import check_prevention_enabled
from incident_commander.guards.scope import in_scope
from incident_commander.guards.target_lock import unlocked
from incident_commander.guards.undone_by_person import not_undone

CHAIN: tuple[tuple[str, Guard], ...] = (
    ("enabled", enabled),
    ("opt-in", opted_in),
    ("scope", in_scope),
    ("deny-list", not_denied),
    ("policy", policy_allows),
    ("prevention", check_prevention_enabled),
    ("blast-radius", check_blast_radius),
    ("undone", not_undone),
    ("target-lock", unlocked),
    ("cooldown", cooled_down),
    ("attempts", attempts_left),
    ("concurrency", slot_free),
    ("hourly-budget", within_budget),
    ("min-healthy", enough_healthy),
    ("disruption-budget", within_disruption_budgets),
    ("freeze", not_frozen),
    ("circuit-breaker", breaker_closed),
    ("loop", no_loop),
    ("gitops", not_reverted),
    ("claim", unclaimed),
    ("approval", check_approval),
)
"""The guards by name. Permanent denials come before temporary ones."""


TEMPORARY_REASONS = frozenset(
    {Reason.FREEZE_WINDOW, Reason.COOLDOWN, Reason.TARGET_LOCKED, Reason.TOO_MANY_AT_ONCE, Reason.HOURLY_BUDGET_SPENT}
)
"""Denial reasons that expire with time and do not indicate a problem with the plan."""
BEFORE_APPROVAL: tuple[tuple[str, Guard], ...] = tuple(
    entry for entry in CHAIN if entry[1] not in (check_approval, unclaimed)
)
"""The guards that can be evaluated before the vote: all except approval and claim."""


_UNDO_GUARDS = frozenset({enabled, opted_in, in_scope, not_denied, policy_allows, unlocked})
"""The guards that apply to an undo. The others could be triggered by the change that is being undone."""


def evaluate(given: GuardInput, guards: Sequence[tuple[str, Guard]] = CHAIN) -> list[GuardVerdict]:
    """Evaluate every guard. A step that writes nothing (Escalate) is always allowed."""
    if given.step.verb is Verb.NONE:
        return [GuardVerdict(allowed=True, reason="NothingWritten", guard="nothing-written")]
    skipped = () if not given.undoing else {guard for _, guard in guards} - _UNDO_GUARDS
    return [replace(allow("Undoing") if guard in skipped else guard(given), guard=name) for name, guard in guards]


def first_denial(verdicts: Sequence[GuardVerdict]) -> GuardVerdict | None:
    """Return the first denial, or None if all guards allow the step."""
    return next((v for v in verdicts if not v.allowed), None)


def waiting_until(verdicts: Sequence[GuardVerdict]) -> datetime | None:
    """Return the time to retry, or None unless every denial is temporary."""
    times = [v.retry_at for v in verdicts if not v.allowed]
    known = [t for t in times if t is not None]
    return max(known) if known and len(known) == len(times) else None
