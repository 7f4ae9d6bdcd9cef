"""``show --why``: attribute each statement to a rule, user or language model, and show model costs."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from rich.console import Group, RenderableType
from rich.padding import Padding
from rich.table import Table
from rich.text import Text

from incident_commander.api.causes import Cause
from incident_commander.api.explanation import Claim, Explanation
from incident_commander.api.incident import Incident
from incident_commander.api.statement import Citation, CitationKind
from incident_commander.cli.render.incident import phase_text, without_repeats
from incident_commander.cli.render.text import moment, styled
from incident_commander.history.words.citations import where
from incident_commander.history.words.plans import plan_rows
from incident_commander.llm.classification import CLASSIFY
from incident_commander.llm.explanation import EXPLAIN
from incident_commander.llm.hypotheses import SUPPOSE, standing
from incident_commander.llm.models import Result
from incident_commander.llm.summary import SUMMARIZE
from incident_commander.llm.translation import TRANSLATE

_CONTAINER_PREFIX = re.compile(r"^(?:status\.containerStatuses|spec\.(?:template\.spec\.)?containers)\[\d+\]\.")
"""The container prefix of a field path, omitted because the statement names the container."""


@dataclass(frozen=True, slots=True)
class Said:
    """A statement with its source and evidence."""

    sentence: str
    who: str
    evidence: Sequence[Citation] = ()


def why_page(incident: Incident, explanation: Explanation | None) -> RenderableType:
    """Render statements by source. ``explanation`` is the stored one, or one rebuilt from recorded responses."""
    parts: list[RenderableType] = [Text("  ").join((styled(incident.key, "bold"), phase_text(incident)))]
    by_source = {"From rules": _list_rule_statements(incident), "From users": _list_user_statements(incident)}
    if explanation is not None:
        by_source["From language models"] = _list_model_statements(incident, explanation)
    for title, sentences in by_source.items():
        if lines := [*_render_section([*sentences])]:
            parts += [Text(), Text(title, style="bold underline"), *lines]
    if explanation is not None and (explanation.answers or explanation.unanswered):
        parts += [Text(), Text("Language model requests", style="bold underline"), *_render_requests(explanation)]
    return Group(*parts)


def _render_section(sentences: Sequence[Said]) -> Iterator[RenderableType]:
    """Render statements, with blank lines around those that have evidence."""
    for previous, statement in zip([None, *sentences], sentences, strict=False):
        if previous is not None and (previous.evidence or statement.evidence):
            yield Text()
        yield from _render_statement(statement)


def _render_statement(statement: Said) -> Iterator[RenderableType]:
    """Render a statement, its source and its evidence grouped by object."""
    yield _indent(styled(statement.sentence, "bold"), 2)
    yield _indent(Text.assemble(("by ", "dim"), styled(statement.who, "cyan")), 4)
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
    return where(cited)


def _format_fact(cited: Citation) -> str:
    if cited.kind is CitationKind.OBJECT and cited.path:
        return f"{_CONTAINER_PREFIX.sub('', cited.path)}: {cited.value}"
    return cited.value


def _list_rule_statements(incident: Incident) -> Iterator[Said]:
    status = incident.status
    if message := without_repeats(status.message, incident):
        actors = (entry.actor for entry in reversed(status.timeline) if entry.message == status.message)
        yield Said(message, next(actors, "coordinator"))
    for hypothesis in status.hypotheses:
        source = f"analyser {hypothesis.analyser}" if hypothesis.analyser else "diagnosis"
        note = ", no analyser found it" if hypothesis.cause is Cause.UNKNOWN else ""
        yield Said(
            hypothesis.summary,
            f"{source}{note}: {hypothesis.cause}, {hypothesis.confidence}% confidence",
            hypothesis.evidence,
        )
    if status.forecast is not None and status.forecast.message:
        yield Said(status.forecast.message, "prediction")
    if status.plan is not None:
        fix = "; ".join(text for label, text in plan_rows(status.plan) if label in ("Fix", ""))
        yield Said(fix or status.plan.steps[0].summary, f"runbook {status.plan.runbook}")


def _list_user_statements(incident: Incident) -> Iterator[Said]:
    spec = incident.spec
    if spec.description and not spec.alerts:
        yield Said(spec.description.split("\n", 1)[0], "the reporter")
    if spec.claim is not None:
        yield Said(f"Claimed at {moment(spec.claim.at)}", spec.claim.by)
    if (decision := spec.approval) is not None:
        yield Said(f"{decision.decision} this plan{_format_reason(decision.reason)}", decision.approver)
    if (undo := spec.undo) is not None:
        yield Said(f"Undo requested{_format_reason(undo.reason)}", undo.requester)


def _format_reason(reason: str) -> str:
    return f": {reason}" if reason else "; no reason was given"


def _list_model_statements(incident: Incident, explanation: Explanation) -> Iterator[Said]:
    for claim in explanation.claims:
        yield _attribute_claim(claim, _describe_model(explanation, EXPLAIN.name))
    for hypothesis in explanation.hypotheses:
        confidence = standing(hypothesis, incident.status.hypotheses)
        note = ", confirmed by the rules" if confidence > hypothesis.confidence else ", too low to plan a fix"
        yield _attribute_claim(
            hypothesis, f"{_describe_model(explanation, SUPPOSE.name)}: {hypothesis.cause}, {confidence}%{note}"
        )
    if explanation.guess is not None:
        support = f"; the rules found: {explanation.guess.finding}" if explanation.guess.finding else ""
        yield Said(
            f"The target may be {explanation.guess.target}{support}.", _describe_model(explanation, CLASSIFY.name)
        )
    for passage in explanation.summary:
        yield _attribute_claim(passage, _describe_model(explanation, SUMMARIZE.name), f"{passage.part}: ")
    for sentence in explanation.translation.sentences if explanation.translation is not None else ():
        yield Said(sentence, _describe_model(explanation, TRANSLATE.name))


def _attribute_claim(claim: Claim, source: str, prefix: str = "") -> Said:
    return Said(f"{prefix}{claim.text}", source, claim.evidence)


def _describe_model(explanation: Explanation, task: str) -> str:
    """Return the model and prompt that handled a task."""
    answer = next((answer for answer in explanation.answers if answer.prompt.partition("/")[0] == task), None)
    return (
        f"{answer.name or answer.model} ({answer.prompt})"
        if answer is not None
        else f"{explanation.model} ({explanation.prompt})"
    )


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
