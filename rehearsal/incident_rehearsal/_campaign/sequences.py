"""Generation of trials in which further events follow a service's first fault. All waits are the default ones."""

import random
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from incident_commander._core.ports import Object
from incident_commander.api.policy import GitOps, Mode
from incident_rehearsal._campaign.families import FAMILIES, ROTATION
from incident_rehearsal._campaign.families.family import Family
from incident_rehearsal._campaign.families.unweighted import reverts, side_effects
from incident_rehearsal._campaign.model import Activity, Fault, SecondEvent, ServiceSpec, Trial
from incident_rehearsal._campaign.second_events import EVENTS

UNWEIGHTED = (*side_effects.FAMILIES, *reverts.FAMILIES)
"""The families that no other seed draws."""
_SEVERE = tuple(name for name, event in EVENTS.items() if event.needs_requests or name == "crashing-release")
_AXES: dict[int, tuple[Sequence[Family], Sequence[str]]] = {
    2: (ROTATION, tuple(EVENTS)),
    5: (UNWEIGHTED, _SEVERE),
    8: (UNWEIGHTED, ("",)),
}
"""The families and events, by the last digit of the seed. An empty name stands for no event."""
_FIRST_FAULTS = {
    "crashing-release": 9,
    "missing-image": 1,
    "unready-release": 1,
    "cpu-throttling": 7,
    "false-alarm-after-release": 2,
    "deadlock": 1,
    "hung-pod": 0.5,
    "grown-working-set": 1,
    "config-typo": 1,
}
_SHAPES: Mapping[tuple[str, tuple[str, ...]], float] = {
    ("Deployment", ("recreate",)): 4,
    ("Deployment", ()): 2,
    ("StatefulSet", ("ordered",)): 3,
}
_HANDLING = {
    (Mode.AUTO, "", ""): 9,
    (Mode.AUTO, GitOps.MITIGATE, ""): 4,
    (Mode.AUTO, GitOps.PULL_REQUEST, ""): 0.5,
    (Mode.APPROVE, "", ""): 2,
    (Mode.APPROVE, "", "reject"): 2,
    (Mode.APPROVE, "", "approve"): 1,
    (Mode.OBSERVE, "", ""): 0.5,
}
"""The policy's mode and GitOps setting, and the user's decision on each plan."""
_BRIEF_PHASES = ("Pending", "Diagnosing", "Planning", "Voting", "Executing", "RollingBack")
_PHASES = {
    "": 1.5,
    **dict.fromkeys(_BRIEF_PHASES, 0.5),
    "AwaitingApproval": 4,
    "AwaitingMerge": 1,
    "Verifying": 3,
    "Resolved": 2,
}
_FAULTS = tuple(name for name, event in EVENTS.items() if event.is_fault and not event.needs_requests)
_OBSTACLES = ("dependency-outage", "scale-beyond-capacity", "deleted-config")
"""Events that keep new pods from starting, and so matter most around the operator's write."""
_RELEASES = ("good-release", "good-release-with-failing-start", "rollback", "rollback-with-failing-start")
_ACKNOWLEDGEMENTS, _COMMITS = ("claim", "silence"), ("unrelated-edit", "unrelated-release")
_DETECTION_RATIO, _STOCK_RATIO, _THIRD_EVENT_RATIO = 0.7, 0.6, 0.2


def generate_sequence(rng: random.Random, seed: int, namespace: str, name: str) -> Trial:
    """Draw a first fault, the workload's kind, a policy, and one or two further events."""
    family, (kind, traits), (mode, git_ops, decision) = (
        _draw(rng, _FIRST_FAULTS),
        _draw(rng, _SHAPES),
        _draw(rng, _HANDLING),
    )
    replicas, at = FAMILIES[family].replicas or rng.randint(1, 3), rng.randint(660, 720)
    in_git = ("gitops",) if git_ops else ()
    service = ServiceSpec(namespace, name, kind, replicas, (*traits, "env-config", *in_git))
    has_detection = rng.random() < _DETECTION_RATIO
    policy: Object = {**({"gitOps": git_ops} if git_ops else {}), **({"detection": "Watch"} if has_detection else {})}
    trial = Trial(
        seed,
        (service, ServiceSpec(namespace, "newsletter", replicas=1, traits=in_git)) if git_ops else (service,),
        (Fault(family, service.key, at),),
        (Activity(decision, service.key, at - 100),) if decision else (),
        mode=mode,
        policy=policy,
        stock_monitoring=has_detection and rng.random() < _STOCK_RATIO,
    )
    return replace(trial, second_events=tuple(_generate_events(rng, trial)))


def _weigh_events(trial: Trial) -> dict[tuple[str, ...], float]:
    """Weigh the groups of events by whether they can interact with the handling of the first fault."""
    decisions, has_fault = {a.kind for a in trial.activities}, bool(FAMILIES[trial.faults[0].family].fixes)
    is_written = has_fault and (trial.mode is Mode.AUTO or "approve" in decisions)
    return {
        _FAULTS: 4,
        _OBSTACLES: 5 if is_written else 0.5,
        _RELEASES: 12 if "reject" in decisions or not has_fault else 1.5,
        _ACKNOWLEDGEMENTS: 3 if has_fault else 0,
        _COMMITS: 12 if has_fault and "gitOps" in trial.policy else 0.3,
        ("scale-up", "scale-down"): 0.7,
    }


def _generate_events(rng: random.Random, trial: Trial) -> Iterator[SecondEvent]:
    """Yield any event. A fault follows some, and all that change only the Incident's state."""
    (fault,), group = trial.faults, _draw(rng, _weigh_events(trial))
    kind = rng.choice(group)
    phases, delays = _PHASES, [0, 30, 60, 120, 240]
    if kind in _OBSTACLES:
        phases, delays = {"": 3, **dict.fromkeys(_BRIEF_PHASES, 0.5), "Verifying": 4}, [0, 30, 60]
    phase = _draw(rng, phases | {"": 0} if kind in _ACKNOWLEDGEMENTS else phases)
    delay = 0.0 if phase in _BRIEF_PHASES else rng.choice(delays) + (0 if phase else fault.at_seconds + 10)
    yield SecondEvent(kind, fault.service, phase, delay)
    if kind in (*_ACKNOWLEDGEMENTS, "unrelated-release") or rng.random() < _THIRD_EVENT_RATIO:
        third = rng.choice([other for other in _FAULTS if other != kind])
        yield SecondEvent(third, fault.service, phase, delay + rng.randint(60, 600))


def _draw[T](rng: random.Random, weights: Mapping[T, float]) -> T:
    return rng.choices(list(weights), list(weights.values()))[0]


def select_pair(seed: int) -> tuple[Family, str] | None:
    """Return a seed's family and event, or None for a seed that is drawn by weight.

    Both change from one index to the next, and no pair repeats before all have run.
    """
    index, digit = divmod(seed, 10)
    if digit not in _AXES:
        return None
    families, events = _AXES[digit]
    turn, position = divmod(index, len(families))
    return families[position], events[(turn + position) % len(events)]


def schedule_event(rng: random.Random, kind: str, fault: Fault) -> SecondEvent:
    """Draw an event's time. The service may never get an Incident, so some times count from the fault."""
    phase = rng.choice(("", "Diagnosing", "AwaitingApproval", "AwaitingApproval"))
    delay = rng.choice((0, 60, 120, 240)) + (0 if phase else fault.at_seconds + 60)
    return SecondEvent(kind, fault.service, phase, delay)
