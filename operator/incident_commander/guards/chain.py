"""The chain: every guard, in order. All are asked and recorded; the first denial is the reason."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime

from incident_commander.api.plan import Verb
from incident_commander.api.reasons import Reason
from incident_commander.guards.approval import approved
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
from incident_commander.guards.scope import in_scope
from incident_commander.guards.target_lock import unlocked
from incident_commander.guards.undone_by_person import not_undone

CHAIN: tuple[tuple[str, Guard], ...] = (
    ("enabled", enabled),
    ("opt-in", opted_in),
    ("scope", in_scope),
    ("deny-list", not_denied),
    ("policy", policy_allows),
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
    ("approval", approved),
)
"""Name and guard. What holds for good comes before what passes with time."""


PASSING = frozenset(
    {Reason.FREEZE_WINDOW, Reason.COOLDOWN, Reason.TARGET_LOCKED, Reason.TOO_MANY_AT_ONCE, Reason.HOURLY_BUDGET_SPENT}
)
"""Reasons that time alone takes away: they say nothing against the plan itself."""
BEFORE_APPROVAL: tuple[tuple[str, Guard], ...] = tuple(
    entry for entry in CHAIN if entry[1] not in (approved, unclaimed)
)
"""What can be asked of a plan that nobody has voted on yet: all but what a person says about this one."""


_OF_AN_UNDO = frozenset({enabled, opted_in, in_scope, not_denied, policy_allows, unlocked})
"""The others look at what our own change may have brought about, which must not keep it from being taken back."""


def evaluate(given: GuardInput, guards: Sequence[tuple[str, Guard]] = CHAIN) -> list[GuardVerdict]:
    """Ask every guard. A step that writes nothing (Escalate) is not held up by any."""
    if given.step.verb is Verb.NONE:
        return [GuardVerdict(allowed=True, reason="NothingWritten", guard="nothing-written")]
    passed = () if not given.undoing else {guard for _, guard in guards} - _OF_AN_UNDO
    return [replace(allow("Undoing") if guard in passed else guard(given), guard=name) for name, guard in guards]


def first_denial(verdicts: Sequence[GuardVerdict]) -> GuardVerdict | None:
    """The reason for not acting, or None when all guards allow it."""
    return next((v for v in verdicts if not v.allowed), None)


def waiting_until(verdicts: Sequence[GuardVerdict]) -> datetime | None:
    """When it is worth asking again: None unless every denial passes with time alone."""
    times = [v.retry_at for v in verdicts if not v.allowed]
    known = [t for t in times if t is not None]
    return max(known) if known and len(known) == len(times) else None
