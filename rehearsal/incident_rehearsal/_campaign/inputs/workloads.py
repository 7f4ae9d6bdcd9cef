"""Adapt real manifests to the simulator, and record everything that is dropped or replaced."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.pods import all_containers
from incident_commander._facts.redaction.trim import LAST_APPLIED
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.errors import Invalid
from incident_rehearsal._campaign.inputs.manifests import Manifest, format_reference
from incident_rehearsal._campaign.inputs.placeholders import DEFAULT_STORAGE_CLASS, add_placeholders
from incident_rehearsal._campaign.inputs.secrets import mask_secrets
from incident_rehearsal._campaign.inputs.validation import validate_object
from incident_rehearsal._simulator.clock import EPOCH
from incident_rehearsal._simulator.objects import copy_json
from incident_rehearsal._simulator.schedules import is_scheduled
from incident_rehearsal._simulator.validation import validate

MAX_PODS = 500
SKIPPED_WORKLOADS = "Workloads of unsupported kinds are skipped"

Omissions = defaultdict[str, list[str]]
"""The affected objects, by the description of what is not simulated."""

_WORKLOAD_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.CRON_JOB)
_CREATION_ORDER = (
    kinds.NAMESPACE,
    kinds.STORAGE_CLASS,
    kinds.SERVICE_ACCOUNT,
    kinds.SECRET,
    kinds.CONFIG_MAP,
    kinds.PERSISTENT_VOLUME_CLAIM,
    kinds.SERVICE,
    kinds.SERVICE_PROFILE,
    *_WORKLOAD_KINDS,
    kinds.HORIZONTAL_POD_AUTOSCALER,
    kinds.POD_DISRUPTION_BUDGET,
)
_RUNTIME_KINDS = (kinds.POD, kinds.REPLICA_SET, kinds.JOB, kinds.CONTROLLER_REVISION, kinds.ENDPOINT_SLICE)
_POD_FIELDS = frozenset(
    {"containers", "replicas", "instances", "podTemplate", "image", "imageName", "nodeSets", "chart"}
)
_SERVER_ANNOTATIONS = (LAST_APPLIED, "deployment.kubernetes.io/", "pv.kubernetes.io/", "volume.kubernetes.io/")
_PLACEMENT_FIELDS = (
    *("nodeName", "nodeSelector", "affinity", "topologySpreadConstraints", "schedulerName", "schedulingGates"),
    *("priorityClassName", "runtimeClassName", "readinessGates", "resourceClaims"),
)


def prepare_workloads(manifests: Sequence[Manifest], namespace: str, omissions: Omissions) -> list[Object]:
    """Return the objects to simulate, in creation order. ``namespace`` is the default for those without one."""
    sources: dict[str, Manifest] = {}
    objects: list[Object] = []
    pod_count = 0
    for manifest in manifests:
        kind, reason = manifest.kind, _find_skip_reason(manifest)
        if kind is None or reason:
            omissions[reason].append(manifest.reference)
            continue
        obj = _strip_server_fields(manifest, kind, namespace)
        reference = format_reference(obj)
        if (first := sources.setdefault(reference, manifest)) is not manifest:
            if first.body != manifest.body:
                raise manifest.build_error(f"already defined at {first.locate()}", "pass only one of the definitions")
            continue
        for path in validate_object(manifest, kind, obj):
            omissions["Unknown fields are ignored"].append(f"{path} ({manifest.locate(path)})")
        for description in dict.fromkeys(_adapt_object(manifest, kind, obj)):
            omissions[description].append(reference)
        if kind in _WORKLOAD_KINDS:
            pod_count += fields.integer(obj, "spec", "replicas") or 1
        if pod_count + (fields.integer(obj, "spec", "minReplicas") or 0) > MAX_PODS:
            problem = f"spec.replicas: the workloads have more than {MAX_PODS} pods"
            raise manifest.build_error(problem, "rehearse one namespace at a time, or lower the replica counts")
        # Invalid references, such as an unexpanded ${NAMESPACE}, are reported at the object that has them.
        for placeholder, _ in add_placeholders([obj]):
            _validate_reference(manifest, placeholder)
        objects.append(obj)
    objects = mask_secrets(objects)
    for obj, key in add_placeholders(objects):
        description = f"Absent {'keys' if key else 'objects'} are replaced by placeholders"
        omissions[description].append(f"{format_reference(obj)} {key}".strip())
    order = [kind.kind for kind in _CREATION_ORDER]
    return sorted(objects, key=lambda obj: (order.index(obj["kind"]), format_reference(obj)))


def _validate_reference(manifest: Manifest, placeholder: Object) -> None:
    """Raise ``InputError`` if the manifest refers to an object by an invalid name.

    The placeholder for that object is validated as a Namespace, so that only its metadata is checked.
    """
    try:
        validate(kinds.NAMESPACE, placeholder, None)
    except Invalid:
        raise manifest.build_error(f"{fields.name(placeholder)!r} is not a valid {placeholder['kind']} name") from None


def _find_skip_reason(manifest: Manifest) -> str:
    kind = manifest.kind
    if kind in (kinds.REMEDIATION_POLICY, kinds.RUNBOOK):
        return "Policies and Runbooks are only read from --policies and --runbooks"
    if kind in _RUNTIME_KINDS and fields.items(manifest.body, "metadata", "ownerReferences"):
        return "Owned objects are skipped; simulated controllers create their own"
    if kind is None or kind not in _CREATION_ORDER:
        return SKIPPED_WORKLOADS if _runs_pods(manifest.body) else "Unsupported kinds are skipped"
    if manifest.body["apiVersion"] != kind.api_version:
        return f"{kind.kind} is only supported as {kind.api_version}"
    if "helm.sh/hook" in fields.mapping(manifest.body, "metadata", "annotations"):
        return "Helm hooks are skipped"
    if kind == kinds.CRON_JOB:
        try:
            is_scheduled(fields.text(manifest.body, "spec", "schedule"), EPOCH)
        except ValueError:
            return "CronJobs with an unsupported schedule are skipped"
    return ""


def _runs_pods(obj: Object) -> bool:
    """Return True for a Pod, a Job, or a custom resource whose spec describes pods. Helm hooks do not keep running."""
    spec = fields.mapping(obj, "spec")
    parts = (spec, fields.mapping(spec, "template", "spec"), *(fields.mapping(spec, key) for key in spec))
    is_hook = "helm.sh/hook" in fields.mapping(obj, "metadata", "annotations")
    return not is_hook and any(_POD_FIELDS.intersection(part) for part in parts)


def _strip_server_fields(manifest: Manifest, kind: Kind, namespace: str) -> Object:
    obj: Object = copy_json({key: value for key, value in manifest.body.items() if key != "status"})
    source = fields.mapping(obj, "metadata")
    metadata: Object = {key: source[key] for key in ("name", "labels", "annotations") if key in source}
    if kind.namespaced:
        metadata["namespace"] = source.get("namespace") or namespace
    if annotations := fields.mapping(metadata, "annotations"):
        metadata["annotations"] = {k: v for k, v in annotations.items() if not k.startswith(_SERVER_ANNOTATIONS)}
    return obj | {"metadata": metadata}


def _adapt_object(manifest: Manifest, kind: Kind, obj: Object) -> Iterator[str]:
    """Remove what ties an object to its real cluster, in place, and yield a description of each difference."""
    owners = fields.items(manifest.body, "metadata", "ownerReferences")
    if kind in _WORKLOAD_KINDS and (custom := list(filter(_is_custom_owner, owners))):
        obj["metadata"]["ownerReferences"] = copy_json(custom)
        yield "Owning operators are not run, so they do not revert patches"
    elif owners:
        yield "Owner references are removed, so the owning controller does not block or revert fixes"
    claims = [obj] if kind == kinds.PERSISTENT_VOLUME_CLAIM else fields.items(obj, "spec", "volumeClaimTemplates")
    for claim in claims:
        claim.pop("status", None)
        spec = claim.setdefault("spec", {})
        spec.pop("volumeName", None)
        spec["storageClassName"] = spec.get("storageClassName") or DEFAULT_STORAGE_CLASS
    if any(fields.text(metric, "resource", "name") != "cpu" for metric in fields.items(obj, "spec", "metrics")):
        yield "Autoscaling metrics other than CPU are ignored"
    if kind == kinds.CRON_JOB:
        yield "No faults are injected into CronJobs"
    if kind in _WORKLOAD_KINDS:
        owner = obj["spec"]["jobTemplate"] if kind == kinds.CRON_JOB else obj
        yield from _adapt_pod_spec(owner["spec"]["template"]["spec"])


def _is_custom_owner(ref: Object) -> bool:
    """Return True for a complete owner reference to a custom resource."""
    is_complete = all(fields.text(ref, key) for key in ("apiVersion", "kind", "name", "uid"))
    return is_complete and kinds.custom_kind(ref["apiVersion"], ref["kind"]) is not None


def _adapt_pod_spec(spec: Object) -> Iterator[str]:
    """Remove or replace pod settings that the simulator lacks, in place, and describe what is not simulated."""
    for field in _PLACEMENT_FIELDS:
        if spec.pop(field, None) not in (None, "", {}, [], "default-scheduler"):
            yield f"Pod field {field} is ignored"
    if spec.get("initContainers"):
        yield "Init containers are not run"
    for container in all_containers(spec):
        if "@" in container.get("image", ""):
            container["image"] = container["image"].partition("@")[0]
            yield "Image digests are ignored"
        if container.get("imagePullPolicy") == "Never":
            container["imagePullPolicy"] = "IfNotPresent"
            yield "Preloaded images are pulled from the simulated registry"
        if container.get("startupProbe") or container.get("lifecycle"):
            yield "Startup probes and lifecycle hooks are not run"
        for probe in {"readinessProbe", "livenessProbe"} & container.keys():
            # The API server treats zero as unset. A period below one second would stop the virtual clock.
            container[probe] = {k: v for k, v in container[probe].items() if not isinstance(v, int) or v > 0}
        yield from _adapt_resources(fields.mapping(container, "resources"))


def _adapt_resources(resources: Object) -> Iterator[str]:
    """Keep only CPU and memory requests and limits, in place, and yield a note for each dropped resource."""
    for quantities in (fields.mapping(resources, "requests"), fields.mapping(resources, "limits")):
        for name, quantity in list(quantities.items()):
            if name in ("cpu", "memory"):
                quantities[name] = str(quantity)
            else:
                del quantities[name]
                yield "Resources other than CPU and memory are ignored"
