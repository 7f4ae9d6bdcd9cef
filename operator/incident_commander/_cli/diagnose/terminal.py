"""Render a diagnosis report on a terminal, as a summary or in full."""

import re
from collections.abc import Iterator

from rich.console import Group, RenderableType
from rich.padding import Padding
from rich.table import Table
from rich.text import Text

from incident_agents._diagnosis.metrics.movements import DETAIL_SEPARATOR
from incident_agents._diagnosis.report.report import Report
from incident_agents._diagnosis.report.ruled_out import METRICS_PREFIX
from incident_agents._diagnosis.verdict import Verdict
from incident_commander._cli.diagnose.requested_target import NOT_PASTED
from incident_commander._cli.diagnose.sections import Line, format_time, iter_sections
from incident_commander._cli.diagnose.words import VERDICTS, format_consequences
from incident_commander._cli.render.text import styled
from incident_commander._facts.changes.timeline import Change
from incident_commander._facts.collect.gaps import Gap, format_names, shorten_gap
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.redaction.structured import truncate_middle
from incident_commander._facts.text.phrases import format_datetime, join_sentences, shorten_clauses, to_printable
from incident_commander._reporting.formatting.advice import format_advice
from incident_commander._reporting.formatting.citations import describe_source, find_error, quote_error
from incident_commander._reporting.formatting.explanation import list_explanation_rows
from incident_commander.api.certainty import (
    describe_certainty,
    list_quotable_evidence,
    read_confirming_command,
    read_summary,
)
from incident_commander.api.statement import Certainty, Citation, CitationKind, Hypothesis
from incident_commander.api.stored_text import parse_series_ref

_STYLE = {
    Verdict.CAUSE_FOUND: "bold red",
    Verdict.HEALTHY: "bold green",
    Verdict.UNKNOWN: "bold yellow",
    Verdict.INCONCLUSIVE: "bold yellow",
}
_PASTE_MORE_HINT = "Paste more: kubectl describe and logs of the failing object, and kubectl get events."
_MAX_WIDE_LENGTH = 20_000
"""Long enough that a gap with all its names is not truncated."""
_MAX_CITATIONS, _MAX_LISTED = 3, 3
_MAX_SUMMARY_LENGTH, _MAX_SENTENCE_LENGTH, _MAX_VALUE_LENGTH = 500, 300, 140
"""Length limits in the summary view; ``-o wide`` shows the full text."""
_QUOTE_PREFIX_LENGTH = 60
"""The prefix length used to recognise a quoted line, since summaries may truncate it."""
_STATUS = re.compile(r"status\.containerStatuses\[\d+\]\.(?:state\.|lastState\.)?")


def render_page(report: Report) -> RenderableType:
    """Render the one-screen summary."""
    evidence = [_render_row("-", line) for line in _render_evidence(report)]
    source = f"{report.subject}, as of {format_datetime(report.captured_at)}"
    heading = (
        [Text.assemble(("Evidence", "bold"), styled(f" ({source})", "dim"))] if evidence else [styled(source, "dim")]
    )
    advice = (
        Text.assemble((f"{label}: ", "bold cyan"), styled(text)) for label, text in format_advice(report.rule_matches)
    )
    return Group(
        *_render_verdict(report), *advice, *heading, *evidence, *_render_other_causes(report), *_render_footer(report)
    )


def render_full_report(report: Report) -> RenderableType:
    """Render the full report for ``-o wide``."""
    parts = [
        *_render_verdict(report, wide=True),
        styled(f"{report.subject}, as of {format_datetime(report.captured_at)}", "dim"),
    ]
    for section in iter_sections(report):
        lines = (shown for line in section.lines for shown in _render_line(line, format_time(line, report)))
        parts += [Text(), styled(section.title, "bold underline"), Padding(Group(*lines), (0, 0, 0, 2), expand=False)]
    return Group(*parts)


def _render_line(line: Line, time: str) -> Iterator[RenderableType]:
    quote = (": ", styled(line.quote, limit=_MAX_WIDE_LENGTH)) if line.quote else ()
    yield _render_row(time or "-", Text.assemble(styled(line.text, "dim" if quote else "", _MAX_WIDE_LENGTH), *quote))
    yield from (Text(to_printable(plot_line), no_wrap=True) for plot_line in line.plot)


