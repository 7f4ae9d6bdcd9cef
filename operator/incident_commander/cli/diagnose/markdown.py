"""A report as Markdown, for a ticket or a chat."""

from __future__ import annotations

from collections.abc import Iterator

from incident_agents.diagnosis.report.report import Report
from incident_commander.cli.diagnose.sections import sections
from incident_commander.cli.diagnose.words import VERDICTS, consequences
from incident_commander.cli.render.text import moment, safe
from incident_commander.history.words.markdown import code, escape_markdown


def report_markdown(report: Report) -> str:
    """Render the report as Markdown, in the same order as on a terminal."""
    return "\n".join(_render_lines(report)) + "\n"


def _render_lines(report: Report) -> Iterator[str]:
    yield from (f"## {VERDICTS[report.verdict]}: {escape_markdown(report.headline)}", "")
    if report.roots:
        first, step = report.roots[0], report.roots[0].next_step
        yield from (f"{escape_markdown(first.cause.summary, 1100)} ({first.cause.confidence}% confidence)", "")
        if first.effects:
            yield from (f"Explains: {escape_markdown(consequences(first.effects), 1100)}.", "")
        if first.to_change is not None:
            yield from (f"Change: {escape_markdown(str(first.to_change))}", "")
        if step is not None:
            yield from (f"Next: {escape_markdown(step.words)}{f' {code(step.command)}' if step.command else ''}", "")
        for label, text in (("Avoid", first.avoid), ("Owner", first.who)):
            yield from (f"{label}: {escape_markdown(text)}", "") if text else ()
    yield f"{escape_markdown(report.subject)}, as of {moment(report.captured_at)}"
    for section in sections(report):
        yield from ("", f"### {escape_markdown(section.title)}", "")
        for line in section.lines:
            time = f"{moment(line.at)} " if line.at is not None else ""
            yield f"- {time}{escape_markdown(line.text, 1100)}{f': {code(line.said)}' if line.said else ''}"
            if line.plot:
                yield from ("", "```text", *(safe(plot_line) for plot_line in line.plot), "```", "")
