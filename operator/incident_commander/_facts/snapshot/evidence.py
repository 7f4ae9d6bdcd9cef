"""The immutable snapshot that decisions are based on, including a list of the data that is missing."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from itertools import compress
from typing import TYPE_CHECKING

from incident_commander._core.ports import Object, Query, Series, Span, Version
from incident_commander._core.ports.revision_records import RevisionRecords
from incident_commander._facts.kube.cache import cached_per_version
from incident_commander.api.incident import Alert
from incident_commander.api.kinds import NAMESPACE, Kind
from incident_commander.api.meta import TargetRef

if TYPE_CHECKING:  # A dataclass evaluates its annotations, which would run a lazy import.
    from incident_commander._facts.metrics.symptoms.symptom import Symptom
    from incident_commander._facts.workloads.shared_changes import SharedChange


@dataclass(frozen=True, slots=True)
class Log:
    """A container log or an excerpt of it. ``previous`` marks the log from before the last restart.

    The final lines are contiguous. In a long log, earlier lines are a selection (``logs.excerpt``).
    """

    namespace: str
    pod: str
    container: str
    previous: bool
    lines: tuple[str, ...]
    numbers: tuple[int, ...] = ()
    """The 1-based position of each line in the full log, or 0 if unknown. Empty if all are unknown."""
    sampled: bool = False
    """True for one error sample from a log summary; the volume and timing of other lines are unknown."""
    times: tuple[float, ...] = ()
    """The Unix time at which the kubelet or a log store received each line. Empty if unknown."""
    phrases: tuple[str, ...] = ()
    """If set, the log is a search result. It shows the rate only of lines that have one of these phrases."""
    is_partial: bool = field(default=False, compare=False)
    """True if a limit left out a part of what the kubelet or the recording has."""

    def select(self, keep: Sequence[bool]) -> Log:
        """Return the log with only the lines whose flag is set."""
        lines, numbers = tuple(compress(self.lines, keep)), tuple(compress(self.numbers, keep))
        return replace(self, lines=lines, numbers=numbers, times=tuple(compress(self.times, keep)))

    def number_of(self, line: str) -> int | None:
        """Return the line number of a line's last occurrence in the full log, or None if unknown."""
        if not self.numbers or line not in self.lines:
            return None
        return self.numbers[-1 - self.lines[::-1].index(line)] or None


@dataclass(frozen=True, slots=True)
class JobPod:
    """The metadata and spec of a Job's pod, which may have been deleted since. It has the Job's labels too."""

    pod: Object
    is_hook: bool


@dataclass(frozen=True, slots=True)
class RecordedRuns:
    """The runs of a container, counted from its first, whose whole log an agent read after they had exited."""

    count: int = 0
    signs: tuple[Log, ...] = ()
    """The lines that suggest a change of data, each as a log of its own."""
    job_pod: JobPod | None = None
    """Set if the container belongs to a Job or hook. Its log is read while it runs, and no run is counted."""


RunRecords = Mapping[tuple[str, str], RecordedRuns]
"""By pod UID and container name."""


@dataclass(frozen=True, slots=True)
class QueryResult:
    """The result of a named query. Empty ``series`` means that the query succeeded with no data."""

    query: Query
    series: tuple[Series, ...]


@dataclass(frozen=True, slots=True)
class Note:
    """Saved output of an external tool, from a bundle's ``extra/NAME.txt``."""

    name: str
    lines: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class SharedHealth:
    """All that another namespace shares about one of its Services."""

    is_down: bool
    description: str


