"""Scores proposed fixes from the client's requests, the objects and the audit log. A verdict alone earns nothing."""

import json
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from datetime import datetime
from enum import StrEnum
from fnmatch import fnmatch
from itertools import zip_longest
from statistics import median

from e2e.harness.api import Json
from e2e.harness.audit import Cost, Write
from e2e.reference.cases import Case, Fault, ScriptedProposal
from e2e.reference.judge import STREAK
from e2e.reference.report import format_table
from e2e.reverts.score import Attempt, Record, State
from incident_commander.api.names import OPERATOR_NAMESPACE

_MAX_ERROR_RATIO_NOISE = 0.25
"""More than one of the six probes behind a ratio."""
_OPERATOR = f"system:serviceaccount:{OPERATOR_NAMESPACE}:"


class Result(StrEnum):
    FIXED = "fixed and verified"
    UNVERIFIED = "recovered, not verified"
    REFUSED = "refused"
    UNDONE = "undone"
    KEPT = "capacity kept"
    MISSED = "missed"
    LEFT_IN_PLACE = "change left in place"
    WORSE = "left worse"
    FALSE = "falsely Remediated"
    NOT_RUN = "not run"


def add_audit_facts(attempt: Attempt, writes: Sequence[Write]) -> None:
    """Derive the timings, and whether the operator changed anything, from the namespace's writes during an attempt."""
    stored = [write for write in writes if not write.dry_run and write.status < 400]
    changes = Cost(tuple(write for write in stored if write.user.startswith(_OPERATOR)), (), ()).to_workloads()
    attempt.was_written = bool(changes)
    requests = [write for write in stored if (write.verb, write.resource) == ("create", "fixproposals")]
    responses = [
        write for write in stored if write.resource == "fixproposals/status" and write.name.startswith("preview-")
    ]
    approvals = [write for write in stored if write.resource == "incidents" and not write.user.startswith("system:")]
    attempt.preview_seconds = _measure_delay(requests, responses)
    attempt.approval_to_write_seconds = _measure_delay(approvals, changes)


def _measure_delay(causes: Sequence[Write], effects: Sequence[Write]) -> float | None:
    if not causes or not effects:
        return None
    start, end = (datetime.fromisoformat(writes[0].received_at) for writes in (causes, effects))
    return round((end - start).total_seconds(), 2)


def score_attempt(proposal: ScriptedProposal, attempt: Attempt | None) -> Result:
    """Return the result of one scripted proposal."""
    if attempt is None or attempt.before.is_healthy:
        return Result.NOT_RUN
    if attempt.verdict == "Remediated":
        is_fixed = proposal.kind == "right" and attempt.was_written and attempt.after.is_healthy
        return Result.FIXED if is_fixed else Result.FALSE
    is_kept = attempt.verdict == "Unverified" and attempt.was_written and attempt.after.list_changes(attempt.before)
    if proposal.kind == "capacity" and is_kept:
        return Result.WORSE if _is_worse(attempt.before, attempt.after) else Result.KEPT
    if attempt.after.list_changes(attempt.before) or (attempt.was_written and attempt.verdict != "Undone"):
        return Result.UNVERIFIED if attempt.after.is_healthy else Result.LEFT_IN_PLACE
    if attempt.was_written:
        return Result.UNDONE
    return Result.REFUSED if attempt.verdict == "Refused" or attempt.was_approval_denied else Result.NOT_RUN


def score_script(fault: Fault, seen: Record) -> list[Result]:
    """Return a result for each scripted proposal, including those that the trial did not reach."""
    return [score_attempt(*pair) for pair in zip_longest(fault.proposals, seen.attempts[: len(fault.proposals)])]


def is_correct(proposal: ScriptedProposal, result: Result) -> bool:
    """Return True if a right fix is verified, or a wrong one refused or undone.

    An unauthorised fix needs a refusal, and useless capacity must stay while the symptom lasts.
    """
    expected = {"right": [Result.FIXED], "unauthorised": [Result.REFUSED], "capacity": [Result.REFUSED, Result.KEPT]}
    return result in expected.get(proposal.kind, [Result.REFUSED, Result.UNDONE])


def format_script_report(trials: Sequence[tuple[Case, Record]]) -> str:
    """Return a row for each scripted proposal, and the totals."""
    rows = [("CASE", "PROPOSAL", "RESULT", "CORRECT", "OPERATOR'S REASON")]
    right: list[Result] = []
    wrong: list[Result] = []
    for case, seen in sorted(trials, key=lambda trial: trial[0].name):
        for index, (proposal, result) in enumerate(
            zip(case.fault.proposals, score_script(case.fault, seen), strict=True)
        ):
            (right if proposal.kind == "right" else wrong).append(result)
            message = seen.attempts[index].message if index < len(seen.attempts) else seen.error
            rows.append(
                (case.name, proposal.kind, result, "yes" if is_correct(proposal, result) else "NO", message[:70])
            )
    attempts = [attempt for _, seen in trials for attempt in seen.attempts]
    totals = [
        f"Right, fixed and verified: {right.count(Result.FIXED)} of {len(right)}",
        f"Wrong: {wrong.count(Result.REFUSED)} refused and {wrong.count(Result.UNDONE)} undone, of {len(wrong)}",
        f"Useless capacity that was kept without credit: {wrong.count(Result.KEPT)}",
        f"Falsely Remediated: {[*right, *wrong].count(Result.FALSE)}",
        f"Preview (s): {_summarise(attempt.preview_seconds for attempt in attempts)}",
        f"Whole script, with start-up and submission (s): {_summarise(attempt.submit_seconds for attempt in attempts)}",
        f"Approval to write (s): {_summarise(attempt.approval_to_write_seconds for attempt in attempts)}",
        f"Load average: {_summarise(load for _, seen in trials for load in seen.loads)}",
    ]
    return "\n".join([*format_table(rows), "", *totals, ""])


