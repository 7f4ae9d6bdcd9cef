"""Find the workloads that may put messages in the queues that a workload consumes. Pure."""

from collections.abc import Iterable, Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import Objects, selects_template
from incident_commander._facts.metrics.queues.bindings import (
    BINDING_KINDS,
    Binding,
    Bindings,
    Origin,
    Role,
    may_be_same_broker,
)
from incident_commander.api import kinds


def build_bindings(objects: Objects) -> Bindings:
    """Index the listed objects that bindings are derived from."""
    return Bindings(kind.body(**obj) for kind in BINDING_KINDS for obj in objects.get(kind.resource, ()))


def list_consumed(workload: Object, objects: Objects) -> list[Binding]:
    """Return the queues that the workload may consume. A binding without a queue stands for any.

    The executor reads neither metrics nor KEDA's objects. So a workload that scales on an external metric, or that no
    Service selects, may consume a queue that only those would name.
    """
    bindings = build_bindings(objects)
    consumed = [binding for binding in bindings.list_for(workload) if binding.role is Role.CONSUMES]
    is_scaled_externally = any(
        metric.get("type") == "External"
        for autoscaler in objects.get(kinds.HORIZONTAL_POD_AUTOSCALER.resource, ())
        for metric in fields.items(autoscaler, "spec", "metrics")
    )
    has_service = any(selects_template(service, workload) for service in objects.get(kinds.SERVICE.resource, ()))
    if consumed or (has_service and not is_scaled_externally):
        return consumed
    origin = Origin.KEDA if is_scaled_externally else Origin.METRICS
    return [Binding("", Role.CONSUMES, origin, brokers=bindings.list_brokers(workload))]


def select_producers(consumed: Sequence[Binding], candidates: Iterable[Object], objects: Objects) -> list[Object]:
    """Return the candidates that may produce for one of the consumed queues."""
    bindings = build_bindings(objects)
    return [other for other in candidates if any(_may_produce(other, binding, bindings) for binding in consumed)]


def _may_produce(workload: Object, consumed: Binding, bindings: Bindings) -> bool:
    if known := bindings.list_for(workload):
        produced = (own for own in known if own.role is Role.PRODUCES and own.may_share_broker(consumed))
        return any(not consumed.queue or consumed.matches(own.queue) for own in produced)
    # A task framework's client names only the broker.
    brokers = bindings.list_brokers(workload) if consumed.origin is not Origin.METRICS else ()
    systems = {broker.system for broker in consumed.brokers} & {broker.system for broker in brokers} & consumed.systems
    return bool(systems) and may_be_same_broker(consumed.brokers, brokers)
