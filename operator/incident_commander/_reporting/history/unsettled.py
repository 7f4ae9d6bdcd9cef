"""The Incidents that totals omit or understate, because they have no record yet or their outage continues."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta

from pydantic import ValidationError

from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.kube import fields
from incident_commander._facts.text.phrases import format_count
from incident_commander._reporting.history.aggregate import describe_ongoing
from incident_commander._reporting.reports.verdicts import get_onset, is_outage_ongoing
from incident_commander.api import kinds
from incident_commander.api.incident import AlertStatus, Incident
from incident_commander.api.names import NOT_ARCHIVED
from incident_commander.errors import ClusterError


@dataclass(frozen=True, slots=True)
class Unsettled:
    """An Incident whose contribution to the totals is not final."""

    key: str
    uid: str
    ended: datetime | None
    is_recorded: bool
    ongoing_for: timedelta | None


async def read_unsettled(cluster: Cluster, namespaces: Iterable[str | None], now: datetime) -> list[Unsettled]:
    """Return the unsettled Incidents of those namespaces that can be listed. None stands for all namespaces."""
    items: list[Unsettled] = []
    for namespace in namespaces:
        with suppress(ClusterError):
            async for page in iter_pages(cluster, kinds.INCIDENT, NOT_ARCHIVED, namespace):
                items += (_summarise(stored, now) for stored in page)
    return [item for item in items if item.ongoing_for or not item.is_recorded]


def describe_uncounted(unsettled: Sequence[Unsettled]) -> Iterator[str]:
    """Yield the warning that accompanies totals, if they omit Incidents."""
    if omitted := [item for item in unsettled if not item.is_recorded]:
        running = [item.ongoing_for for item in omitted if item.ongoing_for]
        detail = f" ({describe_ongoing(running)})" if running else ""
        yield (
            f"Not counted yet: {format_count(len(omitted), 'Incident')}{detail}. "
            "Unfixed Incidents are counted later than fixed ones."
        )


def _summarise(stored: Object, now: datetime) -> Unsettled:
    onset = None
    if any(alert.get("status") != AlertStatus.RESOLVED for alert in fields.items(stored, "spec", "alerts")):
        with suppress(ValidationError):
            incident = Incident.model_validate(stored)
            onset = get_onset(incident) if is_outage_ongoing(incident) else None
    return Unsettled(
        key=f"{fields.namespace(stored)}/{fields.name(stored)}",
        uid=fields.text(stored, "metadata", "uid"),
        ended=fields.moment(stored, "status", "finishedAt"),
        is_recorded=bool(fields.mapping(stored, "status", "impact")),
        ongoing_for=now - onset if onset else None,
    )
