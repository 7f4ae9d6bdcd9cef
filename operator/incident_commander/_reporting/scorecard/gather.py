"""Reads the scorecard's input with the user's own permissions."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from pydantic import ValidationError

from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._reporting.history.record import Record, record_of
from incident_commander._reporting.history.records import format_month, months_until, read_records
from incident_commander._reporting.history.unsettled import describe_uncounted, read_unsettled
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.errors import Forbidden

DEFAULT_DAYS, MAX_DAYS = 90, 330
"""The monthly records always cover eleven whole months."""


@dataclass(frozen=True, slots=True)
class ScorecardData:
    """The records of a period, and the RemediationPolicies if the user may read them."""

    days: int
    records: Sequence[Record]
    policies: Sequence[Object] | None
    gaps: Sequence[str] = ()
    is_complete: bool = True


async def read_scorecard_data(
    cluster: Cluster,
    now: datetime,
    days: int,
    namespace: str | None,
    *,
    operator_namespace: str,
    visible: Iterable[str | None] = (None,),
) -> ScorecardData:
    """Read the monthly records of one namespace or all. Raises ``ClusterError``.

    A user who may not read them gets the retained Incidents of ``namespace``, or else of the ``visible`` namespaces.
    """
    since, gaps = now - timedelta(days=days), []
    namespaces = [namespace] if namespace else list(visible)
    months = [month for month in months_until(format_month(now)) if month >= format_month(since)]
    try:
        records, incomplete = await read_records(cluster, operator_namespace, months)
    except Forbidden:
        records, incomplete = await _read_retained(cluster, namespaces)
        gaps.append(
            "Only retained Incidents that you may list are counted. Older ones need Role "
            f"incident-commander-records-reader in namespace {operator_namespace}."
        )
    if incomplete:
        gaps.append(f"Records are missing or unreadable for {', '.join(incomplete)}.")
    unsettled = await read_unsettled(cluster, namespaces, now)
    gaps += describe_uncounted([item for item in unsettled if (item.ended or now) >= since])
    try:
        policies = await cluster.list(kinds.REMEDIATION_POLICY)
    except Forbidden:
        policies = None
    selected = [r for r in records if r.ended >= since and namespace in (None, r.namespace)]
    return ScorecardData(days, selected, policies, gaps, not incomplete)


async def _read_retained(cluster: Cluster, namespaces: Iterable[str | None]) -> tuple[list[Record], list[str]]:
    """Return the records of the stored Incidents, and the namespaces that have an unreadable one."""
    records, incomplete = [], set()
    for namespace in namespaces:
        async for page in iter_pages(cluster, kinds.INCIDENT, namespace=namespace):
            for stored in page:
                try:
                    incident = Incident.model_validate(stored)
                except ValidationError:
                    incomplete.add(stored["metadata"]["namespace"])
                    continue
                if (impact := incident.status.impact) and (record := record_of(incident, impact, None, followed=None)):
                    records.append(record)
    return records, sorted(incomplete)
