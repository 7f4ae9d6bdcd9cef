"""Describe a plan's blast radius in one line."""

from collections.abc import Sequence

from incident_commander._reporting.formatting.writes import get_written_object
from incident_commander.api.blast_radius import BlastRadius
from incident_commander.api.delegation import Delegation
from incident_commander.api.plan import Plan, Verb

_MAX_LISTED, _MAX_UNREVERTED = 3, 6
_VERB_LABELS = {Verb.PATCH: "writes", Verb.CREATE: "creates", Verb.DELETE: "deletes", Verb.EVICT: "evicts"}


def describe_blast_radius(plan: Plan | None) -> str:
    """Summarise in one line what a plan modifies and disrupts; empty if it records no blast radius.

    Objects outside the namespace of the plan's object are counted, not named.
    """
    if plan is None or (radius := plan.blast_radius) is None:
        return ""
    namespace = plan.object.namespace
    parts = []
    for verb, label in _VERB_LABELS.items():
        if written := {str(ref): ref for ref in (get_written_object(s) for s in plan.steps if s.verb is verb)}:
            local_writes = [ref.short_ref for ref in written.values() if ref.namespace in (namespace, None)]
            parts.append(f"{label} {_list_names(local_writes, len(written), 'object')}")
    parts += dict.fromkeys(_describe_delegation(step.delegation, namespace) for step in plan.steps if step.delegation)
    left = [f"does not revert {format_unreverted(plan)}"] if plan.unreverted else []
    return "; ".join([*parts, describe_disruption(radius, namespace), *left])


def _describe_delegation(delegation: Delegation, namespace: str | None) -> str:
    if delegation.revert is None:
        return f"restores every object of Helm release {delegation.helm_release}"
    ref = delegation.revert.object
    return f"writes {ref.short_ref}" if ref.namespace == namespace else f"writes {ref}, which other namespaces may use"


def format_unreverted(plan: Plan | None) -> str:
    """Name the parts of a deployment that the plan leaves, or return an empty string."""
    names = (plan.unreverted if plan else None) or []
    return ", ".join(names[:_MAX_UNREVERTED]) + (" and more" if len(names) > _MAX_UNREVERTED else "")


def describe_disruption(radius: BlastRadius, namespace: str | None) -> str:
    """Summarise in one line the pods and workloads that a plan affects besides the objects that it writes."""
    dependants = radius.dependants or []
    parts = []
    if radius.pods_replaced:
        parts.append(f"replaces up to {_count(radius.pods_replaced, 'pod')}")
    if radius.min_ready_pods is not None:
        parts.append(f"may leave {_count(radius.min_ready_pods, 'pod')} ready")
    for label, names, noun in (
        ("deletes local data in", radius.local_data, "volume"),
        ("activates pending edits of", radius.pending_config, "config object"),
    ):
        if names:
            parts.append(f"{label} {_list_names(names if namespace else [], len(names), noun)}")
    local = [str(dependant) for dependant in dependants if dependant.namespace == namespace]
    total = len(dependants) + (radius.omitted_dependants or 0)
    parts.append(f"affects {_list_names(local, total, 'workload')}" if total else "callers are unknown")
    return "; ".join(parts)


def _list_names(names: Sequence[str], total: int, noun: str) -> str:
    """Format the first few names followed by ``and N more``, or only a count if there are no names."""
    listed = names[:_MAX_LISTED]
    if not listed:
        return _count(total, noun)
    return ", ".join(listed) + (f" and {total - len(listed)} more" if total > len(listed) else "")


def _count(number: int, noun: str) -> str:
    """Format a count with its noun, such as ``2 pods``."""
    return f"{number} {noun}{'' if number == 1 else 's'}"
