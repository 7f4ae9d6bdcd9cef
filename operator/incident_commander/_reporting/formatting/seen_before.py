"""Descriptions of similar past Incidents and the results of their fixes."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence

from incident_commander._core.ports import Similar
from incident_commander._facts.text.phrases import format_datetime
from incident_commander._reporting.formatting.plans import Row
from incident_commander.api.pattern import UNDATED, Pattern, Trial

_RESULT_LABELS = {True: "helped", False: "did not help", None: "result unknown"}


def iter_similar_rows(matches: Sequence[Similar]) -> Iterator[Row]:
    """Yield rows with the number of similar Incidents, the closest match and the results of past fixes."""
    if not matches:
        return
    nearest = matches[0].pattern
    frequency = "once" if len(matches) == 1 else f"{len(matches)} times, the most similar"
    title = nearest.title or ": ".join(
        filter(None, (format_pattern_name(nearest), nearest.correction or nearest.cause_label))
    )
    yield "Seen before", f"{frequency} {format_pattern_start(nearest)}{': ' if nearest.title else ' as '}{title}"
    if record := summarise_successes(matches):
        yield "", record
    documented = next((match.pattern for match in matches if match.pattern.links), None)
    if documented is not None:
        yield "", f"{documented.says}: {documented.links[0]}" if documented is not nearest else documented.links[0]


def format_pattern_start(past: Pattern) -> str:
    """Format a past Incident's start. An imported one without a time of day shows only the date."""
    if past.began == UNDATED:
        return "(undated)"
    at = format_datetime(past.began)
    return at.removesuffix(" 00:00:00Z") if past.source else at


def format_pattern_name(past: Pattern) -> str:
    """Return ``namespace/name``, or only the name for an import without a namespace."""
    return f"{past.namespace}/{past.name}" if past.namespace else past.name


def summarise_successes(matches: Sequence[Similar]) -> str:
    """Summarise each action's results, best first, as in ``RollbackRollout helped 2 of 3 times``.

    Undos by users are listed separately, because the fix may have worked but been unwanted.
    """
    seen: defaultdict[str, list[bool]] = defaultdict(list)
    for match in matches:
        for action, helped in {trial.action: trial.helped for trial in match.pattern.tried}.items():
            if action and helped is not None:
                seen[action].append(helped)
    best = sorted(seen.items(), key=lambda entry: (-sum(entry[1]) / len(entry[1]), -len(entry[1]), entry[0]))
    parts = [f"{action} helped {sum(results)} of {len(results)} times" for action, results in best]
    undone = Counter(action for match in matches for action in {t.action for t in match.pattern.tried if t.taken_back})
    parts += [f"users undid {name} {'once' if n == 1 else f'{n} times'}" for name, n in sorted(undone.items())]
    return "; ".join(parts)


def describe_trial(trial: Trial) -> str:
    """Describe a past fix and its result, for example ``RollbackRollout (image 2 → 1): helped``."""
    change = f" ({trial.change})" if trial.change and trial.action else trial.change.rstrip(".")
    if trial.taken_back:
        failed = "did not help, and was " if trial.helped is False else ""
        return f"{trial.action}{change}: {failed}undone by a user"
    return f"{trial.action}{change}: {_RESULT_LABELS[trial.helped]}"
