"""Cache the limits that only a pod's spec has. The scanner may not read pods, so the gateway looks them up."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import NamedTuple

from incident_commander._facts.forecasting.catalogue import Resource
from incident_commander._facts.forecasting.workloads import identify_template
from incident_commander.api.limit_lookup import MAX_LOOKUP_SERIES, LimitLookup

ReadLimits = Callable[[LimitLookup], Awaitable[Sequence[float | None]]]
_MAX_AGE_SECONDS = 600.0
"""The pods of a StatefulSet or DaemonSet keep their name's prefix when their template changes."""


class _Entry(NamedTuple):
    limit: float
    expires_at: float


_UNKNOWN = _Entry(0.0, 0.0)


class PodLimits:
    """The limits of one resource, with one lookup for all pods of a template."""

    def __init__(self, resource: Resource, read: ReadLimits) -> None:
        self._resource = resource
        self._read = read
        self._entries: dict[tuple[str, ...], _Entry] = {}

    def get(self, labels: Mapping[str, str]) -> float:
        """Return a series' last known limit, or zero."""
        return self._entries.get(identify_template(labels), _UNKNOWN).limit

    async def refresh(self, series: Sequence[Mapping[str, str]], now: float) -> None:
        """Look up the limits that are new or oldest, in one request. Raises ``NotDelivered``."""
        examples = {identify_template(labels): labels for labels in series}
        entries = self._entries = {key: self._entries.get(key, _UNKNOWN) for key in examples}
        expired = (key for key, entry in entries.items() if entry.expires_at <= now)
        due = sorted(expired, key=lambda key: entries[key].expires_at)[:MAX_LOOKUP_SERIES]
        if not due:
            return
        limits = await self._read(LimitLookup(resource=self._resource.name, series=[dict(examples[k]) for k in due]))
        for key, limit in zip(due, limits, strict=False):
            # If the pod is gone, the next scan tries again.
            entries[key] = _Entry(entries[key].limit, now) if limit is None else _Entry(limit, now + _MAX_AGE_SECONDS)
