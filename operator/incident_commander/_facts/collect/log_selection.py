"""Select the container logs to fetch, unhealthy pods first."""

from collections.abc import Sequence

from incident_commander._core.ports import LogRef, Object
from incident_commander._facts.collect.scope import Limits
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.migrators import list_migrators
from incident_commander._facts.kube.ownership import Objects, find_controller
from incident_commander._facts.kube.platform import is_platform_controller, waits_for_platform
from incident_commander._facts.logs import ingress_controllers
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.graph.build import select_configured_calls
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds

_MAX_READY_PODS = 3
"""Several ready pods are read, because only one of them may be failing requests."""
_MAX_MIGRATIONS = 2


def select_logs(
    all_pods: Sequence[Object],
    target_pods: Sequence[Object],
    targeted: bool,
    limits: Limits,
    namespace: str | None = None,
    dependency_pods: Sequence[Object] = (),
) -> tuple[list[LogRef], list[str]]:
    """Return the logs to fetch in priority order, and gap messages for skipped pods.

    The order is: the target's (``target_pods``) unhealthy pods; one healthy pod for comparison, or several if all are
    healthy; other unhealthy pods; platform controllers that pending pods wait for; dependencies (``dependency_pods``),
    which can fail while ready; recent migrations.

    If no target pod is unhealthy or there is no target, the fault could be anywhere. One healthy pod per controller in
    the ``namespace`` or on the target node is then added, followed by a few more replicas and ingress controllers.
    """
    names = {(fields.namespace(p), fields.name(p)) for p in target_pods}
    unhealthy = sorted((p for p in target_pods if _failure_score(p)), key=_failure_score, reverse=True)
    healthy = [p for p in target_pods if not _failure_score(p) and pods.phase(p) == "Running"]
    others = [p for p in all_pods if (fields.namespace(p), fields.name(p)) not in names and _failure_score(p)]
    others.sort(key=_failure_score, reverse=True)
    chosen = (
        unhealthy[: limits.unhealthy_pods]
        + healthy[: 1 if unhealthy else _MAX_READY_PODS]
        + others[: limits.other_pods]
    )
    if targeted and waits_for_platform(target_pods):
        chosen += _one_per_controller([p for p in all_pods if is_platform_controller(p) and p not in chosen])[
            : limits.other_pods
        ]
    serving = _one_per_controller(
        [p for p in dependency_pods if not _failure_score(p) and pods.phase(p) == "Running" and p not in chosen]
    )
    chosen += serving[: limits.other_pods]
    migrations = (
        p for p in all_pods if fields.namespace(p) == namespace and pods.phase(p) == "Succeeded" and list_migrators(p)
    )
    chosen += sorted(migrations, key=lambda p: fields.text(p, "metadata", "creationTimestamp"))[-_MAX_MIGRATIONS:]
    gaps = []
    if len(unhealthy) > limits.unhealthy_pods:
        gaps.append(f"{limits.unhealthy_pods} of {len(unhealthy)} unhealthy pods of the target were read")
    if not unhealthy:
        local_pods = [*target_pods, *(p for p in all_pods if namespace is None or fields.namespace(p) == namespace)]
        running = _one_per_controller(
            [p for p in (*chosen, *local_pods) if not _failure_score(p) and pods.phase(p) == "Running"]
        )
        chosen += [p for p in running if p not in chosen][: limits.healthy_pods]
        chosen += _list_peers([p for p in (*healthy, *dependency_pods) if p not in chosen])[: limits.other_pods]
        chosen += [p for p in ingress_controllers.select_controller_pods(all_pods, namespace) if p not in chosen]
    if not targeted and len(others) > limits.other_pods:
        gaps.append(f"{limits.other_pods} of {len(others)} unhealthy pods were read")
    return [
        LogRef(fields.namespace(pod), fields.name(pod), c.name, previous)
        for pod in chosen
        for c in pods.containers(pod)
        for previous in _available_logs(c)
    ], gaps


def find_called_pods(target_pods: Sequence[Object], objects: Objects) -> list[Object]:
    """Return the pods that ``target_pods`` pods call, directly or transitively, nearest first.

    StatefulSet pods in the same namespace follow, since database addresses are often in Secrets, which are not read.
    """
    if not target_pods:
        return []
    topology = Topology(objects)
    calls = select_configured_calls(topology)
    reached = list(dict.fromkeys(reference(topology.top(pod)) for pod in target_pods))
    first = len(reached)
    for caller in reached:
        reached += {edge.target: None for edge in calls.list_edges_from(caller) if edge.target not in reached}
    namespaces = {fields.namespace(pod) for pod in target_pods}
    stateful_sets = (
        reference(obj) for obj in objects.get(kinds.STATEFUL_SET.resource, ()) if fields.namespace(obj) in namespaces
    )
    reached += [ref for ref in stateful_sets if ref not in reached]
    tops = [(reference(topology.top(pod)), pod) for pod in objects.get(kinds.POD.resource, ())]
    return [pod for ref in reached[first:] for top, pod in tops if top == ref]


def _one_per_controller(running: Sequence[Object]) -> list[Object]:
    """Return one pod per controller."""
    by_owner: dict[str, Object] = {}
    for pod in running:
        owner = find_controller(pod)
        by_owner.setdefault(owner.name if owner is not None else fields.name(pod), pod)
    return list(by_owner.values())


def _list_peers(unread: Sequence[Object]) -> list[Object]:
    """Return further ready replicas of Deployments, because only one of them may be failing requests."""
    return [p for p in unread if pods.is_ready(p) and (owner := find_controller(p)) and owner.kind == "ReplicaSet"]


def _failure_score(pod: Object) -> int:
    """Score how likely a pod's logs are to explain a failure; 0 for a healthy pod."""
    if pods.phase(pod) == "Succeeded" or pods.is_terminating(pod):
        return 0
    problems = pods.find_container_problems(pod)
    restarts = sum(c.restarts for c in pods.containers(pod))
    crashed = any(t.exit_code not in (None, 0) for t in problems)
    return 4 * crashed + 2 * bool(problems) + (restarts > 0) + (not pods.is_ready(pod))


def _available_logs(container: pods.Container) -> tuple[bool, ...]:
    """Return the ``previous`` flag of each available log: current once started, previous after a restart."""
    ended = container.termination()
    if not container.running and ended is None:
        return ()
    return (False, True) if container.restarts else (False,)
