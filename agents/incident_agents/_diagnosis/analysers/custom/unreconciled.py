"""Custom resources that are not reconciled because their controller is missing, stopped or watches elsewhere.

A controller eventually writes a status, so a resource without one has never been reconciled.
"""

import re
from collections.abc import Iterator
from datetime import timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources import tools
from incident_agents._diagnosis.custom_resources.relations import find_relations, get_resources
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.topology.controllers import find_resource_controllers
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_GRACE_PERIOD, _MAX_AGE = timedelta(minutes=3), timedelta(days=1)
_WATCH_VARIABLE = re.compile(r"(?:^|_)WATCH(?:ED)?_?NAMESPACES?$|^NAMESPACES?_TO_WATCH$")
_WATCH_ARGUMENT = re.compile(r"--?(?:watch-?|target-?)?namespaces?=(?P<places>[\w.,-]+)")


def find_unreconciled(case: Case) -> Iterator[Finding]:
    """Yield a finding for each custom resource that should have a status by now but has none."""
    reconciled_types = {_get_type(obj) for obj in get_resources(case).values() if fields.mapping(obj, "status")}
    for obj in get_resources(case).values():
        created_at = fields.created(obj)
        if created_at is None or case.now - created_at <= _GRACE_PERIOD or fields.mapping(obj, "status"):
            continue
        if case.now - created_at >= _MAX_AGE:
            continue
        peers_have_status = _get_type(obj) in reconciled_types
        explanation = (
            _explain_missing_status(case, obj, peers_have_status=peers_have_status)
            if peers_have_status or _expects_status(obj)
            else None
        )
        if explanation is not None:
            yield _build_finding(case, obj, *explanation)


def _get_type(obj: Object) -> tuple[str, str]:
    return fields.text(obj, "apiVersion"), fields.text(obj, "kind")


def _expects_status(obj: Object) -> bool:
    """Return True if the resource has a spec and its kind is listed in ``tools.toml``."""
    kind = fields.text(obj, "kind")
    is_listed = any(name.partition(".")[0] == kind for name in tools.load_tool_entries())
    return is_listed and bool(fields.mapping(obj, "spec"))


def _explain_missing_status(
    case: Case, obj: Object, *, peers_have_status: bool
) -> tuple[int, str, str, Workload | None] | None:
    """Return (confidence, reason, remedy, controller) for a custom resource that has no status."""
    group, namespace = fields.text(obj, "apiVersion").partition("/")[0], fields.namespace(obj)
    controllers = find_resource_controllers(case, obj)
    if not controllers:
        # The controller may run in a namespace that was not collected.
        namespaces = {fields.namespace(pod) for pod in case.evidence.list_objects(kinds.POD)}
        cluster_wide = case.evidence.namespace is None and len(namespaces) > 1
        cluster_wide &= not case.evidence.is_outside_dump(kinds.POD, None)
        remedy = f"Install or start the controller for {group}: only its CRDs are present."
        return (
            (estimate(Basis.OBSERVED, "controller state"), f"no controller for {group} is running", remedy, None)
            if cluster_wide
            else None
        )
    controller = controllers[0]
    if all(fields.integer(w.object, "spec", "replicas") == 0 for w in controllers):
        remedy = (
            f"Scale up the controller: `kubectl scale {controller.short_ref} -n {controller.namespace} --replicas=1`"
        )
        return (
            estimate(Basis.OBSERVED, "controller state"),
            f"its controller {controller.ref} is scaled to zero",
            remedy,
            controller,
        )
    watched = [namespaces for w in controllers if (namespaces := _get_watched_namespaces(w))]
    if namespace and watched and all(namespace not in namespaces for namespaces in watched):
        remedy = (
            f"Configure {controller.short_ref} to also watch namespace {namespace} (WATCH_NAMESPACE or its chart "
            "value), "
            "or move the resource."
        )
        return (
            estimate(Basis.OBSERVED, "controller state"),
            f"{controller.ref} watches only {', '.join(sorted(watched[0]))}",
            remedy,
            controller,
        )
    remedy = (
        f"Find out why {controller.short_ref} skips the resource: check its log, leader election (kubectl get lease -n "
        f"{controller.namespace}) and RBAC permissions."
    )
    return (
        estimate(Basis.CIRCUMSTANTIAL, peers_have_status, alternatives=not peers_have_status),
        f"{controller.ref} has not processed it",
        remedy,
        controller,
    )


def _get_watched_namespaces(workload: Workload) -> set[str]:
    """Return the namespaces that the controller is configured to watch. An empty set means all."""
    namespaces: set[str] = set()
    for container in fields.items(workload.object, "spec", "template", "spec", "containers"):
        values = [
            fields.text(variable, "value")
            for variable in fields.items(container, "env")
            if _WATCH_VARIABLE.search(fields.text(variable, "name"))
        ]
        values += [
            m["places"] for arg in fields.get_strings(container, "args") if (m := _WATCH_ARGUMENT.fullmatch(arg))
        ]
        namespaces |= {namespace for value in values for namespace in value.split(",") if namespace}
    return namespaces


def _build_finding(
    case: Case, obj: Object, confidence: int, reason: str, remedy: str, controller: Workload | None
) -> Finding:
    """Build the finding for a custom resource that no controller reconciles."""
    kind, name = fields.text(obj, "kind"), fields.name(obj)
    return build_object_finding(
        Cause.CUSTOM_RESOURCE_FAILED,
        obj,
        confidence=confidence,
        summary=Summary(f"{kind} {name} has no status", f"it is not being reconciled; {reason}"),
        evidence=[
            citing.cite_object(obj, "metadata.creationTimestamp"),
            *([citing.cite_object(controller.object, "spec.replicas")] if controller is not None else []),
        ],
        facts={"reason": reason, "remedy": remedy},
        affected=find_relations(case, obj).workloads,
    )
