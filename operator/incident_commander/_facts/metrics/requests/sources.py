"""The selectors of one workload's requests in each family of the catalogue, and in its ServiceProfile. Pure."""

import enum
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from pydantic import ValidationError

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.requests.catalogue import (
    FAMILIES,
    HEALTH_PATHS,
    Family,
    Identity,
    Naming,
    Shape,
    Status,
)
from incident_commander._facts.metrics.requests.names import Server, match_any
from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.metrics.symptoms.outcomes import STATUS_CODE
from incident_commander._facts.metrics.symptoms.tenancy import list_namespace_guards
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import Matcher, PromQLError, Selector, parse
from incident_commander.api.meta import TargetRef
from incident_commander.api.service_profile import ServiceProfile, select_profile

PROFILE = "profile"
"""The family name of a ServiceProfile's own metrics."""
_NATIVE = "/native"
WITH_CLIENT_ERRORS = "+4xx"
"""Ends the name of a source that counts client errors as failures."""

Matchers = tuple[Matcher, ...]


class RequestSignal(enum.StrEnum):
    """A quantity that a source measures."""

    ERRORS = "errors"
    LATENCY = "latency"


@dataclass(frozen=True, slots=True)
class Owner:
    """How ``target_info`` shows that a job belongs to a workload."""

    job_label: str
    namespace: Matcher
    pods: Matcher
    conditions: Matchers
    """What else a series of ``target_info`` needs, for its job to be read."""


@dataclass(frozen=True, slots=True)
class Source:
    """One view of a workload's requests. Sources overlap, so their counts must never be added."""

    name: str
    """``FAMILY/IDENTITY[/native][+4xx]``, from which ``restore_source`` rebuilds the source."""
    title: str
    scope: Matchers
    """Selects the workload's series. It applies to each of the following selectors."""
    requests: Matchers
    failures: tuple[Matchers, ...]
    """Alternatives: a series that matches any of them counts failed requests."""
    latency: Matchers
    """The sum of durations, or a gauge."""
    timed: Matchers
    """The number of durations in the sum. Empty for a gauge."""
    statuses: tuple[Status, ...] = ()
    client_errors: tuple[Matchers, ...] = ()
    """Alternatives for the client errors, which ``requests`` leaves out."""
    pod_label: str = ""
    """The label that names the serving pod, if there is one."""
    seconds_per_unit: float = 1.0
    shape: Shape = Shape.COUNTERS
    signals: frozenset[RequestSignal] = frozenset(RequestSignal)
    flaw: str = ""
    """Why the source could miss a failure. The failures that it does count are real."""
    is_native: bool = False
    """Whether ``histogram`` is a native histogram, which has no ``_sum`` and ``_count`` series."""
    owner: Owner | None = None
    """Set until ``ownership.resolve_jobs`` has put the workload's jobs into ``scope``, which selects nothing before."""

    @property
    def status_labels(self) -> tuple[str, ...]:
        """The labels that can hold a request's outcome."""
        return tuple(status.label for status in self.statuses)

    @property
    def family(self) -> str:
        """The name of the family."""
        return self.name.partition("/")[0]

    @property
    def metric(self) -> str:
        """The name of the metric that counts requests."""
        return get_metric(self.requests)

    @property
    def histogram(self) -> str:
        """The base name of the histogram or summary, if there is one."""
        return get_metric(self.timed).removesuffix("_count")

    def to_native(self) -> Source:
        """Return the source that reads the native form of the histogram."""
        return replace(self, name=self.name + _NATIVE, is_native=True)

    def include_client_errors(self) -> Source:
        """Return the source that counts client errors as failed requests."""
        rejected = [selector[-1] for selector in self.client_errors]
        exclusions = {matcher._replace(operator="!~") for matcher in rejected}
        requests, *failures = (
            tuple(matcher for matcher in selector if matcher not in exclusions)
            for selector in (self.requests, *self.failures)
        )
        failures += ((*requests, matcher) for matcher in rejected)
        name = self.name + WITH_CLIENT_ERRORS
        return replace(self, name=name, requests=requests, failures=tuple(failures), client_errors=())

    def format_call(self, function: str, matchers: Matchers, window: str) -> str:
        """Apply a range function, such as ``rate``, to one of the source's selectors."""
        base, _, part = get_metric(matchers).rpartition("_")
        if self.is_native and base == self.histogram and part in ("sum", "count"):
            return f"histogram_{part}({function}({self.select(rename_metric(matchers, base))}{window}))"
        return f"{function}({self.select(matchers)}{window})"

    def select(self, matchers: Matchers) -> str:
        """Format one of the source's selectors, confined to the workload."""
        return tree.format_node(
            Selector(tuple(m for m in (*self.scope, *matchers) if (m.operator, m.value) != ("=~", ".*")))
        )


