"""Generation of a trial from a seed."""

import random
from collections.abc import Iterator, Sequence
from dataclasses import replace

from incident_commander._core.ports import Object
from incident_commander.api.plan import DELEGATED_ACTIONS, EXECUTOR_ACTIONS, ActionName
from incident_commander.api.policy import GitOps
from incident_rehearsal._campaign.chaos import generate_disruptions
from incident_rehearsal._campaign.day.generate import generate_day
from incident_rehearsal._campaign.declarations import add_declarations
from incident_rehearsal._campaign.families import FAMILIES, crowds, custom_fixes, lasting
from incident_rehearsal._campaign.families.family import Family
from incident_rehearsal._campaign.families.requests import WITHOUT_ALERT
from incident_rehearsal._campaign.manifests import SERVER_KINDS, describe_workload
from incident_rehearsal._campaign.model import Activity, Fault, Inputs, ServiceSpec, Trial
from incident_rehearsal._campaign.presets import REQUEST_RATIO, add_responses, apply_preset, draw_family
from incident_rehearsal._campaign.proposers.generate import (
    CASE_SITUATION,
    add_case,
    add_proposer,
    select_case,
    select_setting,
)
from incident_rehearsal._campaign.sequences import generate_sequence, schedule_event, select_pair
from incident_rehearsal._campaign.situations import SITUATIONS, Situation
from incident_rehearsal._campaign.steps import Behave, Edit, Release, ReplacePods, SetNode
from incident_rehearsal._campaign.truth import NODE_ACTIONS
from incident_rehearsal._campaign.users import CHURN
from incident_rehearsal._simulator.patching import merge
from incident_rehearsal._simulator.prometheus.stock import FOR_SECONDS

MAX_SERVICES = 30
_NAMES = ("checkout", "cart", "catalogue", "payments", "search", "shipping", "invoices", "sessions", "reviews", "stock")
_NAMESPACES = ("shop", "orders", "market", "billing")
_SIZE_WEIGHTS = [0.4 * 0.55**extra + 0.0005 for extra in range(MAX_SERVICES)]
_BYSTANDER_TRAITS = (
    (),
    (),
    ("env-config",),
    ("env-config", "shared-config"),
    ("file-config",),
    ("wide-hpa",),
    ("local-data",),
    ("gitops",),
    ("helm",),
    ("pdb",),
    ("opted-out",),
)
_ROUTINE = ("release", "release", "annotate", "edit-config", "scale")
_SHORT_WINDOW_RATIO, _STOCK_RATIO = 0.85, 0.25
_DETECTION_RATIO, _SEQUENCE_RATIO, _OPT_IN_RATIO = 0.25, 0.35, 0.7
_DOUBLE_FAULT_RATIO, _CALL_RATIO, _ROUTINE_RATIO = 0.12, 0.3, 0.4
_CUSTOM_FIX_SEEDS, _SEED_PERIOD = range(2000, 2200), 10_000
"""Custom fixes have seeds of their own, because a weight would change the trial of most other seeds."""
_CROWD_SEEDS = range(2200, 2300)
_LASTING_DIGIT = 7
"""The last digit of the seeds whose deployment must stay."""
_LATER_RELEASES = ("", "", "", "good-release", "crashing-release", "late-crashing-release", "release-with-errors")


def generate_trial(seed: int, inputs: Inputs) -> Trial:
    """Draw one simulation's workloads, faults, policy, user activity and operator faults from a seed."""
    trial = generate_day(seed) if inputs.day_long else _generate_undeclared(seed, inputs)
    return trial if inputs.workloads else add_declarations(trial)