def _render_row(mark: str, text: Text) -> Table:
    """Render a marker with wrapped text beside it."""
    table = Table.grid(padding=(0, 1, 0, 0))
    table.add_column(no_wrap=True)
    table.add_column(overflow="fold")
    table.add_row(mark, text)
    return table


def _render_verdict(report: Report, *, wide: bool = False) -> Iterator[RenderableType]:
    yield Text.assemble((f"{VERDICTS[report.verdict]}: ", _STYLE[report.verdict]), styled(report.headline, "bold"))
    if report.unexplained is not None:
        yield from _render_explanation(report.unexplained, report.headline)
    if report.lead is not None:
        yield Text.assemble(("Next: ", "bold yellow"), styled(report.lead.next_step.text))
    if not report.roots:
        return
    first, limit = report.roots[0], _MAX_WIDE_LENGTH if wide else _MAX_SENTENCE_LENGTH
    summary, effects = read_summary(first.cause), format_consequences(first.effects)
    if not wide:
        summary, effects = _strip_namespace(summary, report), _strip_namespace(effects, report)
    summary = summary if wide else shorten_clauses(summary, _MAX_SUMMARY_LENGTH)
    yield Text.assemble((f"{describe_certainty(first.cause).capitalize()}: ", "bold"), styled(summary))
    yield from _render_explanation(first.cause, f"{summary} {first.next_step.command if first.next_step else ''}")
    if effects:
        yield Text.assemble(("Explains: ", "bold"), styled(effects, limit=limit))
    yield from _render_advice(report, wide=wide)


def _render_advice(report: Report, *, wide: bool) -> Iterator[RenderableType]:
    first = report.roots[0]
    if first.to_change is not None:
        yield Text.assemble(("Change: ", "bold yellow"), styled(str(first.to_change)))
    if first.caution:
        yield Text.assemble(("Caution: ", "bold red"), styled(first.caution))
    if (step := first.next_step) is not None:
        yield Text.assemble(("Next: ", "bold yellow"), styled(step.text))
        if step.command:
            yield _render_command(step.command)
        if first.to_change is None and first.cause.explanation and first.cause.explanation.specifics:
            yield styled(join_sentences([first.cause.explanation.specifics]))
    if first.avoid:
        yield Text.assemble(("Avoid: ", "bold yellow"), styled(_strip_namespace(first.avoid, report)))
    if wide and first.owner:
        yield Text.assemble(("Owner: ", "bold yellow"), styled(first.owner))


def _render_explanation(hypothesis: Hypothesis, shown: str) -> Iterator[Text]:
    for label, text in list_explanation_rows(hypothesis, shown):
        yield Text.assemble((f"{label}: ", "bold"), styled(text))
    if (command := read_confirming_command(hypothesis)) not in shown:
        yield Text("Check with:", style="bold yellow")
        yield _render_command(command)
        if hypothesis.explanation and hypothesis.explanation.reading:
            yield styled(join_sentences([hypothesis.explanation.reading]))


def _render_command(command: str) -> Text:
    """Put a command on a line of its own, to be pasted however narrow the terminal is."""
    return Text.assemble("  ", styled(command), no_wrap=True, overflow="ignore")


def find_log_quote(cause: Hypothesis) -> str:
    """Return the failure's error if it is a log line, unless the summary already quotes it."""
    error = find_error(cause, cause.summary)
    return extract_message(error.value) if error and error.kind is CitationKind.LOG else ""


def _strip_namespace(text: str, report: Report) -> str:
    """Remove the root cause's namespace from object references, since the headline shows it."""
    root = report.roots[0].cause.object if report.roots else None
    if root is None or root.namespace is None:
        return text
    return re.sub(rf"\b([A-Z]\w+)/{re.escape(root.namespace)}/", r"\1/", text)


