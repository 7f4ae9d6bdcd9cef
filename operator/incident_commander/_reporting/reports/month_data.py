"""The input of a monthly report, read from the cluster."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime

from incident_commander._core.ports import Cluster
from incident_commander._facts.redaction.outbound import redact
from incident_commander._reporting.history.aggregate import Ongoing
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.records import format_month, months_until, read_records
from incident_commander._reporting.history.unsettled import describe_uncounted, read_unsettled
from incident_commander._reporting.reports.document import Document
from incident_commander._reporting.reports.month import explain_empty_report, last_month, month_report


@dataclass(frozen=True, slots=True)
class Month:
    """The scope of a monthly report. The defaults are last month, all namespaces and all teams."""

    month: str | None
    namespace: str | None
    team: str | None
    operator_namespace: str

    def matches(self, record: Record) -> bool:
        """Return True if the record matches the namespace and team."""
        return self.namespace in (None, record.namespace) and self.team in (None, record.team)

    def __str__(self) -> str:
        """Describe the team and namespace filter."""
        named = (f"team {self.team}" if self.team else "", f"namespace {self.namespace}" if self.namespace else "")
        return ", ".join(filter(None, named)) or "all namespaces"


@dataclass(frozen=True, slots=True)
class MonthData:
    """A month's redacted report, and the records in scope up to that month."""

    month: str
    records: Sequence[Record]
    report: Document
    is_incomplete: bool
    """Whether records are unreadable, or ended Incidents have no record yet."""
    ongoing: Ongoing = field(default_factory=dict)
    gaps: Sequence[str] = ()


async def read_month(cluster: Cluster, scope: Month, now: datetime) -> MonthData:
    """Read the records and build the report, optionally for one namespace or team. Raises ``ClusterError``."""
    month, namespace, team = scope.month or last_month(now), scope.namespace, scope.team
    months = sorted({*months_until(month), *months_until(format_month(now))})
    records, incomplete = await read_records(cluster, scope.operator_namespace, months)
    selected = [record for record in records if scope.matches(record) and format_month(record.ended) <= month]
    unsettled = await read_unsettled(cluster, [namespace], now)
    ongoing = {item.uid: item.ongoing_for for item in unsettled if item.ongoing_for}
    # Only records have a team, so unrecorded Incidents cannot be attributed to one.
    in_scope = [item for item in unsettled if team is None and format_month(item.ended or now) == month]
    unrecorded = sorted(item.key for item in in_scope if item.ended and not item.is_recorded)
    gaps = [*describe_uncounted(in_scope)]
    missing = [earlier for earlier in incomplete if earlier <= month]
    empty_headline = explain_empty_report(month, namespace, team, records, now)
    report = month_report(selected, month, str(scope), missing, now, empty_headline, unrecorded, ongoing=ongoing)
    gaps += [f"Records are missing or unreadable for {', '.join(missing)}."] if missing else []
    report = replace(report, summary=[("Incomplete", gap) for gap in gaps])
    return MonthData(month, selected, redact(report), bool(missing or unrecorded), ongoing, gaps)
