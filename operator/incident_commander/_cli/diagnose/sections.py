"""The detail sections of a diagnosis report, shared by terminal and Markdown output."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_agents._diagnosis.report.alerts import format_remainder
from incident_agents._diagnosis.report.report import Report
from incident_agents._diagnosis.verdict import Verdict
from incident_commander._cli.diagnose.choosing import select_changes, without_alerts
from incident_commander._cli.diagnose.words import format_consequences, format_counts
from incident_commander._facts.metrics.series import plot
from incident_commander._facts.text.phrases import format_time_on_day
from incident_commander._reporting.formatting.advice import format_advice
from incident_commander._reporting.formatting.citations import describe_source
from incident_commander.api.certainty import (
    describe_certainty,
)
from incident_commander.api.statement import Citation, Hypothesis

_MAX_CAUSES, _MAX_ENTRIES = 4, 40
"""Limits on the causes shown with evidence, and on timeline entries or alert groups."""
_PLOT_WIDTH = 76
"""Fits an 80-column terminal with margins."""


@dataclass(frozen=True, slots=True)
class Line:
    """A report line: a label (``text``), a quoted value (``quote``) and a preformatted plot below them."""

    text: str
    quote: str = ""
    at: datetime | None = None
    plot: Sequence[str] = ()


@dataclass(frozen=True, slots=True)
class Section:
    """A title with at least one line."""

    title: str
    lines: Sequence[Line]


def iter_sections(report: Report) -> Iterator[Section]:
    """Yield the non-empty sections, the most important first."""
    for title, lines in _build_sections(report):
        if content := list(lines):
            yield Section(title, content)


def format_hypothesis(hypothesis: Hypothesis) -> str:
    """Format a hypothesis, as in ``CrashLoop in Deployment/shop/web (suspected)``."""
    at = f" in {hypothesis.object}" if hypothesis.object is not None else ""
    return f"{hypothesis.cause}{at} ({describe_certainty(hypothesis)})"


def _build_sections(report: Report) -> Iterator[tuple[str, Iterable[Line]]]:
    yield "Diagnosis rules", (Line(*row) for row in format_advice(report.rule_matches))
    for rank, root in enumerate(report.roots[:_MAX_CAUSES]):
        lines = [Line(root.cause.summary)] if rank else []
        lines += [Line(f"Explains: {format_consequences(root.effects)}")] if rank and root.effects else []
        lines += [Line(f"Caution: {root.caution}")] if rank and root.caution else []
        if rank and root.next_step is not None:
            lines.append(Line(f"Next: {root.next_step.text}", root.next_step.command))
        lines += [Line(f"Avoid: {root.avoid}")] if rank and root.avoid else []
        yield (
            f"Also: {format_hypothesis(root.cause)}" if rank else "Evidence",
            [*lines, *_format_citations(root.cause.evidence)],
        )
    yield "Where to look", _format_citations(report.clues)
    title = "Less likely" if report.roots else "Remarks" if report.verdict is Verdict.HEALTHY else "Possible causes"
    yield title, (Line(f"{format_hypothesis(hypothesis)}: {hypothesis.summary}") for hypothesis in report.suspicions)
    checked = (*(root.cause for root in report.roots[:_MAX_CAUSES]), *report.suspicions)
    yield "Confidence (a score from 0 to 100)", map(_format_confidence, checked)
    yield (
        "Checks",
        (Line(f"{format_hypothesis(h)}: {check}: {check.message}") for h in checked for check in h.checks or ()),
    )
    yield "Metrics (^ marks the change)", _plot_series(report)
    if len(report.order.groups) > 1:
        moved = zip(report.order.start_times, report.order.groups, strict=True)
        yield "Order of metric changes", (Line(", ".join(group), at=at) for at, group in moved)
    alerts = [Line(str(group), at=group.since) for group in report.alerts[:_MAX_ENTRIES]]
    yield "Alerts and start times", [*alerts, *map(Line, format_remainder(report.alerts, _MAX_ENTRIES))]
    yield "Changes (=) and symptoms (!)", _format_changes(report)
    ruled_out = [
        Line(f"{e.question} ({format_counts(e.evidence_counts)})") for e in report.ruled_out if e.is_conclusive
    ]
    yield (
        "Ruled out",
        [*ruled_out, Line(f"Total examined: {format_counts(report.evidence_counts)}")] if ruled_out else (),
    )
    missing = (e for e in report.ruled_out if not e.is_conclusive)
    yield "Not checked", (Line(f"{e.question} (missing: {', '.join(e.missing)})") for e in missing)
    yield "Missing evidence", map(Line, report.gaps)


def _format_confidence(hypothesis: Hypothesis) -> Line:
    link = hypothesis.explanation.link if hypothesis.explanation else ""
    return Line(f"{format_hypothesis(hypothesis)}: {hypothesis.confidence}{link and f'; {link}'}")


def _format_citations(citations: Iterable[Citation]) -> Iterator[Line]:
    yield from (Line(describe_source(citation), citation.value) for citation in citations)


def _plot_series(report: Report) -> Iterator[Line]:
    # Edits have no citation; conditions and Events do.
    change_times = [c.at.timestamp() for c in report.changes if c.evidence is None and not c.symptom]
    for series in report.series:
        plot_lines = plot(series.points, unit=series.unit, at=series.at, changed=change_times, width=_PLOT_WIDTH)
        yield Line(
            f"{series.name}{f' of {series.subject}' if series.subject else ''}: {series.description}", plot=plot_lines
        )


def _format_changes(report: Report) -> Iterator[Line]:
    changes = without_alerts(report.changes)
    shown = select_changes(changes, report.affected, _MAX_ENTRIES)
    if len(changes) > len(shown):
        yield Line(f"{len(changes) - len(shown)} more (-o json)")
    yield from (Line(f"{'!' if change.symptom else '='} {change.ref}", change.text, change.at) for change in shown)


def format_time(line: Line, report: Report) -> str:
    """Format the line's time, with the date if it differs from the capture date."""
    return format_time_on_day(line.at, report.captured_at) if line.at is not None else ""
