"""Choose an alert's subject: the best reading that matches an object in the index."""

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass

from incident_commander._facts.intake.subjects.hosts import Location, parse_location
from incident_commander._facts.intake.subjects.index import ClusterIndex
from incident_commander._facts.intake.subjects.readings import Form, Rank, Reading, Readings
from incident_commander._facts.intake.subjects.summaries import Key
from incident_commander._facts.promql.exporter_labels import find_exporter_labels

_GENERIC_WORDS = frozenset({"exporter", "prometheus", "metrics", "app"})
_MEANINGS = {
    Form.POD: "one of its pods",
    Form.UPSTREAM: "a proxy's name for it",
    Form.ROUTE: "a route to it",
    Form.GROUP: "a group that it belongs to",
    Form.QUEUE: "a queue that only it is configured with",
    Form.ADDRESS: "one of its hosts or addresses",
}


@dataclass(frozen=True, slots=True)
class Subject:
    """A target and how it was found, or the reason for having none. The explanation names no other object."""

    target: Key | None
    namespace: str
    explanation: str


def find_subject(
    readings: Readings, index: ClusterIndex, namespaces: Collection[str], addresses: Mapping[str, Key]
) -> Subject | None:
    """Return the alert's subject, or None if the index adds nothing to its labels.

    ``namespaces`` are those of the alert's namespaces that exist. ``addresses`` maps its hosts to pods and nodes.
    """
    return _Search(readings, index, namespaces, addresses).run()


