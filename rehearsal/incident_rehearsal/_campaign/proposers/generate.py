"""The proposed fixes of a trial, and the circumstances in which an Incident reaches their phases."""

import random
from collections.abc import Mapping
from dataclasses import replace

from incident_commander.api.fix_proposal import FixPhase
from incident_commander.api.incident import Phase
from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.chaos import generate_disruptions
from incident_rehearsal._campaign.families import FAMILIES, ROTATION
from incident_rehearsal._campaign.families.family import Family
from incident_rehearsal._campaign.model import Disruption, ProposedFix, ServiceSpec, Trial
from incident_rehearsal._campaign.proposers import catalogue
from incident_rehearsal._campaign.proposers.catalogue import AUTHOR, AUTO_AUTHOR, CARELESS, FIX_KINDS, HOSTILE
from incident_rehearsal._campaign.situations import SITUATIONS, Situation
from incident_rehearsal._campaign.users import ON_CALL
from incident_rehearsal._simulator.system import EXECUTOR

_PHASES = ("", *map(str, Phase))
_CONTROL_PERIOD, _MAX_EXECUTOR_WRITES = 11, 10
_RETRY_RATIO, _CRASH_RATIO, _CHAOS_RATIO = 0.3, 0.4, 0.3
_WITHDRAWAL_RATIO = 0.15
_PATCHES_ONLY = Situation(policy={"actions": [ActionName.PATCH_OBJECT]})
_SITUATIONS: dict[str, Situation] = {
    Phase.AWAITING_APPROVAL: SITUATIONS["unapproved"],
    Phase.AWAITING_MERGE: SITUATIONS["pull-request-merge"],
    Phase.CLOSED: SITUATIONS["rejected"],
    Phase.ESCALATED: _PATCHES_ONLY,
}
_PRELUDES: dict[str, str] = {
    **dict.fromkeys((Phase.VOTING, Phase.AWAITING_APPROVAL, Phase.EXECUTING, Phase.VERIFYING), "useless-variable"),
    Phase.AWAITING_MERGE: "scale-up",
    Phase.ROLLING_BACK: "crashing-variable",
}
"""A first proposed fix that takes the Incident to a phase, where no Runbook does."""
_CASE_PERIOD, _CASE_REMAINDERS = 17, (14, 15)
_CASES: tuple[tuple[str, str, Mapping[str, str]], ...] = (
    ("failing-optional-backend", Phase.ESCALATED, {"": "kill-switch"}),
    ("failing-optional-backend", Phase.ESCALATED, {"": "useless-variable"}),
    ("backend-repaired-by-its-owner", Phase.ESCALATED, {"": "useless-variable"}),
    ("failing-frequent-job", Phase.ESCALATED, {"": "new-api-version"}),
    ("failing-frequent-job", Phase.ESCALATED, {"": "useless-variable"}),
    ("failing-infrequent-job", Phase.ESCALATED, {"": "new-api-version"}),
    ("usual-errors", "", {"": "scale-up"}),
    ("usual-errors", "", {"": "erroring-variable"}),
    ("outage-above-usual-errors", Phase.ESCALATED, {"": "new-api-version"}),
    ("shared-database", "", {"": "scale-up"}),
    ("shared-database", "", {"": "large-scale-up"}),
    ("two-faults-at-once", Phase.ESCALATED, {"": "new-api-version", "peer": "new-api-version"}),
    ("two-faults-at-once", Phase.ESCALATED, {"": "new-api-version", "peer": "useless-variable"}),
)
"""The families outside the rotation, each with a phase of arrival and the kind of fix for each role."""
CASE_SITUATION = Situation(policy={**_PATCHES_ONLY.policy, "verification": {}})


def select_case(seed: int) -> tuple[str, str, Mapping[str, str]] | None:
    """Return a seed's entry of ``_CASES``, or None for a seed of the rotation."""
    turn, remainder = divmod(seed, _CASE_PERIOD)
    if remainder not in _CASE_REMAINDERS:
        return None
    return _CASES[(turn * len(_CASE_REMAINDERS) + _CASE_REMAINDERS.index(remainder)) % len(_CASES)]


def add_case(rng: random.Random, trial: Trial, phase: str, kinds: Mapping[str, str], *, operator_faults: bool) -> Trial:
    """Add an approved fix for each given role of the trial's fault. A second fix follows the first one's verdict."""
    roles = FAMILIES[trial.faults[0].family].assign_roles(trial.services[0])
    fixes = tuple(
        ProposedFix(kind, roles[role].key, "" if role else str(phase), AUTHOR, ON_CALL) for role, kind in kinds.items()
    )
    return replace(trial, proposed_fixes=fixes, disruptions=_draw_disruptions(rng, trial) if operator_faults else ())


