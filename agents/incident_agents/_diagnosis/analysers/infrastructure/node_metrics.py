"""Node faults visible in recorded metrics: full kernel tables and clock skew.

Metric names are those of node_exporter: https://github.com/prometheus/node_exporter
"""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.metrics.subjects import get_subject_resolver
from incident_agents._diagnosis.symptoms import known_errors
from incident_commander._core.ports import Object, Series
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.statement import Citation

CLOCK, CONNECTIONS, FILES = "ClockWrong", "ConnectionsUsedUp", "FilesUsedUp"
"""Entries of ``node_errors.toml``."""
_USAGE_METRICS = {
    ("node_nf_conntrack_entries", "node_nf_conntrack_entries_limit"): CONNECTIONS,
    ("node_filefd_allocated", "node_filefd_maximum"): FILES,
}
_EXHAUSTED_RATIO = 0.95
_CLOCK_OFFSET_METRIC = re.compile(r"(?:time|clock|timex|ntp|chrony)\w*_(?:offset|minus|skew|drift)\w*", re.IGNORECASE)
_MIN_SKEW_SECONDS = 1.0
"""Skew of this size can cause tokens and certificates to be rejected."""
_TOKEN_TIME_ERRORS = next(error.phrases for error in known_errors.ALL if error.name == "ClockOff")


def find_metric_faults(case: Case) -> Iterator[tuple[Object, str, Citation]]:
    """Yield the node, the ``node_errors.toml`` entry name and a citation for each fault found."""
    for (used, limit), error in _USAGE_METRICS.items():
        limits = {node: value for node, _, value in _iter_latest_values(case, limit)}
        for node, series, value in _iter_latest_values(case, used):
            if (capacity := limits.get(node)) and value >= _EXHAUSTED_RATIO * capacity:
                yield _get_node(case, node), error, citing.cite_series(used, series, f"{value:.0f} of {capacity:.0f}")
    for node, series, value in _iter_latest_values(case, "node_timex_sync_status"):
        if value == 0:
            yield (
                _get_node(case, node),
                CLOCK,
                citing.cite_series("node_timex_sync_status", series, "0: not synchronised"),
            )
    for name in filter(_CLOCK_OFFSET_METRIC.search, case.evidence.series):
        offsets = list(_iter_latest_values(case, name))
        baseline = min((value for _, _, value in offsets), key=abs, default=0.0)
        for node, series, value in offsets:
            if abs(value - baseline) >= _MIN_SKEW_SECONDS:
                yield _get_node(case, node), CLOCK, citing.cite_series(name, series, f"{value:+.1f} s")
    yield from _infer_skew_from_logs(case)


def _iter_latest_values(case: Case, name: str) -> Iterator[tuple[str, Series, float]]:
    subjects = get_subject_resolver(case)
    for series in case.evidence.series.get(name, ()):
        kind, _, node = subjects.resolve(series.labels).partition("/")
        if kind == "Node" and series.points and case.find(kinds.NODE, "", node) is not None:
            yield node, series, series.points[-1][1]


def _get_node(case: Case, name: str) -> Object:
    return case.find(kinds.NODE, "", name) or {}


def _infer_skew_from_logs(case: Case) -> Iterator[tuple[Object, str, Citation]]:
    """Yield a clock error if a workload rejects tokens as expired or not yet valid on just one of its nodes."""
    for workload in case.workloads:
        errors: dict[str, Citation] = {}
        checked_nodes: set[str] = set()
        for transcript in case.listen_to(workload):
            pod = case.find(kinds.POD, transcript.log.namespace, transcript.log.pod)
            node = fields.text(pod, "spec", "nodeName")
            checked_nodes.add(node)
            for entry in transcript.find_matching_groups(_TOKEN_TIME_ERRORS):
                if entry.count > 1 and transcript.recency(entry.last) >= RECENCY_RECENT:
                    errors[node] = citing.cite_log(transcript.log, entry.line)
        suspect = _get_node(case, next(iter(errors), ""))
        if len(errors) == 1 and len(checked_nodes) > 1 and suspect:
            yield suspect, CLOCK, errors[fields.name(suspect)]
            yield suspect, CLOCK, citing.cite_object(suspect, "metadata.name")
