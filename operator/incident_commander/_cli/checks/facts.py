"""The data that doctor collects. Checks are pure functions of it; unreadable data is marked ``Unread``."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from incident_commander._adapters.kubernetes.http_answer import ServiceResponse
from incident_commander._cli.checks.finding import Finding
from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.names import GROUP

ADMISSION_POLICIES = (
    "agents-dry-run-only",
    "agents-own-annotations",
    "approver-permissions",
    "change-queries",
    "decisions-of-people",
    "ended-incidents-only",
    "executor-fields-only",
    "executor-not-here",
    "executor-pod-labels-only",
    "executor-replicasets-to-zero",
    "fix-proposals",
    "gateway-spec-only",
    "incident-status-owners",
    "incident-target-namespace",
    "own-objects-only",
    "people-decide-only",
    "rules-of-people",
)
"""Policy names without the ``.incidentcommander.io`` suffix. See docs/reference/security.md."""


@dataclass(frozen=True, slots=True)
class Unread:
    """A failed read from the API server, Prometheus or Alertmanager, with the error message."""

    message: str
    reason: str = field(default="", compare=False)


@dataclass(frozen=True, slots=True)
class Permission:
    """An RBAC permission. ``resource`` is ``plural[.group][/subresource]``; an empty ``user`` is the caller."""

    user: str
    verb: str
    resource: str
    namespace: str | None = None


@dataclass(frozen=True, slots=True)
class Token:
    """An alert token's user (empty if invalid), and whether it can create Incidents in all namespaces."""

    user: str
    all_namespaces: bool


@dataclass(frozen=True, slots=True)
class Queries:
    """Counts of the operator's successful and failed Prometheus queries since startup."""

    succeeded: int
    failed: int


@dataclass(frozen=True, slots=True)
class PrometheusNetwork:
    """A Prometheus pod and the NetworkPolicies in its namespace."""

    pod: Object
    policies: Sequence[Object]


@dataclass(frozen=True, slots=True)
class Endpoint:
    """A host and port that a component calls, and that may be a Service. An empty namespace is the operator's."""

    name: str
    namespace: str
    port: int
    is_prometheus: bool
    value: str = ""
    """The chart value below ``networkPolicies`` that opens a port for it; empty under the user's own policies."""


@dataclass(frozen=True, slots=True)
class BlockedPort:
    """A Service port whose pod port is closed to the operator."""

    endpoint: Endpoint
    pod_port: int


@dataclass(slots=True)
class Sink:
    """An audit sink's delivery status, derived from Incidents and Events."""

    name: str
    last_delivered_at: datetime | None = None
    """The time of the last recorded delivery, if any."""
    undelivered: list[datetime] = field(default_factory=list)
    """The finish times of the undelivered Incidents."""
    failed: datetime | None = None
    """The start of the latest failure, according to the retained Events."""
    problem: str = ""
    """The error of that failure."""


@dataclass(frozen=True, slots=True)
class Facts:
    """The input of all checks. ``now`` is the local time of collection."""

    now: datetime
    namespace: str
    user: str | Unread
    server_time: datetime | None = None
    """The API server's time, to the second, if reported."""
    offered: Mapping[str, bool] = field(default_factory=dict)
    """Whether API discovery lists each resource."""
    objects: Mapping[str, Sequence[Object] | Unread] = field(default_factory=dict)
    """Listed objects by resource; see ``list_objects``."""
    packaged_schemas: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    """Schemas of this version, by the name of their CRD."""
    breaker: Mapping[str, str] | Unread = field(default_factory=dict)
    permissions: Mapping[Permission, bool | Unread] = field(default_factory=dict)
    gateway: ServiceResponse | Unread | None = None
    token: Token | Unread | None = None
    prometheus: str | None = None
    """The Prometheus URL, if configured."""
    cluster_labels: Mapping[str, str] = field(default_factory=dict)
    """The labels that the operator, and therefore doctor, adds to each query."""
    metrics: Mapping[str, float | Unread | None] = field(default_factory=dict)
    """The result of each query in ``monitoring.QUESTIONS``; None for no data."""
    queries: Queries | Unread | None = None
    """None if the operator uses a different Prometheus."""
    prometheus_network: PrometheusNetwork | None = None
    """None if Prometheus is not behind a readable Service in this cluster."""
    alertmanager: Mapping[str, Any] | Unread | None = None
    """Alertmanager's running configuration; None if no Alertmanager is known."""
    alertmanager_found: str = ""
    """Alertmanager's URL and how it was discovered, for messages."""
    alertmanager_pods: Sequence[Object] = ()
    """The pods with the standard Alertmanager label; there may be others."""
    destinations: Sequence[str] | Unread = ()
    """The names of the notification destinations."""
    language_models: Mapping[str, Finding] | Unread = field(default_factory=dict)
    """The provider's status of each configured model."""
    sinks: Sequence[Sink] | Unread = ()
    """The audit sinks."""
    polling_metrics: ServiceResponse | Unread | None = field(default=None, kw_only=True)
    """The gateway's metrics; None if it does not poll Alertmanager."""
    alerts_without_expression: Sequence[str] | Unread = field(default=(), kw_only=True)
    """The names of the alerts in Alertmanager that have vmalert's default link."""
    egress_peers: Sequence[Finding] = field(default=(), kw_only=True)
    log_store: Sequence[Finding] = field(default=(), kw_only=True)
    pod_count: int | Unread | None = field(default=None, kw_only=True)
    """The pods of all namespaces; None if they were not counted."""
    console: Sequence[Finding] = ()
    """The results of probing the web console."""
    blocked_ports: Sequence[BlockedPort] | Unread = ()
    paused: Sequence[Object] | Unread = ()
    """The GitOps reconcilers that the executor has paused."""

    def list_objects(self, kind: Kind) -> Sequence[Object] | Unread:
        """Return the objects of a kind, or none if the API server does not serve it."""
        return self.objects.get(kind.resource, ())

    def get_operator_namespace(self) -> Object:
        """Return the operator's Namespace, or the one that Helm would create."""
        namespaces = self.list_objects(kinds.NAMESPACE)
        known = () if isinstance(namespaces, Unread) else namespaces
        fallback = {"metadata": {"name": self.namespace, "labels": {"kubernetes.io/metadata.name": self.namespace}}}
        return next((namespace for namespace in known if namespace["metadata"]["name"] == self.namespace), fallback)

    @property
    def served(self) -> bool:
        """Whether any of the operator's CRDs is installed."""
        return any(self.offered.get(resource) for resource in self.offered if resource.endswith(f".{GROUP}"))

    @property
    def installed(self) -> bool:
        """Whether the operator's Deployments or admission policies exist.

        Unreadable objects are assumed to exist. CRDs and Agents are not enough, since they survive an uninstall.
        """
        deployments, bindings = (
            self.list_objects(kinds.DEPLOYMENT),
            self.list_objects(kinds.VALIDATING_ADMISSION_POLICY_BINDING),
        )
        if not isinstance(bindings, Unread):  # Ignore the hook's binding, which exists during installation.
            bindings = [binding for binding in bindings if find_policy(binding)]
        return self.served and any(isinstance(objects, Unread) or objects for objects in (deployments, bindings))


def find_policy(binding: Object) -> str:
    """Return the entry of ``ADMISSION_POLICIES`` that a binding refers to, ignoring any prefix, or an empty string."""
    policy_name = str((binding.get("spec") or {}).get("policyName", "")).removesuffix(f".{GROUP}")
    return next((policy for policy in ADMISSION_POLICIES if policy_name.endswith(policy)), "")