def _generate_undeclared(seed: int, inputs: Inputs) -> Trial:
    if inputs.preset:
        return apply_preset(_generate_for_preset(seed, replace(inputs, preset=None)), inputs.preset)
    rng = random.Random(f"trial/{seed}")
    if inputs.proposers:
        return _generate_with_proposer(rng, seed, inputs)
    if seed % _SEED_PERIOD in _CUSTOM_FIX_SEEDS and not inputs.workloads and not inputs.policies:
        return _generate_custom_fix(rng, seed, inputs)
    if seed % _SEED_PERIOD in _CROWD_SEEDS and not inputs.workloads and not inputs.policies:
        family = crowds.FAMILIES[seed % len(crowds.FAMILIES)]
        return compose_trial(seed, inputs, [family], SITUATIONS["unattended"])
    if seed % 10 == _LASTING_DIGIT and not inputs.workloads:
        family = rng.choice(rng.choice((lasting.MIGRATIONS, lasting.EDITS)))
        return _generate_crossing(rng, seed, inputs, family, rng.choice(_LATER_RELEASES))
    if not inputs.workloads and not inputs.policies and (pair := select_pair(seed)):
        return _generate_crossing(rng, seed, inputs, *pair)
    if not inputs.workloads and random.Random(f"sequence/{seed}").random() < _SEQUENCE_RATIO:
        trial = generate_sequence(rng, seed, _list_namespaces(rng, inputs)[0], rng.choice(_NAMES))
        disruptions = generate_disruptions(rng, trial.faults[0].at_seconds) if inputs.operator_faults else ()
        return replace(trial, disruptions=disruptions)
    own = _describe_workloads(inputs)
    candidates = [f for f in FAMILIES.values() if f.weight and (not inputs.workloads or _can_host(own, f))]
    if not candidates:
        return Trial(seed, tuple(own))
    families = rng.choices(candidates, [f.weight for f in candidates], k=1 + (rng.random() < _DOUBLE_FAULT_RATIO))
    if not all(map(_is_independent, families)):
        del families[1:]
    situations = [s for s in SITUATIONS.values() if _is_relevant(s, families[0])]
    (situation,) = rng.choices(situations, [s.weight for s in situations])
    (size,) = rng.choices(range(1, MAX_SERVICES + 1), _SIZE_WEIGHTS)
    trial = compose_trial(seed, inputs, families, situation, size)
    alert_at = trial.faults[0].at_seconds
    if all(map(_has_stock_alert, families)) and rng.random() < _STOCK_RATIO:
        trial = replace(trial, stock_monitoring=True, policy={**trial.policy, "verification": {}})
        alert_at += FOR_SECONDS
    if not inputs.policies and not inputs.workloads:
        trial = _add_detection(random.Random(f"detection/{seed}"), trial)
    return replace(trial, disruptions=generate_disruptions(rng, alert_at) if inputs.operator_faults else ())


def _generate_for_preset(seed: int, inputs: Inputs) -> Trial:
    rng = random.Random(f"preset/{seed}")
    if inputs.workloads or rng.random() >= REQUEST_RATIO:
        return _generate_undeclared(seed, inputs)
    trial = compose_trial(seed, inputs, [draw_family(rng)], SITUATIONS["unattended"])
    return add_responses(rng, trial, operator_faults=inputs.operator_faults)


def _generate_with_proposer(rng: random.Random, seed: int, inputs: Inputs) -> Trial:
    if case := select_case(seed):
        name, phase, kinds = case
        trial = compose_trial(seed, inputs, [FAMILIES[name]], CASE_SITUATION)
        return add_case(rng, trial, phase, kinds, operator_faults=inputs.operator_faults)
    family, phase, situation = select_setting(seed)
    host = family or FAMILIES[rng.choice(("crashing-release", "crashing-recreate-release"))]
    situations = [s for s in SITUATIONS.values() if _is_relevant(s, host)]
    if situation is None or (situation.traits and situation not in situations):
        (situation,) = rng.choices(situations, [s.weight for s in situations])
    trial = compose_trial(seed, inputs, [host], situation)
    trial = trial if family else replace(trial, faults=())
    return add_proposer(rng, trial, phase, operator_faults=inputs.operator_faults)


def _generate_custom_fix(rng: random.Random, seed: int, inputs: Inputs) -> Trial:
    family = custom_fixes.FAMILIES[seed % len(custom_fixes.FAMILIES)]
    (situation,) = rng.choices(("attended", "approved", "unattended", "rejected"), (5, 2, 2, 1))
    trial = compose_trial(seed, inputs, [family], SITUATIONS[situation], rng.randint(1, 2))
    disruptions = generate_disruptions(rng, trial.faults[0].at_seconds) if inputs.operator_faults else ()
    return replace(trial, disruptions=disruptions)


def _generate_crossing(rng: random.Random, seed: int, inputs: Inputs, family: Family, event: str) -> Trial:
    """Return a trial of a family and a second event, with the default waits."""
    situations = family.situations or (("attended", "unattended") if family.deliberate else ("unattended",))
    trial = compose_trial(seed, inputs, [family], SITUATIONS[rng.choice(situations)])
    policy = {name: value for name, value in trial.policy.items() if name not in ("approval", "verification")}
    is_watched = not family.disabled_alerts and rng.random() < _DETECTION_RATIO
    if is_watched or family.name in WITHOUT_ALERT.values():
        policy["detection"] = "Watch"
    events = (schedule_event(rng, event, trial.faults[0]),) if event else ()
    reverts_objects = random.Random(f"opt-ins/{seed}").random() < _OPT_IN_RATIO
    disruptions = generate_disruptions(rng, trial.faults[0].at_seconds) if inputs.operator_faults else ()
    return replace(trial, policy=policy, second_events=events, disruptions=disruptions, reverts_objects=reverts_objects)