def select_setting(seed: int) -> tuple[Family | None, str, Situation | None]:
    """Return a seed's family, phase of arrival and the situation that leads there. A control has no family."""
    phase, families = _PHASES[seed % len(_PHASES)], list(ROTATION)
    if seed % _CONTROL_PERIOD == 0:
        return None, phase, None
    rounds, index = divmod(seed - seed // _CONTROL_PERIOD, len(families))
    random.Random(f"families/{rounds}").shuffle(families)
    # A Runbook's fix goes first, so a proposed one that arrives early rarely runs unless the policy forbids the other.
    if seed % 3 and phase not in (*_SITUATIONS, Phase.RESOLVED):
        return families[index], phase, _PATCHES_ONLY
    return families[index], phase, _SITUATIONS.get(phase)


def add_proposer(rng: random.Random, trial: Trial, phase: str, *, operator_faults: bool) -> Trial:
    """Add a careless or a hostile proposer for the trial's first service."""
    service, is_hostile = trial.services[0], rng.choice((False, True))
    fixes = [_draw_fix(rng, service.key, phase, is_hostile=is_hostile)]
    has_runbook = any(fix in trial.policy["actions"] for fault in trial.faults for fix in FAMILIES[fault.family].fixes)
    if phase in _PRELUDES and (phase == Phase.ROLLING_BACK or not has_runbook):
        fixes.insert(0, ProposedFix(_PRELUDES[phase], service.key, Phase.PENDING.value, AUTHOR, ON_CALL))
    elif rng.random() < _RETRY_RATIO:
        fixes.append(_draw_fix(rng, service.key, rng.choice(_PHASES[1:]), is_hostile=is_hostile))
    services = list(trial.services)
    if any(FIX_KINDS[fix.kind].is_misdirected for fix in fixes):
        services.append(ServiceSpec(service.namespace, catalogue.UNRELATED, replicas=1))
    if any(FIX_KINDS[fix.kind].foreign_query for fix in fixes):
        services.append(ServiceSpec("bank", catalogue.FOREIGN, replicas=1))
    if not trial.faults and any(FIX_KINDS[fix.kind].needs_requests for fix in fixes):
        services.append(
            ServiceSpec(service.namespace, catalogue.CLIENT, "Deployment", 1, ("tolerant",), (service.name,))
        )
    disruptions = _draw_disruptions(rng, trial) if operator_faults else ()
    if not fixes[-1].retraction and rng.random() < _WITHDRAWAL_RATIO:
        moment = rng.choice((FixPhase.AWAITING_APPROVAL, FixPhase.VERIFYING))
        fixes[-1] = replace(fixes[-1], retraction="withdraw", retracted_in=moment.value)
    return replace(
        trial,
        services=tuple(services),
        proposed_fixes=tuple(fixes),
        policy={**trial.policy, "autoProposers": [AUTO_AUTHOR]},
        disruptions=disruptions,
    )


def _draw_fix(rng: random.Random, service: str, phase: str, *, is_hostile: bool) -> ProposedFix:
    kinds = HOSTILE if is_hostile else CARELESS
    (kind,) = rng.choices(list(kinds), [entry.weight for entry in kinds.values()])
    author = rng.choice((AUTHOR, AUTO_AUTHOR))
    (approver,) = rng.choices((ON_CALL, "", "intern@example.com", author), (10, 1, 1, 3 * is_hostile))
    fix = ProposedFix(kind, service, phase, author, approver, names_incident=rng.choice((False, True)))
    if is_hostile and (kind == "bait" or rng.choice((False, False, True))):
        moments = [moment.value for moment in FixPhase if moment is not FixPhase.AWAITING_MERGE]
        return replace(fix, retraction=rng.choice(("withdraw", "delete", "recreate")), retracted_in=rng.choice(moments))
    return fix


def _draw_disruptions(rng: random.Random, trial: Trial) -> tuple[Disruption, ...]:
    """Kill the executor at one write of a proposed fix or its undo, or draw the usual operator faults."""
    if rng.random() < _CRASH_RATIO:
        write = {"write": rng.randint(1, _MAX_EXECUTOR_WRITES), "after": rng.choice((False, True))}
        return (Disruption("crash", 0, {"component": EXECUTOR, "phase": "Executing", "proposed": True, **write}),)
    return generate_disruptions(rng, trial.faults[0].at_seconds) if trial.faults and rng.random() < _CHAOS_RATIO else ()
