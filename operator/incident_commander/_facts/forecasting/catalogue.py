"""The resources that can run out, and the PromQL that measures them. This module does not import numpy."""

import json
import tomllib
from dataclasses import dataclass, replace
from functools import cache
from importlib.resources import files
from typing import Any

from incident_commander._core.ports import Query
from incident_commander._facts.forecasting.pushed import fill_scope, include_pushed_series


@dataclass(frozen=True, slots=True)
class _RestartRule:
    """When a rolling restart is justified to free a resource. catalogue.toml describes the fields."""

    usage_ratio: float
    lead_seconds: float
    automatic: bool = False


@dataclass(frozen=True, slots=True)
class Resource:
    """A kind of exhaustible resource. catalogue.toml describes the fields."""

    name: str
    usage: str
    limit: str | float | None = None
    unit: str = ""
    kind: str = ""
    labels: tuple[str, ...] = ()
    deadline: bool = False
    min_horizon_seconds: float = 0
    limit_option: str = ""
    collected: bool = False
    lag_seconds: float = 0
    warm_up_ratio: float = 0
    optional: bool = False
    restart: _RestartRule | None = None

    @property
    def runs_out_at_zero(self) -> bool:
        """Whether the series measures what is left, such as free bytes."""
        return self.limit == 0

    def narrow(self, scope: str) -> Resource:
        """Return the resource with these label matchers in place of ``$scope``. The namespace's must come first."""
        limit = fill_scope(self.limit, scope) if isinstance(self.limit, str) else self.limit
        return replace(self, usage=fill_scope(self.usage, scope), limit=limit)

    def build_usage_query(self, namespace: str | None) -> Query:
        """Build the usage query for a namespace, or for all namespaces if it is None."""
        return self._build_query("usage", self.usage, namespace)

    def build_limit_query(self, namespace: str | None) -> Query | None:
        """Build the limit query, or return None if the limit is not a PromQL expression."""
        return self._build_query("limit", self.limit, namespace) if isinstance(self.limit, str) else None

    def _build_query(self, part: str, template: str, namespace: str | None) -> Query:
        """Fill in the namespace matcher, and aggregate with ``max by`` to merge duplicate scrapes and restarts."""
        scope = f"namespace={json.dumps(namespace)}" if namespace else 'namespace=~".*"'
        promql = fill_scope(template.strip(), scope)
        if self.labels:
            promql = f"max by ({', '.join(self.labels)}) ({promql})"
        return Query(f"forecast_{part}", promql, {"resource": self.name, "namespace": namespace or ""}, self.unit)


@cache
def load_catalogue() -> tuple[Resource, ...]:
    """Return the built-in resources."""
    entries = tomllib.loads(
        files("incident_commander._facts.forecasting").joinpath("catalogue.toml").read_text("utf-8")
    )
    return tuple(_parse_resource(name, entry) for name, entry in entries.items())


def find_resource(name: str) -> Resource | None:
    """Return the built-in resource of this name, or None."""
    return next((resource for resource in load_catalogue() if resource.name == name), None)


def _parse_resource(name: str, entry: dict[str, Any]) -> Resource:
    restart = _RestartRule(**entry["restart"]) if "restart" in entry else None
    if entry.pop("pushable", False):
        entry |= {key: include_pushed_series(entry[key], entry["labels"]) for key in ("usage", "limit") if key in entry}
    arguments: dict[str, Any] = entry | {"labels": tuple(entry["labels"]), "restart": restart}
    return Resource(name, **arguments)
