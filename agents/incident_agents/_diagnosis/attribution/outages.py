"""Relate the measured symptoms to workloads, and group those that stepped together."""

import re
from collections.abc import Iterable, Iterator, Sequence, Set
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_agents._diagnosis.case import Case, cached_per_case, group_by
from incident_agents._diagnosis.metrics.subjects import get_subject_resolver
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts, is_firing
from incident_agents._diagnosis.topology.calls import transitive_callees, transitive_callers
from incident_agents._diagnosis.topology.dependencies import map_dependencies
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Query
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.series import inline
from incident_commander._facts.metrics.symptoms.reader import POD_LABELS, SYMPTOM_QUERY
from incident_commander._facts.metrics.symptoms.steps import Step
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._facts.metrics.symptoms.unalerted import estimate_failures, is_failure
from incident_commander._facts.snapshot import citing
from incident_commander._facts.workloads.graph.edges import REQUEST_PATHS
from incident_commander.api.forwarding import find_group_copy, get_origin_namespace
from incident_commander.api.incident import Alert
from incident_commander.api.statement import Citation

MAX_DEPLOYMENT_DELAY = timedelta(minutes=10)
"""The default progress deadline. A failure that begins later needs its own evidence against a deployment."""
_SAME_ONSET_SECONDS = 120
_SCRAPE_LABELS = frozenset((*POD_LABELS, "namespace", "exported_namespace", "job", "container", "endpoint"))


@dataclass(frozen=True, slots=True)
class Reading:
    """A symptom with the references of the workload that it describes and the one that exports it."""

    symptom: Symptom
    subject: str
    exporter: str


@dataclass(frozen=True, slots=True)
class Outage:
    """An ongoing step in an alert's series or in a workload's requests."""

    symptom: Symptom
    step: Step
    workload: Workload
    path: frozenset[str]
    """The workloads that its requests pass through."""
    stepped: Sequence[Reading]
    """Every series that got worse at about the same time, the alert's first."""
    steady: Sequence[Reading]
    """The error and latency series that did not."""
    compared: Sequence[Reading]
    """All error and latency series but the alert's, including those that got worse at another time."""
    forwarded: Alert | None = None
    """The alert, if a caller in the namespace group forwarded it. The series is then that caller's."""

    @property
    def location(self) -> str:
        """The workload whose requests the series measures."""
        if self.forwarded is None:
            return self.workload.ref
        return f"a caller in namespace {get_origin_namespace(self.forwarded)}"

    @property
    def on_path(self) -> list[Symptom]:
        """The series of the request path that got worse."""
        return [reading.symptom for reading in self.stepped if reading.subject in self.path]

    @property
    def onset(self) -> tuple[float, float]:
        """The period in which the outage began, according to the series that showed it first."""
        return min(filter(None, (symptom.onset for symptom in self.on_path)), key=lambda period: period[::-1])

    @property
    def failed_per_second(self) -> float | None:
        """The failed or slow requests per second since the onset, or None if the series does not count requests.

        A latency does not show how many requests are slow, so all of them count.
        """
        level = self.symptom.level
        if level is None or level.requests_per_second is None:
            return None
        return level.requests_per_second * (level.value if self.symptom.quantity.is_ratio else 1)

    def is_healthy_at(self, refs: Set[str]) -> bool:
        """Return True if the alert's quantity is steady at one of the workloads, and none of them got worse."""
        steady = (reading for reading in self.steady if reading.symptom.quantity is self.symptom.quantity)
        return any(r.subject in refs for r in steady) and not any(r.subject in refs for r in self.stepped)

    def describe(self) -> str:
        """State the symptom in words and units."""
        return f"at {self.location}, {self.symptom.describe()}"

    def cite(self) -> Citation:
        """Cite the series with a plot."""
        recent = [point for point in self.symptom.points if point[0] >= self.step.first_bad_at - 600]
        text = f"{self.symptom.describe()} {inline(recent, at=self.step.first_bad_at)}"
        return citing.cite_metric(Query(SYMPTOM_QUERY, self.symptom.promql), text)


