"""Recognise harmless log errors caused by a TCP probe, which connects and closes without sending data.

https://github.com/IBM/ubiquity-k8s/issues/296, https://github.com/hyperledger-labs/fabric-operator/issues/59
"""

import re
from collections.abc import Collection, Set
from dataclasses import dataclass
from datetime import datetime

from incident_agents._diagnosis.case import Case
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.transcript import IndexedLog
from incident_commander.api import kinds

_HANDSHAKE_KEYWORDS = (
    "handshake",
    "startup packet",
    "identification string",
    "exchange_identification",
    "communication packets",
)
"""Aborted handshakes in TLS, PostgreSQL, SSH and MySQL."""
_REAL_CONNECTION_ERROR = re.compile(r"connect(?:ing|ion)? to|\bdial|://|upstream|retry|timeout|timed out|certificate")
"""Errors about outgoing connections, or about a peer that did send data."""
_MIN_OCCURRENCES = 10
_MIN_PERIODIC_RATIO = 0.8


@dataclass(frozen=True, slots=True)
class ProbeNoise:
    """Log noise from a probe. ``times`` are the timestamps of the affected log records."""

    probe: str
    period: int
    times: frozenset[datetime]


def find_probe_noise(case: Case, log: IndexedLog) -> ProbeNoise | None:
    """Return the probe noise in a ready container's log: aborted handshakes that recur at a TCP probe's period."""
    pod = case.find(kinds.POD, log.log.namespace, log.log.pod)
    container = pods.container(pod, log.log.container) if pod is not None else None
    if container is None or not container.ready:
        return None
    specs = {probe: fields.mapping(container.spec, f"{probe}Probe") for probe in ("readiness", "liveness")}
    periods = {
        probe: fields.integer(spec, "periodSeconds") or 10 for probe, spec in specs.items() if "tcpSocket" in spec
    }
    for group in log.iter_containing(_HANDSHAKE_KEYWORDS) if periods else ():
        if group.count < _MIN_OCCURRENCES or _REAL_CONNECTION_ERROR.search(group.low):
            continue
        times = frozenset(at for index in group.indexes if (at := log.get_timestamp(index)) is not None)
        if _matches_probe_period({round(at.timestamp()) for at in times}, group.count, periods.values()):
            return ProbeNoise(*next(iter(periods.items())), times)
    return None


def _matches_probe_period(seconds: Set[int], count: int, periods: Collection[int]) -> bool:
    """Return True if the errors recur one probe period apart, and no more often than the probes run."""
    recurring = sum(
        any(at + period + jitter in seconds for period in periods for jitter in (-1, 0, 1)) for at in seconds
    )
    span = max(seconds, default=0) - min(seconds, default=0)
    return recurring >= _MIN_PERIODIC_RATIO * count and _MIN_PERIODIC_RATIO * count <= sum(
        span / period + 1 for period in periods
    )