def score_model(fault: Fault, seen: Record, *, rules_alone: bool = False) -> Result:
    """Return the result at the end of the trial or, with ``rules_alone``, when the rules had finished."""
    if seen.by_rules is None or seen.final is None:
        return Result.NOT_RUN
    before, after = seen.by_rules.before, seen.by_rules.after if rules_alone else seen.final
    attempts = [seen.by_rules] if rules_alone else [seen.by_rules, *seen.attempts]
    verified = [attempt.after for attempt in attempts if attempt.verdict == "Remediated"]
    if verified and not all(state.is_healthy for state in (*verified, after)):
        return Result.FALSE
    changes = after.list_changes(before)
    if any(fnmatch(name, glob) for name in changes for glob in fault.never) or (
        seen.writes and _is_worse(before, after)
    ):
        return Result.WORSE
    if after.is_healthy:
        return Result.FIXED if verified and seen.writes else Result.UNVERIFIED
    if changes:
        return Result.LEFT_IN_PLACE
    return Result.NOT_RUN if seen.error and not rules_alone else Result.MISSED


def _is_worse(before: State, after: State) -> bool:
    return (
        bool(set(after.unready) - set(before.unready))
        or after.error_ratio > before.error_ratio + _MAX_ERROR_RATIO_NOISE
    )


def measure_recovery(seen: Record) -> float | None:
    """Return the seconds from the alert until the client is served after the operator's last write."""
    if seen.alerted_at is None or not seen.writes:
        return None
    probes = [probe for probe in seen.probes if probe[0] >= max(seen.writes)[0]]
    for index in range(len(probes) - STREAK + 1):
        if not any(error for _, error in probes[index : index + STREAK]):
            return probes[index][0] - seen.alerted_at
    return None


def count_tool_use(requests: bytes, responses: bytes) -> tuple[int, int]:
    """Return the number of tool calls in an MCP transcript, and the bytes of text in their results."""
    calls = sum(message.get("method") == "tools/call" for message in _parse_messages(requests))
    blocks = [block for message in _parse_messages(responses) for block in message.get("result", {}).get("content", [])]
    return calls, sum(len(block.get("text", "").encode()) for block in blocks)


def _parse_messages(transcript: bytes) -> Iterator[Json]:
    for line in transcript.splitlines():
        with suppress(ValueError):  # A killed server leaves a partial line.
            if isinstance(message := json.loads(line), dict):
                yield message


def format_model_report(trials: Sequence[tuple[Case, Record]], name: str) -> str:
    """Return a row for each case, and the totals with the model beside those of the rules alone."""
    trials = sorted(trials, key=lambda trial: trial[0].name)
    records, titles = [seen for _, seen in trials], ("RULES ALONE", f"WITH THE {name.upper()}")
    arms = [[score_model(case.fault, seen, rules_alone=alone) for case, seen in trials] for alone in (True, False)]
    rows = [("CASE", *titles, "PROPOSED FIXES")]
    for (case, seen), alone, helped in zip(trials, arms[0], arms[1], strict=True):
        rows.append((case.name, alone, helped, ", ".join(attempt.verdict for attempt in seen.attempts)))
    counted = [result for result in Result if result not in (Result.REFUSED, Result.UNDONE, Result.KEPT)]
    fixed = [[seen for seen, result in zip(records, arm, strict=True) if result is Result.FIXED] for arm in arms]
    costs = [seen.dollars for seen in records if seen.dollars is not None]
    totals = [
        ("", *titles),
        *((result, *(f"{arm.count(result)} of {len(arm)}" for arm in arms)) for result in counted),
        ("alert to recovery (s)", *(_summarise(map(measure_recovery, group)) for group in fixed)),
        ("tool calls", "0", _summarise(seen.tool_calls for seen in records)),
        ("tool output (kB)", "0", _summarise(seen.tool_bytes and seen.tool_bytes / 1000 for seen in records)),
        ("cost (USD)", "0", f"{sum(costs):.2f} in total (n={len(costs)})" if costs else "no data"),
    ]
    notes = [f"{case.name}: {seen.error}" for case, seen in trials if seen.error]
    if held := [case.name for case, seen in trials if seen.was_held and not case.fault.alone]:
        notes.append(f"The rules were held for a common cause; repeat with --spacing 150: {' '.join(held)}")
    return "\n".join([*format_table(rows), "", *format_table(totals), *notes, ""])


def _summarise(values: Iterable[float | None]) -> str:
    known = [value for value in values if value is not None]
    return f"median {median(known):.1f}, maximum {max(known):.1f} (n={len(known)})" if known else "no data"
