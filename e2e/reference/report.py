"""Summarises a run of the reference stack."""

from collections import Counter
from collections.abc import Sequence
from statistics import median

from e2e.reference.cases import Case
from e2e.reference.judge import CORRECT, Observation, Result, is_target_right, judge

Trials = Sequence[tuple[Case, Observation]]


def is_clean(trials: Trials) -> bool:
    """Return True if every case was handled correctly, with at most one Incident and no false claim."""
    return all(
        judge(case.fault, seen)[0] in CORRECT and not seen.has_duplicates and not seen.is_falsely_remediated
        for case, seen in trials
    )


def format_table(rows: Sequence[Sequence[str]]) -> list[str]:
    """Return the rows as lines with aligned columns."""
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return ["  ".join(map(str.ljust, row, widths, strict=False)).rstrip() for row in rows]


def format_report(trials: Trials) -> str:
    """Return the table of results, the reason for each incorrect one, and the totals."""
    rows = [("CASE", "EXPECTED", "RESULT", "WRITES", "INCIDENTS", "TARGET", "ALERT TO PATCH")]
    reasons = []
    for case, seen in sorted(trials, key=lambda trial: trial[0].name):
        result, reason = judge(case.fault, seen)
        outcomes = ", ".join(seen.outcomes) or "-"
        target = f"{seen.target or 'none'} (wrong)" if is_target_right(case, seen) is False else seen.target
        delay = "" if seen.seconds_to_patch is None else f"{seen.seconds_to_patch:.0f} s"
        rows.append((case.name, case.fault.expect, result, str(len(seen.writes)), outcomes, target, delay))
        if reason:
            reasons.append(f"{case.name}: {' '.join(reason.split())[:300]}")
    faults = Counter(result for _, expected, result, *_ in rows[1:] if expected != "none")
    controls = [seen for case, seen in trials if case.fault.expect == "none"]
    counts = ", ".join(f"{count} {result}" for result, count in faults.most_common())
    totals = [
        f"Faults handled correctly: {sum(faults[result] for result in CORRECT)} of {faults.total()} ({counts})",
        f"False Remediated: {sum(seen.is_falsely_remediated for _, seen in trials)}",
        f"Outages with more than one Incident: {sum(seen.has_duplicates for _, seen in trials)}",
        f"Callers' Incidents linked to their root's, not counted above: {sum(seen.linked for _, seen in trials)}",
        f"Controls with an Incident: {sum(bool(seen.outcomes) for seen in controls)} of {len(controls)}",
        *_summarise_responses(trials),
    ]
    return "\n\n".join("\n".join(part) for part in (format_table(rows), reasons, totals) if part) + "\n"


def _summarise_responses(trials: Trials) -> list[str]:
    fixes = [judge(case.fault, seen)[0] is Result.FIXED for case, seen in trials if case.fault.expect == "fix"]
    writes = [bool(seen.writes) for case, seen in trials if case.fault.coincidence and (seen.alerts or seen.writes)]
    targets = [is_right for case, seen in trials if (is_right := is_target_right(case, seen)) is not None]
    counts = {"Fixable faults fixed": fixes, "Coincidences with a write": writes, "Right targets": targets}
    lines = [f"{title}: {sum(results)} of {len(results)}" for title, results in counts.items() if results]
    if delays := [seen.seconds_to_patch for _, seen in trials if seen.seconds_to_patch is not None]:
        lines.append(f"Alert to patch: median {median(delays):.0f} s, maximum {max(delays):.0f} s")
    return lines