@cached_per_case
def find_outages(case: Case) -> Iterator[Outage]:
    """Yield the latest ongoing step of each failing workload, those with an alert first.

    An Incident has only the outages of its alerts, because plans rest on them and verification follows those series.
    """
    yield from _find_alerted_outages(case)
    if case.incident is None:
        yield from find_unalerted_outages(case)


@cached_per_case
def find_unalerted_outages(case: Case) -> Iterator[Outage]:
    """Yield the request failures that no alert's series covers. After a fix, verification measures them instead."""
    if case.evidence.since is not None:
        return
    readings = list(_list_readings(case))
    measured = {(r.subject, r.symptom.quantity) for r in readings if r.symptom.traffic}
    estimated = (_resolve(case, symptom) for symptom in estimate_failures(case.evidence.series, case.now))
    readings += [r for r in estimated if (r.subject, r.symptom.quantity) not in measured and not _only_lingers(case, r)]
    alerted = (outage for outage in _find_alerted_outages(case) if outage.symptom.quantity.is_service_level)
    covered = {reading.subject for outage in alerted for reading in outage.stepped}
    yield from _group_outages(
        case, readings, (r for r in readings if r.subject not in covered and is_failure(r.symptom))
    )


def list_outages(case: Case) -> list[Outage]:
    """Return every measured outage, whether or not an alert covers it."""
    return [*find_outages(case), *find_unalerted_outages(case)]


@cached_per_case
def measure_workloads(case: Case, since: datetime) -> tuple[set[str], set[str]]:
    """Return the workloads whose errors or latency got worse soon after ``since``, and those that are steady."""
    readings = [reading for reading in _list_readings(case) if reading.symptom.quantity.is_service_level]
    ongoing = [reading for reading in readings if reading.symptom.is_ongoing(case.now)]
    start, end = since.timestamp(), (since + MAX_DEPLOYMENT_DELAY).timestamp()
    begun = (r for r in ongoing if r.symptom.onset and start <= r.symptom.onset[1] <= end)
    degraded = {reading.subject for reading in begun if reading.symptom.fingerprint or is_failure(reading.symptom)}
    measured = {reading.subject for reading in readings if _has_recent_samples(case, reading.symptom)}
    return degraded, measured - {reading.subject for reading in ongoing}


def list_ongoing_symptoms(case: Case, ref: str) -> list[Symptom]:
    """Return the workload's error and latency series that got worse and have not come back."""
    symptoms = (reading.symptom for reading in _list_readings(case) if reading.subject == ref)
    return [symptom for symptom in symptoms if symptom.quantity.is_service_level and symptom.is_ongoing(case.now)]


def find_dated_workloads(case: Case) -> set[str]:
    """Return the workloads whose errors or latency stepped together with an alert's, even if that has since ended."""
    exact = [r for r in _list_readings(case) if r.symptom.quantity.is_service_level and r.symptom.estimate is None]
    alerted = [r.symptom for r in exact if r.symptom.fingerprint and is_failure(r.symptom)]
    return {r.subject for r in exact if any(_began_together(r.symptom, symptom) for symptom in alerted)}


def _only_lingers(case: Case, reading: Reading) -> bool:
    """Return True if the workload's current pods are normal. Deleted pods' series outlast them by a rate's range."""
    symptom, workload = reading.symptom, case.by_ref.get(reading.subject)
    by_pod = symptom.splits.get("pod", {})
    current = [points for pod in (workload.pods if workload else ()) if (points := by_pod.get(fields.name(pod)))]
    return bool(current) and all(points[-1][1] < (symptom.threshold or 0) for points in current)


