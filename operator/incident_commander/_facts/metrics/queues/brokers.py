"""Decide which exporter reports on a workload's broker, since two brokers can have a queue of the same name. Pure."""

import re
from collections.abc import Callable, Mapping, Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import selects_template
from incident_commander._facts.metrics.queues.bindings import Bindings, Origin, may_be_same_broker
from incident_commander._facts.metrics.queues.sources import QueueSource
from incident_commander._facts.metrics.symptoms.tenancy import list_namespace_guards
from incident_commander._facts.promql.queue_catalogue import Exporter
from incident_commander._facts.redaction.queue_settings import Address
from incident_commander._facts.workloads.calls import parse_service_host

_Found = tuple[QueueSource, Sequence[Mapping[str, str]]]
"""A source and the labels of its backlog's series."""
_DEFAULT_SPACES = ("/", "db0")


def select_by_broker(found: Sequence[_Found], workload: Object, bindings: Bindings) -> list[QueueSource]:
    """Drop the sources of other brokers, then narrow the rest by each sign that favours some of them."""
    own = fields.namespace(workload)
    remaining = [entry for entry in found if is_possible_source(entry[0], own, bindings)]
    signs: tuple[Callable[[_Found], bool], ...] = (
        lambda entry: bool(_compare_exporter(entry[0], bindings)),
        lambda entry: entry[0].namespace in _list_namespaces(entry[0]),
        _is_named_after_broker,
        lambda entry: entry[0].namespace == own and bool(entry[0].family.default_queue),
        lambda entry: _get_space(entry[0]) in _DEFAULT_SPACES and bool(_list_brokers(entry[0])),
    )
    for sign in signs:
        remaining = [entry for entry in remaining if sign(entry)] or remaining
    return [source for source, _ in remaining]


def is_possible_source(source: QueueSource, own_namespace: str, bindings: Bindings) -> bool:
    """Return False if the series are another broker's than the binding's. An empty namespace could be any."""
    declared, family = source.binding.declared, source.family
    if declared and (declared.namespace or declared.match_labels):
        return True
    spaces = {broker.space for broker in _list_brokers(source)}
    if spaces and all(spaces) and _get_space(source) not in ("", *spaces):
        return False
    if not source.namespace:
        return True
    if (is_same := _compare_exporter(source, bindings)) is not None:
        return is_same
    homes = _list_namespaces(source)
    if source.namespace == own_namespace:
        return own_namespace in homes or not homes or family.exporter is not Exporter.BROKER
    is_monitoring = all(
        guard.matches({"namespace": source.namespace}) for guard in list_namespace_guards(own_namespace)
    )
    if source.namespace in homes or is_monitoring:
        return True
    is_observed = source.binding.origin is Origin.METRICS and family.exporter is not Exporter.CLIENTS
    return (is_observed and bool(family.default_queue)) or not (homes or source.queue == family.default_queue)


def _compare_exporter(source: QueueSource, bindings: Bindings) -> bool | None:
    """Return whether the exporter's workload is the binding's broker or is configured with it, or None if unknown."""
    brokers, key = _list_brokers(source), (source.namespace, source.exporter)
    exporter = next((w for w in bindings.list_workloads() if (fields.namespace(w), fields.name(w)) == key), None)
    if exporter is None or not brokers:
        return None
    services = [bindings.find_service(broker.host) for broker in brokers]
    if any(s and fields.namespace(s) == source.namespace and selects_template(s, exporter) for s in services):
        return True
    is_broker = source.family.exporter is Exporter.BROKER and "exporter" not in source.exporter
    if is_broker:  # The broker has a Service of its own, and the binding's Service selects other pods.
        is_addressable = bindings.find_service(f"{source.exporter}.{source.namespace}.svc") is not None
        return False if is_addressable and all(fields.strings(s, "spec", "selector") for s in services) else None
    watched = [b for b in bindings.list_brokers(exporter) if b.system in {broker.system for broker in brokers}]
    watched = [broker for broker in watched if not broker.host.startswith(("localhost", "127."))]
    if watched and may_be_same_broker(brokers, watched):
        return True
    is_comparable = any(not _may_be_aliases(own, other, bindings) for own in brokers for other in watched)
    return False if is_comparable else None


def _may_be_aliases(first: Address, second: Address, bindings: Bindings) -> bool:
    """Return True if different hosts may lead to one broker: an IP address and a name, or Services of the same pods."""
    if first.host == second.host:
        return False
    if first.host[-1].isdigit() != second.host[-1].isdigit():
        return True
    one, other = (bindings.find_service(address.host) for address in (first, second))
    own, others = (fields.strings(service, "spec", "selector").items() for service in (one, other))
    return (
        bool(own and others) and fields.namespace(one) == fields.namespace(other) and (own <= others or others <= own)
    )


def _is_named_after_broker(entry: _Found) -> bool:
    source, series = entry
    names = {source.exporter, *(labels.get(label, "") for labels in series for label in ("service", "job"))}
    stems = {re.sub(r"(-(prometheus|exporter|metrics|server|headless|nodes))+$", "", name) for name in names}
    return any(broker.host.partition(".")[0] in names | stems for broker in _list_brokers(source))


def _list_brokers(source: QueueSource) -> list[Address]:
    return [broker for broker in source.binding.brokers if broker.host and broker.system in source.family.systems]


def _list_namespaces(source: QueueSource) -> set[str]:
    return {parse_service_host(broker.host, "")[0] for broker in _list_brokers(source)} - {""}


def _get_space(source: QueueSource) -> str:
    return dict(source.labels).get(source.family.space_label, "")