def _render_evidence(report: Report) -> Iterator[Text]:
    """Yield the main citations, showing each log and value once."""
    first = report.roots[0].cause if report.roots else report.unexplained
    citations = list_quotable_evidence(first) if first else report.clues
    error = find_error(first, "") if first else None
    shown_text = f"{first.summary if first else ''} {quote_error(error) if error else ''}"
    distinct: dict[str, Citation] = {}
    for citation in citations:
        distinct.setdefault(citation.ref if citation.kind is CitationKind.LOG else citation.value, citation)
    for citation in [*distinct.values()][:_MAX_CITATIONS]:
        source = _strip_namespace(_describe_source_briefly(citation), report)
        value = (
            extract_message(citation.value, _MAX_VALUE_LENGTH)
            if citation.kind is CitationKind.LOG
            else citation.value.partition(DETAIL_SEPARATOR)[0]
        )
        quoted = len(value) > _QUOTE_PREFIX_LENGTH // 3 and value[:_QUOTE_PREFIX_LENGTH] in shown_text
        yield styled(source, "dim") if quoted else _render_citation(source, value)
    if report.roots and (change := _find_last_rollout(report)) is not None:
        yield _render_citation(f"{format_datetime(change.at)} {_strip_namespace(change.ref, report)}", change.text)


def _describe_source_briefly(citation: Citation) -> str:
    name, labels = parse_series_ref(citation.ref)
    if citation.kind is CitationKind.METRIC and citation.path in (name, "") and "pod" in labels:
        return f"metric {name} of {labels['pod']}"
    return describe_source(citation.model_copy(update={"path": _STATUS.sub("", citation.path)}))


def _render_citation(source: str, value: str) -> Text:
    value = truncate_middle(value, _MAX_VALUE_LENGTH)
    return Text.assemble(styled(f"{source}: ", "dim"), styled(value, limit=_MAX_VALUE_LENGTH))


def _find_last_rollout(report: Report) -> Change | None:
    """Return the latest rollout of the root cause's object."""
    root = str(report.roots[0].cause.object)
    return next((c for c in reversed(report.changes) if c.ref == root and c.rollout), None)


def _render_other_causes(report: Report) -> Iterator[RenderableType]:
    """Yield additional root causes, or possible causes if none was found."""
    others = [root.cause for root in report.roots[1:]] or ([] if report.roots else report.suspicions)
    for other in others[:_MAX_LISTED]:
        is_remark = report.verdict is Verdict.HEALTHY
        label = "Remark" if is_remark else describe_certainty(other).capitalize()
        location = f" in {other.object}" if other.object else ""
        text = _strip_namespace(f"{other.cause}{location}: {read_summary(other)}", report)
        label = f"Also {label.lower()}" if report.roots else label
        yield Text.assemble((f"{label}: ", "bold yellow"), styled(shorten_clauses(text, _MAX_SUMMARY_LENGTH)))
        if other.explanation and other.explanation.certainty is Certainty.REFUTED:
            yield styled(f"  {other.explanation.link}", "dim")
        yield from (styled(f"  {check}: {check.message}", "dim") for check in other.checks or () if not check.passed)


def _render_footer(report: Report) -> Iterator[RenderableType]:
    """Yield the hint about ``-o wide`` and any missing evidence that could change the result."""
    gaps = [gap for gap in report.gaps if Gap.of(gap).reason != NOT_PASTED]
    if len(gaps) < len(report.gaps) and report.verdict in (Verdict.INCONCLUSIVE, Verdict.UNKNOWN):
        yield Text.assemble(("Next: " if report.lead is None else "Then: ", "bold yellow"), _PASTE_MORE_HINT)
    if report.verdict is Verdict.INCONCLUSIVE:
        yield from (
            _render_row("-", styled(f"missing evidence: {shorten_gap(gap)}", limit=_MAX_SENTENCE_LENGTH))
            for gap in gaps[:_MAX_LISTED]
        )
        yield Text("-o wide shows details.", style="dim")
        return
    missing = dict.fromkeys(source.split(".", 1)[0] for check in report.undecided for source in check.missing)
    reasons = {source.split(".", 1)[0]: gap.reason for gap in map(Gap.of, report.gaps) for source in gap.sources}
    by_reason: dict[str, list[str]] = {}
    for source in missing:
        by_reason.setdefault(reasons.get(source, ""), []).append(source)
    sources = "; ".join(
        f"{format_names(names, _MAX_LISTED)}{f' ({reason})' if reason else ''}" for reason, names in by_reason.items()
    )
    caveat = (
        f" Missing evidence that could change the result: {sources.replace(', ' + METRICS_PREFIX, ', ')}."
        if sources
        else ""
    )
    yield styled(f"-o wide shows details.{caveat}", "dim")
