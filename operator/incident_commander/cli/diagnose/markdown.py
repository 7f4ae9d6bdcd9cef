"""A report as Markdown, for a ticket or a chat."""

from __future__ import annotations

from collections.abc import Iterator

from incident_agents.diagnosis.report.report import Report
from incident_commander.cli.diagnose.sections import iter_sections
from incident_commander.cli.diagnose.words import VERDICTS, format_consequences
from incident_commander.cli.render.text import format_datetime, to_printable
from incident_commander.history.words.markdown import escape_markdown, format_code


def report_markdown(report: Report) -> str:
    """Render the report as Markdown, in the same order as on a terminal."""
    return "\n".join(_render_lines(report)) + "\n"


def _render_lines(report: Report) -> Iterator[str]:
    yield from (f"## {VERDICTS[report.verdict]}: {escape_markdown(report.headline)}", "")
    if report.roots:
        first, step = report.roots[0], report.roots[0].next_step
        yield from (f"{escape_markdown(first.cause.summary, 1100)} ({first.cause.confidence}% confidence)", "")
        if first.effects:
            yield from (f"Explains: {escape_markdown(format_consequences(first.effects), 1100)}.", "")
        if first.to_change is not None:
            yield from (f"Change: {escape_markdown(str(first.to_change))}", "")
        if step is not None:
            yield from (
                f"Next: {escape_markdown(step.text)}{f' {format_code(step.command)}' if step.command else ''}",
                "",
            )
        for label, text in (("Avoid", first.avoid), ("Owner", first.owner)):
            yield from (f"{label}: {escape_markdown(text)}", "") if text else ()
    yield f"{escape_markdown(report.subject)}, as of {format_datetime(report.captured_at)}"
    for section in iter_sections(report):
        yield from ("", f"### {escape_markdown(section.title)}", "")
        for line in section.lines:
            time = f"{format_datetime(line.at)} " if line.at is not None else ""
            yield f"- {time}{escape_markdown(line.text, 1100)}{f': {format_code(line.quote)}' if line.quote else ''}"
            if line.plot:
                yield from ("", "```text", *(to_printable(plot_line) for plot_line in line.plot), "```", "")