def get_metric(matchers: Matchers) -> str:
    """Return the metric name in a selector."""
    return tree.get_metric(Selector(matchers))


def rename_metric(matchers: Matchers, name: str) -> Matchers:
    """Replace the metric name in a selector."""
    return tuple(m._replace(value=name) if m.label == METRIC_NAME else m for m in matchers)


def list_candidates(workload: Object, objects: Sequence[Object]) -> list[Source]:
    """Return the sources that a workload could have, best first. ``objects`` come from ``read_objects``."""
    server, sources = Server.of(workload, objects), []
    with suppress(PromQLError):  # survey_sources reports it
        sources += list_profile_sources(workload, objects)
    patterns, paths = {naming: server.build_pattern(naming) for naming in Naming}, list(_iter_probe_paths(workload))
    # A tenant can give its Ingress any host, including one that another team probes.
    guards = list_namespace_guards(server.namespace) if any(server.iter_ingress_urls()) else []
    for family in FAMILIES:
        for identity in (identity for identity in family.identities if patterns[identity.naming]):
            pattern = patterns[Naming.POD if identity.owner_labels else identity.naming]
            source = build_source(family, identity, server.namespace, pattern, paths)
            sources.append(replace(source, scope=(*source.scope, *guards)) if identity.naming is Naming.URL else source)
    return sources


def find_source(name: str, workload: Object, objects: Sequence[Object]) -> Source | None:
    """Rebuild a source from its name. No name selects the series of another workload.

    A source that needs ``target_info`` selects nothing yet; ``discovery.restore_source`` completes it.
    """
    if name.endswith(WITH_CLIENT_ERRORS):
        plain = find_source(name.partition(WITH_CLIENT_ERRORS)[0], workload, objects)
        return plain.include_client_errors() if plain else None
    source = next((s for s in list_candidates(workload, objects) if s.name == name.removesuffix(_NATIVE)), None)
    return source.to_native() if source and name.endswith(_NATIVE) else source


def build_source(
    family: Family, identity: Identity, namespace: str, pattern: str, probe_paths: Sequence[str] = ()
) -> Source:
    """Build the source for the servers whose names match ``pattern``, without health checks and client errors.

    If ``target_info`` identifies the servers, the pattern is for their pods.
    """
    scope = [Matcher(identity.namespace_label, "=", namespace)] if identity.namespace_label else []
    owner = _build_owner(identity, namespace, pattern)
    names = (Matcher(identity.label, "=~", "" if owner else pattern), *(owner.conditions if owner else ()))
    health = "|".join(filter(None, (HEALTH_PATHS, match_any(probe_paths))))
    served = [*family.exclusions, *(Matcher(label, "!~", health) for label in family.path_labels)]
    refused = [Matcher(status.label, "=~", status.client_error) for status in family.statuses if status.client_error]

    def select(metric: str) -> Matchers:
        return (Matcher(METRIC_NAME, "=", metric), *served, *(matcher._replace(operator="!~") for matcher in refused))

    is_summed = family.shape is Shape.COUNTERS
    return Source(
        name=f"{family.name}/{identity.name}",
        title=family.title,
        scope=tuple(dict.fromkeys((*scope, *names, *identity.matchers))),
        requests=select(family.requests),
        failures=tuple((*select(family.requests), Matcher(s.label, "=~", s.failure)) for s in family.statuses),
        latency=select(f"{family.latency}_sum" if is_summed else family.latency),
        timed=select(f"{family.latency}_count") if is_summed else (),
        statuses=family.statuses,
        client_errors=tuple((Matcher(METRIC_NAME, "=", family.requests), *served, matcher) for matcher in refused),
        pod_label=identity.pod_label,
        seconds_per_unit=family.seconds_per_unit,
        shape=family.shape,
        owner=owner,
    )


