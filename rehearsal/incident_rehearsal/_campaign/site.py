"""The cluster of a trial: nodes, workloads, their dependencies and a self-healing GitOps controller."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from types import MappingProxyType

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_ROLLBACK, LABEL_MANAGED
from incident_rehearsal._campaign.manifests import (
    CANARY,
    SERVER_KINDS,
    SETTINGS,
    STORAGE_CLASS,
    build_manifests,
    find_parts,
    get_container,
    get_template,
)
from incident_rehearsal._campaign.model import ServiceSpec
from incident_rehearsal._campaign.workload import KINDS, Effect, Workload, build_healthy_behaviour, fail_probes
from incident_rehearsal._simulator.behaviour import Behaviour, Context
from incident_rehearsal._simulator.dataplane.broker import BrokerQueue
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.dataplane.volumes import Volumes
from incident_rehearsal._simulator.gitops import SimulatedGitOps
from incident_rehearsal._simulator.objects import copy_json, dig, name_of, namespace_of
from incident_rehearsal._simulator.patching import merge
from incident_rehearsal._simulator.prometheus.rules import DEFAULT_RULES, Rule
from incident_rehearsal._simulator.prometheus.stock import STOCK_RULES
from incident_rehearsal._simulator.world import World

TICK_SECONDS = 10.0
_GITOPS_SYNC_SECONDS = 60.0
_MIN_NODES, _PODS_PER_NODE = 3, 40
_ERROR_RATIO = (
    'sum by (namespace, pod) (rate(http_requests_total{code="503"}[1m])) '
    "/ sum by (namespace, pod) (rate(http_requests_total[1m])) > 0.1"
)
_RULES = (
    *DEFAULT_RULES,
    Rule(
        "KubeStatefulSetReplicasMismatch",
        "kube_statefulset_replicas > kube_statefulset_status_replicas_ready",
        120.0,
        summary=f"Replicas are unready; see https://viewer:{CANARY}@dashboards.example/statefulsets",
    ),
    Rule("RolloutReplicasUnavailable", "rollout_info_replicas_unavailable > 0", 120.0),
    Rule("HighErrorRate", _ERROR_RATIO, 120.0, "critical"),
    Rule(
        "KubePersistentVolumeFillingUp",
        "kubelet_volume_stats_available_bytes / kubelet_volume_stats_capacity_bytes < 0.01",
        severity="critical",
    ),
)


class Site:
    """A world with the services deployed, from the user's manifests if there are any."""

    def __init__(
        self,
        seed: int,
        services: Sequence[ServiceSpec],
        manifests: Sequence[Object],
        disabled_alerts: Sequence[str] = (),
        *,
        alert_delays: Mapping[str, float] = MappingProxyType({}),
        declarations: Mapping[str, str] = MappingProxyType({}),
        stock_monitoring: bool = False,
        with_repository: bool = False,
        noise: bool = False,
        scrape_seconds: float | None = None,
    ) -> None:
        rules = [
            replace(rule, for_seconds=alert_delays.get(rule.alert, rule.for_seconds))
            for rule in (STOCK_RULES if stock_monitoring else _RULES)
            if rule.alert not in disabled_alerts
        ]
        self.world = world = World(
            seed, rules=rules, target_labels=stock_monitoring, noise=noise, scrape_seconds=scrape_seconds
        )
        has_gitops = with_repository and any("gitops" in spec.traits for spec in services)
        self.gitops = SimulatedGitOps(world, flux=seed % 2 == 0) if has_gitops else None
        self.workloads: dict[str, Workload] = {}
        self.accepted_outages: set[tuple[str, str]] = set()
        """The workload and digest of each approved plan that announced that no pod may stay ready."""
        self.faulty_nodes: dict[str, str] = {}
        """Node names by the key of the service whose fault selected the node."""
        self.queues: dict[str, BrokerQueue] = {}
        """Message queues by the key of the service that consumes them."""
        self.job_logs: dict[tuple[str | None, str], tuple[str, ...]] = {}
        """The log lines of the Jobs that users create, by namespace and name."""
        self.traffic: Traffic | None = None
        world.registry.fallback = self._select_behaviour
        for number in range(_MIN_NODES + sum(spec.replicas for spec in services) // _PODS_PER_NODE):
            labels = {} if manifests else {LABEL_MANAGED: "true"}
            world.add_node(f"node-{number + 1}", cpu="512", memory="4096Gi", labels=labels)
        keys = {spec.key for spec in services}
        services = [replace(s, calls=tuple(c for c in s.calls if s.resolve(c) in keys)) for s in services]
        objects = [
            obj for obj in manifests if obj["kind"] not in SERVER_KINDS or f"{namespace_of(obj)}/{name_of(obj)}" in keys
        ]
        if not manifests:
            for namespace in sorted({spec.namespace for spec in services}):
                is_managed = not any("unmanaged" in spec.traits for spec in services if spec.namespace == namespace)
                labels = {LABEL_MANAGED: "true"} if is_managed else {}
                body = kinds.NAMESPACE.body(metadata={"name": namespace, "labels": labels})
                self._create(_declare(body, declarations.get(namespace)))
            objects = [
                _declare(obj, declarations.get(spec.key)) if obj["kind"] == spec.kind else obj
                for spec in services
                for obj in build_manifests(world, spec)
            ]
        self._deploy(services, objects)
        world.clock.every(TICK_SECONDS, self.refresh)
        world.clock.every(_GITOPS_SYNC_SECONDS, self._revert_drift)

    def start_traffic(self, monitoring: RequestMonitoring | None = None) -> None:
        """Start the request model, which most trials do not need."""
        self.traffic = self.traffic or Traffic(self.world, monitoring)

    def list_with_callers(self, key: str) -> list[str]:
        """Return a service's key, followed by those of its direct and indirect callers."""
        keys = [key]
        for callee in keys:
            specs = (workload.spec for workload in self.workloads.values())
            keys.extend(s.key for s in specs if s.key not in keys and callee in map(s.resolve, s.calls))
        return keys

    def find_owner(self, obj: Object) -> Workload | None:
        """Return the workload that an object is, or is owned by."""
        namespace = namespace_of(obj)
        owner = dig(obj, "metadata", "ownerReferences", 0)
        if owner and owner["kind"] in KINDS and obj["kind"] not in SERVER_KINDS:
            parent = self.world.api.store.get(KINDS[owner["kind"]], namespace, owner["name"])
            return self.find_owner(parent) if parent else None
        workload = self.workloads.get(f"{namespace}/{name_of(obj)}")
        return workload if workload and workload.spec.kind == obj["kind"] else None

    def refresh(self) -> None:
        """Assign the running processes to their workloads and update their behaviour."""
        for workload in self.workloads.values():
            workload.running = []
        for pod, container in self.world.kubelet.running():
            owner = None if pod["metadata"].get("deletionTimestamp") else self.find_owner(pod)
            if owner and container.pulled and container.name == get_container(owner.original)["name"]:
                owner.running.append((pod, container))
        for workload in self.workloads.values():
            workload.refresh()

    def _deploy(self, services: Sequence[ServiceSpec], objects: Sequence[Object]) -> None:
        """Create the objects and make callers depend on their callees' health.

        Each workload's ConfigMap gains the keys that configuration faults edit, so these also work on users' manifests.
        """
        by_name = {(obj["kind"], namespace_of(obj), name_of(obj)): obj for obj in objects}
        parts = {spec: find_parts(by_name[spec.kind, spec.namespace, spec.name], objects) for spec in services}
        configs = {("ConfigMap", spec.namespace, names.get("ConfigMap")) for spec, names in parts.items()}
        storage = {"metadata": {"name": STORAGE_CLASS}, "provisioner": "disk.csi.example", "allowVolumeExpansion": True}
        by_name.setdefault(("StorageClass", None, STORAGE_CLASS), kinds.STORAGE_CLASS.body(**storage))
        declared = {
            (kind, spec.namespace, names[kind])
            for spec, names in parts.items()
            for kind in (spec.kind, "ConfigMap", "HorizontalPodAutoscaler", "Service")
            if "gitops" in spec.traits and (kind, spec.namespace, names.get(kind)) in by_name
        }
        if self.gitops is not None:
            by_name |= {key: self.gitops.mark(by_name[key]) for key in declared}
        for key, obj in by_name.items():
            self._create(obj | {"data": (obj.get("data") or {}) | SETTINGS} if key in configs else obj)
        if self.gitops is not None:
            self.gitops.adopt([self.world.api.get(KINDS[kind], at, name) for kind, at, name in sorted(declared)])
        self.volumes = Volumes(self.world)
        self.workloads = {spec.key: Workload(self.world, spec, names, self.gitops) for spec, names in parts.items()}
        for spec in services:
            for callee in () if "tolerant" in spec.traits else spec.calls:
                self._add_dependency(self.workloads[spec.key], self.workloads[spec.resolve(callee)])

    def _create(self, obj: Object) -> None:
        """Create an object as Helm would. If it exists, as the default namespace does, only add its metadata."""
        kind, namespace = KINDS[obj["kind"]], namespace_of(obj)
        if kind == kinds.PERSISTENT_VOLUME_CLAIM and not obj["spec"].get("storageClassName"):
            obj = obj | {"spec": obj["spec"] | {"storageClassName": STORAGE_CLASS}}
        if self.world.api.store.get(kind, namespace, name_of(obj)):
            patch = {
                "metadata": {key: value for key in ("labels", "annotations") if (value := dig(obj, "metadata", key))}
            }
            self.world.api.change(
                kind, namespace, name_of(obj), lambda old: merge(copy_json(old), patch), manager="helm"
            )
        else:
            self.world.api.create(kind, namespace, obj, manager="helm")

    def _add_dependency(self, caller: Workload, callee: Workload) -> None:
        """Make the caller unready while the callee has no endpoints, except while the cluster starts."""
        symptom = fail_probes(f"ERROR dial tcp {callee.spec.name}:80: connect: connection refused")
        clock = self.world.clock
        caller.effects.append(Effect(symptom, lambda _: clock.elapsed() > 90 and not callee.count_endpoints()))

    def _select_behaviour(self, context: Context) -> Behaviour:
        workload = self.find_owner(context.pod)
        if workload:
            return workload.select_behaviour(context)
        behaviour = build_healthy_behaviour(context)
        job = namespace_of(context.pod), dig(context.pod, "metadata", "ownerReferences", 0, "name")
        return replace(behaviour, start_lines=(*behaviour.start_lines, *self.job_logs.get(job, ())))

    def _revert_drift(self) -> None:
        """Reset the pod templates of GitOps-managed workloads to their declared state, as a Flux sync would."""
        for workload in self.workloads.values():
            live = workload.read() if "gitops" in workload.spec.traits and self.gitops is None else None
            if live and get_template(live)["spec"] != get_template(workload.declared)["spec"]:
                workload.restore_template(workload.declared)


def _declare(obj: Object, value: str | None) -> Object:
    return dict(merge(obj, {"metadata": {"annotations": {ANNOTATION_ROLLBACK: value}}})) if value else obj
