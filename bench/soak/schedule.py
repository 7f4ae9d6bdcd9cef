"""The size of a month and the order of its events. Pure."""

import itertools
from collections.abc import Iterator
from dataclasses import dataclass
from enum import StrEnum

WEB_REPLICAS = 2
_PODS_PER_NODE = 100


class Story(StrEnum):
    """The course of an Incident, named after its expected outcome."""

    SELF_HEALED = "SelfHealed"
    RECOMMENDED = "Recommended"
    ESCALATED = "Escalated"
    REMEDIATED = "Remediated"


class Change(StrEnum):
    """A harmless change in a namespace."""

    CONFIG = "config"
    SERVICE = "service"
    SCALING = "scaling"
    RELEASE = "release"


_STORIES = (*(Story.SELF_HEALED, Story.RECOMMENDED, Story.ESCALATED) * 3, Story.REMEDIATED)
_CHANGES = (*(Change.CONFIG,) * 14, *(Change.SERVICE,) * 3, *(Change.SCALING,) * 2, Change.RELEASE)
_STEPS_PER_REPLACEMENT = 10


@dataclass(frozen=True, slots=True)
class Month:
    """The cluster's size, and the changes and Incidents of one month."""

    namespaces: int = 300
    pods: int = 5000
    changes: int = 20_000
    incidents: int = 2500
    retained: int = 2000
    """The chart's ``incidents.keep.count``."""

    @classmethod
    def scaled(cls, factor: float) -> Month:
        """Return the month with every quantity multiplied by ``factor``."""
        full = cls()
        sizes = (full.namespaces, full.pods, full.changes, full.incidents, full.retained)
        return cls(*(round(size * factor) for size in sizes))

    @property
    def nodes(self) -> int:
        """The number of simulated nodes."""
        return -(-self.pods // _PODS_PER_NODE)

    @property
    def previews(self) -> int:
        """The number of short-lived namespaces that exist at any time."""
        return max(1, self.namespaces // 10)

    def list_backend_replicas(self) -> list[int]:
        """Return the replicas of each permanent namespace's backend. They hold all pods besides the web pods."""
        permanent = self.namespaces - self.previews
        replicas, extra = divmod(self.pods - WEB_REPLICAS * self.namespaces, permanent)
        return [replicas + (index < extra) for index in range(permanent)]


@dataclass(frozen=True, slots=True)
class Step:
    """One Incident, and the churn since the previous one."""

    changes: tuple[Change, ...]
    replaces_namespace: bool
    story: Story


def iter_steps(month: Month) -> Iterator[Step]:
    """Yield a step per Incident. Every part of the month has the same mix, so that its quarters can be compared."""
    changes = itertools.cycle(_CHANGES)
    for index, story in zip(range(month.incidents), itertools.cycle(_STORIES)):
        count = (index + 1) * month.changes // month.incidents - index * month.changes // month.incidents
        yield Step(tuple(itertools.islice(changes, count)), index % _STEPS_PER_REPLACEMENT == 0, story)
