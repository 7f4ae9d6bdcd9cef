"""Cascade detection: finds the open Incident that caused another, from topology, timing and alert names.

An effect keeps its Incident and alerts and only waits for its root, so a wrong match costs time but hides nothing. A
match needs a dependency chain to the root, similar start times, and alerts that do not indicate a local fault such as
an image, memory or volume problem.
"""

import re
from collections import deque
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander._facts.workloads.dependencies import Link, Relation

MAX_CAUSE_LAG = timedelta(minutes=10)
"""How long after its effect a cause may fire, since its rule may have a longer ``for``."""
MAX_CAUSE_LEAD = timedelta(minutes=15)
SILENT_HOPS = 1
"""The most consecutive objects without an Incident that a chain may pass through."""

_LOCAL_FAULT = re.compile(
    r"oom|memory|image|pull|throttl|disk|volume|filesystem|inode|cert|quota|config|secret|rollout|generation|cpu|evict"
    r"|job(?:failed|notcompleted)|version|leak",
    re.IGNORECASE,
)
"""Alert names that indicate a local fault. Called services are ruled out if all alerts match."""
_CONCLUSIVE_LOCAL_FAULT = re.compile(r"oom|image|pull|secret|config|cert|quota", re.IGNORECASE)
"""Alert names of which one is enough to explain the others, such as a crash loop."""
_NO_IMPACT = re.compile(
    r"soon|near|almost|predict|fillingup|expir|overcommit|job(?:failed|notcompleted)", re.IGNORECASE
)
"""Alert names for forecasts and batch Jobs, which alone do not affect other workloads."""


@dataclass(frozen=True, slots=True)
class Member:
    """An open Incident, with its target (``Kind/namespace/name``), first alert time and alert names."""

    key: str
    target: str
    started_at: datetime
    alerts: frozenset[str]


@dataclass(frozen=True, slots=True)
class Effect:
    """An Incident (``member``) caused by ``root``, with the dependency chain between their targets."""

    member: Member
    root: Member
    chain: tuple[Link, ...]

    def describe(self) -> str:
        """Explain the dependency and timing for the Incident's status."""
        steps = "; ".join(
            f"{link.effect} {link.relation.value} {link.cause} ({link.description})" for link in self.chain
        )
        seconds = (self.member.started_at - self.root.started_at).total_seconds()
        when = f"{abs(seconds):.0f} s {'before' if seconds >= 0 else 'after'} this one"
        return f"effect of Incident {self.root.key} about {self.root.target}, which began {when}: {steps}"


Needs = Mapping[str, Sequence[Link]]
"""Each object's links to its dependencies."""


def find_root_cause(member: Member, others: Iterable[Member], links: Sequence[Link] | Needs) -> Effect | None:
    """Return the Incident's root cause among ``others``, or None if it should be diagnosed separately.

    A root is not itself an effect. Prefer the root that explains the most Incidents, then the shortest chain, then the
    closest start time.
    """
    members: dict[str, Member] = {}
    for other in others:
        earliest = members.get(other.target)
        if earliest is None or (other.started_at, other.key) < (earliest.started_at, earliest.key):
            members[other.target] = other
    members[member.target] = member
    needs = links if isinstance(links, Mapping) else needs_of(links)
    reached = _find_reachable(member, members, needs)
    candidates = [(members[target], chain) for target, chain in reached.items() if _may_cause(members[target], member)]
    roots = [(root, chain) for root, chain in candidates if not _has_cause(root, members, needs)]
    if not roots:
        return None
    explained = _count_effects([root for root, _ in roots], members, needs)
    root, chain = min(
        roots,
        key=lambda pair: (
            -explained[pair[0].key],
            len(pair[1]),
            abs(pair[0].started_at - member.started_at),
            pair[0].key,
        ),
    )
    return Effect(member, root, chain)


def needs_of(links: Sequence[Link]) -> Needs:
    """Index links by dependent object, for reuse across calls to ``find_root_cause``."""
    index: dict[str, list[Link]] = {}
    for link in links:
        index.setdefault(link.effect, []).append(link)
    return index


def _find_reachable(start: Member, members: Mapping[str, Member], needs: Needs) -> dict[str, tuple[Link, ...]]:
    """Return the shortest dependency chain to each reachable target that has an Incident."""
    chains: dict[str, tuple[Link, ...]] = {}
    queue: deque[tuple[str, tuple[Link, ...], int]] = deque([(start.target, (), 0)])
    seen = {(start.target, 0)}
    while queue:
        target, chain, silent = queue.popleft()
        alerts = members[target].alerts if target in members else frozenset[str]()
        for link in needs.get(target, ()):
            if link.relation is Relation.CALLS and _is_local_fault(alerts):
                continue
            has_incident = link.cause in members
            hops = 0 if has_incident else silent + 1
            if hops > SILENT_HOPS or (link.cause, hops) in seen or link.cause == start.target:
                continue
            seen.add((link.cause, hops))
            further = (*chain, link)
            if has_incident:
                chains.setdefault(link.cause, further)
            queue.append((link.cause, further, hops))
    return chains


def _is_local_fault(names: frozenset[str]) -> bool:
    """Return True if the alert names indicate a fault in the workload itself, not in a dependency."""
    return any(map(_CONCLUSIVE_LOCAL_FAULT.search, names)) or (bool(names) and all(map(_LOCAL_FAULT.search, names)))


def _may_cause(cause: Member, effect: Member) -> bool:
    """Return True if one Incident's alerts and start time make it a plausible cause of the other."""
    if cause.alerts and all(map(_NO_IMPACT.search, cause.alerts)):
        return False
    ahead = effect.started_at - cause.started_at
    return -MAX_CAUSE_LAG <= ahead <= MAX_CAUSE_LEAD


def _count_effects(roots: Sequence[Member], members: Mapping[str, Member], needs: Needs) -> Mapping[str, int]:
    """Count the Incidents that each root could explain, by root key."""
    if len(roots) == 1:
        return {roots[0].key: 0}
    counts = dict.fromkeys((root.key for root in roots), 0)
    for other in members.values():
        reached = _find_reachable(other, members, needs)
        for root in roots:
            counts[root.key] += root.target in reached and _may_cause(root, other)
    return counts


def _has_cause(candidate: Member, members: Mapping[str, Member], needs: Needs) -> bool:
    """Return True if the candidate is itself an effect. In a dependency cycle, the earliest Incident is the root."""
    for target in _find_reachable(candidate, members, needs):
        other = members[target]
        if not _may_cause(other, candidate):
            continue
        if candidate.target in _find_reachable(other, members, needs) and (candidate.started_at, candidate.key) <= (
            other.started_at,
            other.key,
        ):
            continue
        return True
    return False
