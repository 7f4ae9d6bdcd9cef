"""Deprecated terminal views. They render the current layout."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from rich.console import Group, RenderableType
from rich.text import Text

from incident_agents._diagnosis.report.cited_series import CitedSeries, Order
from incident_agents._diagnosis.report.report import Report
from incident_commander._cli.diagnose.terminal import render_full_report, render_page
from incident_commander._cli.render.details import _render_evidence, _render_votes
from incident_commander._cli.render.plan import _render_diff
from incident_commander._cli.render.text import styled
from incident_commander._facts.metrics.series.plotting import plot
from incident_commander._facts.text.phrases import format_datetime, format_time_on_day
from incident_commander._reporting.formatting.plans import undo_rows
from incident_commander._reporting.views.plan import build_step_view
from incident_commander.api.incident import Attempt, Certificate, Consensus, Incident, IncidentStatus
from incident_commander.api.meta import ObjectMeta
from incident_commander.api.plan import Step
from incident_commander.api.statement import Forecast, Hypothesis


@dataclass(frozen=True, slots=True)
class Amount:
    """The level of detail of a report. Only ``wide`` still has an effect."""

    cited: int
    timeline: int
    wide: bool = False


def title(one: CitedSeries) -> str:
    """Return the caption of a series."""
    return f"{one.name} of {one.subject}: {one.description}" if one.subject else f"{one.name}: {one.description}"


def drawn(one: CitedSeries, width: int) -> tuple[str, ...]:
    """Plot a series as lines of text."""
    return plot(one.points, unit=one.unit, at=one.at, width=width)


def told(order: Order, day: datetime) -> Iterator[str]:
    """Yield one line for each group of series, in the order in which they changed."""
    for at, group in zip(order.start_times, order.groups, strict=True):
        yield f"{format_time_on_day(at, day)} {', '.join(group)}"


def forecast_view(forecast: Forecast) -> RenderableType:
    """Render a forecast."""
    if forecast.abstained:
        return Text.assemble(("Forecast: ", "bold"), styled(f"none. {forecast.message}"))
    return Text.assemble(("Forecast: ", "bold"), styled(forecast.message or f"{forecast.series}: {forecast.current}"))


def certificate_line(certificate: Certificate) -> Text:
    """Render a certificate on one line."""
    return Text.assemble(
        ("Certificate ", "bold"),
        styled(certificate.plan_digest[:19] + "…"),
        f"  {len(certificate.envelopes)} signed approvals, valid until {format_datetime(certificate.expires_at)}",
    )


def report_view(report: Report, amount: Amount | None = None) -> RenderableType:
    """Render a diagnosis report."""
    return render_full_report(report) if amount is not None and amount.wide else render_page(report)


def evidence_view(hypotheses: Sequence[Hypothesis], gaps: Sequence[str]) -> RenderableType:
    """Render hypotheses and the evidence that could not be read."""
    status = IncidentStatus(hypotheses=list(hypotheses), gaps=list(gaps))
    return Group(*_render_evidence(Incident(metadata=ObjectMeta(name="evidence"), status=status)))


def votes_view(consensus: Consensus) -> RenderableType:
    """Render the voting rounds."""
    return Group(*_render_votes(consensus))


def step_diff(number: int, step: Step) -> RenderableType:
    """Render the changes of one step."""
    undo = "can be undone" if step.undo.possible else f"cannot be undone: {step.undo.reason}"
    return Group(
        styled(f"{number}. {step.action} {step.target}  {undo}"),
        styled(step.summary),
        *_render_diff(build_step_view(step), is_whole=False),
    )


def undo_diff(attempt: Attempt) -> RenderableType:
    """Render the changes that undo an attempt."""
    return Group(*(styled(f"{label} {text}") for label, text in undo_rows(attempt)))
