"""A report as Markdown, for a ticket or a chat."""

from collections.abc import Iterator

from incident_agents._diagnosis.report.report import Report
from incident_commander._cli.diagnose.sections import iter_sections
from incident_commander._cli.diagnose.words import VERDICTS, format_consequences
from incident_commander._facts.text.phrases import format_datetime, join_sentences, to_printable
from incident_commander._reporting.formatting.explanation import list_explanation_rows
from incident_commander._reporting.formatting.markdown import escape_markdown, format_code
from incident_commander.api.certainty import (
    describe_certainty,
    read_confirming_command,
    read_summary,
)
from incident_commander.api.statement import Hypothesis


def report_markdown(report: Report) -> str:
    """Render the report as Markdown, in the same order as on a terminal."""
    return "\n".join(_render_lines(report)) + "\n"


def _render_explanation(hypothesis: Hypothesis) -> Iterator[str]:
    for label, text in list_explanation_rows(hypothesis, hypothesis.summary):
        yield from (f"{label}: {escape_markdown(text)}", "")
    if command := read_confirming_command(hypothesis):
        yield from (f"Check with: {format_code(command, len(command))}", "")
        if hypothesis.explanation and hypothesis.explanation.reading:
            yield from (escape_markdown(join_sentences([hypothesis.explanation.reading])), "")


def _render_lines(report: Report) -> Iterator[str]:
    yield from (f"## {VERDICTS[report.verdict]}: {escape_markdown(report.headline)}", "")
    if report.unexplained is not None:
        yield from _render_explanation(report.unexplained)
    if report.roots:
        first, step = report.roots[0], report.roots[0].next_step
        certainty = describe_certainty(first.cause).capitalize()
        yield from (f"{certainty}: {escape_markdown(read_summary(first.cause), 1100)}", "")
        yield from _render_explanation(first.cause)
        if first.effects:
            yield from (f"Explains: {escape_markdown(format_consequences(first.effects), 1100)}.", "")
        if first.to_change is not None:
            yield from (f"Change: {escape_markdown(str(first.to_change))}", "")
        if first.caution:
            yield from (f"**Caution:** {escape_markdown(first.caution)}", "")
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
