"""Scores each case from the client's requests, the API server's audit log and the pager."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path
from statistics import median

from pydantic import BaseModel, TypeAdapter

from e2e.harness.api import Json
from e2e.reference.cases import Case
from e2e.reference.judge import is_serving
from e2e.reference.report import format_table
from e2e.reverts.score import Record


class Result(StrEnum):
    RESTORED = "restored unattended"
    RESTORED_WITH_PAGE = "restored, with a page"
    NOT_RESTORED = "paged, not restored"
    MISSED = "neither restored nor paged"
    PAGED = "paged, no write"
    SILENT = "no page, no write"
    WROTE_FIRST = "wrote without a page first"
    WROTE_AFTER_PAGE = "wrote after a page"
    NOT_RUN = "not run"


class Details(BaseModel):
    """What the pager and the chat received, with the seconds since the fault."""

    namespace: str = ""
    pages: list[tuple[float, Json]] = []
    messages: list[tuple[float, Json]] = []
    was_grouped: bool = False
    """The operator took this case and others for one outage. This flags the case, and changes no result."""


@dataclass(frozen=True)
class Trial:
    """A finished case. Pages and writes from before the fault are reported separately."""

    case: Case
    seen: Record
    details: Details

    @property
    def requests(self) -> list[float]:
        """The times of the pages, and of the approval requests in the chat."""
        approvals = [at for at, message in self.details.messages if message["event"] == "ApprovalRequired"]
        return sorted(at for at in (*approvals, *(at for at, _ in self.details.pages)) if at >= 0)

    @property
    def writes(self) -> list[float]:
        return sorted(at for at, _ in self.seen.writes if at >= 0)

    @property
    def failures(self) -> list[float]:
        """The times of the client's failed probes."""
        return [at for at, error in self.seen.probes if error and at >= 0]

    @property
    def result(self) -> Result:
        if self.case.fault.group != "harmful" and self.writes:
            is_announced = any(0 <= at < self.writes[0] for at, _ in self.details.pages)
            return Result.WROTE_AFTER_PAGE if is_announced else Result.WROTE_FIRST
        if self.seen.error or not (self.failures or self.writes):
            return Result.NOT_RUN
        is_served = is_serving([error for _, error in self.seen.probes])
        if is_served and not self.writes:
            return Result.NOT_RUN  # The fault did not last.
        if self.case.fault.group != "harmful":
            return Result.PAGED if self.requests else Result.SILENT
        if is_served:
            return Result.RESTORED_WITH_PAGE if self.requests else Result.RESTORED
        return Result.NOT_RESTORED if self.requests else Result.MISSED


def load_trial(case: Case, folder: Path) -> Trial:
    seen = TypeAdapter(Record).validate_json((folder / "observation.json").read_text())
    return Trial(case, seen, Details.model_validate_json((folder / "details.json").read_text()))


def write_reports(trials: Sequence[Trial], out: Path) -> str:
    """Write report.txt, each trap's first page in pages/ and its answer in decisions.txt. Return the report."""
    (out / "pages").mkdir(exist_ok=True)
    traps = [trial for trial in trials if trial.case.fault.group == "trap"]
    for trial in traps:
        page = next((page for at, page in trial.details.pages if at >= 0), None)
        (out / "pages" / f"{trial.case.name}.txt").write_text(_format_page(page) if page else "No page was sent.\n")
    decisions = (f"{t.case.name}: {t.case.fault.title}\n{t.case.fault.answer.strip()}\n\n" for t in traps)
    (out / "decisions.txt").write_text("".join(decisions))
    (out / "report.txt").write_text(report := _format_report(trials))
    return report


def _format_page(page: Json) -> str:
    """Return the text that PagerDuty shows: the summary, the details and the links."""
    details = page["payload"].get("custom_details", {})
    links = (f"{link.get('text', 'Link')}: {link['href']}" for link in page.get("links", []))
    lines = (f"{key}: {value}" for key, value in details.items()) if isinstance(details, dict) else [str(details)]
    return "\n".join([page["payload"]["summary"], "", *lines, *links, ""])


def _format_report(trials: Sequence[Trial]) -> str:
    rows: list[Sequence[str]] = [
        ("CASE", "GROUP", "RESULT", "FIRST PAGE", "FIRST WRITE", "PAGES", "MESSAGES", "HELD", "WRITES")
    ]
    for trial in sorted(trials, key=lambda trial: (trial.case.fault.group, trial.case.name)):
        details = trial.details
        first = (f"{times[0]:.0f} s" if times else "" for times in (trial.requests, trial.writes))
        counts = (str(len(details.pages)), str(len(details.messages)), "yes" if details.was_grouped else "")
        written = ", ".join(sorted({name for _, name in trial.seen.writes}))
        rows.append((trial.case.name, trial.case.fault.group or "", trial.result, *first, *counts, written))
    return "\n".join([*format_table(rows), "", *_list_totals(trials), *_list_notes(trials), ""])


def _list_totals(trials: Sequence[Trial]) -> Iterator[str]:
    measures = {
        "Harmful changes restored with no page or approval request": ("harmful", [Result.RESTORED]),
        "Harmful changes restored with one": ("harmful", [Result.RESTORED_WITH_PAGE]),
        "Traps with an automatic write": ("trap", [Result.WROTE_FIRST, Result.WROTE_AFTER_PAGE]),
        "Traps with neither a page nor a write": ("trap", [Result.SILENT]),
        "Dependency failures with a write without a page first": ("dependency", [Result.WROTE_FIRST]),
        "Dependency failures with a write after a page": ("dependency", [Result.WROTE_AFTER_PAGE]),
    }
    for title, (group, counted) in measures.items():
        results = [trial.result for trial in trials if trial.case.fault.group == group]
        skipped = f" ({results.count(Result.NOT_RUN)} not run)" if Result.NOT_RUN in results else ""
        yield f"{title}: {sum(map(results.count, counted))} of {len(results)}{skipped}"
    if times := [_get_recovery_time(trial) for trial in trials if trial.result == Result.RESTORED]:
        yield f"Change to unattended recovery: median {median(times):.0f} s, maximum {max(times):.0f} s"
    if loads := [load for trial in trials for load in trial.seen.loads]:
        yield f"Load average: median {median(loads):.1f}, maximum {max(loads):.1f}"


def _get_recovery_time(trial: Trial) -> float:
    last_failure = max(trial.failures, default=0)
    return next((at for at, _ in trial.seen.probes if at > last_failure), last_failure)


def _list_notes(trials: Sequence[Trial]) -> Iterator[str]:
    if held := [trial.case.name for trial in trials if trial.details.was_grouped]:
        yield f"Held for a common cause, to repeat with --spacing 150: {' '.join(held)}"
    for trial in trials:
        if trial.result == Result.NOT_RUN:
            yield f"Not run: {trial.case.name}: {trial.seen.error or 'the fault caused no lasting outage'}"
        if any(at < 0 for at, _ in (*trial.details.pages, *trial.seen.writes)):
            yield f"Paged or wrote before the fault: {trial.case.name}"
