"""Relate findings to each other: which is a cause, which is its effect, and which concerns the target."""

from collections.abc import Mapping, Sequence

from incident_agents._diagnosis.finding import Finding
from incident_commander._facts.text.reachability import find_reachable
from incident_commander.api.causes import Cause

CONFIDENCE_THRESHOLD = 50
"""The minimum confidence for a finding to be reported as a cause or to explain other findings."""

TIE_MARGIN = 5
"""Hypotheses within this many points are tied: their order can change between two runs."""


MAX_UNRELATED_CONFIDENCE = 40
"""The maximum confidence of a finding that is unrelated to the target."""

_EXPLAINS: Mapping[Cause, frozenset[Cause]] = {
    cause: frozenset(map(Cause, cause.record.explains.split())) for cause in Cause
}

Callers = Mapping[str, frozenset[str]]
"""The direct and transitive callers of each workload, by reference."""


def list_explaining_causes(cause: Cause) -> frozenset[Cause]:
    """Return the causes whose records list this cause as an effect."""
    return frozenset(other for other, explained in _EXPLAINS.items() if cause in explained)


def explains(cause: Finding, effect: Finding, callers: Callers | None = None) -> bool:
    """Return True if ``effect`` is a consequence of ``cause``."""
    if cause is effect or cause.coincides or (cause.cause.record.inferred and effect.object is None):
        return False  # an in-cluster network fault does not explain errors about an external host
    if {cause.cause, effect.cause} == {Cause.TRAFFIC_SURGE, Cause.HPA_AT_MAXIMUM}:
        surge, autoscaler = (cause, effect) if cause.cause is Cause.TRAFFIC_SURGE else (effect, cause)
        if "client" not in surge.facts and not surge.depends_on and surge.affected & autoscaler.affected:
            return cause is autoscaler  # an autoscaler exists to absorb ordinary demand
    if str(cause.object) in effect.suspects:
        return True
    if str(effect.object) in cause.suspects:
        return False
    if effect.settled and cause.object != effect.object and not _is_mounted_claim(cause, effect):
        return False
    effect_depends, cause_depends = bool(effect.depends_on & cause.affected), bool(cause.depends_on & effect.affected)
    if effect_depends and not cause_depends:
        return cause.cause is not effect.cause or effect.cause.record.in_chains
    if cause_depends and not effect_depends:
        return False  # the dependency points in the opposite direction
    if effect.cause not in _EXPLAINS[cause.cause]:
        return False
    if cause.affected & effect.affected:
        return True
    calling = callers if callers and effect.cause.record.at_callers else {}
    return any(calling.get(ref, frozenset()) & effect.affected for ref in cause.affected)


def _is_mounted_claim(cause: Finding, effect: Finding) -> bool:
    """Return True if the cause is about a PVC that the effect's workload mounts."""
    kind = cause.object.kind if cause.object is not None else ""
    return kind == "PersistentVolumeClaim" and bool(cause.affected & effect.affected)


def find_causes(all_effects: Sequence[frozenset[int]], order: Sequence[int]) -> list[set[int]]:
    """Return the indices of each finding's transitive causes. In a cycle, the higher-ranked finding is the cause."""
    positions = {n: position for position, n in enumerate(order)}
    causes: list[set[int]] = [set() for _ in all_effects]
    for n, effects in enumerate(all_effects):
        for m in effects:
            if n not in all_effects[m] or positions[n] < positions[m]:
                causes[m].add(n)
    return causes


def find_effects(findings: Sequence[Finding], callers: Callers | None) -> list[list[int]]:
    """Return the indices of each finding's direct effects.

    A failing dependency does not explain an application that exits before calling it.
    """
    early_exits = {
        id(effect)
        for effect in findings
        if any(_exits_before_calls(finding) and explains(finding, effect) for finding in findings)
    }

    def is_cause_of(cause: Finding, effect: Finding) -> bool:
        if id(effect) in early_exits:
            return not cause.cause.record.in_chains and explains(cause, effect)
        return explains(cause, effect, callers)

    return [
        [
            m
            for m, effect in enumerate(findings)
            if cause.confidence >= CONFIDENCE_THRESHOLD and is_cause_of(cause, effect)
        ]
        for cause in findings
    ]


def concerns_target(n: int, findings: Sequence[Finding], effects: list[list[int]], target: frozenset[str]) -> bool:
    """Return True if the finding or any of its transitive effects concerns the target."""
    if not target or findings[n].affected & target:
        return True
    if any(_exits_before_calls(f) and f.affected & target for f in findings):
        return False  # the target exits before it calls any dependency
    return any(findings[m].affected & target for m in find_reachable(n, lambda m: effects[m]))


def _exits_before_calls(finding: Finding) -> bool:
    """Return True if a confident finding shows a local failure that precedes any call to a dependency."""
    return (finding.settled or finding.cause.record.before_calls) and finding.confidence >= CONFIDENCE_THRESHOLD


def sort_causes_first(effects: list[list[int]], ranked: Sequence[Finding]) -> list[int]:
    """Return indices in topological order, causes first. In a cycle, the most confident finding comes first."""
    order: list[int] = []
    state = [0] * len(effects)
    for start in sorted(range(len(effects)), key=lambda n: -ranked[n].confidence):
        stack = [(start, iter(effects[start]))] if state[start] == 0 else []
        state[start] = max(state[start], 1)
        while stack:
            current, remaining = stack[-1]
            child = next((m for m in remaining if state[m] == 0), None)
            if child is None:
                order.append(current)
                stack.pop()
            else:
                state[child] = 1
                stack.append((child, iter(effects[child])))
    return order[::-1]
