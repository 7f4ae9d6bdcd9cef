"""Trials under a preset: its policy and chart values, and what may happen while a request waits for an answer."""

import random
from collections.abc import Sequence
from dataclasses import replace

from incident_commander.api.disabled_actions import DISABLED_ACTIONS
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode, RemediationPolicySpec
from incident_commander.api.presets import Preset
from incident_rehearsal._campaign.chaos import generate_disruption, generate_disruptions
from incident_rehearsal._campaign.families import FAMILIES, safe_fixes
from incident_rehearsal._campaign.families.family import Family
from incident_rehearsal._campaign.model import Activity, Disruption, SecondEvent, Trial
from incident_rehearsal._campaign.users import LATE_APPROVALS

REQUEST_RATIO = 0.65
"""The fraction of a preset's trials that are drawn here. The others are the seed's usual trial."""
_REVERTIBLE = ("release-with-errors", "crashing-release", "crashing-recreate-release", "harmful-config-edit")
_UNCERTAIN = (
    "harmful-variable",
    "scaled-down",
    "vendor-errors-with-harmless-release",
    "external-outage-soon-after-release",
)
_GROUPS: Sequence[tuple[Sequence[Family], int]] = (
    (safe_fixes.MIGRATIONS, 4),
    ((*safe_fixes.PROTECTIONS, FAMILIES["scaled-to-zero"]), 2),
    (safe_fixes.FAILOVERS, 2),
    ((*safe_fixes.HANGS, FAMILIES["deadlock"], FAMILIES["deadlock-in-shared-service"]), 6),
    ([FAMILIES[name] for name in _REVERTIBLE], 4),
    ([FAMILIES[name] for name in _UNCERTAIN], 2),
)
_ANSWERS = {"": 9, "approve": 1, "late-reject": 1, **dict.fromkeys(LATE_APPROVALS, 2)}
"""The weight of each decision of on-call. An empty name stands for no answer."""
_EVENTS = {
    "": 7,
    "migration-job": 4,
    "recovery": 4,
    **dict.fromkeys(("claim", "snooze", "silence", "emergency-stop", "harmless-edit", "scale-up"), 1),
}
_EVENT_DELAYS_SECONDS = (5, 30, 60, 120, 200, 280)
_INTERRUPTIONS = ("crash", "downtime", "downtime", "leader-handover", "failing-destination", "clock-skew")
_INTERRUPTION_RATIO = 0.4


def apply_preset(trial: Trial, preset: Preset) -> Trial:
    """Replace the trial's policy and chart values with the unmodified preset's, for all namespaces."""
    policy = RemediationPolicySpec(mode=Mode(preset.title())).to_json()
    return replace(
        trial,
        preset=preset,
        mode=Mode(policy.pop("mode")),
        policy=policy,
        disabled_actions=tuple(sorted(map(str, DISABLED_ACTIONS))),
        reverts_objects=preset.can_write,
    )


def draw_family(rng: random.Random) -> Family:
    """Draw a fault that is likely to lead to a request, or whose obvious fix does harm."""
    (group,) = rng.choices([families for families, _ in _GROUPS], [weight for _, weight in _GROUPS])
    return rng.choice(group)


def add_responses(rng: random.Random, trial: Trial, *, operator_faults: bool) -> Trial:
    """Draw on-call's answer, an event during the wait for it, and faults of the operator."""
    (fault,) = trial.faults
    answer, event = (rng.choices(list(weights), list(weights.values()))[0] for weights in (_ANSWERS, _EVENTS))
    delay = rng.choice(_EVENT_DELAYS_SECONDS)
    return replace(
        trial,
        activities=(*trial.activities, Activity(answer, fault.service, 0)) if answer else trial.activities,
        second_events=(SecondEvent(event, fault.service, Phase.AWAITING_APPROVAL.value, delay),) if event else (),
        disruptions=_draw_disruptions(rng, fault.at_seconds) if operator_faults else (),
    )


def _draw_disruptions(rng: random.Random, fault_at_seconds: float) -> tuple[Disruption, ...]:
    """Draw the usual disruptions, or one that begins with the request or during its wait."""
    if rng.random() >= _INTERRUPTION_RATIO:
        return generate_disruptions(rng, fault_at_seconds)
    disruption = generate_disruption(rng, rng.choice(_INTERRUPTIONS), fault_at_seconds)
    if "phase" not in disruption.params:
        return (disruption,)
    phase = rng.choice(("", Phase.AWAITING_APPROVAL.value))
    at = 0 if phase else fault_at_seconds + rng.randint(200, 700)
    return (Disruption(disruption.kind, at, {**disruption.params, "phase": phase}),)