class _Search:
    def __init__(
        self, readings: Readings, index: ClusterIndex, namespaces: Collection[str], addresses: Mapping[str, Key]
    ) -> None:
        self._readings, self._index, self._addresses = readings, index, addresses
        subject, reporter = readings.subject_namespace, readings.reporter_namespace
        self._has_destination = any(r.rank is Rank.DESTINATION and r.form < Form.ADDRESS for r in readings.entries)
        names_object = self._has_destination or any(r.label == "name" for r in readings.entries)
        # Temporal, Vault and others have namespaces of their own, often one named "default".
        is_kubernetes = subject in namespaces and (subject != "default" or subject in index.namespaces)
        if reporter and not is_kubernetes and not names_object:
            subject = ""
        logical = readings.logical_namespace if readings.logical_namespace in namespaces else ""
        self._is_scope_fixed = bool(subject or logical)
        self._scope = subject or ((logical or reporter) if readings.is_collected else (reporter or logical))
        self._home = next((name for name in (self._scope, reporter) if name in namespaces), "")
        self._is_external = any(map(self._is_external_host, readings.entries))

    def run(self) -> Subject | None:
        """Try the readings in order. Later ones can only narrow the first match."""
        entries, probers = self._readings.entries, self._find_probers()
        for position, reading in enumerate(entries):
            matches, meaning = self._look_up(reading) - probers, _MEANINGS.get(reading.form, "its name or its Service")
            for other in entries[position + 1 :] if matches else ():
                options = {backend for key in matches for backend in self._index.list_backends(key) or [key]}
                if len(options) > 1:
                    matches = options & self._look_up(other) or matches
            if len(matches) > 1:
                homes = {key.namespace for key in matches}
                home = homes.pop() if len(homes) == 1 else self._home
                return Subject(None, home, f"label {reading.label} matches several workloads")
            for key in matches:
                target = key if reading.rank is Rank.DESTINATION else self._find_monitored(key, reading)
                if target is not None:
                    meaning = meaning if target == key else "an exporter that is configured with its address"
                    return Subject(target, target.namespace, f"label {reading.label} has {meaning}")
                if not self._scope and not self._readings.is_collected:
                    self._scope = self._home = key.namespace
        if probers:
            return Subject(None, self._home, "the probed address belongs to no workload of this cluster")
        return self._explain_no_match()

    def _find_probers(self) -> set[Key]:
        """Return the scrape target's workload if it only reports on an external address."""
        readings = self._readings
        if not (self._is_external and readings.is_check) or readings.is_about_reporter or readings.is_collected:
            return set()
        return {key for r in readings.entries if r.label in ("pod", "job") for key in self._look_up(r)}

    def _explain_no_match(self) -> Subject | None:
        readings = self._readings
        pods = [reading.value for reading in readings.entries if reading.label == "pod"]
        owners = {key for pod in pods for key in self._index.find_pod_owner(pod, "")}
        scraped = [reading.value for reading in readings.entries if reading.label in ("job", "service")]
        is_elsewhere = owners and scraped and all(key.namespace != readings.reporter_namespace for key in owners)
        is_moved = self._home != readings.reporter_namespace and not self._has_destination
        if self._home and (is_elsewhere or is_moved):
            return Subject(None, self._home, "no label matches a workload in this namespace")
        return None

    def _look_up(self, reading: Reading) -> set[Key]:
        """Return a reading's matches. A bare name leaves the alert's namespace only if that is a collector's."""
        readings = self._readings
        if reading.label == "name" and (self._is_external or not self._scope):
            return set()
        is_scrape_label = reading.rank is Rank.REPORTER or reading.label in ("job", "container", "app")
        if is_scrape_label and self._has_destination and readings.reporter_namespace not in ("", self._scope):
            return set()
        if matches := self._look_up_qualified(reading):
            return matches
        if self._scope and (matches := self._look_up_name(reading, self._scope)):
            return matches
        is_forwarded = reading.rank < Rank.REPORTER and (readings.is_collected or reading.form is Form.GROUP)
        if self._scope and (self._is_scope_fixed or not is_forwarded or not self._is_reporter_in_scope()):
            return set()
        if reading.form is Form.OBJECT or self._is_external or readings.has_namespace_filter:
            return set()
        return self._look_up_name(reading, "")

    def _is_reporter_in_scope(self) -> bool:
        """Return True if the namespace label is the scrape target's, rather than one that the rule's author chose."""
        return any(self._look_up_name(r, self._scope) for r in self._readings.entries if r.label in ("pod", "job"))

    def _look_up_qualified(self, reading: Reading) -> set[Key]:
        """Look up a value that identifies its own namespace: an address, a DNS name or a proxy's backend."""
        if reading.form in (Form.POD, Form.GROUP) or reading.form >= Form.MENTION:
            return set()
        location = parse_location(reading.value.rstrip("*"))
        if location is not None and (owner := self._addresses.get(location.host)) is not None:
            if reading.rank is Rank.REPORTER and self._home not in ("", owner.namespace):
                return set()
            return (self._index.find_pod_owner(owner.name, owner.namespace) if owner.namespace else None) or {owner}
        if location is not None and ("." in location.host or location.is_ip):
            location = location._replace(path=location.path or self._readings.path)
            if matches := self._index.find_host(location, self._scope):
                return matches
        is_plain_name = re.fullmatch(r"[-a-z0-9]*[a-z]\d?", reading.value) and reading.form is not Form.UPSTREAM
        if reading.form is Form.ADDRESS or is_plain_name or self._look_up_name(reading, self._scope, whole=True):
            return set()
        matches = self._index.find_upstream(reading.value)
        is_scoped = self._scope and reading.form is Form.JOB and reading.rank is Rank.HINT
        return {key for key in matches if not is_scoped or key.namespace == self._scope}

    def _look_up_name(self, reading: Reading, namespace: str, *, whole: bool = False) -> set[Key]:
        index, value = self._index, reading.value
        if reading.form is Form.POD:
            return index.find_pod_owner(value, namespace)
        if reading.form is Form.ROUTE:
            return index.find_route(value, namespace, self._readings.path)
        if reading.form in (Form.GROUP, Form.QUEUE):
            consumers = index.find_consumers(value, namespace)
            named = index.find_name(value, namespace) if reading.rank is Rank.DESTINATION else set()
            return consumers | {key for key in named if all(key.namespace != other.namespace for other in consumers)}
        if (
            reading.form in (Form.ADDRESS, Form.UPSTREAM, Form.MENTION)
            and not whole
            and (location := parse_location(value))
        ):
            host = location.host
            return index.find_name(host, namespace, prefer_service=True) or index.find_pod_owner(host, namespace)
        if reading.form is Form.JOB and not whole:
            prefix, _, value = value.rpartition("/")  # OpenTelemetry's job: NAMESPACE/SERVICE
            namespace = namespace or (prefix if prefix in index.namespaces else "")
        return index.find_name(value, namespace, prefer_service=reading.form is Form.SERVICE)

    def _is_external_host(self, reading: Reading) -> bool:
        """Return True for a URL or DNS name outside the cluster. A name beside it may be that system's name."""
        location = parse_location(reading.value) if reading.form is Form.ADDRESS else None
        if location is None or "." not in location.host or location.host.startswith("kubernetes.default"):
            return False
        return (not location.is_ip or "://" in reading.value) and not self._look_up_qualified(reading)

    def _find_monitored(self, key: Key, reading: Reading) -> Key | None:
        """Return the workload that a standalone exporter reports on, if known. Any other object is its own subject."""
        index = self._index
        is_known = bool(find_exporter_labels({"job": key.name}))
        if reading.form is Form.WORKLOAD or (self._readings.is_about_reporter and not self._readings.is_collected):
            return key
        if key not in index.exporters:
            return None if is_known else key
        is_known = is_known or bool(find_exporter_labels({"job": index.images[key].replace("_", "-")}))
        hosts = (
            () if self._has_destination or self._is_external or self._readings.is_collected else index.exporters[key]
        )
        backends = {backend for host in hosts for backend in index.find_host(Location(host), key.namespace)} - {key}
        # An application may also be called "exporter". A metrics exporter is named after the software that it reads.
        products = set(re.findall(r"([a-z0-9]+)[-_](?:prometheus[-_])?exporter", f"{key.name} {index.images[key]}"))
        named = {
            backend
            for backend in backends
            if any(word in f"{backend.name} {index.images.get(backend, '')}" for word in products - _GENERIC_WORDS)
        }
        backends = named or (backends if is_known else set())
        if len(backends) == 1:
            return backends.pop()
        return None if is_known or self._has_destination else key
