"""Past Incidents that one is like, in words: what helped, and what did not."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence

from incident_commander.api.pattern import UNDATED, Pattern, Trial
from incident_commander.history.words.plans import Row
from incident_commander.history.words.text import moment
from incident_commander.ports import Similar

_ENDS = {True: "helped", False: "did not help", None: "nobody could tell whether it helped"}


def seen_before(found: Sequence[Similar]) -> Iterator[Row]:
    """How often, the most alike one, and what was tried with what success. Nothing where it is new."""
    if not found:
        return
    nearest = found[0].pattern
    often = "once" if len(found) == 1 else f"{len(found)} times, the most alike"
    what = nearest.title or ": ".join(filter(None, (named(nearest), nearest.cause)))
    yield "Seen before", f"{often} {begun(nearest)}{': ' if nearest.title else ' as '}{what}"
    if record := successes(found):
        yield "", record
    told = next((one.pattern for one in found if one.pattern.links), None)
    if told is not None:
        yield "", f"{told.says}: {told.links[0]}" if told is not nearest else told.links[0]


def begun(past: Pattern) -> str:
    """The day alone where people wrote no more."""
    if past.began == UNDATED:
        return "(undated)"
    at = moment(past.began)
    return at.removesuffix(" 00:00:00Z") if past.source else at


def named(past: Pattern) -> str:
    """What was imported may be of no namespace."""
    return f"{past.namespace}/{past.name}" if past.namespace else past.name


def successes(found: Sequence[Similar]) -> str:
    """``RollbackRollout helped 2 of 3 times``, of each action whose effect was seen, the best first.

    Then what people took back: it may have helped, and was not wanted.
    """
    seen: defaultdict[str, list[bool]] = defaultdict(list)
    for one in found:
        for action, helped in {trial.action: trial.helped for trial in one.pattern.tried}.items():
            if action and helped is not None:
                seen[action].append(helped)
    best = sorted(seen.items(), key=lambda entry: (-sum(entry[1]) / len(entry[1]), -len(entry[1]), entry[0]))
    told = [f"{action} helped {sum(all_)} of {len(all_)} times" for action, all_ in best]
    undone = Counter(action for one in found for action in {t.action for t in one.pattern.tried if t.taken_back})
    told += [f"people took {name} back {'once' if n == 1 else f'{n} times'}" for name, n in sorted(undone.items())]
    return "; ".join(told)


def trial_in_words(trial: Trial) -> str:
    """``RollbackRollout (image 2 → 1): helped``; of people's own words these alone."""
    change = f" ({trial.change})" if trial.change and trial.action else trial.change.rstrip(".")
    if trial.taken_back:
        failed = "did not help, and was " if trial.helped is False else ""
        return f"{trial.action}{change}: {failed}taken back by a person"
    return f"{trial.action}{change}: {_ENDS[trial.helped]}"
