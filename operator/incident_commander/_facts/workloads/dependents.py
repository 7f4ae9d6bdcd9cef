"""Which workloads depend on an object, including a deleted or shared one. Pure."""

from collections.abc import Sequence
from datetime import timedelta
from functools import cached_property

from incident_commander._core.ports import Object, Version
from incident_commander._core.ports.change_history import ObjectName
from incident_commander._facts.changes.edited import ObjectChange, list_edits
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.backends import list_backend_names
from incident_commander._facts.kube.mounts import get_sources, keys_read, pod_spec
from incident_commander._facts.kube.ownership import selects_template
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander._facts.snapshot.evidence import Evidence, reference
from incident_commander._facts.workloads.calls import list_configured_services, parse_service_host
from incident_commander._facts.workloads.graph.build import build_dependency_graph
from incident_commander._facts.workloads.graph.edges import KNOWN_CALLS
from incident_commander._facts.workloads.graph.graph import Subgraph
from incident_commander._facts.workloads.graph.inventory import Inventory
from incident_commander._facts.workloads.operands import is_owned_by
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

MAX_APPLY_GAP = timedelta(seconds=10)
"""The longest pause between two writes of one ``kubectl apply``."""
WORKLOAD_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.ROLLOUT, kinds.CRON_JOB)
CLUSTER_DNS = (
    *((kinds.CONFIG_MAP, "kube-system", name) for name in ("coredns", "coredns-custom", "kube-dns", "node-local-dns")),
    *((kind, "kube-system", name) for kind in (kinds.DEPLOYMENT, kinds.SERVICE) for name in ("coredns", "kube-dns")),
    (kinds.DAEMON_SET, "kube-system", "node-local-dns"),
    (kinds.CONFIG_MAP, "openshift-dns", "dns-default"),
)
_BINDINGS = (kinds.ROLE_BINDING, kinds.CLUSTER_ROLE_BINDING)
_POD_RESOURCES = frozenset({"*", "*/*", "pods", "replicasets", "jobs"})