@cached_per_case
def _find_alerted_outages(case: Case) -> Iterator[Outage]:
    if readings := _list_readings(case):
        firing = {alert.fingerprint for alert in case.alerts if is_firing(case, alert)}
        yield from _group_outages(case, readings, (r for r in readings if r.symptom.fingerprint in firing))


@cached_per_case
def _list_readings(case: Case) -> list[Reading]:
    return [_resolve(case, symptom) for symptom in case.evidence.symptoms]


def _group_outages(case: Case, readings: Sequence[Reading], candidates: Iterable[Reading]) -> Iterator[Outage]:
    """Yield the latest ongoing step of each candidate's workload, preferring errors and latency to other values."""
    ongoing = [reading for reading in readings if reading.symptom.is_ongoing(case.now)]
    failing = (r for r in candidates if r in ongoing and r.subject in case.by_ref)
    for ref, group in group_by(failing, lambda reading: reading.subject).items():
        latest = max(group, key=lambda r: (r.symptom.quantity.is_service_level, r.symptom.onset))
        together = [r for r in group if _began_together(r.symptom, latest.symptom)]
        main = min(together, key=lambda r: (list(Quantity).index(r.symptom.quantity), r.symptom.onset))
        others = [r for r in readings if r is not main and r.symptom.quantity.is_service_level]
        stepped = [r for r in others if r in ongoing and _began_together(r.symptom, main.symptom)]
        # A proxy or probe in the namespace is part of the path, although only what it measures can be a dependency.
        path = transitive_callees(build_request_graph(case), ref) | {ref, main.exporter}
        if main.symptom.step and case.is_in_scope(ref, case.by_ref[ref].namespace):
            steady = [r for r in others if r not in ongoing and _has_recent_samples(case, r.symptom)]
            copy = find_group_copy(alert for alert in case.alerts if alert.fingerprint == main.symptom.fingerprint)
            workload = case.by_ref[ref]
            yield Outage(main.symptom, main.symptom.step, workload, path, [main, *stepped], steady, others, copy)


def build_request_graph(case: Case) -> dict[str, frozenset[str]]:
    """Map each workload to those that it calls, including the calls that client settings and proxies' series imply."""
    return map_dependencies(case, REQUEST_PATHS)


@cached_per_case
def list_dependants(case: Case, refs: frozenset[str]) -> frozenset[str]:
    """Return the workloads and all their direct and indirect callers."""
    return refs.union(*(transitive_callers(build_request_graph(case), ref) for ref in refs))


def _resolve(case: Case, symptom: Symptom) -> Reading:
    """Identify the workload by the alert, or else by a label that names a backend, or else by the scrape target."""
    subjects, namespace = get_subject_resolver(case), case.evidence.namespace or symptom.labels.get("namespace", "")
    exporter = subjects.resolve_workload(namespace, *(symptom.labels.get(name, "") for name in (*POD_LABELS, "job")))
    alerted = [w.ref for alert, w in find_workload_alerts(case) if alert.fingerprint == symptom.fingerprint]
    if case.incident and symptom.fingerprint:
        alerted += [workload.ref for workload in case.workloads if workload.ref in case.target_refs]
    address = re.compile(rf"(?:\w+://)?(?:{re.escape(namespace)}[-_])?([a-z0-9-]*)")
    hosts = (address.match(value) for name, value in symptom.labels.items() if name not in _SCRAPE_LABELS)
    named = (subjects.resolve_workload(namespace, host[1], host[1].rpartition("-")[0]) for host in hosts if host)
    backends = [ref for ref in named if ref not in ("", exporter)]
    return Reading(symptom, [*alerted, *backends, exporter or subjects.resolve(symptom.labels)][0], exporter)


def _has_recent_samples(case: Case, symptom: Symptom) -> bool:
    return symptom.points[-1][0] >= case.now.timestamp() - symptom.window_seconds


def _began_together(first: Symptom, second: Symptom) -> bool:
    return bool(first.onset and second.onset and abs(first.onset[1] - second.onset[1]) <= _SAME_ONSET_SECONDS)
