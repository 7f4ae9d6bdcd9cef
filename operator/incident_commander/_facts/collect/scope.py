"""Scopes and limits for evidence collection, from a full diagnosis to a health poll."""

from dataclasses import dataclass
from datetime import timedelta

from incident_commander._facts.collect.narrowing import Precondition
from incident_commander._facts.collect.retention import DEFAULT_RETENTION, Retention
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef

BASELINE_LEAD = timedelta(minutes=15)
"""How long before an alert a baseline is sampled. A rule's ``for`` and rate window delay the alert."""

_NAMESPACED_KINDS: tuple[Kind, ...] = (
    kinds.POD,
    kinds.REPLICA_SET,
    kinds.DEPLOYMENT,
    kinds.STATEFUL_SET,
    kinds.DAEMON_SET,
    kinds.CONTROLLER_REVISION,
    kinds.JOB,
    kinds.CRON_JOB,
    kinds.SERVICE,
    kinds.ENDPOINT_SLICE,
    kinds.EVENT,
    kinds.PERSISTENT_VOLUME_CLAIM,
    kinds.HORIZONTAL_POD_AUTOSCALER,
    kinds.POD_DISRUPTION_BUDGET,
    kinds.RESOURCE_QUOTA,
    kinds.CONFIG_MAP,
    kinds.ENDPOINTS,
    kinds.INGRESS,
    kinds.HTTP_ROUTE,
    kinds.NETWORK_POLICY,
    kinds.LIMIT_RANGE,
    kinds.SERVICE_ACCOUNT,
    kinds.ROLE,
    kinds.ROLE_BINDING,
    kinds.VERTICAL_POD_AUTOSCALER,
    kinds.LEASE,
    kinds.SERVICE_PROFILE,
)
_CLUSTER_KINDS: tuple[Kind, ...] = (
    kinds.NODE,
    kinds.NAMESPACE,
    kinds.PERSISTENT_VOLUME,
    kinds.STORAGE_CLASS,
    kinds.VOLUME_ATTACHMENT,
    kinds.PRIORITY_CLASS,
    kinds.INGRESS_CLASS,
    kinds.VALIDATING_WEBHOOK,
    kinds.MUTATING_WEBHOOK,
    kinds.API_SERVICE,
)
_POLLED_WITH: dict[str, tuple[Kind, ...]] = {
    "Deployment": (kinds.REPLICA_SET, kinds.POD),
    "Rollout": (kinds.REPLICA_SET, kinds.POD),
    "StatefulSet": (kinds.CONTROLLER_REVISION, kinds.POD),
    "DaemonSet": (kinds.CONTROLLER_REVISION, kinds.POD),
    "ReplicaSet": (kinds.POD,),
    "Job": (kinds.POD,),
    "CronJob": (kinds.JOB, kinds.POD),
    "Service": (kinds.ENDPOINT_SLICE,),
    "PodDisruptionBudget": (kinds.POD, kinds.NODE),
}


@dataclass(frozen=True, slots=True)
class Scope:
    """The kinds, logs and metrics to collect. Agents' scopes never include Secrets.

    ``cluster_context`` adds shared kube-system components (``listing``), and request and node metrics
    (``namespace_queries``). ``custom`` adds all discoverable custom resources. ``target_only`` limits a workload
    target's kind to the target, and pods and revisions to those that its selector matches. If the target meets
    ``narrow_if``, a large collection omits objects that are unrelated to it (``narrowing``).
    """

    kinds: tuple[Kind, ...]
    logs: bool = True
    metrics: bool = True
    cluster_context: bool = False
    custom: bool = False
    target_only: bool = False
    narrow_if: Precondition | None = None
    retention: Retention = DEFAULT_RETENTION

    def covers(self, other: Scope) -> bool:
        """Return True if this scope includes everything in ``other``."""
        is_narrower = self.narrow_if and (self.narrow_if, self.retention) != (other.narrow_if, other.retention)
        if not other.target_only and (self.target_only or is_narrower):
            return False
        flags = ("logs", "metrics", "cluster_context", "custom")
        return set(other.kinds) <= set(self.kinds) and all(getattr(self, f) or not getattr(other, f) for f in flags)


FULL = Scope(_NAMESPACED_KINDS + _CLUSTER_KINDS, cluster_context=True, custom=True)
"""The scope of a diagnosis."""

