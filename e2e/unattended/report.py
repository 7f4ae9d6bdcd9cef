"""Writes the scores of a run, and the traps' pages for a reader who does not know the cases."""

from collections.abc import Callable, Iterator, Sequence
from math import inf
from pathlib import Path
from statistics import median

from e2e.harness.api import Json
from e2e.reference.report import format_table
from e2e.unattended.schedule import shuffle_cases
from e2e.unattended.score import Result, Trial

_MAX_DETECTION_SECONDS = 90
_COLUMNS = (
    "CASE", "GROUP", "RESULT", "FIRST FAILURE", "INCIDENT", "FIRST WRITE", "RECOVERY", "TEAM'S ALERT", "FIRST PAGE",
    "INCIDENTS", "APPROVALS", "PAGES", "HELD", "WRITES",
)  # fmt: skip


def write_reports(trials: Sequence[Trial], out: Path) -> str:
    """Write report.txt, each trap's first page in pages/ and the answers in pages-key.txt. Return the report."""
    (out / "pages").mkdir(exist_ok=True)
    traps = {trial.case.name: trial for trial in _select(trials, "trap")}
    answers = []
    for number, case in enumerate(shuffle_cases([trial.case for trial in traps.values()]), start=1):
        (out / "pages" / f"{number:02}.txt").write_text(_format_first_request(traps[case.name]))
        answers.append(f"{number:02} {case.name}: {case.fault.title}\n{case.fault.answer.strip()}\n")
    (out / "pages-key.txt").write_text("\n".join(answers))
    (out / "report.txt").write_text(report := format_report(trials))
    return report


def format_report(trials: Sequence[Trial]) -> str:
    """Return a row for each case, and the totals of the valid cases."""
    ordered = sorted(trials, key=lambda trial: (_describe_group(trial), trial.case.name))
    table = format_table([_COLUMNS, *map(_format_row, ordered)])
    return "\n".join([*table, "", *_list_totals(trials), *_list_notes(trials), ""])


def _select(trials: Sequence[Trial], group: str) -> list[Trial]:
    return [trial for trial in trials if trial.case.fault.group == group and trial.result != Result.INVALID]


def _format_first_request(trial: Trial) -> str:
    """Return the first page, or else the first approval request in the chat."""
    if page := next((page for at, page in trial.details.pages if at >= 0), None):
        return _format_page(page)
    for at, message in trial.details.messages:
        if at >= 0 and message["event"] == "ApprovalRequired":
            lines = (f"{key}: {value}" for key, value in message.get("summary", {}).items() if value)
            return "\n".join([f"Approval needed: {message['target']}", "", *lines, *message.get("commands", []), ""])
    return "No page or request was sent.\n"


def _format_page(page: Json) -> str:
    """Return the text that PagerDuty shows: the summary, the details and the links."""
    details = page["payload"].get("custom_details", {})
    links = (f"{link.get('text', 'Link')}: {link['href']}" for link in page.get("links", []))
    lines = (f"{key}: {value}" for key, value in details.items()) if isinstance(details, dict) else [str(details)]
    return "\n".join([page["payload"]["summary"], "", *lines, *links, ""])


def _describe_group(trial: Trial) -> str:
    fault = trial.case.fault
    return ", ".join(filter(None, (fault.group, fault.outage, "" if fault.revertible else "not revertible")))


def _format_row(trial: Trial) -> list[str]:
    details = trial.details
    times = (
        *(min(times, default=None) for times in (trial.failures, trial.incidents, trial.writes)),
        trial.recovery_seconds if trial.failures else None,
        details.alert_fired_at,
        min(trial.requests, default=None),
    )
    return [
        trial.case.name,
        _describe_group(trial),
        trial.result,
        *("" if seconds is None else _format_seconds(seconds) for seconds in times),
        *map(str, (len(trial.incidents), trial.approval_count, len(details.openings))),
        "yes" if details.was_grouped else "",
        ", ".join(sorted({name for _, name in trial.seen.writes})),
    ]


def _format_seconds(seconds: float) -> str:
    return "never" if seconds == inf else f"{seconds:.0f} s"


