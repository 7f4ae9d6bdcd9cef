"""The monthly report's values as numbers."""

from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import asdict

from incident_commander._reporting.history.aggregate import Aggregate, Ongoing, aggregate_outages, aggregate_recoveries
from incident_commander._reporting.history.outages import list_members, list_priced, merge_outages
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.records import format_month
from incident_commander._reporting.history.statistics import Standing, round_interval, score_agents, score_runbooks
from incident_commander._reporting.reports.by_hand import compare_with_baselines
from incident_commander._reporting.reports.month import describe_cost_coverage, has_failed_fix, is_automatic, sum_costs
from incident_commander._reporting.reports.month_data import MonthData
from incident_commander._reporting.views.base import View
from incident_commander._reporting.views.document import DocumentView, build_document_view
from incident_commander.api.incident import Outcome
from incident_commander.api.meta import Timestamp
from incident_commander.api.outcomes import OUTCOMES, Tone


class OutcomeCount(View):
    """The number of Incidents with one outcome."""

    outcome: str
    label: str
    tone: Tone
    count: int


class CostTotal(View):
    """The estimated cost of outages in one currency."""

    currency: str
    value: float
    low: float | None
    """Null unless every priced Incident's record has bounds."""
    high: float | None
    basis: str
    coverage: str = ""


class Coverage(View):
    """The outages that a median includes and omits."""

    measured: int
    unknown: int
    ongoing: int
    harmless: int
    """Incidents without user impact."""
    text: str


class MonthTotals(View):
    """Totals of the Incidents that ended in one month. Linked Incidents count as one."""

    month: str
    incidents: int
    automatic: int
    """Incidents resolved without manual action."""
    prevented: int
    failed_fixes: int
    median_recovery_seconds: float | None
    """Measured from the first alert."""
    median_outage_seconds: float | None = None
    """Measured from the failure's onset."""
    costs: list[CostTotal]
    outcomes: list[OutcomeCount]
    states: list[OutcomeCount] = []
    """The outcomes, split by the status that the Incident list shows."""
    coverage: Coverage | None = None
    """Applies to both medians."""


class Accuracy(View):
    """The results of a Runbook or agent, with the 95% confidence interval of its success rate."""

    name: str
    right: int
    wrong: int
    undone: int
    ignored: int
    low: float
    high: float
    low_percent: int = 0
    high_percent: int = 100


class LearningView(View):
    """Runbook and agent accuracy over the retained records."""

    records: int
    since: Timestamp | None
    runbooks: list[Accuracy]
    agents: list[Accuracy]


class StatisticsView(View):
    """The values of `incident-commander report month`."""

    totals: MonthTotals
    avoided_minutes: float | None
    """Estimated downtime avoided, negative if recovery was slower; null without a manual baseline."""
    trend: list[MonthTotals]
    """Months with records, oldest first."""
    learning: LearningView
    report: DocumentView
    is_incomplete: bool
    """Whether the numbers omit Incidents. The report lists the missing data."""
    gaps: list[str] = []
    """Warnings to show with the totals."""
    avoided_coverage: str = ""


def build_statistics(data: MonthData) -> StatisticsView:
    """Compute the values with the same functions as the report."""
    by_month: dict[str, list[Record]] = defaultdict(list)
    outages = merge_outages(data.records)
    for record in outages:
        by_month[format_month(record.ended)].append(record)
    current = by_month.get(data.month, [])
    totals, comparison = _build_totals(data.month, current, data.ongoing), compare_with_baselines(current, outages)
    return StatisticsView(
        totals=totals,
        avoided_minutes=comparison.total.total_seconds() / 60 if comparison.groups else None,
        trend=[_build_totals(month, records, data.ongoing) for month, records in sorted(by_month.items())],
        learning=LearningView(
            records=len(data.records),
            since=min((record.began for record in data.records), default=None),
            runbooks=[_build_accuracy(results) for results in score_runbooks(data.records)],
            agents=[_build_accuracy(results) for results in score_agents(data.records)],
        ),
        report=build_document_view(data.report),
        is_incomplete=data.is_incomplete,
        gaps=list(data.gaps),
        avoided_coverage=comparison.describe_coverage(len(current)),
    )


def _build_totals(month: str, records: Sequence[Record], ongoing: Ongoing) -> MonthTotals:
    counts, durations = Counter(record.outcome for record in records), aggregate_outages(records, ongoing)
    return MonthTotals(
        month=month,
        incidents=len(records),
        automatic=sum(map(is_automatic, records)),
        prevented=counts[Outcome.PREVENTED],
        failed_fixes=sum(has_failed_fix(member) for record in records for member in list_members(record)),
        median_outage_seconds=_get_median_seconds(durations),
        median_recovery_seconds=_get_median_seconds(aggregate_recoveries(records, ongoing)),
        coverage=Coverage(
            measured=len(durations.measured),
            unknown=durations.unknown,
            ongoing=len(durations.ongoing),
            harmless=durations.harmless,
            text=durations.coverage,
        ),
        states=[
            OutcomeCount(
                outcome=outcome, label=state or text.label, tone=Tone.PLAIN if state else text.tone, count=count
            )
            for outcome, text in OUTCOMES.items()
            for state, count in sorted(Counter(r.state or "" for r in records if r.outcome == outcome).items())
        ],
        costs=[_build_cost(currency, total, records, ongoing) for currency, total in sum_costs(records).items()],
        outcomes=[
            OutcomeCount(outcome=outcome, label=text.label, tone=text.tone, count=counts[outcome])
            for outcome, text in OUTCOMES.items()
            if counts[outcome]
        ],
    )


def _get_median_seconds(times: Aggregate) -> float | None:
    return None if times.median is None else times.median.total_seconds()


def _build_cost(currency: str, total: float, records: Sequence[Record], ongoing: Ongoing) -> CostTotal:
    """Build one currency's total outage cost, with a range only if every record in that currency has one."""
    priced = [record for record in list_priced(records) if record.currency == currency]
    coverage = describe_cost_coverage(records, currency, ongoing)
    has_bounds = all(record.money_low and record.money_high for record in priced)
    return CostTotal(
        currency=currency,
        value=total,
        low=sum(float(record.money_low) for record in priced) if has_bounds else None,
        high=sum(float(record.money_high) for record in priced) if has_bounds else None,
        basis=f"From the cost per minute in ServiceProfiles; {coverage}",
        coverage=coverage,
    )


def _build_accuracy(results: Standing) -> Accuracy:
    low, high = results.interval
    low_percent, high_percent = round_interval(results.interval)
    return Accuracy(**asdict(results), low=low, high=high, low_percent=low_percent, high_percent=high_percent)
