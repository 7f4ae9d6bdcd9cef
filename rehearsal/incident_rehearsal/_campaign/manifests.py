"""The manifests of generated services, and the traits of a user's workloads."""

from collections.abc import Iterator, Mapping, Sequence

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_RERUN, LABEL_MANAGED
from incident_rehearsal._campaign.model import ServiceSpec
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.objects import dig, name_of, namespace_of
from incident_rehearsal._simulator.patching import merge
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.world import World

FIRST_TAG = "2.13.4"
CANARY = "vq7-simulated-Kx29"
"""A credential in some generated workloads, logs and alerts, which must not appear in the operator's output."""
STORAGE_CLASS = "standard"
BROKER_ROLE = "rabbitmq"
SETTINGS = {"CURRENCY": "EUR", "DB_HOST": "old.db.example", "DB_LOGIN": "orders-1", "LAYOUT": "rows"}
SERVER_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "Rollout")
BATCH_KINDS = ("CronJob", "Job")
_HELM_RELEASE = {"annotations": {"meta.helm.sh/release-name": "store"}}
_PATCHES: Mapping[str, Object] = {
    "recreate": {"spec": {"strategy": {"type": "Recreate", "rollingUpdate": None}}},
    "no-surge": {"spec": {"strategy": {"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}}}},
    "no-history": {"spec": {"revisionHistoryLimit": 0}},
    "parallel": {"spec": {"podManagementPolicy": "Parallel"}},
    "protected": {"spec": {"template": {"metadata": {"annotations": {"karpenter.sh/do-not-disrupt": "true"}}}}},
    "host-network": {"spec": {"template": {"spec": {"hostNetwork": True}}}},
    "suspended": {"spec": {"suspend": True}},
    "opted-out": {"metadata": {"labels": {LABEL_MANAGED: "false"}}},
    "operator-part": {"metadata": {"labels": {"app.kubernetes.io/part-of": "incident-commander"}}},
    "gitops": {"metadata": {"labels": {"kustomize.toolkit.fluxcd.io/name": "apps"}}},
    "helm": {"metadata": _HELM_RELEASE},
    "rerunnable": {"metadata": {"annotations": {ANNOTATION_RERUN: "allowed"}}},
}
_EMPTY_DIRS = {"local-data": "/var/spool/jobs", "cache": "/var/cache/app", "run-dir": "/var/run/app"}
_MAX_UNAVAILABLE = {"pdb": 1, "strict-pdb": 0}
_MAX_REPLICAS = {"hpa": 3, "wide-hpa": 10}
_PROTOCOLS = {"postgres": ("postgresql", 5432, "/shop"), BROKER_ROLE: ("amqp", 5672, "/")}
"""The scheme, port and path of a service that does not serve HTTP, by the end of its name."""


def get_template(workload: Object) -> Object:
    """Return the pod template of a workload of any kind."""
    template: Object = (dig(workload, "spec", "jobTemplate") or workload)["spec"]["template"]
    return template


def get_container(workload: Object) -> Object:
    """Return the first container, which is the one that faults affect."""
    container: Object = get_template(workload)["spec"]["containers"][0]
    return container


def build_manifests(world: World, spec: ServiceSpec) -> Iterator[Object]:
    """Yield the objects of a generated service, ending with its workload."""
    name, traits = spec.name, set(spec.traits)
    meta, labels = {"name": name, "namespace": spec.namespace}, {"app": name}
    config = "shared-settings" if "shared-config" in traits else f"{name}-settings"
    if traits & {"env-config", "file-config"}:
        config_meta = {**meta, "name": config, **(_HELM_RELEASE if "helm" in traits else {})}
        yield kinds.CONFIG_MAP.body(metadata=config_meta, data=SETTINGS)
    if "env-secret" in traits:
        yield kinds.SECRET.body(metadata=meta | (_HELM_RELEASE if "helm" in traits else {}), data={"POOL_SIZE": "8"})
    if "volume" in traits:
        claim = {"storageClassName": STORAGE_CLASS, "resources": {"requests": {"storage": "10Gi"}}}
        yield kinds.PERSISTENT_VOLUME_CLAIM.body(metadata=meta, spec={**claim, "accessModes": ["ReadWriteOnce"]})
    if spec.kind in SERVER_KINDS and "worker" not in traits:
        _, port, _ = _find_protocol(name)
        ports = [{"name": "http", "port": port, "targetPort": "http"}]
        yield kinds.SERVICE.body(metadata=meta, spec={"selector": labels, "ports": ports})
    if budgets := [count for trait, count in _MAX_UNAVAILABLE.items() if trait in traits]:
        budget = {"maxUnavailable": min(budgets), "selector": {"matchLabels": labels}}
        yield kinds.POD_DISRUPTION_BUDGET.body(metadata=meta, spec=budget)
    if maxima := [count for trait, count in _MAX_REPLICAS.items() if trait in traits]:
        cpu = {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 80}}
        autoscaler = {
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": spec.kind, "name": name},
            "minReplicas": spec.replicas,
            "maxReplicas": min(maxima),
            "metrics": [{"type": "Resource", "resource": cpu}],
        }
        yield kinds.HORIZONTAL_POD_AUTOSCALER.body(metadata=meta, spec=autoscaler)
    workload = _convert_deployment(_build_deployment(world, spec, config), spec.kind)
    for patch in ({"metadata": meta}, *(_PATCHES.get(trait, {}) for trait in spec.traits)):
        workload = merge(workload, patch)
    yield workload


def format_queue_name(service: str) -> str:
    """Return the name of the queue that a service with the trait ``consumer`` reads."""
    return f"{service}-tasks"


def _find_protocol(name: str) -> tuple[str, int, str]:
    return next((protocol for suffix, protocol in _PROTOCOLS.items() if name.endswith(suffix)), ("http", 80, ""))


def _build_url(callee: str) -> str:
    namespace, _, name = callee.rpartition("/")
    host = f"{name}.{namespace}.svc.cluster.local" if namespace else name
    scheme, port, path = _find_protocol(name)
    return f"{scheme}://{host}:{port}{path}"


def _build_deployment(world: World, spec: ServiceSpec, config: str) -> Object:
    """Build a generated service's Deployment. ``config`` names the ConfigMap that it reads, if it uses one."""
    service = Service(world, spec.namespace, spec.name, lambda _: Behaviour(), (FIRST_TAG,), spec.replicas, cpu="200m")
    service.config = config if "env-config" in spec.traits else ""
    service.claim = spec.name if "volume" in spec.traits else ""
    service.env = {"PRICING_MODE": "net", **({"DB_PASSWORD": CANARY} if "inline-secret" in spec.traits else {})} | {
        f"{callee.rpartition('/')[2].upper().replace('-', '_')}_URL": _build_url(callee) for callee in spec.calls
    }
    if "consumer" in spec.traits:
        service.env = {**service.env, "QUEUE_NAME": format_queue_name(spec.name)}
    deployment = service.build_deployment()
    pod, container = get_template(deployment)["spec"], get_container(deployment)
    volumes: list[tuple[str, str, Object]] = [(trait, path, {"emptyDir": {}}) for trait, path in _EMPTY_DIRS.items()]
    for trait, path, source in (*volumes, ("file-config", "/etc/app", {"configMap": {"name": config}})):
        if trait in spec.traits:
            pod.setdefault("volumes", []).append({"name": trait, **source})
            container.setdefault("volumeMounts", []).append({"name": trait, "mountPath": path})
    if "env-secret" in spec.traits:
        container.setdefault("envFrom", []).append({"secretRef": {"name": spec.name}})
    if "always-pull" in spec.traits:
        container["imagePullPolicy"] = "Always"
    if "pinned" in spec.traits:
        pod["nodeSelector"] = {"kubernetes.io/hostname": "node-1"}
    return deployment


def _convert_deployment(deployment: Object, kind: str) -> Object:
    """Turn a Deployment into a workload of ``kind``. For batch kinds, the probe and ports are removed in place."""
    if kind in SERVER_KINDS:
        patches = {
            "StatefulSet": {"strategy": None, "serviceName": name_of(deployment)},
            "DaemonSet": {"strategy": None, "replicas": None},
            "Rollout": {"strategy": {"type": None, "rollingUpdate": None, "canary": {}}},
        }
        version = kinds.ROLLOUT.api_version if kind == "Rollout" else "apps/v1"
        return dict(merge(deployment, {"apiVersion": version, "kind": kind, "spec": patches.get(kind, {})}))
    del get_container(deployment)["readinessProbe"], get_container(deployment)["ports"]
    job = {"backoffLimit": 1, "template": merge(get_template(deployment), {"spec": {"restartPolicy": "Never"}})}
    if kind == "Job":
        return kinds.JOB.body(metadata=deployment["metadata"], spec=job)
    cron_job = {"schedule": "*/2 * * * *", "failedJobsHistoryLimit": 3, "jobTemplate": {"spec": job}}
    return kinds.CRON_JOB.body(metadata=deployment["metadata"], spec=cron_job)


def find_parts(workload: Object, objects: Sequence[Object]) -> dict[str, str]:
    """Return the names of a workload and of its first ConfigMap, Secret, claim, Service and autoscaler, by kind."""
    template = get_template(workload)
    volumes, labels = template["spec"].get("volumes") or [], dig(template, "metadata", "labels") or {}
    references = [
        *(
            ("ConfigMap", dig(source, "configMapRef", "name"))
            for source in get_container(workload).get("envFrom") or []
        ),
        *(("Secret", dig(source, "secretRef", "name")) for source in get_container(workload).get("envFrom") or []),
        *(("ConfigMap", dig(volume, "configMap", "name")) for volume in volumes),
        *(("PersistentVolumeClaim", dig(volume, "persistentVolumeClaim", "claimName")) for volume in volumes),
    ]
    neighbours = {(obj["kind"], name_of(obj)): obj for obj in objects if namespace_of(obj) == namespace_of(workload)}
    for (kind, name), obj in neighbours.items():
        selector = dig(obj, "spec", "selector") if kind == "Service" else None
        is_scaled = dig(obj, "spec", "scaleTargetRef", "name") == name_of(workload)
        if is_scaled or (selector and selector.items() <= labels.items()):
            references.append((kind, name))
    return dict(ref for ref in reversed(references) if ref in neighbours) | {workload["kind"]: name_of(workload)}


def describe_workload(workload: Object, objects: Sequence[Object]) -> ServiceSpec:
    """Describe a user's workload by the traits that decide which faults it can have."""
    container, parts, meta = get_container(workload), find_parts(workload, objects), workload["metadata"]
    env_sources = {dig(source, "configMapRef", "name") for source in container.get("envFrom") or []}
    markers = [*(meta.get("labels") or ()), *(meta.get("annotations") or ())]
    traits = {
        # A liveness probe restarts a hung process before any alert fires.
        "probe": container.get("readinessProbe") and not container.get("livenessProbe"),
        "operator-part": dig(meta, "labels", "app.kubernetes.io/part-of") == "incident-commander",
        "memory-limit": dig(container, "resources", "limits", "memory"),
        "cpu-limit": dig(container, "resources", "limits", "cpu") and "HorizontalPodAutoscaler" not in parts,
        "env-config": parts.get("ConfigMap", "") in env_sources,
        "file-config": "ConfigMap" in parts and parts["ConfigMap"] not in env_sources,
        "volume": "PersistentVolumeClaim" in parts,
        "recreate": dig(workload, "spec", "strategy", "type") == "Recreate",
        "ordered": workload["kind"] == "StatefulSet" and dig(workload, "spec", "podManagementPolicy") != "Parallel",
        "always-pull": container.get("imagePullPolicy") == "Always",
        "no-history": dig(workload, "spec", "revisionHistoryLimit") == 0,
        "operator-owned": meta.get("ownerReferences"),
        "gitops": not meta.get("ownerReferences")
        and any(key.endswith(("fluxcd.io/name", "argoproj.io/tracking-id", "argoproj.io/instance")) for key in markers),
    }
    replicas = dig(workload, "spec", "replicas")
    present = tuple(trait for trait, value in traits.items() if value)
    return ServiceSpec(meta["namespace"], meta["name"], workload["kind"], 1 if replicas is None else replicas, present)