class Dependents:
    """The dependencies in one Evidence snapshot."""

    def __init__(self, evidence: Evidence, topology: Topology) -> None:
        self._evidence, self._topology = evidence, topology
        self._workloads = {reference(obj): obj for kind in WORKLOAD_KINDS for obj in evidence.list_objects(kind)}
        self._by_namespace: dict[str | None, list[Object]] = {None: list(self._workloads.values())}
        for workload in self._workloads.values():
            self._by_namespace.setdefault(fields.namespace(workload), []).append(workload)

    def find_affected(self, kind: Kind, obj: Object, entry: ObjectChange | None) -> list[Object]:
        """Return the workloads that depend on the object before or after an edit."""
        namespace, name, states = fields.namespace(obj), fields.name(obj), _list_states(obj, entry)
        if (kind, namespace, name) in CLUSTER_DNS:
            return [w for w in self._workloads.values() if fields.text(pod_spec(w), "dnsPolicy") != "Default"]
        deleted = self._list_deleted_with(entry) if entry and entry.version.is_deletion else []
        local = [*self.list_workloads(namespace or self._evidence.namespace), *deleted]
        if kind in (kinds.CONFIG_MAP, kinds.SECRET):
            keys = {d.key for d in entry.differences} if entry and not entry.version.redacted else set()
            readers = ((w, keys_read(pod_spec(w), (kind, name))) for w in local if (kind, name) in get_sources(w))
            return [workload for workload, read in readers if read is None or not keys or read & keys]
        if kind == kinds.HORIZONTAL_POD_AUTOSCALER:
            return list(filter(None, [self._topology.scale_target(obj)]))
        if kind in (kinds.ROLE, kinds.CLUSTER_ROLE, *_BINDINGS):
            bindings = states if kind in _BINDINGS else self._list_bindings(kind, namespace, name)
            subjects = {subject for binding in bindings for subject in list_subjects(binding, namespace)}
            subjects.update(entry.version.bound_to if entry else ())
            return [workload for workload in local if subjects & _list_identities(workload)]
        if kind in (kinds.SERVICE, kinds.INGRESS, kinds.HTTP_ROUTE, *WORKLOAD_KINDS):
            services = self._list_services(kind, namespace, states)
            selected = [w for w in deleted if any(selects_template(service, w) for service in services)]
            return [*(w for service in services for w in self._select(service, namespace)), *selected]
        return [w for w in local if any(self._applies_to(kind, name, state, w) for state in states)]

    def find_callers(self, kind: Kind, obj: Object, entry: ObjectChange | None) -> list[Object]:
        """Return the workloads that call a Service, or any Service of a workload."""
        namespace, services = fields.namespace(obj), [obj] if kind == kinds.SERVICE else []
        if kind in WORKLOAD_KINDS:
            services = self._list_services(kind, namespace, _list_states(obj, entry))
        refs = {ref for service in services for ref in self._callers.get((namespace, fields.name(service)), ())}
        direct = self._calls.list_edges_to(reference(obj)) if kind in WORKLOAD_KINDS else ()
        refs.update(edge.origin for edge in direct if edge.service is None)
        return [self._workloads[ref] for ref in sorted(refs) if ref in self._workloads]

    def list_workloads(self, namespace: str | None) -> list[Object]:
        """Return the existing workloads of a namespace, or of all."""
        return self._by_namespace.get(namespace, [])

    def _list_deleted_with(self, entry: ObjectChange) -> list[Object]:
        """Return the workloads that were deleted together with another kind of object, as by ``kubectl delete -f``."""
        version = entry.version
        return [
            build_stub(other.before)
            for other in (self._workload_deletions if version.kind not in WORKLOAD_KINDS else ())
            if other.before
            and other.version.namespace == version.namespace
            and abs(other.version.at - version.at) <= MAX_APPLY_GAP
        ]

    @cached_property
    def _workload_deletions(self) -> list[ObjectChange]:
        entries = list_edits([version for version in self._evidence.versions if version.kind in WORKLOAD_KINDS])
        return [entry for entry in entries if entry.version.is_deletion and entry.ref not in self._workloads]

    def _select(self, service: Object, namespace: str) -> list[Object]:
        """Return the workloads behind one state of a Service."""
        rollouts = (obj for obj in self._evidence.list_objects(kinds.ROLLOUT) if fields.namespace(obj) == namespace)
        built_in = self._topology.select_workloads({**service, "metadata": {"namespace": namespace}})
        return [*built_in, *(rollout for rollout in rollouts if selects_template(service, rollout))]

    def _applies_to(self, kind: Kind, name: str, state: Object, workload: Object) -> bool:
        """Return True if a policy or an identity applies to the workload's pods, or a custom resource owns it."""
        match kind:
            case kinds.NETWORK_POLICY:
                return matches_selector(_get_pod_labels(workload), fields.mapping(state, "spec", "podSelector"))
            case kinds.SERVICE_ACCOUNT:
                return name == _get_account(workload)
            case kinds.NAMESPACE:
                return name == fields.namespace(workload)
            case kinds.NODE:
                conditions = (fields.condition(pod, "PodScheduled") for pod in self._topology.pods_of(workload))
                return any(condition.get("reason") == "Unschedulable" for condition in conditions)
            case kinds.PRIORITY_CLASS:
                chosen = fields.text(pod_spec(workload), "priorityClassName")
                return chosen == name if chosen else fields.flag(state, "globalDefault") is True
            case kinds.VALIDATING_WEBHOOK | kinds.MUTATING_WEBHOOK:
                return any(self._intercepts(webhook, workload) for webhook in fields.items(state, "webhooks"))
        return kind in (kinds.RESOURCE_QUOTA, kinds.LIMIT_RANGE) or is_owned_by(workload, kind, name)

    def _intercepts(self, webhook: Object, workload: Object) -> bool:
        """Return True if the creation of the workload's pods may pass through the webhook."""
        rules = (r for r in fields.items(webhook, "rules") if {"*", "CREATE"} & {*fields.get_strings(r, "operations")})
        namespace = self._topology.find(kinds.NAMESPACE, None, fields.namespace(workload))
        labels = fields.strings(namespace, "metadata", "labels")
        return (
            any(_POD_RESOURCES.intersection(fields.get_strings(rule, "resources")) for rule in rules)
            and matches_selector(_get_pod_labels(workload), fields.mapping(webhook, "objectSelector"))
            and (namespace is None or matches_selector(labels, fields.mapping(webhook, "namespaceSelector")))
        )

    def _list_bindings(self, kind: Kind, namespace: str, name: str) -> list[Object]:
        return [
            binding
            for binding_kind in _BINDINGS
            for binding in self._evidence.list_objects(binding_kind)
            if (fields.text(binding, "roleRef", "kind"), fields.text(binding, "roleRef", "name")) == (kind.kind, name)
            and namespace in ("", fields.namespace(binding))
        ]

    def _list_services(self, kind: Kind, namespace: str, states: list[Object]) -> list[Object]:
        """Return the Services behind a route or in front of a workload."""
        if kind == kinds.SERVICE:
            return states
        local = (service for service in self._services if fields.namespace(service) == namespace)
        if kind in WORKLOAD_KINDS:
            labels = [_get_pod_labels(state).items() for state in states]
            return [
                service
                for own in labels
                for selector, service in self._selectors.get(namespace, ())
                if selector.items() <= own
            ]
        names = {name for state in states for name in list_backend_names(state)}
        return [service for service in local if fields.name(service) in names]

    @cached_property
    def _services(self) -> list[Object]:
        """The live Services, and those that only the change journal shows."""
        recorded = (build_stub(v) for v in reversed(self._evidence.versions) if v.kind == kinds.SERVICE and v.digest)
        return list({reference(obj): obj for obj in (*recorded, *self._evidence.list_objects(kinds.SERVICE))}.values())

    @cached_property
    def _selectors(self) -> dict[str, list[tuple[dict[str, str], Object]]]:
        """Each namespace's Services that select pods, with their selectors."""
        selectors: dict[str, list[tuple[dict[str, str], Object]]] = {}
        for service in self._services:
            if selector := fields.strings(service, "spec", "selector"):
                selectors.setdefault(fields.namespace(service), []).append((selector, service))
        return selectors

    @cached_property
    def _calls(self) -> Subgraph:
        return build_dependency_graph(self._evidence, Inventory(self._topology, self._services)).select(KNOWN_CALLS)

    @cached_property
    def _callers(self) -> dict[tuple[str, str], set[str]]:
        """The callers of each Service, directly or through an ExternalName."""
        callers: dict[tuple[str, str], set[str]] = {}
        for call in self._calls.edges:
            if service := call.service:
                callers.setdefault((fields.namespace(service), fields.name(service)), set()).add(call.origin)
        for workload in self._workloads.values():
            for key in list_configured_services(workload, self._topology):
                callers.setdefault(key, set()).add(reference(workload))
        for service in self._services:
            direct = callers.get((fields.namespace(service), fields.name(service)), ())
            callers.setdefault(_resolve_alias(service), set()).update(direct)
        return callers


