"""The monthly report's values as numbers."""

from __future__ import annotations

from incident_commander.api.meta import Timestamp
from incident_commander.api.outcomes import Tone
from incident_commander.views.base import View
from incident_commander.views.document import DocumentView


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


class MonthTotals(View):
    """Totals of the Incidents that ended in one month."""

    month: str
    incidents: int
    automatic: int
    """Incidents resolved without manual action."""
    prevented: int
    failed_fixes: int
    median_recovery_seconds: float | None
    costs: list[CostTotal]
    outcomes: list[OutcomeCount]


class Accuracy(View):
    """The results of a Runbook or agent, with the 95% confidence interval of its success rate."""

    name: str
    right: int
    wrong: int
    undone: int
    ignored: int
    low: float
    high: float


class LearningView(View):
    """Runbook and agent accuracy over the retained records."""

    records: int
    since: Timestamp | None
    runbooks: list[Accuracy]
    agents: list[Accuracy]


class StatisticsView(View):
    """The values of `incident-commander report month`."""

    totals: MonthTotals
    prevented_note: str
    """If set, display this instead of the number of prevented Incidents."""
    avoided_minutes: float | None
    """Estimated downtime avoided; null without a manual baseline. The report gives the basis and range."""
    trend: list[MonthTotals]
    """Months with records, oldest first."""
    learning: LearningView
    report: DocumentView
