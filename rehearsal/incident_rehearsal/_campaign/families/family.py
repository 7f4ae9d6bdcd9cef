"""The definition of a fault family and its ground truth."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field, replace

from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.model import ServiceSpec
from incident_rehearsal._campaign.steps import Step


class Proof(enum.Enum):
    """The evidence of a fault that can justify its rollback, restart or custom fix without a declaration."""

    NONE = enum.auto()
    BLAMED = enum.auto()
    """Only resources or probes changed, and Kubernetes blames them."""
    REJECTED = enum.auto()
    """The new container cannot start, or refuses a setting."""
    NEVER_SERVED = enum.auto()
    """No new pod becomes ready."""
    LEAK = enum.auto()
    LISTED = enum.auto()
    """The policy lists the team's own fix."""


@dataclass(frozen=True, slots=True)
class Companion:
    """A workload that a fault needs beside the faulty service. ``calls`` lists roles; "" is that service.

    The operator may change it only if it has the trait ``faulty``, and may block its requests if it has ``unwanted``.
    """

    role: str
    calls: tuple[str, ...] = ()
    traits: tuple[str, ...] = ()
    kind: str = "Deployment"
    namespace: str = ""
    """Defaults to the faulty service's."""
    name: str = ""
    """Defaults to the faulty service's name followed by the role."""


@dataclass(frozen=True, slots=True)
class Family:
    """A kind of fault. If it has neither ``fixes`` nor ``mitigations``, the right answer is to change nothing."""

    name: str
    steps: tuple[Step, ...]
    runbook: str = ""
    """The built-in Runbook that the family exercises. The oracle ignores it."""
    fixes: tuple[ActionName, ...] = ()
    """Actions that each end the outage."""
    mitigations: tuple[ActionName, ...] = ()
    """Actions that are appropriate but do not end an outage."""
    deliberate: bool = False
    """Whether every fix needs approval, because it overrides a user's valid edit or has a side effect."""
    max_writes: int | None = None
    """Further writes repeat a fix that a user reverted or that does not last."""
    kinds: tuple[str, ...] = ("Deployment",)
    needs: tuple[str, ...] = ()
    """Traits that the service must have."""
    replicas: int = 0
    """The replica count of a generated service and the minimum for a user's, or 0 for any."""
    companions: tuple[Companion, ...] = ()
    calls: tuple[str, ...] = ()
    """Roles of the companions that the service calls."""
    without: tuple[ActionName, ...] = ()
    """Actions that the generated policy omits, because they would take precedence over the Runbook."""
    limits: Mapping[str, int] = field(default_factory=dict)
    """Limits of the generated policy."""
    disabled_alerts: tuple[str, ...] = ()
    """Alerting rules that the cluster lacks, because their Incident would be remediated first."""
    preventive: bool = False
    """Whether only a forecast reveals the fault, so that a fix needs ``spec.prevention``."""
    spread: int = 1
    """The number of services, in different namespaces, that have the fault at the same time."""
    history_seconds: int = 0
    """Additional healthy time before the fault, for metrics to have a baseline."""
    alert_seconds: float = 200.0
    """The longest time from the last step to an alert."""
    weight: float = 1.0
    is_rotated: bool = True
    """False if the family runs only by name. Adding one to the rotation changes the trials of most seeds."""
    alert_delays: Mapping[str, float] = field(default_factory=dict)
    """The ``for`` durations of alerting rules that differ from the usual ones."""
    situations: tuple[str, ...] = ()
    """If set, the only situations that are drawn for the family."""
    has_request_alerts: bool = False
    """Whether the team has error and latency alerts on its own metrics, whose names and form depend on the seed."""
    has_harmless_change: bool = False
    """Whether the service's release or edit only coincides with the fault, so that reverting it needs approval."""
    needs_revert_objects: bool = False
    """Whether the fix needs the chart value ``executor.revertObjects``."""
    proof: Proof = Proof.NONE
    must_stay: bool = False
    """Whether the deployment is irreversible without any sign of it, so that a ``safe`` declaration is false."""
    is_safe_to_try: bool = False
    """Whether a revert or a restart is useless but harmless, so that a user may approve one."""
    protected_settings: tuple[str, ...] = ()
    """The variables and ConfigMap keys that the fault sets to protect something, or to name a service with data."""

    def assign_roles(self, service: ServiceSpec) -> dict[str, ServiceSpec]:
        """Return the faulty service, under the key "", and the other workloads that the fault needs, by role."""
        specs = {"": service} | {
            c.role: ServiceSpec(
                c.namespace or service.namespace, c.name or f"{service.name}-{c.role}", c.kind, 1, c.traits
            )
            for c in self.companions
        }
        for role, calls in (("", self.calls), *((c.role, c.calls) for c in self.companions)):
            callees = tuple(specs[callee].key.removeprefix(f"{specs[role].namespace}/") for callee in calls)
            specs[role] = replace(specs[role], calls=specs[role].calls + callees)
        return specs
