"""Features ("signs") that score an error message: its wording, timing and proximity to the affected workloads."""

import re
import tomllib
from collections.abc import Iterator, Mapping
from functools import cache
from pathlib import Path

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.complaints.collection import Complaint, Source
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts
from incident_agents._diagnosis.symptoms.explained_alerts import find_explanation, find_unexplained_alerts
from incident_agents._diagnosis.symptoms.failure_rate import measure_failures
from incident_agents._diagnosis.symptoms.known_errors import advise_on_message
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_commander._facts.kube import fields
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.rates import MIN_RISE_FACTOR, Trend
from incident_commander._facts.logs.transcript import RECENCY_CURRENT, RECENCY_RECENT
from incident_commander._facts.snapshot.evidence import reference

FILE = Path(__file__).with_name("signs.toml")
_MIN_REPEATS = 3
_IDENTIFIER = re.compile(r"[a-z0-9][\w.-]{3,}[a-z0-9]", re.IGNORECASE)
_CAMEL = re.compile(r"(?<=[a-z])(?=[A-Z])")
_STOP_WORDS = frozenset(
    {
        "kubernetes",
        "prometheus",
        "monitoring",
        "critical",
        "warning",
        "default",
        "service",
        "namespace",
        "http",
        "https",
    }
)


@cache
def get_weights() -> Mapping[str, float]:
    """Return the weight of each feature. Unlisted features have weight 0."""
    return {name: float(weight) for name, weight in tomllib.loads(FILE.read_text(encoding="utf-8"))["weights"].items()}


@cache
def _load_patterns() -> Mapping[str, re.Pattern[str]]:
    patterns = tomllib.loads(FILE.read_text(encoding="utf-8"))["words"]
    return {name: re.compile(pattern, re.IGNORECASE) for name, pattern in patterns.items()}


def sum_weights(signs: frozenset[str]) -> float:
    """Return the sum of the features' weights. A positive score marks a relevant message."""
    by_feature = get_weights()
    return sum(by_feature.get(sign, 0.0) for sign in signs)


def extract_features(case: Case, complaint: Complaint) -> frozenset[str]:
    """Return all features of an error message."""
    return frozenset(_iter_features(case, complaint))


def _iter_features(case: Case, complaint: Complaint) -> Iterator[str]:
    """Yield the keys of the weights in ``signs.toml`` that apply to an error message.

    ``stands`` is the constant term and ``calm`` a level below warning. ``over`` and ``lasts`` mean that the error has
    stopped or is ongoing. ``one-of-several`` means that only one replica logs it.
    """
    yield "stands"
    yield from (name for name, pattern in _load_patterns().items() if pattern.search(complaint.message))
    if advise_on_message(complaint.message):
        yield "known"
    yield f"in-{complaint.source}"
    if complaint.source is Source.LOG:
        yield {Level.ERROR: "error", Level.FATAL: "fatal", Level.WARN: "warning", Level.UNKNOWN: "no-level"}.get(
            complaint.level, "calm"
        )
        if complaint.recency < RECENCY_RECENT:
            yield "over"
        elif complaint.recency >= RECENCY_CURRENT:
            yield "lasts"
        if complaint.before:
            yield "rises" if _has_risen(complaint) else "steady"
    if complaint.count >= _MIN_REPEATS:
        yield "often"
    if _is_from_single_replica(case, complaint):
        yield "one-of-several"
    yield from _iter_proximity_features(case, complaint)


def _has_risen(complaint: Complaint) -> bool:
    if complaint.trend is None:  # a library caller supplied rates without counts
        return complaint.now >= complaint.before * MIN_RISE_FACTOR
    return complaint.trend is Trend.RISEN


def _iter_proximity_features(case: Case, complaint: Complaint) -> Iterator[str]:
    """Yield the scoring features that relate an error message to the failing workloads and the alerts.

    ``of-sufferer``: an affected workload reports it. ``of-neighbour``: a dependency or node of one does.
    ``names-sufferer``: it contains an identifier from an alert. ``felt``: some workload is affected.
    """
    affected = find_affected_refs(case)
    if complaint.refs & affected:
        yield "of-sufferer"
    elif complaint.refs & _get_adjacent_refs(case):
        yield "of-neighbour"
    if get_alert_identifiers(case) & {word.lower() for word in _IDENTIFIER.findall(complaint.message)}:
        yield "names-sufferer"
    if complaint.subject is not None and _tokenise(complaint.subject.name) & _get_alert_words(case):
        yield "alert-names-it"
    if affected:
        yield "felt"
    if find_unexplained_alerts(case):
        yield "alerted"
    if case.evidence.pasted:
        yield "pasted"


def _is_from_single_replica(case: Case, complaint: Complaint) -> bool:
    """Return True if only one of the workload's pods logged the message, although several logs were read."""
    workload = case.by_ref.get(str(complaint.subject)) if complaint.source is Source.LOG else None
    if workload is None:
        return False
    pods_with_logs = [ref for pod in workload.active_pods if any(case.logs(pod)) for ref in (reference(pod),)]
    return len(pods_with_logs) > 1 and sum(ref in complaint.refs for ref in pods_with_logs) == 1


def _tokenise(text: str) -> frozenset[str]:
    return frozenset(word for word in re.split(r"[^a-z]+", text.lower()) if len(word) > 3) - _STOP_WORDS


@cached_per_case
def _get_alert_words(case: Case) -> frozenset[str]:
    """Return the words in the names and labels of the unexplained alerts."""
    texts = [
        text
        for alert in find_unexplained_alerts(case)
        for text in (_CAMEL.sub(" ", alert.name), *alert.labels.values())
    ]
    return frozenset().union(*map(_tokenise, texts))


@cached_per_case
def find_affected_refs(case: Case) -> frozenset[str]:
    """Return references of the target and of all unhealthy or alerting workloads.

    Workloads with a high error rate are included if one of those calls them, or if there are no others.
    """
    affected = {w.ref for w, _ in case.unhealthy_pods} | {
        w.ref for alert, w in find_workload_alerts(case) if find_explanation(case, alert) is None
    }
    affected |= case.target_refs | {w.ref for w in case.workloads if w.health.healthy is False}
    dependencies = frozenset[str]().union(*(build_call_graph(case).get(ref, frozenset()) for ref in affected))
    candidates = (w.ref for w in case.workloads if not affected or w.ref in dependencies)
    return frozenset(affected | {ref for ref in candidates if measure_failures(case, case.by_ref[ref]) is not None})


@cached_per_case
def _get_adjacent_refs(case: Case) -> frozenset[str]:
    """Return the dependencies and nodes of the affected workloads."""
    affected, call_graph = find_affected_refs(case), build_call_graph(case)
    nodes = {
        f"Node/{fields.text(pod, 'spec', 'nodeName')}"
        for w in case.workloads
        if w.ref in affected
        for pod in w.active_pods
    }
    return frozenset(nodes).union(*(call_graph.get(ref, frozenset()) for ref in affected))


@cached_per_case
def get_alert_identifiers(case: Case) -> frozenset[str]:
    """Return the identifiers in the unexplained alerts, such as hosts, queues and routes."""
    identifiers = set[str]()
    for alert in find_unexplained_alerts(case):
        texts = (*alert.labels.values(), *alert.annotations.values())
        identifiers |= {word.lower() for text in texts for word in _IDENTIFIER.findall(text)}
    return frozenset(word for word in identifiers - _STOP_WORDS if not word.isalpha() or len(word) > 5)
