"""Classify the difference that a write makes, by Kubernetes' own fields only. Pure."""

from incident_commander._core.ports import Object
from incident_commander._core.tables.autonomy.way_back_facts import Effect
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.mounts import pod_spec
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.kube.storage import has_claims
from incident_commander._fixes.actions.patch.bounds import list_reductions
from incident_commander._fixes.actions.patch.effects import starts_workload
from incident_commander._fixes.planning.approval.writes import Write, read_template
from incident_commander._fixes.planning.autonomy.pod_states import is_steady
from incident_commander._fixes.planning.replacement.order import TAKES_ONE_POD
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName

RESOURCES = frozenset({"resources"})
PROBES = frozenset({"livenessProbe", "readinessProbe", "startupProbe"})
_CONTAINER_LISTS = ("containers", "initContainers")
_FAILS_WHILE_READY = (Cause.REPLICA_DEGRADED, Cause.APP_NOT_ANSWERING, Cause.RESOURCE_LIMIT_REACHED)
_COUNTS = ("/spec/replicas", "/spec/minReplicas", "/spec/maxReplicas")


def measure_effect(write: Write) -> Effect:
    """Return the narrowest class that covers the whole write."""
    step, target = write.step, write.situation.target
    if step.action in TAKES_ONE_POD:
        is_broken = write.plan.cause in _FAILS_WHILE_READY or not is_steady(target, write.now)
        return Effect.REPLACES_POD if is_broken and _is_stateless(target) else Effect.OTHER
    if step.action is ActionName.RESTART_ROLLOUT:
        is_stateless = step.target.kind in (kinds.DEPLOYMENT.kind, kinds.ROLLOUT.kind) and _is_stateless(target)
        return Effect.RESTARTS if is_stateless else Effect.OTHER
    if write.before is None or write.after is None:
        return Effect.OTHER
    if _only_sizes(write) and not starts_workload(step) and not list_reductions(write.before, write.after):
        return Effect.ADDS_CAPACITY
    return Effect.OTHER if write.source is None else _classify_revert(write)


def list_changed_fields(write: Write) -> set[str]:
    """Return the fields of the pod spec and of its containers that differ. Both must have the same containers."""
    old, new = (pod_spec(read_template(obj)) for obj in write.edit)
    pairs = [(old, new), *zip(pods.all_containers(old), pods.all_containers(new), strict=True)]
    changed = {key for one, other in pairs for key in one | other if (one.get(key) or None) != (other.get(key) or None)}
    return changed.difference(_CONTAINER_LISTS)


def _is_stateless(obj: Object) -> bool:
    """Return False for a claim, or a folder of a node to which the replacement may not return."""
    owner = find_controller(obj)
    is_daemon = kinds.DAEMON_SET.kind in (fields.text(obj, "kind"), owner and owner.kind)
    uses_node = any("hostPath" in volume for volume in fields.items(pod_spec(obj), "volumes"))
    return not has_claims(obj) and (is_daemon or not uses_node)


def _only_sizes(write: Write) -> bool:
    step = write.step
    if step.action is ActionName.SET_RESOURCES:
        return _is_stateless(write.situation.target)
    only_counts = bool(step.operations) and all(operation.path in _COUNTS for operation in step.operations)
    return only_counts or step.action is ActionName.EXPAND_VOLUME


def _classify_revert(write: Write) -> Effect:
    if write.step.target.kind == kinds.CONFIG_MAP.kind:
        return Effect.RESTORES_SETTINGS
    if not write.situation.revision_history.revisions or write.revision is None:
        return Effect.OTHER
    old, new = write.edit
    if _list_programs(old) != _list_programs(new):
        return Effect.RESTORES_RELEASE
    changed = list_changed_fields(write)
    is_pod_fields = bool(changed) and changed <= RESOURCES | PROBES
    return Effect.RESTORES_POD_FIELDS if is_pod_fields else Effect.RESTORES_SETTINGS


def _list_programs(workload: Object) -> list[tuple[str, str, str]]:
    """Return each container's name, image and executable."""
    containers = pods.all_containers(pod_spec(read_template(workload)))
    return [(fields.text(c, "name"), fields.text(c, "image"), fields.text(c, "command", 0)) for c in containers]
