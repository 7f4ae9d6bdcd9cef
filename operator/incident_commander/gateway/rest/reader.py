"""Reads of an Incident and its context with one user's permissions."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime

from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.ports import Cluster, Metrics


@dataclass(frozen=True, slots=True)
class Reader:
    """Builds redacted views from the cluster."""

    cluster: Cluster
    now: Callable[[], datetime]
    operator_namespace: str = OPERATOR_NAMESPACE
    metrics: Metrics | None = None