def _build_owner(identity: Identity, namespace: str, pods: str) -> Owner | None:
    if identity.owner_labels is None:
        return None
    namespace_label, pod_label = identity.owner_labels
    # A target that is scraped in the namespace is the application itself or its sidecar, which ``SCRAPED`` reads.
    conditions = (
        Matcher(identity.label, "!=", ""),
        Matcher("namespace", "!=", namespace),
        *(matcher for matcher in identity.matchers if matcher.label != namespace_label),
    )
    return Owner(identity.label, Matcher(namespace_label, "=", namespace), Matcher(pod_label, "=~", pods), conditions)


def list_profile_sources(workload: Object, objects: Sequence[Object]) -> list[Source]:
    """Return the sources that the workload's ServiceProfile declares. Raises ``PromQLError`` for a bad selector."""
    server, profiles, declared = Server.of(workload, ()), [], {}
    for obj in objects:
        if obj.get("kind") == "ServiceProfile" and (selectors := fields.mapping(obj, "spec", "requestMetrics")):
            declared[fields.namespace(obj), fields.name(obj)] = selectors
            with suppress(ValidationError):  # The selectors are checked below, so that a bad one is reported.
                profiles.append(ServiceProfile.model_validate({**obj, "spec": {**obj["spec"], "requestMetrics": None}}))
    if not profiles:
        return []
    target = TargetRef(
        api_version=fields.text(workload, "apiVersion"), kind=server.kind, namespace=server.namespace, name=server.name
    )
    profile = select_profile(target, fields.strings(workload, "metadata", "labels"), profiles)
    if profile is None or not (selectors := declared.get((server.namespace, profile.metadata.name), {})):
        return []
    title = f"ServiceProfile {profile.metadata.name}"
    requests, failures, duration = (
        parse_selector(fields.text(selectors, field), f"{title}: spec.requestMetrics.{field}")
        if field != "durationSeconds" or selectors.get(field)
        else ()
        for field in ("requests", "failures", "durationSeconds")
    )
    latency, timed = (rename_metric(duration, get_metric(duration) + suffix) for suffix in ("_sum", "_count"))
    # A proxy in this namespace may also export series about other namespaces.
    local = (Matcher("namespace", "=", server.namespace), Matcher("exported_namespace", "=~", f"|{server.namespace}"))
    scope = (*local, Matcher("pod", "=~", server.build_pattern(Naming.POD)))
    own = Source(f"{PROFILE}/pod", title, scope, requests, (failures,), latency, timed, pod_label="pod")
    own = _separate_client_errors(own)
    if profile.spec.targets != [target.short_ref]:
        return [own]  # Only the pod label can separate the workloads that share a profile.
    scopes = {"namespace": local, "exported": (Matcher("exported_namespace", "=", server.namespace),)}
    return [own, *(replace(own, name=f"{PROFILE}/{name}", scope=wide, pod_label="") for name, wide in scopes.items())]


def _separate_client_errors(source: Source) -> Source:
    """Count 4xx responses apart, as the catalogue does, if a profile selects its failures by HTTP status."""
    (failures,) = source.failures
    by_status = [m for m in failures if STATUS_CODE.match(m.value) and m not in source.requests]
    if not by_status or get_metric(failures) != source.metric:
        return source
    refused = Matcher(by_status[0].label, "=~", "4..")
    served = refused._replace(operator="!~")
    return replace(
        source,
        requests=(*source.requests, served),
        failures=((*failures, served),),
        client_errors=((*(m for m in source.requests if m.label != refused.label), refused),),
    )


def parse_selector(text: str, field: str) -> Matchers:
    """Parse a selector of a ServiceProfile. Raises ``PromQLError``, which names the field."""
    try:
        node = parse(text)
        if isinstance(node, Selector) and node == Selector(node.matchers) and tree.get_metric(node):
            for matcher in node.matchers:
                matcher.matches({})  # compiles the pattern
            return node.matchers
    except (PromQLError, RecursionError) as error:
        raise PromQLError(f"{field}: {error}") from error
    raise PromQLError(f'{field} must be a metric name with optional matchers, such as orders_total{{result="error"}}')


def _iter_probe_paths(workload: Object) -> Iterator[str]:
    """Yield the paths of the kubelet's probes, except the root, which users request too."""
    for container in fields.items(workload, "spec", "template", "spec", "containers"):
        for probe in ("readinessProbe", "livenessProbe", "startupProbe"):
            if (path := fields.text(container, probe, "httpGet", "path").partition("?")[0]).strip("/"):
                yield path
