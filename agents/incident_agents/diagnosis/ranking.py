"""From findings to an order: a cause stands above what it explains, and what is not about the target sinks.

The model is small on purpose. Each analyser gives a confidence as if nothing else were wrong; then

1. a finding that explains another (by the records of causes, on the same objects, or at who calls them; or along
   ``depends_on``) gains 2 for each effect, at most 6;
2. a finding about the target counts in full, one about what is attached to it, or called by it in vain, 8 less; one
   that explains a finding about the target counts in full as well; any other is 40 less and at most 40;
3. one incident has one cause: what a finding explains, at any distance, is at least 12 below it, and has at most
   what it leaves of 100. So has a rival, which it does not explain: another finding about the same objects that is
   12 or more weaker, or a delay or loss at another place. Two places that explain it as well have 50 at most.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from incident_agents.diagnosis.finding import Finding, Key
from incident_agents.diagnosis.topology.calls import reached
from incident_commander.api.causes import Cause

BAR = 50
"""Below this a finding explains nothing and is no confident hypothesis."""

MOST = 97
"""Nothing is surer."""

EQUAL = 5
"""Points of confidence: hypotheses that are this close change places between two readings."""

_DROP, _GAIN, _MOST_GAIN = 12, 2, 6
_ATTACHED, _ELSEWHERE = 8, 40

ELSEWHERE = 40
"""At most, when it is not about the target and explains nothing that is."""

_EXPLAINS: Mapping[Cause, frozenset[Cause]] = {
    cause: frozenset(map(Cause, cause.record.explains.split())) for cause in Cause
}

Callers = Mapping[str, frozenset[str]]
"""For each workload (by its reference) everybody who calls it, directly or through others."""


def explainers(cause: Cause) -> frozenset[Cause]:
    """The causes that may explain it, by the records."""
    return frozenset(other for other, explained in _EXPLAINS.items() if cause in explained)


def explains(cause: Finding, effect: Finding, callers: Callers | None = None) -> bool:
    """Whether ``effect`` needs no cause of its own when ``cause`` is true."""
    if cause is effect or cause.coincides or (cause.cause.record.inferred and effect.object is None):
        return False  # what programs say of somebody outside of the cluster is no effect of a network inside
    if str(cause.object) in effect.blames:
        return True
    if str(effect.object) in cause.blames:
        return False
    if effect.settled and cause.object != effect.object and not _own_volume(cause, effect):
        return False
    above, below = bool(effect.depends_on & cause.about), bool(cause.depends_on & effect.about)
    if above and not below:
        return cause.cause is not effect.cause or effect.cause.record.in_chains
    if below and not above:
        return False  # it points to the other itself
    if effect.cause not in _EXPLAINS[cause.cause]:
        return False
    if cause.about & effect.about:
        return True
    calling = callers if callers and effect.cause.record.at_callers else {}
    return any(calling.get(ref, frozenset()) & effect.about for ref in cause.about)


def _own_volume(cause: Finding, effect: Finding) -> bool:
    """Whether it is about a volume that the other has mounted, and so its own trouble."""
    kind = cause.object.kind if cause.object is not None else ""
    return kind == "PersistentVolumeClaim" and bool(cause.about & effect.about)


def rank(
    findings: Sequence[Finding], target: frozenset[str], near: frozenset[str], callers: Callers | None = None
) -> list[Finding]:
    """Findings with their final confidence, the best first. ``target`` empty: every object counts as the target."""
    effects = _effects(findings, callers)
    ranked = [_weighed(n, findings, effects, target, near) for n in range(len(findings))]
    below = [reached(n, lambda m: effects[m]) for n in range(len(effects))]
    # Effects are lowered after their causes have their final value, the deepest cause first.
    explained: set[int] = set()
    for n in _causes_first(effects, ranked):
        sure = ranked[n].confidence
        if sure >= BAR:
            explained |= below[n]
            for m in below[n]:
                _lower(ranked, m, min(sure - _DROP, 100 - sure), n, "explains it")
        elif n in explained:
            for m in (m for m in below[n] if n not in below[m]):
                _lower(ranked, m, sure - 1, n, "explains it")
    _lower_rivals(ranked, below)
    order = sorted(range(len(ranked)), key=lambda n: (-ranked[n].confidence, n))
    above = _above(below, order)
    return _distinct([replace(ranked[n], explained_by=frozenset(ranked[m].key for m in above[n])) for n in order])


def _lower(ranked: list[Finding], n: int, most: int, other: int, why: str) -> None:
    most = max(1, most)
    if ranked[n].confidence > most:
        reasons = (*ranked[n].reasons, f"{most} at most: {_name(ranked[other])} {why}")
        ranked[n] = replace(ranked[n], confidence=most, reasons=reasons)


def _lower_rivals(ranked: list[Finding], below: Sequence[frozenset[int]]) -> None:
    """What a better finding does not explain, and leaves no room for."""
    order = sorted(range(len(ranked)), key=lambda n: (-ranked[n].confidence, n))
    for place, n in enumerate(order):
        best = ranked[n]
        if best.confidence < BAR:
            break
        for m in order[place + 1 :]:
            other, less = ranked[m], best.confidence - ranked[m].confidence
            if n in below[m] or m in below[n] or (best.cause, best.object) == (other.cause, other.object):
                continue
            if other.coincides and not best.coincides and other.confidence <= BAR:
                _lower(ranked, m, 100 - best.confidence, n, "has more for it than the time")
            elif best.cause.record.inferred and other.cause.record.inferred:
                if less >= EQUAL:
                    _lower(ranked, m, 100 - best.confidence, n, "is another place, and explains as much")
                else:
                    _lower(ranked, m, 50, n, "is another place, and explains it as well")
                    _lower(ranked, n, 50, m, "is another place, and explains it as well")
            elif best.cause is not other.cause and best.about & other.about and less >= _DROP:
                _lower(ranked, m, 100 - best.confidence, n, "is surer of the same object")


def _above(below: Sequence[frozenset[int]], order: Sequence[int]) -> list[set[int]]:
    """For each finding those that explain it, at any distance; of two that explain each other the better one does."""
    place = {n: at for at, n in enumerate(order)}
    found: list[set[int]] = [set() for _ in below]
    for n, effects in enumerate(below):
        for m in effects:
            if n not in below[m] or place[n] < place[m]:
                found[m].add(n)
    return found


def _weighed(
    n: int, findings: Sequence[Finding], effects: list[list[int]], target: frozenset[str], near: frozenset[str]
) -> Finding:
    finding = findings[n]
    reasons = [f"{finding.confidence} by what it saw itself"]
    if gained := min(_MOST_GAIN, _GAIN * len(effects[n])):
        names = ", ".join(dict.fromkeys(_name(findings[m]) for m in effects[n]))
        reasons.append(f"+{gained}: it explains {names}"[:300])
    own = finding.confidence + gained
    relevant = _relevant(own, _about_target(n, findings, effects, target), finding, near)
    if relevant != own:
        reasons.append(f"{relevant - own}: it is not about the target, nor does it explain what is")
    return replace(finding, confidence=max(1, min(MOST, relevant)), reasons=tuple(reasons))


def _name(finding: Finding) -> str:
    return f"{finding.cause} of {finding.object.name}" if finding.object is not None else str(finding.cause)


def _effects(findings: Sequence[Finding], callers: Callers | None) -> list[list[int]]:
    """For each finding those that it explains; whom a program would call is no reason for what ends it before."""
    ended = {id(effect) for effect in findings if any(_ends_early(own) and explains(own, effect) for own in findings)}

    def brings(cause: Finding, effect: Finding) -> bool:
        if id(effect) in ended:
            return not cause.cause.record.in_chains and explains(cause, effect)
        return explains(cause, effect, callers)

    return [
        [m for m, effect in enumerate(findings) if cause.confidence >= BAR and brings(cause, effect)]
        for cause in findings
    ]


def _about_target(n: int, findings: Sequence[Finding], effects: list[list[int]], target: frozenset[str]) -> bool:
    """Whether the finding, or anything that it explains at any distance, is about the target."""
    if not target or findings[n].about & target:
        return True
    if any(_ends_early(f) and f.about & target for f in findings):
        return False  # what the target would call does not matter yet
    return any(findings[m].about & target for m in reached(n, lambda m: effects[m]))


def _ends_early(finding: Finding) -> bool:
    return (finding.settled or finding.cause.record.before_calls) and finding.confidence >= BAR


def _relevant(confidence: int, about_target: bool, finding: Finding, near: frozenset[str]) -> int:
    if about_target:
        return confidence
    if any(not ref.startswith("Node/") for ref in finding.about & near):
        return confidence - _ATTACHED
    return min(confidence - _ELSEWHERE, ELSEWHERE)


def _causes_first(effects: list[list[int]], ranked: Sequence[Finding]) -> list[int]:
    """Indices so that an explaining finding comes before what it explains; in a cycle the surest comes first."""
    order: list[int] = []
    state = [0] * len(effects)
    for start in sorted(range(len(effects)), key=lambda n: -ranked[n].confidence):
        stack = [(start, iter(effects[start]))] if state[start] == 0 else []
        state[start] = max(state[start], 1)
        while stack:
            here, rest = stack[-1]
            below = next((m for m in rest if state[m] == 0), None)
            if below is None:
                order.append(here)
                stack.pop()
            else:
                state[below] = 1
                stack.append((below, iter(effects[below])))
    return order[::-1]


def _distinct(findings: Sequence[Finding]) -> list[Finding]:
    """The best one of each cause and object."""
    found: dict[Key, Finding] = {}
    for finding in findings:
        found.setdefault(finding.key, finding)
    return list(found.values())