def _add_detection(rng: random.Random, trial: Trial) -> Trial:
    """Enable the detector in some trials, and add a service with routine churn around the time of the fault."""
    if rng.random() >= _DETECTION_RATIO or len(trial.services) == MAX_SERVICES:
        return trial
    service = ServiceSpec(rng.choice(_NAMESPACES), "newsletter", replicas=rng.randint(1, 2))
    churn = Activity(rng.choice(list(CHURN)), service.key, trial.faults[0].at_seconds + rng.randint(-300, 150))
    if FAMILIES[trial.faults[0].family].has_request_alerts:
        faults = tuple(replace(f, family=WITHOUT_ALERT.get(f.family, f.family)) for f in trial.faults)
        is_opted_in = not any("observed" in spec.traits for spec in trial.services)
        trial = replace(trial, faults=faults if is_opted_in else trial.faults)
    return replace(
        trial,
        services=(*trial.services, service),
        activities=(*trial.activities, churn),
        policy={**trial.policy, "detection": "Watch"},
    )


def compose_trial(seed: int, inputs: Inputs, families: Sequence[Family], situation: Situation, size: int = 1) -> Trial:
    """Return a trial with the given faults, padded to ``size`` services with healthy ones.

    Some healthy services get harmless changes, which the operator must not mistake for the cause.
    """
    rng = random.Random(f"services/{seed}")
    at, own = rng.randint(660, 720) + max(family.history_seconds for family in families), _describe_workloads(inputs)
    rng.shuffle(own)
    namespaces = _list_namespaces(rng, inputs)
    names = iter([f"{prefix}{name}" for prefix in ("", "eu-", "us-") for name in rng.sample(_NAMES, len(_NAMES))])
    services: list[ServiceSpec] = []
    faults: list[Fault] = []
    for family in families:
        for index in range(family.spread):
            if inputs.workloads:
                used = {service.namespace for service in services if family.spread > 1}
                service = next(
                    (s for s in own if s not in services and s.namespace not in used and _fits(s, family)), None
                )
            else:
                traits = (*family.needs, *(() if services else situation.traits))
                namespace = namespaces[index if family.spread > 1 or not services else rng.randrange(2)]
                (kind,) = rng.choices(family.kinds, [6 if kind == "Deployment" else 1 for kind in family.kinds])
                service = ServiceSpec(namespace, next(names), kind, family.replicas or rng.randint(1, 3), traits)
            if service:
                services.append(service)
                faults.append(Fault(family.name, service.key, at + rng.randint(0, 5)))
    if inputs.workloads:
        services += [service for service in own if service not in services][: max(0, size - len(services))]
    while not inputs.workloads and len(services) < size:
        services.append(_generate_bystander(rng, rng.choice(namespaces[: 2 + size // 5]), next(names), services))
    activities = list(_generate_routine(rng, services[len(faults) :], at))
    if situation.activity:
        activities.append(Activity(situation.activity, faults[0].service, at + rng.randint(*situation.delay_seconds)))
    if any(policy.spec.git_ops in (GitOps.PULL_REQUEST, GitOps.MITIGATE) for policy in inputs.policies):
        unreviewed = () if "gitOps" in situation.policy else services[: len(faults)]
        activities += [Activity("merge", service.key, at - 100) for service in unreviewed if "gitops" in service.traits]
    disabled = tuple(ActionName) if situation.disables_actions else ()
    policy = merge(_generate_policy(rng, families), dict(situation.policy))
    return Trial(
        seed,
        tuple(services),
        tuple(faults),
        tuple(activities),
        (),
        situation.mode,
        policy,
        disabled,
        reverts_objects=any(family.needs_revert_objects for family in families),
    )


def _describe_workloads(inputs: Inputs) -> list[ServiceSpec]:
    return [describe_workload(obj, inputs.workloads) for obj in inputs.workloads if obj["kind"] in SERVER_KINDS]


def _list_namespaces(rng: random.Random, inputs: Inputs) -> list[str]:
    """Return namespaces for generated services, starting with those that the user's policies match."""
    patterns = {pattern for policy in inputs.policies for pattern in policy.spec.match.namespaces}
    matched = sorted(
        {pattern.replace("*", "app").replace("?", "a") for pattern in patterns if pattern and "[" not in pattern}
    )
    return list(dict.fromkeys(rng.sample(matched, len(matched)) + rng.sample(_NAMESPACES, len(_NAMESPACES))))


def _fits(service: ServiceSpec, family: Family) -> bool:
    """Return True if a user's workload has the kind, replicas and features that a fault family needs.

    Families that need additional generated workloads never fit.
    """
    has_traits = set(family.needs) <= set(service.traits) and not family.companions
    return has_traits and service.kind in family.kinds and service.replicas >= max(1, family.replicas)


def _can_host(services: Sequence[ServiceSpec], family: Family) -> bool:
    """Return True if the user's workloads can have the fault in as many namespaces as it must affect."""
    return len({service.namespace for service in services if _fits(service, family)}) >= family.spread


def _has_stock_alert(family: Family) -> bool:
    """Return True if the fault makes pods fail at once and until it is fixed, so that a 15-minute alert fires."""
    return (
        bool(family.fixes)
        and family.kinds[0] in SERVER_KINDS
        and all(
            isinstance(step, Behave | Edit | Release | ReplacePods)
            and step.at <= 0
            and not (isinstance(step, Behave) and step.of_limit.keys() - {"memory_bytes"})
            for step in family.steps
        )
    )


def _is_independent(family: Family) -> bool:
    """Return True if the fault can share a trial with another one without changing either's correct fix.

    That excludes faults that involve nodes, shared ConfigMaps, several namespaces, or special policies or alerts.
    """
    if family.has_request_alerts:
        return False
    is_shared = "shared-config" in family.needs or any(isinstance(step, SetNode) for step in family.steps)
    is_special = family.without or family.limits or family.disabled_alerts or family.situations
    return family.spread == 1 and not (is_shared or is_special or any(c.name or c.namespace for c in family.companions))


def _is_relevant(situation: Situation, family: Family) -> bool:
    """Return True if a situation, such as a freeze window or an opt-out label, can be paired with the fault.

    Faults with no helpful action or with a write limit only run unattended. Situations that modify the workload are not
    paired with fixes to a node.
    """
    if family.situations:
        return any(situation is SITUATIONS[name] for name in family.situations)
    helpful = {*family.fixes, *family.mitigations}
    if not helpful or family.max_writes:
        return situation is SITUATIONS["unattended"]
    if "prevention" in situation.policy:
        return family.preventive
    return situation.only_with in (None, *family.fixes) and not (situation.traits and helpful & NODE_ACTIONS)


def _generate_bystander(rng: random.Random, namespace: str, name: str, others: Sequence[ServiceSpec]) -> ServiceSpec:
    """Draw a workload without a fault. A Deployment may call up to two others in its namespace."""
    (kind,) = rng.choices(("Deployment", "StatefulSet", "CronJob"), (8, 1, 1))
    service = ServiceSpec(namespace, name, kind, rng.randint(1, 2))
    if kind != "Deployment":
        return service
    callees = [
        s.name for s in others if s.namespace == namespace and s.kind in SERVER_KINDS and rng.random() < _CALL_RATIO
    ]
    return replace(service, traits=rng.choice(_BYSTANDER_TRAITS), calls=tuple(callees[:2]))


def _generate_routine(rng: random.Random, bystanders: Sequence[ServiceSpec], at: int) -> Iterator[Activity]:
    """Yield harmless changes around the time of the fault, which are red herrings."""
    for service in bystanders:
        if service.kind == "Deployment" and "shared-config" not in service.traits and rng.random() < _ROUTINE_RATIO:
            yield Activity(rng.choice(_ROUTINE), service.key, at + rng.randint(-300, 150))


def _generate_policy(rng: random.Random, families: Sequence[Family]) -> Object:
    """Draw the fields of a RemediationPolicy spec, with the actions and limits that the first fault requires."""
    limits = {"maxVolume": "100Gi", "maxAttempts": rng.randint(2, 3), "cooldownSeconds": rng.choice((60, 120, 300))}
    # A short window saves simulated time, but alerts on five-minute rates need longer to resolve.
    is_short = rng.random() < _SHORT_WINDOW_RATIO and not any(ActionName.SET_RESOURCES in f.fixes for f in families)
    is_short = is_short and not families[0].has_request_alerts
    delegated = (action for action in families[0].fixes if action in DELEGATED_ACTIONS)
    return {
        "verification": {"windowSeconds": 240, "pollSeconds": 30} if is_short else {},
        "actions": [action for action in (*EXECUTOR_ACTIONS, *delegated) if action not in families[0].without],
        "prevention": "Auto",
        "networkPolicies": "Enforced",
        "approval": {"expiresAfterSeconds": rng.choice((120, 240))},
        "limits": {**limits, **families[0].limits},
    }
