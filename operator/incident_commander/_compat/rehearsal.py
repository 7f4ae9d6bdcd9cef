"""Deprecated parts of the simulator."""

from __future__ import annotations

from collections.abc import Iterator

from incident_rehearsal._simulator.prometheus.exporters import KubeStateMetrics
from incident_rehearsal._simulator.prometheus.tsdb import Scraped
from incident_rehearsal._simulator.store import Store


def kube_state_metrics(store: Store) -> Iterator[Scraped]:
    """Yield the samples that kube-state-metrics would export."""
    return KubeStateMetrics(store).scrape()
