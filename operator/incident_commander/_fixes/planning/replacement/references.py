"""Find the ConfigMaps, Secrets, keys and claims without which replacement pods cannot start."""

import re
from collections.abc import Collection, Iterator, Sequence

import jsonpatch

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.mounts import Use, iter_env_references, iter_volume_references, pod_spec
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.fields import decode, pointer
from incident_commander._fixes.actions.restore.span import recreates_target
from incident_commander._fixes.planning.replacement.order import list_active_pods
from incident_commander.api import kinds
from incident_commander.api.plan import Op, Step

_KUBELET_ERROR = re.compile(r"""secret "([^"]+)" not found|couldn't find key (\S+) in Secret [^/]+/(\S+)""")


def list_missing_references(steps: Sequence[Step], situation: Situation, stopped: Sequence[Object]) -> list[str]:
    """Return what the replacements of the ``stopped`` pods are known to lack once the steps are written."""
    if not stopped:
        return []
    spec = pod_spec(predict_workload(steps, situation.target))
    # Only a StatefulSet's pods name the claims of its volumeClaimTemplates.
    members = map(pod_spec, stopped) if fields.items(situation.target, "spec", "volumeClaimTemplates") else ()
    volumes = (volume for holder in (spec, *members) for volume in fields.items(holder, "volumes"))
    claims = (f"PersistentVolumeClaim/{fields.text(v, 'persistentVolumeClaim', 'claimName')}" for v in volumes)
    created = {step.target.short_ref for step in steps if recreates_target(step)}
    absent = {*situation.missing_objects, *_iter_reported_secrets(situation)} - created
    missing = absent.intersection(claims)
    for use in _list_required_uses(spec):
        name = f"{use.kind.kind}/{use.name}"
        present = situation.config_keys.get(use.name) if use.kind == kinds.CONFIG_MAP else None
        missing |= absent & {name}
        for item in fields.items(use.reference, "items") or [use.reference]:
            key = fields.text(item, "key")
            entry = f"key {key} of {name}"
            if entry in absent or (key and present is not None and not _will_have_key(steps, name, key, present)):
                missing.add(entry)
    return sorted(missing)


def predict_workload(steps: Sequence[Step], target: Object) -> Object:
    """Return the target with the steps' changes to its pod template."""
    name = f"{fields.text(target, 'kind')}/{fields.name(target)}"
    patch = [
        {"op": op.op.value, "path": op.path, "value": decode(op.value or "null")}
        for step in steps
        if step.target.short_ref == name and step.changes_pod_template
        for op in step.operations
    ]
    try:
        return dict(jsonpatch.apply_patch(target, patch)) if patch else target
    except jsonpatch.JsonPatchException, jsonpatch.JsonPointerException, ValueError:
        return target  # The step is already written, or is refused as stale.


def _list_required_uses(spec: Object) -> list[Use]:
    """Return the references that are not optional. The kubelet ignores a volume that no container mounts."""
    containers = pods.all_containers(spec)
    mounted = {mount.get("name") for container in containers for mount in fields.items(container, "volumeMounts")}
    uses = [use for v in fields.items(spec, "volumes") if v.get("name") in mounted for use in iter_volume_references(v)]
    uses += [use for container in containers for use in iter_env_references(container)]
    return [use for use in uses if use.needed]


def _will_have_key(steps: Sequence[Step], config_map: str, key: str, present: Collection[str]) -> bool:
    for op in (op for step in steps if step.target.short_ref == config_map for op in step.operations):
        if op.path in (pointer("data", key), pointer("binaryData", key)):
            return op.op is not Op.REMOVE
        if op.path == "/data":
            return isinstance(data := decode(op.value), dict) and key in data
    return key in present


def _iter_reported_secrets(situation: Situation) -> Iterator[str]:
    """Yield the Secrets and keys that the kubelet misses for another pod. The operator may not read Secrets."""
    for problem in (problem for pod in list_active_pods(situation) for problem in pods.find_container_problems(pod)):
        if problem.reason == "CreateContainerConfigError" and (match := _KUBELET_ERROR.search(problem.message)):
            yield f"Secret/{match[1]}" if match[1] else f"key {match[2]} of Secret/{match[3]}"
