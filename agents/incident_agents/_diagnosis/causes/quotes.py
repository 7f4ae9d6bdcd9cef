"""Leave only the failure's error in a cause's text. Analysers quote their evidence before that error is chosen."""

import re
from collections.abc import Iterator
from dataclasses import replace

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.complaints.lead import quote_message
from incident_agents._diagnosis.failure.errors import choose_error
from incident_agents._diagnosis.failure.fit import predates_failure
from incident_agents._diagnosis.finding import Finding
from incident_commander._facts.logs.gist import extract_message
from incident_commander.api.causes import Cause
from incident_commander.api.phrases import find_common_prefix
from incident_commander.api.statement import Citation, CitationKind

_MIN_EXCERPT_LENGTH = 24
_INTRODUCTION = re.compile(r"\b(logs|logged|reports|says)$")


def settle_quote(case: Case, finding: Finding) -> tuple[Finding, Citation | None]:
    """Return the finding without excerpts of other log lines, and its error. The lines remain in its evidence."""
    lines = [citation for citation in finding.evidence if citation.kind is CitationKind.LOG]
    spans = {line: span for line in lines if (span := next(_iter_excerpts(finding.summary, line), None))}
    quoted = sorted(spans, key=lambda line: (spans[line].start, -len(spans[line])))
    error = next((line for line in quoted if _choose(case, finding, line) == line), None)
    error = error or _choose(case, finding, *finding.evidence)
    is_basis = error in quoted and finding.cause is not Cause.HARMFUL_CHANGE
    error = None if error and not is_basis and predates_failure(case, error) else error
    for line in (line for line in quoted if line != error):
        repetition = quote_message(extract_message(line.value))
        texts = (finding.summary, finding.explanation, *finding.sentences)
        summary, explanation, *sentences = (_remove_excerpts(text, line, error) for text in texts)
        if summary != finding.summary:
            facts = {name: value for name, value in finding.facts.items() if repetition not in value}
            finding = replace(
                finding, summary=summary, explanation=explanation, sentences=tuple(sentences), facts=facts
            )
    return finding, error


def _choose(case: Case, finding: Finding, *cited: Citation) -> Citation | None:
    chosen = choose_error(case, finding.affected, cited)
    return chosen.citation if chosen else None


def _iter_excerpts(text: str, line: Citation) -> Iterator[range]:
    """Yield each passage that repeats the line after a colon, from that colon to the end of its clause."""
    message, end = extract_message(line.value, len(line.value)), 0
    for colon in re.finditer(": ", text):
        rest = text[colon.end() :]
        opening = message if rest.startswith(message) else rest[:_MIN_EXCERPT_LENGTH]
        source = next((form for form in (message, line.value) if opening in form), "")
        if opening and source and colon.start() >= end:
            length = len(find_common_prefix(rest, source[source.index(opening) :]))
            end = f"{text}; ".index("; ", colon.end() + length)
            yield range(colon.start(), end)


def _remove_excerpts(text: str, line: Citation, error: Citation | None) -> str:
    """Remove the line's excerpts, except those that also quote the error, as the lines of one traceback do."""
    retained = {span.stop for span in _iter_excerpts(text, error)} if error else set()
    for span in reversed([span for span in _iter_excerpts(text, line) if span.stop not in retained]):
        text = _INTRODUCTION.sub(r"\1 a message (see the evidence)", text[: span.start]) + text[span.stop :]
    return text
