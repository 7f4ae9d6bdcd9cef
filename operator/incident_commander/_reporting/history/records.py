"""Storage for the records of finished Incidents: one ConfigMap per calendar month.

Records are keyed by Incident UID, so writes are idempotent. A month's ConfigMap is cleared when it is reused a year
later.
"""

import json
from collections import defaultdict
from collections.abc import AsyncIterator, Iterable
from datetime import datetime

from pydantic import ValidationError

from incident_commander._core.ports import Cluster, Object, PatchType
from incident_commander._facts.kube import fields
from incident_commander._reporting.history.record import Record
from incident_commander.api.kinds import CONFIG_MAP
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR, GROUP
from incident_commander.errors import AlreadyExists, Invalid, NotFound

NAMES = tuple(f"incident-commander-record-{month:02d}" for month in range(1, 13))
MONTH, INCOMPLETE = f"{GROUP}/month", f"{GROUP}/incomplete"


def format_month(at: datetime) -> str:
    """Format the month, for example ``2026-11``."""
    return at.strftime("%Y-%m")


def month_before(month: str) -> str:
    """Return the previous month."""
    year, number = int(month[:4]), int(month[-2:])
    return f"{year - 1}-12" if number == 1 else f"{year}-{number - 1:02d}"


def months_until(month: str) -> list[str]:
    """Return the retention window: this month and the eleven before it."""
    months = [month]
    while len(months) < 12:
        months.append(month_before(months[-1]))
    return months


class Records:
    """The writer of monthly records. Only one process at a time may start a new month."""

    def __init__(self, cluster: Cluster, namespace: str) -> None:
        self._cluster = cluster
        self._namespace = namespace
        self._prepared_months: set[str] = set()

    async def add(self, record: Record) -> None:
        """Store a record, unless its ConfigMap is full or was reused for a later year. Raises ``ClusterError``."""
        month = format_month(record.ended)
        if month not in self._prepared_months and not await self._prepare_month(month):
            return
        line = json.dumps(record.model_dump(mode="json", by_alias=True, exclude_defaults=True), ensure_ascii=False)
        try:
            await self._patch(month, {"data": {record.uid: line}})
        except NotFound:  # The ConfigMap was deleted; the retry recreates it.
            self._prepared_months.discard(month)
            raise
        except Invalid:  # The ConfigMap would exceed the API server's 1 MiB limit.
            await self._patch(month, {"metadata": {"annotations": {INCOMPLETE: "true"}}})

    async def delete(self, records: Iterable[Record]) -> None:
        """Delete records, ignoring missing ones. Raises ``ClusterError``."""
        months: defaultdict[str, dict[str, None]] = defaultdict(dict)
        for record in records:
            months[format_month(record.ended)][record.uid] = None
        for month, uids in months.items():
            await self._patch(month, {"data": uids})

    async def _prepare_month(self, month: str) -> bool:
        """Create the month's ConfigMap or clear last year's. Return False if it already holds a later year."""
        metadata: Object = {
            "labels": {"app.kubernetes.io/part-of": "incident-commander"},
            "annotations": {MONTH: month},
        }
        try:
            stored_month = _get_stored_month(
                await self._cluster.get(CONFIG_MAP, self._namespace, _get_config_map_name(month))
            )
        except NotFound:
            new: Object = {"metadata": {"name": _get_config_map_name(month), "namespace": self._namespace, **metadata}}
            try:
                await self._cluster.create(CONFIG_MAP, self._namespace, new, field_manager=FIELD_MANAGER_COORDINATOR)
            except AlreadyExists:
                return await self._prepare_month(month)
            stored_month = month
        if stored_month > month:
            return False
        if stored_month < month:
            metadata["annotations"][INCOMPLETE] = None
            await self._patch(month, {"metadata": metadata, "data": None})
        self._prepared_months.add(month)
        return True

    async def _patch(self, month: str, body: Object) -> None:
        """Merge-patch the ConfigMap that holds the month's Incident records."""
        where = (CONFIG_MAP, self._namespace, _get_config_map_name(month), body)
        await self._cluster.patch(*where, patch_type=PatchType.MERGE, field_manager=FIELD_MANAGER_COORDINATOR)


async def read_records(cluster: Cluster, namespace: str, months: Iterable[str]) -> tuple[list[Record], list[str]]:
    """Return the months' records, oldest first, and the months that are incomplete. Raises ``ClusterError``."""
    incomplete: set[str] = set()
    records = [record async for record in iter_records(cluster, namespace, months, incomplete)]
    return sorted(records, key=lambda record: record.ended), sorted(incomplete)


async def iter_records(
    cluster: Cluster, namespace: str, months: Iterable[str], incomplete: set[str]
) -> AsyncIterator[Record]:
    """Parse the months' records one at a time, and add to ``incomplete``. Raises ``ClusterError``."""
    for month in months:
        try:
            stored = await cluster.get(CONFIG_MAP, namespace, _get_config_map_name(month))
        except NotFound:
            continue
        if _get_stored_month(stored) != month:
            continue
        if INCOMPLETE in fields.strings(stored, "metadata", "annotations"):
            incomplete.add(month)
        for line in fields.strings(stored, "data").values():
            try:
                yield Record.model_validate_json(line)
            except ValidationError:
                incomplete.add(month)


def _get_config_map_name(month: str) -> str:
    return NAMES[int(month[-2:]) - 1]


def _get_stored_month(stored: Object) -> str:
    return fields.text(stored, "metadata", "annotations", MONTH)
