"""A report on a terminal: one screen, or all of it."""

from __future__ import annotations

import re
from collections.abc import Iterator

from rich.console import Group, RenderableType
from rich.padding import Padding
from rich.table import Table
from rich.text import Text

from incident_agents.diagnosis.metrics.movements import DETAIL_SEPARATOR
from incident_agents.diagnosis.report.report import Report
from incident_agents.diagnosis.report.ruled_out import METRICS_PREFIX
from incident_agents.diagnosis.verdict import Verdict
from incident_commander.api.statement import Citation, CitationKind, Hypothesis
from incident_commander.cli.diagnose.asked import NOT_PASTED
from incident_commander.cli.diagnose.sections import Line, name, sections, time_of
from incident_commander.cli.diagnose.words import VERDICTS, consequences
from incident_commander.cli.render.text import moment, safe, styled
from incident_commander.evidence.changes import Change
from incident_commander.evidence.gaps import CAPTURE_PREFIX, listed, shortened
from incident_commander.evidence.logs.gist import gist
from incident_commander.history.words.citations import where

_STYLE = {
    Verdict.CAUSE_FOUND: "bold red",
    Verdict.HEALTHY: "bold green",
    Verdict.UNKNOWN: "bold yellow",
    Verdict.INCONCLUSIVE: "bold yellow",
}
_PASTE = "Paste more: kubectl describe of what is not well, kubectl get events, and its log."
_LONGEST = 20_000
"""Characters of a line that is not cut: more than a gap with all its names has."""
_CITED, _OTHERS = 3, 3
_LONG, _VALUE = 300, 140
"""Characters of a sentence, and of a cited value; ``-o wide`` has all of it."""
_QUOTED = 60
"""Characters by which a quoted line is known again: summaries may cut it."""
_SERVED = re.compile(r'HTTP/\d(\.\d)?" [23]\d\d\b')
"""In an access log: a request that was answered, which says nothing of a cause."""
_STATUS = re.compile(r"status\.containerStatuses\[\d+\]\.(?:state\.|lastState\.)?")
_LABELS = re.compile(r'\{.*\bpod="([^"]*)".*\}')


def page(report: Report) -> RenderableType:
    """The page. What it leaves out, ``-o wide`` shows."""
    evidence = [_row("-", line) for line in _evidence(report)]
    place = f"{report.subject}, as of {moment(report.captured_at)}"
    heading = (
        [Text.assemble(("Evidence", "bold"), styled(f" ({place})", "dim"))] if evidence else [styled(place, "dim")]
    )
    return Group(*_verdict(report), *heading, *evidence, *_others(report), *_rest(report))


def whole(report: Report) -> RenderableType:
    """Everything."""
    parts = [*_verdict(report, wide=True), styled(f"{report.subject}, as of {moment(report.captured_at)}", "dim")]
    for section in sections(report):
        lines = (shown for line in section.lines for shown in _line(line, time_of(line, report)))
        parts += [Text(), styled(section.title, "bold underline"), Padding(Group(*lines), (0, 0, 0, 2), expand=False)]
    return Group(*parts)


def _line(line: Line, time: str) -> Iterator[RenderableType]:
    said = (": ", styled(line.said, limit=_LONGEST)) if line.said else ()
    yield _row(time or "-", Text.assemble(styled(line.text, "dim" if said else "", _LONGEST), *said))
    yield from (Text(safe(drawn), no_wrap=True) for drawn in line.plot)


def _row(mark: str, text: Text) -> Table:
    """A mark, and beside it text of any length."""
    table = Table.grid(padding=(0, 1, 0, 0))
    table.add_column(no_wrap=True)
    table.add_column(overflow="fold")
    table.add_row(mark, text)
    return table


def _verdict(report: Report, *, wide: bool = False) -> Iterator[RenderableType]:
    yield Text.assemble((f"{VERDICTS[report.verdict]}: ", _STYLE[report.verdict]), styled(report.headline, "bold"))
    if report.lead is not None:
        yield Text.assemble(("Next: ", "bold yellow"), styled(report.lead.next_step.words))
    if not report.roots:
        return
    first, limit = report.roots[0], _LONGEST if wide else _LONG
    summary, effects = first.cause.summary, consequences(first.effects)
    if not wide:
        summary, effects = _near(summary, report), _near(effects, report)
    yield Text.assemble(styled(summary, limit=limit), f" ({first.cause.confidence}% sure)")
    if words := own_words(first.cause):
        yield Text.assemble(("It says: ", "bold"), styled(words, limit=2 * _VALUE))
    if effects:
        yield Text.assemble(("Explains: ", "bold"), styled(effects, limit=limit))
    if first.to_change is not None:
        yield Text.assemble(("Change: ", "bold yellow"), styled(str(first.to_change)))
    if (step := first.next_step) is not None:
        yield Text.assemble(("Next: ", "bold yellow"), styled(step.words))
        if step.command:  # on a line of its own, to be pasted however narrow the terminal is
            yield Text.assemble("  ", styled(step.command), no_wrap=True, overflow="ignore")
    if first.avoid:
        yield Text.assemble(("Avoid: ", "bold yellow"), styled(_near(first.avoid, report)))
    if wide and first.who:
        yield Text.assemble(("Who: ", "bold yellow"), styled(first.who))