def list_foreign_dependencies(topology: Topology, namespace: str) -> set[ObjectName]:
    """Return the cluster's DNS objects, and the Services that a namespace may call, if they are outside it."""
    local = (w for kind in WORKLOAD_KINDS for w in topology.list_objects(kind) if fields.namespace(w) == namespace)
    called = {key for workload in local for key in list_configured_services(workload, topology)}
    called.update(map(_resolve_alias, topology.list_objects(kinds.SERVICE)))
    services = [(kinds.SERVICE, *key) for key in called]
    return {(kind.resource, ns, name) for kind, ns, name in (*CLUSTER_DNS, *services) if ns != namespace}


def list_subjects(binding: Object, namespace: str = "") -> list[str]:
    """Return the user and group names to which a role binding applies."""
    default = fields.namespace(binding) or namespace
    return [
        f"system:serviceaccount:{fields.text(subject, 'namespace') or default}:{fields.text(subject, 'name')}"
        if fields.text(subject, "kind") == kinds.SERVICE_ACCOUNT.kind
        else fields.text(subject, "name")
        for subject in fields.items(binding, "subjects")
    ]


def build_stub(version: Version) -> Object:
    """Rebuild an object that was deleted, or that only the change journal shows."""
    content = version.content or {}
    identity = {
        "name": version.name,
        "namespace": version.namespace,
        "uid": None if version.withheld else version.uid or None,
    }
    return version.kind.body(metadata=fields.mapping(content, "metadata") | identity, spec=content.get("spec"))


def _list_states(obj: Object, entry: ObjectChange | None) -> list[Object]:
    sides: Sequence[Version | None] = (entry.before, entry.version) if entry else ()
    return [side.content for side in sides if side and side.content] or [obj]


def _resolve_alias(service: Object) -> tuple[str, str]:
    return parse_service_host(fields.text(service, "spec", "externalName"), "")


def _get_pod_labels(workload: Object) -> dict[str, str]:
    holder = fields.mapping(workload, "spec", "jobTemplate") or workload
    return fields.strings(holder, "spec", "template", "metadata", "labels")


def _get_account(workload: Object) -> str:
    return fields.text(pod_spec(workload), "serviceAccountName") or "default"


def _list_identities(workload: Object) -> set[str]:
    namespace = fields.namespace(workload)
    groups = {"system:authenticated", "system:serviceaccounts", f"system:serviceaccounts:{namespace}"}
    return {f"system:serviceaccount:{namespace}:{_get_account(workload)}", *groups}
