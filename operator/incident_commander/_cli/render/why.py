"""``show --why``: attribute each statement to a rule, user or language model, and show model costs."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from rich.console import Group, RenderableType
from rich.padding import Padding
from rich.table import Table
from rich.text import Text

from incident_commander._cli.render.incident import without_repeats
from incident_commander._cli.render.listing import render_phase_text
from incident_commander._cli.render.text import styled
from incident_commander._reporting.formatting.citations import describe_source
from incident_commander._reporting.llm.models import Result
from incident_commander._reporting.views.sources import list_sources
from incident_commander.api.explanation import Explanation
from incident_commander.api.incident import Incident
from incident_commander.api.statement import Citation, CitationKind

_CONTAINER_PREFIX = re.compile(r"^(?:status\.containerStatuses|spec\.(?:template\.spec\.)?containers)\[\d+\]\.")
"""The container prefix of a field path, omitted because the statement names the container."""


@dataclass(frozen=True, slots=True)
class AttributedStatement:
    """A statement with its source and evidence."""

    sentence: str
    source: str
    evidence: Sequence[Citation] = ()


def render_why_page(incident: Incident, explanation: Explanation | None) -> RenderableType:
    """Render statements by source. ``explanation`` is the stored one, or one rebuilt from recorded responses."""
    parts: list[RenderableType] = [Text("  ").join((styled(incident.key, "bold"), render_phase_text(incident)))]
    sources = list_sources(incident, explanation, without_repeats(incident.status.message, incident))
    for origin, title in (("rules", "From rules"), ("user", "From users"), ("model", "From language models")):
        sentences = [
            AttributedStatement(item.text, item.author, item.evidence) for item in sources if item.origin == origin
        ]
        if lines := [*_render_section(sentences)]:
            parts += [Text(), Text(title, style="bold underline"), *lines]
    if explanation is not None and (explanation.answers or explanation.unanswered):
        parts += [Text(), Text("Language model requests", style="bold underline"), *_render_requests(explanation)]
    return Group(*parts)


def _render_section(sentences: Sequence[AttributedStatement]) -> Iterator[RenderableType]:
    """Render statements, with blank lines around those that have evidence."""
    for previous, statement in zip([None, *sentences], sentences, strict=False):
        if previous is not None and (previous.evidence or statement.evidence):
            yield Text()
        yield from _render_statement(statement)


def _render_statement(statement: AttributedStatement) -> Iterator[RenderableType]:
    """Render a statement, its source and its evidence grouped by object."""
    yield _indent(styled(statement.sentence, "bold"), 2)
    yield _indent(Text.assemble(("by ", "dim"), styled(statement.source, "cyan")), 4)
    by_source: dict[str, dict[str, None]] = {}
    for citation in statement.evidence:
        by_source.setdefault(_format_source(citation), {})[_format_fact(citation)] = None
    for source, facts in by_source.items():
        if len(facts) == 1:
            yield _indent(Text.assemble(styled(f"{source}: ", "dim"), styled(next(iter(facts)))), 4)
        else:
            yield _indent(styled(source, "dim"), 4)
            yield from (_indent(styled(fact), 6) for fact in facts)


def _indent(text: Text, columns: int) -> RenderableType:
    return Padding(text, (0, 0, 0, columns), expand=False)


def _format_source(cited: Citation) -> str:
    if cited.kind is CitationKind.OBJECT:
        return cited.ref
    return describe_source(cited)


def _format_fact(cited: Citation) -> str:
    if cited.kind is CitationKind.OBJECT and cited.path:
        return f"{_CONTAINER_PREFIX.sub('', cited.path)}: {cited.value}"
    return cited.value


def _render_requests(explanation: Explanation) -> Iterator[RenderableType]:
    """Render each request's cost, then the reasons for failed requests and discarded output."""
    answers = explanation.answers
    table = Table(box=None, padding=(0, 2, 0, 0), pad_edge=False, header_style="dim")
    for name in ("Prompt", "Model", "Tokens", "US dollars", "Latency", "Used"):
        table.add_column(name, justify="left" if name in ("Prompt", "Model") else "right", overflow="fold")
    for answer in answers:
        tokens, latency = f"{answer.input_tokens} + {answer.output_tokens}", f"{answer.milliseconds / 1000:.1f} s"
        used = f"{answer.used} of {answer.used + len(answer.dropped)}"
        model = f"{answer.name} ({answer.model})" if answer.name not in ("", answer.model) else answer.model
        table.add_row(*map(styled, (answer.prompt, model, tokens, answer.cost, latency, used)))
    for failure in explanation.unanswered:
        times = f"{failure.result}, {failure.times} times" if failure.times > 1 else failure.result
        table.add_row(*map(styled, (failure.prompt, failure.model, "", failure.cost, "", times)))
    yield Padding(table, (0, 0, 0, 2), expand=False)
    over_budget = [failure for failure in explanation.unanswered if failure.result == Result.NOT_PAID]
    for failure in (
        failure for failure in explanation.unanswered if failure not in over_budget[1:]
    ):  # Report the budget limit only once.
        yield _indent(styled(f"{failure.prompt} {failure.model}: {failure.why}", "yellow"), 2)
    for answer in answers:
        yield from (_indent(styled(f"{answer.prompt} read {source}", "dim"), 2) for source in answer.sources)
        yield from (_indent(styled(f"{answer.prompt} dropped, {reason}", "yellow"), 2) for reason in answer.dropped)