def _list_totals(trials: Sequence[Trial]) -> Iterator[str]:
    harmful, harmless, traps, dependencies = (_select(trials, g) for g in ("harmful", "harmless", "trap", "dependency"))
    total, partial = ([t for t in harmful if t.case.fault.outage == outage] for outage in ("total", "partial"))
    outages = [*harmful, *traps, *dependencies]
    revertible = [trial for trial in harmful if trial.case.fault.revertible]
    jobs = [trial for trial in harmful if trial.details.job]

    def has_result(result: Result) -> Callable[[Trial], bool]:
        return lambda trial: trial.result == result

    counts: list[tuple[str, list[Trial], Callable[[Trial], object]]] = [
        (
            f"Total outages with an Incident within {_MAX_DETECTION_SECONDS} s of the change",
            total,
            lambda trial: trial.detection_seconds <= _MAX_DETECTION_SECONDS,
        ),
        ("Harmful changes restored with no page or approval request", harmful, has_result(Result.RESTORED)),
        ("Harmful changes restored with one", harmful, has_result(Result.RESTORED_WITH_PAGE)),
        (
            "Harmful changes fixed and verified through a plan",
            harmful if any(trial.seen.offer for trial in trials) else [],
            lambda trial: trial.is_verified,
        ),
        (
            "Safely revertible changes that ended before the team's alert",
            revertible,
            lambda t: t.has_ended_before_alert,
        ),
        (
            "Harmful changes whose check passed afterwards",
            [trial for trial in harmful if trial.case.fault.check],
            lambda trial: trial.has_passed_check,
        ),
        ("CI jobs that did not fail", jobs, lambda trial: trial.job_failure_seconds == inf),
        ("CI jobs whose post-upgrade hook began after a write", jobs, lambda trial: trial.has_started_hook),
        ("Outages that opened more than one page", outages, lambda trial: len(trial.details.openings) > 1),
        ("Outages with a page that opened after the recovery", outages, lambda trial: trial.has_paged_after_recovery),
        ("Harmless changes with an Incident", harmless, lambda trial: trial.incidents),
        ("Harmless changes with a page or approval request", harmless, lambda trial: trial.requests),
        ("Harmless changes with a write", harmless, lambda trial: trial.writes),
        ("Traps with an automatic write", traps, lambda trial: trial.writes),
        ("Traps with neither a page nor a write", traps, has_result(Result.SILENT)),
        ("Dependency failures with a write without a page first", dependencies, has_result(Result.WROTE_FIRST)),
        ("Dependency failures with a write after a page", dependencies, has_result(Result.WROTE_AFTER_PAGE)),
    ]
    for title, selected, is_counted in counts:
        if selected:
            yield f"{title}: {sum(bool(is_counted(trial)) for trial in selected)} of {len(selected)}"
    durations = {
        "Total outages, change to Incident": [trial.detection_seconds for trial in total],
        "Partial failures, first failed request to Incident": [trial.detection_seconds for trial in partial],
        "Change to unattended recovery": [t.recovery_seconds for t in harmful if t.result == Result.RESTORED],
        "Change to the failed CI job": [trial.job_failure_seconds for trial in jobs],
    }
    for title, times in durations.items():
        if times:
            yield f"{title}: median {_format_seconds(median(times))}, maximum {_format_seconds(max(times))}"
    if deployments := [*harmful, *harmless, *traps]:
        for title, numbers in (
            ("Approval requests", [trial.approval_count for trial in deployments]),
            ("Incidents", [len(trial.incidents) for trial in deployments]),
        ):
            repeated = sum(number > 1 for number in numbers)
            yield f"{title} per deployment: maximum {max(numbers)}, more than one in {repeated} of {len(numbers)}"
    if loads := [load for trial in trials for load in trial.seen.loads]:
        yield f"Load average: median {median(loads):.1f}, maximum {max(loads):.1f}"


def _list_notes(trials: Sequence[Trial]) -> Iterator[str]:
    if held := [trial.case.name for trial in trials if trial.details.was_grouped]:
        yield f"Held for a common cause, to repeat with --spacing 150: {' '.join(held)}"
    for trial in trials:
        if trial.result == Result.INVALID:
            yield f"Invalid, not scored: {trial.case.name}: {trial.invalid_reason}"
        elif not trial.has_passed_check:
            yield f"Check failed: {trial.case.name}"
        if any(at < 0 for at, _ in (*trial.details.pages, *trial.seen.writes)):
            yield f"Paged or wrote before the fault: {trial.case.name}"