_DIAGNOSIS_ONLY_KINDS = frozenset(
    {
        kinds.API_SERVICE,
        kinds.CONFIG_MAP,
        kinds.ENDPOINTS,
        kinds.INGRESS_CLASS,
        kinds.LEASE,
        kinds.MUTATING_WEBHOOK,
        kinds.ROLE,
        kinds.ROLE_BINDING,
        kinds.SERVICE_ACCOUNT,
        kinds.VALIDATING_WEBHOOK,
        kinds.VERTICAL_POD_AUTOSCALER,
        kinds.VOLUME_ATTACHMENT,
    }
)
VOTER_SCOPE = Scope(
    tuple(kind for kind in FULL.kinds if kind not in _DIAGNOSIS_ONLY_KINDS), logs=False, cluster_context=True
)
"""The scope of a voter's own diagnosis, without the diagnosis agent's extra kinds. Log readers add logs."""

RECORDED = Scope(
    (*FULL.kinds, kinds.SECRET, kinds.CLUSTER_ROLE, kinds.CLUSTER_ROLE_BINDING), cluster_context=True, custom=True
)
"""The scope of a bundle, captured with the user's permissions. Secrets retain only their names and keys."""


def build_polling_scope(target: TargetRef) -> Scope:
    """Return the minimal scope for polling the target's health, without logs or metrics."""
    target_kind = kinds.find_kind(target.api_version, target.kind)
    needed = dict.fromkeys(((target_kind,) if target_kind is not None else ()) + _POLLED_WITH.get(target.kind, ()))
    return Scope(tuple(needed), logs=False, metrics=False, target_only=True)


@dataclass(frozen=True, slots=True)
class Limits:
    """Limits for one evidence collection run."""

    seconds: float = 10.0
    """Overall timeout. Requests still pending are recorded as gaps."""
    concurrency: int = 8
    calls: int = 150
    objects_per_kind: int = 2000
    custom_kinds: int = 40
    """Kinds of custom resources that are listed, four at a time."""
    custom_seconds: float = 2.0
    """Timeout for listing custom resources, which runs concurrently with log and metric reads."""
    bytes: int = 32 * 1024 * 1024
    unhealthy_pods: int = 6
    """Unhealthy pods of the target whose logs are read."""
    other_pods: int = 6
    """Other unhealthy pods whose logs are read. Also the limit for healthy dependencies."""
    healthy_pods: int = 12
    """Healthy pods, one per controller, whose logs are read if the target has no unhealthy pod."""
    log_lines: int = 1000
    """Tail lines per log."""
    log_bytes: int = 256 * 1024
    """Tail bytes per log."""
    first_logs: int = 12
    """Logs of new images that are read from their first start."""
    first_log_bytes: int = 512 * 1024
    """Bytes from the beginning of each."""
    log_file_bytes: int = 128 * 1024 * 1024
    """Bytes read per recorded log. Larger logs are sampled."""
    log_files_bytes: int = 256 * 1024 * 1024
    """Bytes read across all recorded logs."""
    retained_log_bytes: int = 48 * 1024 * 1024
    """Memory for the retained lines of all recorded logs."""
    history_seconds: int = 3600
    step_seconds: int = 15
    series: int = 1000
    """Series per query."""
    gaps: int = 40
    versions: int = 500
    """Change journal versions, the newest of each kind."""
    baseline_seconds: float = 4.0
    """Timeout for traces and for log windows from before the onset."""
    trace_services: int = 6
    traces: int = 25
    """Traces per service and time window."""
    spans: int = 20_000
    """Spans after which no further service is searched."""


DEFAULT_LIMITS = Limits()
"""Limits for an agent's diagnosis."""

ON_DEMAND_LIMITS = Limits(seconds=30.0, baseline_seconds=15.0, trace_services=20, log_lines=2000, log_bytes=512 * 1024)
"""Limits for an on-demand diagnosis, which reads more of each log than the agents do."""

CAPTURE_LIMITS = Limits(
    seconds=60.0,
    calls=400,
    custom_kinds=200,
    custom_seconds=20.0,
    objects_per_kind=5000,
    bytes=64 * 1024 * 1024,
    other_pods=60,
    healthy_pods=60,
    baseline_seconds=30.0,
    trace_services=40,
    spans=50_000,
    log_lines=5000,
    log_bytes=1024 * 1024,
)
"""Limits for capturing a bundle interactively."""

RECORDED_LIMITS = Limits(
    seconds=60.0,
    calls=5000,
    bytes=128 * 1024 * 1024,
    objects_per_kind=10_000,
    custom_kinds=1000,
    custom_seconds=60.0,
    log_lines=5000,
    log_bytes=1024 * 1024,
)
"""Limits for reading a bundle, which puts no load on an API server."""