@dataclass(frozen=True, slots=True)
class Evidence:
    """A snapshot of one target, namespace or cluster.

    ``objects`` is keyed by ``Kind.resource``. A missing kind was not requested or not readable; see ``gaps``.
    ``metrics`` is keyed by query name.
    ``series`` holds recorded series by saved name, with the labels and units of the source Prometheus.
    ``alerts`` were active at capture time.
    ``unanswered`` lists resources for which the API server was unavailable or throttling, and ``metrics`` if Prometheus
    timed out. Unlike permission errors, these are worth retrying.
    ``versions`` come from the change journal, newest first.
    ``partial`` lists resources that may be incomplete because of malformed objects, limits, selectors or failed
    requests. It excludes kinds that a recording never contained.
    """

    target: TargetRef | None
    captured_at: datetime
    objects: Mapping[str, Sequence[Object]] = field(default_factory=dict)
    logs: Sequence[Log] = ()
    metrics: Mapping[str, QueryResult] = field(default_factory=dict)
    gaps: Sequence[str] = ()
    series: Mapping[str, Sequence[Series]] = field(default_factory=dict)
    notes: Sequence[Note] = ()
    alerts: Sequence[Alert] = ()
    namespace: str | None = None
    """The requested namespace, or None for all. Cluster DNS and the control plane are collected in addition."""
    unanswered: Sequence[str] = ()
    partial: Sequence[str] = ()
    versions: Sequence[Version] = ()
    pasted: bool = False
    """True if a user pasted the input from a terminal, which implies that something is failing."""
    coverage: Mapping[str, frozenset[str]] = field(default_factory=dict)
    """For a dump, the only namespaces in which each resource was listed."""
    shared_health: Mapping[tuple[str, str], SharedHealth] = field(default_factory=dict)
    """The health of called Services in other namespaces, by namespace and name."""
    omitted_hosts: frozenset[str] = frozenset()
    """The names and IPs of the objects that ``narrowing`` left out. Empty if the evidence was not narrowed."""
    has_unread_logs: bool = False
    """True if a request for a log in the namespace was forbidden, failed or timed out."""
    baseline_logs: Sequence[Log] = ()
    """Log windows from before the onset, possibly of deleted pods. They are only used for comparison."""
    spans: Sequence[Span] = ()
    """The spans of sampled traces from before and after the onset."""
    symptoms: Sequence[Symptom] = ()
    """The measured series behind application alerts."""
    revision_records: Mapping[str, RevisionRecords] = field(default_factory=dict)
    """The change journals' records of each workload's revisions, by UID."""
    since: datetime | None = None
    """The time of a fix, if everything earlier was dropped. An alert that began earlier is no evidence either."""
    group_namespaces: frozenset[str] = frozenset()
    """The namespace and those that share a group with it. Empty for a recording, or a scope without metrics."""
    shared_changes: Sequence[SharedChange] = ()
    """The changes of the target's dependencies in the other namespaces of its group."""
    first_logs: Sequence[Log] = ()
    """The beginning of each new image's first log, unless ``logs`` has all of it. Only used to find migrations."""
    recorded_runs: RunRecords = field(default_factory=dict)
    """This agent's earlier reads of the logs of new images and Jobs, which the kubelet may have deleted since."""

    def list_objects(self, kind: Kind) -> Sequence[Object]:
        """Return the objects of a kind; empty if there are none or they could not be read."""
        return self.objects.get(kind.resource, ())

    def was_collected(self, kind: Kind) -> bool:
        """Return True if objects of this kind were read, even incompletely (see ``partial``)."""
        return kind.resource in self.objects

    def is_outside_dump(self, kind: Kind, namespace: str | None) -> bool:
        """Return True if a dump did not list the kind in the namespace or, given None, in every namespace."""
        if not self.coverage or not kind.namespaced:
            return False
        listed = self.coverage.get(kind.resource, frozenset())
        if namespace is not None:
            return namespace not in listed
        existing = {obj["metadata"]["name"] for obj in self.list_objects(NAMESPACE)}
        return not self.coverage.get(NAMESPACE.resource) or not existing | {"kube-system"} <= listed

    def find(self, kind: Kind, namespace: str | None, name: str) -> Object | None:
        """Return the object with this name, or None."""
        for item in self.list_objects(kind):
            meta = item.get("metadata", {})
            if meta.get("name") == name and (not kind.namespaced or meta.get("namespace") == namespace):
                return item
        return None


@cached_per_version
def reference(obj: Object) -> str:
    """Return the object's ``Kind/namespace/name``, or ``Kind/name`` if it is cluster-scoped."""
    meta = obj.get("metadata", {})
    return "/".join(map(str, filter(None, (obj.get("kind"), meta.get("namespace"), meta.get("name")))))


def build_target_ref(obj: Object) -> TargetRef:
    """Return a TargetRef pinned to the object's UID and generation."""
    meta = obj.get("metadata", {})
    return TargetRef(
        api_version=obj.get("apiVersion", ""),
        kind=obj.get("kind", ""),
        namespace=meta.get("namespace"),
        name=meta.get("name", ""),
        uid=meta.get("uid"),
        generation=meta.get("generation"),
    )
