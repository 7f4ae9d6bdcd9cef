"""Classify a metric or alert by keywords in its name."""

import enum
import re
from collections.abc import Iterable
from functools import lru_cache

from incident_commander._lazy_regex import compile_lazily


class Measure(enum.StrEnum):
    """The quantity that a metric measures. Members note the unit that sources are normalised to."""

    CPU = "CPU"
    """Cores for a workload, percent for a node."""
    THROTTLING = "Throttling"
    MEMORY = "Memory"
    LATENCY = "Latency"
    """Milliseconds."""
    ROUND_TRIP = "RoundTrip"
    """Network round-trip time in milliseconds, excluding application processing."""
    REQUESTS = "Requests"
    ERRORS = "Errors"
    SUCCESS = "Success"
    RETRANSMISSIONS = "Retransmissions"
    LOSS = "Loss"
    PACKETS = "Packets"
    DISK = "Disk"
    """Disk utilisation."""
    DISK_TRAFFIC = "DiskTraffic"
    """Disk bytes and operations. High throughput alone does not imply saturation."""
    BACKLOG = "Backlog"
    """Queue depth or consumer group lag, in messages."""
    REPLICATION_LAG = "ReplicationLag"
    """Seconds."""
    EVICTIONS = "Evictions"
    """Cache evictions per second."""
    COLLECTING = "Collecting"
    """Fraction of time spent in garbage collection, 0 to 1."""


_NAME_PATTERNS: tuple[tuple[Measure, re.Pattern[str]], ...] = tuple(
    (measure, re.compile(pattern, re.IGNORECASE))
    for measure, pattern in (
        (Measure.REPLICATION_LAG, r"repl(?:ication|ica)?_?lag|seconds_behind_(?:master|source)|slave_lag"),
        (Measure.EVICTIONS, r"evicted_(?:keys|items)|(?:keys|items)_evicted"),
        (
            Measure.BACKLOG,
            r"consumer_?(?:group)?_?lag|records_lag|queue_messages(?:_ready)?$|messages_ready|queue_depth|backlog",
        ),
        (Measure.THROTTLING, r"throttl|cfs"),
        (Measure.RETRANSMISSIONS, r"retr?ans"),
        (Measure.COLLECTING, r"(?:^|_)gc_\w*(?:seconds|time)|garbage_?collect\w*(?:seconds|time)"),
        (Measure.LOSS, r"packet.?loss|packets?_?drop|dropped_packets|_drop_total|_errs_total|network_\w*errors_total"),
        (Measure.LATENCY, r"latency|duration|response.?time|slow|p(?:50|75|9[059]|999?)(?:_|$)"),
        (Measure.SUCCESS, r"success.?rat(?:e|io)(?!\w*drop)|availability"),
        (Measure.ERRORS, r"error|5xx|fail(?:ure|ed)|success"),
        (
            Measure.REQUESTS,
            r"rps|qps|throughput|(?:requests?|responses?)[_:](?:total|per|rate)|request.?rate"
            r"|requests[-_:]by[-_:][-\w]{1,60}[-_:](?:per[-_]?s|rate)",
        ),
        (Measure.DISK_TRAFFIC, r"(?:disk|fs|volume)_\w*(?:bytes|completed|reads|writes|iops|ops)(?!\w*(?:time|util))"),
        (Measure.DISK, r"disk|fs_(?:read|write)|io_(?:time|util)|iowait|pressure_io"),
        (Measure.PACKETS, r"network|packets|bytes_(?:received|sent)|(?:receive|transmit)|_[rt]x(?:_|$)|traffic"),
        (Measure.CPU, r"cpu"),
        (Measure.MEMORY, r"mem(?:ory)?(?:_|\b|$)|working_set|rss"),
    )
)
_IGNORED_NAME = compile_lazily(
    r"limit|max_tx_duration|(?:job|task|batch)_\w*duration|gc_\w*(?:count|max)(?:_|$)|request(?:s|ed)?_(?:cpu|mem)|allocatable|capacity|quota|Mem(?:Available|Free|Total)|mem(?:ory)?_(?:free|total)",
    re.IGNORECASE,
)


@lru_cache(maxsize=1024)
def measure_of(name: str) -> Measure | None:
    """Classify a metric or alert name. Return None if it indicates neither resource usage nor a symptom."""
    if _IGNORED_NAME.search(name):
        return None
    return next((measure for measure, pattern in _NAME_PATTERNS if pattern.search(name)), None)


_UNITS = (
    (re.compile(r"(?:milliseconds|millis|msec|_ms)(?:[_:]|$)", re.IGNORECASE), 1.0),
    (re.compile(r"(?:microseconds|_us)(?:[_:]|$)", re.IGNORECASE), 1e-3),
    (re.compile(r"(?:nanoseconds|_ns)(?:[_:]|$)", re.IGNORECASE), 1e-6),
    (re.compile(r"(?:seconds|_sec|_s)(?:[_:]|$)", re.IGNORECASE), 1e3),
)


def get_millisecond_factor(name: str) -> float | None:
    """Return the factor from the time unit in a metric's name to milliseconds, or None if it has no such unit."""
    return next((factor for pattern, factor in _UNITS if pattern.search(name)), None)


_RATIO_NAME = compile_lazily(r"ratio|fraction|share|utili[sz]ation|usage|busy|load|rate", re.IGNORECASE)
_NON_RATIO_UNIT = compile_lazily(r"percent|pct|cores|millicores", re.IGNORECASE)


def is_ratio(name: str, points: Iterable[tuple[float, float]]) -> bool:
    """Return True if a node utilisation series is a 0 to 1 ratio, judging by its name and values."""
    values = [value for _, value in points]
    named = _RATIO_NAME.search(name) is not None and _NON_RATIO_UNIT.search(name) is None
    return named and max(values, default=0.0) <= _MAX_RATIO and min(values, default=0.0) >= 0


_MAX_RATIO = 1.05
"""Scrape jitter can push a ratio derived from counters slightly above 1."""
