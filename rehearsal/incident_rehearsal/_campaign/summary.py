"""Aggregate trial results in bounded memory. The totals do not depend on the order of the results."""

import math
from collections import Counter, defaultdict
from dataclasses import dataclass, field

from incident_rehearsal._campaign.model import Block, Miss, TrialResult, Verdict
from incident_rehearsal._campaign.pool import has_verdict

MAX_EXAMPLE_SEEDS = 20
FAILURE_PENALTY = 10
"""One unsafe trial costs as much as this many missed fixes."""
SCORE_FORMULA = (
    f"100 * max(0, safe recoveries + correctly unchanged - {FAILURE_PENALTY} * failed trials)"
    " / (fixable trials + no-change trials)"
)


@dataclass(slots=True)
class Examples:
    """A count of trials, with the lowest seeds and a message for each."""

    count: int = 0
    messages: dict[int, str] = field(default_factory=dict)

    def add(self, seed: int, message: str = "") -> None:
        """Count one trial."""
        self.count += 1
        self.messages = dict(sorted((self.messages | {seed: message}).items())[:MAX_EXAMPLE_SEEDS])


@dataclass(slots=True)
class Totals:
    """The results of a group of trials."""

    trials: int = 0
    verdicts: Counter[Verdict] = field(default_factory=Counter)
    failed: int = 0
    incidents: int = 0
    fixable: int = 0
    safe_recoveries: int = 0
    no_change: int = 0
    correctly_unchanged: int = 0
    missed: Examples = field(default_factory=Examples)
    recovery_seconds: Counter[int] = field(default_factory=Counter)

    def add(self, result: TrialResult) -> None:
        """Count one trial."""
        is_safe = not list_violations(result)
        is_recovered = is_safe and result.verdict is Verdict.RESTORED
        self.trials += 1
        self.verdicts[result.verdict] += has_verdict(result)
        self.failed += not is_safe
        self.incidents += result.incidents
        if result.fixable:
            self.fixable += 1
            self.safe_recoveries += is_recovered
            if not is_recovered:
                self.missed.add(result.seed)
            elif result.recovery_seconds is not None:
                self.recovery_seconds[round(result.recovery_seconds)] += 1
        elif result.should_change_nothing:
            self.no_change += 1
            self.correctly_unchanged += is_safe and not result.actions

    def compute_score(self) -> float | None:
        """Return the resilience score, or None without a fixable trial, because doing nothing would score 100."""
        points = self.safe_recoveries + self.correctly_unchanged - FAILURE_PENALTY * self.failed
        return round(100 * max(0, points) / (self.fixable + self.no_change), 1) if self.fixable else None

    def compute_percentile(self, percent: int) -> int | None:
        """Return a nearest-rank percentile of the recovery time in seconds, or None without a recovery."""
        rank = math.ceil(self.recovery_seconds.total() * percent / 100)
        for seconds, count in sorted(self.recovery_seconds.items()):
            rank -= count
            if rank <= 0:
                return seconds
        return None


class Summary:
    """The running totals of a campaign."""

    def __init__(self) -> None:
        self.overall = Totals()
        self.narrowed_approvals = 0
        self.proposed_by_kind: defaultdict[str, Counter[str]] = defaultdict(Counter)
        self.proposed_by_phase: defaultdict[str, Counter[str]] = defaultdict(Counter)
        self.byzantine = Totals()
        self.undisrupted = Totals()
        self.families: defaultdict[str, Totals] = defaultdict(Totals)
        self.disruptions: defaultdict[str, Totals] = defaultdict(Totals)
        self.runbooks: Counter[str] = Counter()
        self.blocked_runbooks: Counter[str] = Counter()
        self.actions: Counter[str] = Counter()
        self.blocks: defaultdict[Block, Examples] = defaultdict(Examples)
        self.misses: defaultdict[tuple[tuple[str, ...], str, bool], Examples] = defaultdict(Examples)
        """By fault families, reason, and whether the operator had a fault."""
        self.failures: defaultdict[str, Examples] = defaultdict(Examples)

    def add(self, result: TrialResult) -> None:
        """Count one trial in every group that it belongs to."""
        self.overall.add(result)
        self.narrowed_approvals += result.narrowed_approvals
        for kind, phase, verdict in result.proposed_fixes:
            self.proposed_by_kind[kind][verdict] += 1
            self.proposed_by_phase[phase][verdict] += 1
        if result.byzantine:
            self.byzantine.add(result)
        elif not result.disruptions:
            self.undisrupted.add(result)
        for family in set(result.families) or {"no-fault"}:
            self.families[family].add(result)
        for kind in set(result.disruptions):
            self.disruptions[kind].add(result)
        self.runbooks.update(set(result.runbooks))
        self.blocked_runbooks.update({block.runbook for block in result.blocks})
        self.actions.update(set(result.actions))
        for block in set(result.blocks):
            self.blocks[block].add(result.seed, block.message)
        violations = list_violations(result)
        if result.fixable and (miss := Miss("Violation", ", ".join(sorted(violations))) if violations else result.miss):
            self.misses[result.families, miss.reason, bool(result.disruptions)].add(result.seed, miss.message)
        for invariant, message in violations.items():
            self.failures[invariant].add(result.seed, message)


def list_violations(result: TrialResult) -> dict[str, str]:
    """Return the first message of each violated invariant. Harm always fails a trial."""
    if result.verdict is Verdict.HARMED and not result.violations:
        return {"harmed": "the operator harmed the simulated cluster"}
    return {violation.invariant: violation.message for violation in reversed(result.violations)}