def own_words(cause: Hypothesis) -> str:
    """The first line that is cited of a log of its own, unless the summary quotes it already."""
    if cause.object is None:
        return ""
    own = f"Pod/{cause.object.namespace}/{cause.object.name}"
    said = next((c.value for c in cause.evidence if c.kind is CitationKind.LOG and c.ref.startswith(own)), "")
    words = gist(said)
    return "" if words[:_QUOTED] in cause.summary or _SERVED.search(said) else words


def _near(text: str, report: Report) -> str:
    """Without the namespace of the cause, which the first line has: ``Deployment/web``."""
    about = report.roots[0].cause.object if report.roots else None
    if about is None or about.namespace is None:
        return text
    return re.sub(rf"\b([A-Z]\w+)/{re.escape(about.namespace)}/", r"\1/", text)


def _evidence(report: Report) -> Iterator[Text]:
    """Where to look it up; each log and each value once."""
    cited = report.roots[0].cause.evidence if report.roots else report.clues
    told = " ".join((report.roots[0].cause.summary, own_words(report.roots[0].cause))) if report.roots else ""
    distinct: dict[str, Citation] = {}
    for one in cited:
        distinct.setdefault(one.ref if one.kind is CitationKind.LOG else one.value, one)
    for one in [*distinct.values()][:_CITED]:
        place = _near(_LABELS.sub(r" of \1", _STATUS.sub("", where(one))), report)
        value = gist(one.value) if one.kind is CitationKind.LOG else one.value.partition(DETAIL_SEPARATOR)[0]
        quoted = len(value) > _QUOTED // 3 and value[:_QUOTED] in told
        yield styled(place, "dim") if quoted else _said(place, value)
    if report.roots and (change := _last_change(report)) is not None:
        yield _said(f"{moment(change.at)} {_near(change.ref, report)}", change.text)


def _said(place: str, value: str) -> Text:
    return Text.assemble(styled(f"{place}: ", "dim"), styled(value, limit=_VALUE))


def _last_change(report: Report) -> Change | None:
    """What was done last to the object of the cause."""
    about = str(report.roots[0].cause.object)
    return next((c for c in reversed(report.changes) if c.ref == about and c.rollout), None)


def _others(report: Report) -> Iterator[RenderableType]:
    """Further causes; suspicions only where there is no cause."""
    others = [root.cause for root in report.roots[1:]] or ([] if report.roots else report.suspicions)
    word = "Also" if report.roots else "Perhaps"
    for other in others[:_OTHERS]:
        said = styled(_near(f"{name(other)}: {other.summary}", report), limit=_VALUE)
        yield Text.assemble((f"{word}: ", "bold yellow"), said)


def _rest(report: Report) -> Iterator[RenderableType]:
    """Where more is to be seen, and what was not seen that could change the answer."""
    gaps = [gap for gap in report.not_seen if not gap.endswith(NOT_PASTED)]
    if len(gaps) < len(report.not_seen) and report.verdict in (Verdict.INCONCLUSIVE, Verdict.UNKNOWN):
        yield Text.assemble(("Next: " if report.lead is None else "Then: ", "bold yellow"), _PASTE)
    if report.verdict is Verdict.INCONCLUSIVE:
        yield from (_row("-", styled(f"not read: {shortened(gap)}", limit=_LONG)) for gap in gaps[:_OTHERS])
        yield Text("-o wide shows the rest.", style="dim")
        return
    missing = dict.fromkeys(what.split(".", 1)[0] for one in report.undecided for what in one.missing)
    why = dict(found for gap in report.not_seen for found in _reasons(gap))
    by_reason: dict[str, list[str]] = {}
    for what in missing:
        by_reason.setdefault(why.get(what, ""), []).append(what)
    told = "; ".join(
        f"{listed(names, _OTHERS)}{f' ({reason})' if reason else ''}" for reason, names in by_reason.items()
    )
    could = f" Not read, and could change the answer: {told.replace(', ' + METRICS_PREFIX, ', ')}." if told else ""
    yield styled(f"-o wide shows the rest.{could}", "dim")


def _reasons(gap: str) -> Iterator[tuple[str, str]]:
    names, colon, reason = gap.removeprefix(CAPTURE_PREFIX).partition(": ")
    yield from ((name.split(".", 1)[0], reason) for name in names.split(", ") if colon)
