"""Accuracy of Runbooks and agents, as reproducible counts over the records. Pure."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from math import ceil, floor, sqrt

from incident_commander._reporting.history.record import Record
from incident_commander.api.feedback import FeedbackVerdict
from incident_commander.api.incident import Outcome
from incident_commander.api.pattern import Pattern

RIGHT, WRONG, UNDONE, IGNORED = "right", "wrong", "undone", "ignored"
_Z = 1.96
"""The z-score of a 95% confidence interval."""
_MIN_SUCCESS_RATE = 0.5
_NOT_DONE = frozenset({Outcome.RECOMMENDED, Outcome.EXPIRED})


@dataclass(frozen=True, slots=True)
class Standing:
    """Result counts. ``undone`` includes automatic and user undos; ``ignored`` means recommended but not applied."""

    name: str
    right: int = 0
    wrong: int = 0
    undone: int = 0
    ignored: int = 0

    @property
    def judged(self) -> int:
        """The number of cases with a known result."""
        return self.right + self.wrong + self.undone

    @property
    def interval(self) -> tuple[float, float]:
        """The 95% confidence interval of the success rate."""
        return compute_wilson_interval(self.right, self.judged)


def compute_wilson_interval(successes: int, all_: int) -> tuple[float, float]:
    """Return the Wilson score interval, which suits small samples: 3 of 3 gives 0.44 to 1."""
    if not all_:
        return 0.0, 1.0
    ratio, square = successes / all_, _Z * _Z
    middle = (ratio + square / (2 * all_)) / (1 + square / all_)
    margin = _Z / (1 + square / all_) * sqrt(ratio * (1 - ratio) / all_ + square / (4 * all_ * all_))
    return max(0.0, middle - margin), min(1.0, middle + margin)


def round_interval(interval: tuple[float, float]) -> tuple[int, int]:
    """Round an interval outwards to whole percentages, so that it never looks more certain than it is."""
    return floor(round(100 * interval[0], 6)), ceil(round(100 * interval[1], 6))


def score_runbooks(records: Iterable[Record]) -> list[Standing]:
    """Return the results of each proposed Runbook, most frequent first."""
    counts: defaultdict[str, Counter[str]] = defaultdict(Counter)
    for record in records:
        for runbook, verdict in _iter_results(record):
            counts[runbook][verdict] += 1
    return _rank_standings(counts)


def score_agents(records: Iterable[Record]) -> list[Standing]:
    """Return each agent's results. A vote is right if it approved a fix that worked or rejected one that did not.

    A statement that led to a quarantine is wrong, and so is a diagnosis that a user marked as wrong.
    """
    counts: defaultdict[str, Counter[str]] = defaultdict(Counter)
    for record in records:
        is_refuted = record.score is not None and record.score.verdict is FeedbackVerdict.WRONG
        mistaken = {*record.offenders, *((record.diagnosed_by or ["diagnosis"]) if is_refuted else ())}
        for agent in mistaken:
            counts[agent][WRONG] += 1
        verdict = dict(_iter_results(record)).get(record.runbook)
        if verdict in (None, IGNORED):
            continue
        for agent in {*record.agreed} - mistaken:
            counts[agent][verdict or RIGHT] += 1
        for agent in {*record.objected} - mistaken:
            counts[agent][WRONG if verdict == RIGHT else RIGHT] += 1
    return _rank_standings(counts)


def iter_trials(pattern: Pattern) -> Iterator[tuple[str, str, bool]]:
    """Yield the cause, the Runbook and whether it helped, for each Runbook with a known result."""
    for runbook, helped in {trial.runbook: trial.helped for trial in pattern.tried}.items():
        if runbook and helped is not None:
            yield pattern.cause, runbook, helped


def select_unreliable_runbooks(trials: Counter[tuple[str, str, bool]]) -> dict[str, frozenset[str]]:
    """Return, by cause, the Runbooks whose success rate is below 50% with 95% confidence."""
    unreliable: defaultdict[str, set[str]] = defaultdict(set)
    for cause, runbook, _ in trials:
        helped, failed = trials[cause, runbook, True], trials[cause, runbook, False]
        if compute_wilson_interval(helped, helped + failed)[1] < _MIN_SUCCESS_RATE:
            unreliable[cause].add(runbook)
    return {cause: frozenset(runbooks) for cause, runbooks in unreliable.items()}


def _iter_results(record: Record) -> Iterator[tuple[str, str]]:
    """Yield the result of each Runbook that was applied or recommended, skipping unknown results."""
    tried = {trial.runbook or record.runbook: trial.helped for trial in record.tried}
    for runbook, good in tried.items():
        if not runbook:
            continue
        if good:
            yield runbook, RIGHT
        elif record.undone:
            yield runbook, UNDONE
        elif good is False:
            yield runbook, WRONG
    if record.runbook and record.runbook not in tried:
        if record.outcome == Outcome.REJECTED:
            yield record.runbook, WRONG
        elif record.outcome in _NOT_DONE:
            yield record.runbook, IGNORED


def _rank_standings(counts: dict[str, Counter[str]]) -> list[Standing]:
    """Convert result counts to one score per Runbook or agent, those with the most cases first."""
    standings = [Standing(name, seen[RIGHT], seen[WRONG], seen[UNDONE], seen[IGNORED]) for name, seen in counts.items()]
    return sorted(standings, key=lambda standing: (-standing.judged - standing.ignored, standing.name))


HEADS = ("Right", "Wrong", "Undone", "Not applied", "Accuracy (95% CI)")


def format_standings(standings: Iterable[Standing]) -> list[tuple[str, ...]]:
    """Format table rows: the name, followed by the columns in ``HEADS``."""
    return [
        (
            standing.name,
            *map(str, (standing.right, standing.wrong, standing.undone, standing.ignored)),
            _format_interval(standing),
        )
        for standing in standings
    ]


def _format_interval(standing: Standing) -> str:
    low, high = round_interval(standing.interval)
    return f"{low}% to {high}%" if standing.judged else "unknown"
