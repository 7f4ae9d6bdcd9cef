"""The effect of a rollback on one object, as a dry run on the API server shows it."""

import enum
from collections.abc import Collection
from dataclasses import dataclass, field
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.kube.revisions import CHART_VERSION_LABELS
from incident_commander._fixes.actions.patch.merge import iter_leaves
from incident_commander._fixes.actions.write import Address
from incident_commander.api import kinds

_VERSION_FIELDS = frozenset(f"metadata.labels.{label}" for label in CHART_VERSION_LABELS)
_VOLATILE_FIELDS = ("metadata.", "spec.replicas")
"""Controllers write these at any time."""


class Effect(enum.StrEnum):
    """The net write to one object."""

    CREATE = "Create"
    PATCH = "Patch"
    DELETE = "Delete"
    NONE = "None"


@dataclass(frozen=True, slots=True)
class ReleaseObject:
    """One object in both revisions, in the cluster and after the rollback. None means that it is absent."""

    address: Address
    current: Object | None = field(repr=False)
    wanted: Object | None = field(repr=False)
    live: Object | None = field(repr=False)
    result: Object | None = field(default=None, repr=False)
    edited: Collection[str] = ()
    """The fields that another client has changed since the current revision, as far as Helm resets them."""

    def __str__(self) -> str:
        return "/".join(filter(None, (self.address.kind.kind, self.address.namespace, self.address.name)))

    @property
    def effect(self) -> Effect:
        """Labels that state the chart's version do not count."""
        if self.live is None or self.result is None:
            return Effect.CREATE if self.result else Effect.DELETE if self.live else Effect.NONE
        return Effect.PATCH if set(self.changes) - _VERSION_FIELDS else Effect.NONE

    @property
    def changes(self) -> list[str]:
        """The fields that the rollback writes."""
        return self.compare(self.live, self.result)

    @property
    def leftover_keys(self) -> list[str]:
        """A Secret's keys that the current revision added through ``stringData``. Helm never removes those."""
        if self.address.kind != kinds.SECRET or self.wanted is None:
            return []
        declared = {*fields.mapping(self.wanted, "data"), *fields.mapping(self.wanted, "stringData")}
        added = fields.mapping(self.current, "stringData").keys() - declared
        return sorted(added & fields.mapping(self.live, "data").keys())

    def compare(self, one: Object | None, other: Object | None) -> list[str]:
        """Return the fields in which two states of the object differ, such as ``spec.ports[80].name``."""
        old, new = self._read_fields(one), self._read_fields(other)
        return [name for name in old | new if name not in old or name not in new or old[name] != new[name]]

    def list_edits(self, found: Object | None) -> list[str]:
        """Return the fields that were edited after the dry run, except a controller's that the rollback leaves."""
        declared = self._read_fields(self.wanted)
        differences = self.compare(self.live, found)
        return [name for name in differences if name in declared or not name.startswith(_VOLATILE_FIELDS)]

    def list_surprises(self, found: Object | None) -> list[str]:
        """Describe how the object differs after the rollback from what the dry run showed."""
        if found is None or fields.text(found, "metadata", "deletionTimestamp"):
            return [f"{self} is missing"] if self.result else []
        if self.live is None or self.result is None:
            return [] if self.result else [f"{self} still exists"]
        changes, differences = self.changes, self.compare(self.result, found)
        names = [name for name in differences if name in changes or not name.startswith(_VOLATILE_FIELDS)]
        return [f"{self} differs in {name}" for name in names]

    def _read_fields(self, obj: Object | None) -> dict[str, Any]:
        kind = self.address.kind
        return dict(iter_leaves(_mark_empty(get_content(kind, obj)), f"/{kind.kind}")) if obj else {}


def _mark_empty(value: Any) -> Any:
    """Give empty maps a value, because one can mean "allow all" in a NetworkPolicy."""
    if isinstance(value, dict):
        return {key: _mark_empty(member) for key, member in value.items()} or "{}"
    return list(map(_mark_empty, value)) if isinstance(value, list) else value
