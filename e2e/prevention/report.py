"""The report and the exit code of a run."""

from collections.abc import Sequence

from e2e.prevention.case import Case
from e2e.prevention.record import Record
from e2e.prevention.score import Score, check_case, count_rollout_failures, list_crashes, list_failed_requests, score

Results = Sequence[tuple[Case, Record]]


def decide_exit_code(results: Results, errors: Sequence[str]) -> int:
    """Return 1 if a healthy workload was changed, 2 if the run is incomplete, and otherwise 0."""
    if any(case.spec.healthy and record.writes for case, record in results):
        return 1
    return 2 if errors or any(record.error for _, record in results) else 0


def format_report(results: Results) -> str:
    """Return a row for each case and the totals. A case with an error never counts as warned or prevented."""
    exhaustions = [(case, record) for case, record in results if not case.spec.healthy]
    healthy = [(case, record) for case, record in results if case.spec.healthy]
    scores = [score(case.spec, record) for case, record in exhaustions if not record.error]
    releases = [record for case, record in exhaustions if case.spec.cause == "release"]
    others = [record for case, record in results if case.spec.cause != "release"]
    totals = [
        ("Measure", "Result", "Target"),
        (
            "Exhaustions with a timely and accurate warning",
            f"{sum(entry.is_warned for entry in scores)} of {len(exhaustions)}",
            "11 of 12",
        ),
        ("Exhaustions prevented", f"{sum(entry.is_prevented for entry in scores)} of {len(exhaustions)}", "9 of 12"),
        ("Healthy workloads with a Warning", _count([bool(r.predictions) for _, r in healthy]), "at most 1 of 12"),
        ("Healthy workloads that paged", _count([bool(r.pages) for _, r in healthy]), "none"),
        ("Healthy workloads changed automatically", _count([bool(r.writes) for _, r in healthy]), "none (required)"),
        ("Releases named as the cause", _count([record.names_release for record in releases]), ""),
        ("Releases named wrongly", _count([record.names_release for record in others]), ""),
    ]
    exhaustion_header = ("Exhaustion", "Cause", "Runs out", "Warned", "Lead", "Forecast", "Prevented", "Changed")
    exhaustion_rows = [_build_exhaustion_row(case, record) for case, record in exhaustions]
    healthy_rows = [_build_healthy_row(case, record) for case, record in healthy]
    tables: list[Sequence[Sequence[str]]] = [
        [(*exhaustion_header, "Applied", "Release named", "Notes"), *exhaustion_rows],
        [("Healthy", "Warnings", "Offered", "Paged", "Changed", "Notes"), *healthy_rows],
        totals,
    ]
    return "\n".join(_format_table(table) for table in tables if len(table) > 1)


def format_scanner_delay(results: Results, scanner_started_at: float) -> str:
    """Return how long the second generations ran unscanned, which on a busy machine can delay a warning."""
    delays = [scanner_started_at - record.started_at for _, record in results if record.started_at]
    if not delays:
        return ""
    return f"\nThe scanner started {min(delays):.0f} to {max(delays):.0f} s into the second generations.\n"


def format_check(results: Results) -> str:
    """Return what each case did without the operator."""
    rows = [
        (
            case.name,
            _format_seconds(case.spec.exhausts_after_seconds),
            _format_seconds(score(case.spec, record).failed_at),
            _format_seconds(record.ended_at - record.started_at),
            check_case(case.spec, record) or "ok",
        )
        for case, record in results
    ]
    return _format_table([("Case", "Should fail after", "Failed after", "Watched", "Result"), *rows])


def _build_exhaustion_row(case: Case, record: Record) -> tuple[str, ...]:
    result = score(case.spec, record)
    forecast = result.forecast
    return (
        case.name,
        str(case.spec.cause),
        _format_seconds(result.exhausted_at),
        _format_flag(result.is_warned and not record.error),
        _format_seconds(forecast.lead_seconds) if forecast else "-",
        f"{_format_seconds(forecast.forecast_seconds)} ({forecast.resource})" if forecast else "-",
        _format_flag(result.is_prevented and not record.error),
        _format_seconds(result.changed_at),
        ", ".join(record.actions.values()) or "-",
        _format_flag(record.names_release),
        _format_notes(record, result),
    )


def _build_healthy_row(case: Case, record: Record) -> tuple[str, ...]:
    warnings = [f"{p.resource} at {p.created_at - record.started_at:.0f} s" for p in record.predictions.values()]
    return (
        case.name,
        ", ".join(warnings) or "-",
        ", ".join(record.offers.values()) or "-",
        ", ".join(record.pages.values()) or "-",
        ", ".join(target for _, target in record.writes) or "-",
        _format_notes(record, score(case.spec, record)),
    )


def _format_notes(record: Record, result: Score) -> str:
    notes = [f"ERROR: {record.error}"] if record.error else []
    if result.failed_at is not None:
        requests, crashes = len(list_failed_requests(record)), len(list_crashes(record))
        notes.append(f"{requests} failed requests and {crashes} crashes from {result.failed_at:.0f} s")
    elif result.exhausted_at is not None and not result.is_prevented and not record.error:
        notes.append("no failure was observed")
    if count := count_rollout_failures(record):
        notes.append(f"{count} failed requests in the case's own rollout")
    notes += [f"approval failed: {error.splitlines()[-1]}" for error in record.approvals.values() if error]
    return "; ".join(notes)


def _count(flags: Sequence[bool]) -> str:
    return f"{sum(flags)} of {len(flags)}"


def _format_flag(flag: bool) -> str:
    return "yes" if flag else "no"


def _format_seconds(seconds: float | None) -> str:
    return "-" if seconds is None else f"{seconds:.0f} s"


def _format_table(rows: Sequence[Sequence[str]]) -> str:
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return "".join("  ".join(map(str.ljust, row, widths, strict=False)).rstrip() + "\n" for row in rows)
