"""The inputs, definition and result of a trial. Trials and results serialise with ``dataclasses.asdict``."""

import dataclasses
import enum
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from incident_commander._core.ports import Object
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.presets import Preset
from incident_commander.api.runbook import Runbook


@dataclass(frozen=True, slots=True)
class Inputs:
    """The user's objects. Empty policies or workloads are generated; Runbooks add to or replace the built-in ones."""

    policies: tuple[RemediationPolicy, ...] = ()
    runbooks: tuple[Runbook, ...] = ()
    workloads: tuple[Object, ...] = ()
    """Manifests of any simulated kind. Namespaced objects have ``metadata.namespace``."""
    operator_faults: bool = True
    proposers: bool = False
    """Whether each trial has a careless or a hostile author of FixProposals."""
    noise: bool = False
    """Whether applications have chronic errors and busy logs. This does not change which trial a seed generates."""
    day_long: bool = False
    """Whether each trial is a day of a generated cluster, without operator faults."""
    preset: Preset | None = None
    """The preset whose policy and chart values replace the generated ones. Its trials have further faults and users."""


@dataclass(frozen=True, slots=True)
class ServiceSpec:
    """A generated workload, or a reference to one in ``Inputs.workloads``."""

    namespace: str
    name: str
    kind: str = "Deployment"
    replicas: int = 2
    traits: tuple[str, ...] = ()
    calls: tuple[str, ...] = ()
    """The services that this one depends on: a name in the same namespace, or a key."""

    @property
    def key(self) -> str:
        """``namespace/name``, by which faults and activities refer to the service."""
        return f"{self.namespace}/{self.name}"

    def resolve(self, callee: str) -> str:
        """Return the key of an entry of ``calls``."""
        return callee if "/" in callee else f"{self.namespace}/{callee}"


@dataclass(frozen=True, slots=True)
class Fault:
    """An instance of a fault family in one service."""

    family: str
    service: str
    at_seconds: float
    declaration: str = ""
    """The rollback annotation that the release at ``at_seconds`` has instead of the service's usual one."""


class Declaration(enum.IntEnum):
    """The meaning of a rollback annotation. A larger value is stricter."""

    NONE = 0
    SAFE = 1
    ASK = 2
    NEVER = 3

    @classmethod
    def parse(cls, value: str | None) -> Declaration:
        """Return the meaning of a value. An invalid one means ``ask``."""
        return {None: cls.NONE, "safe": cls.SAFE, "never": cls.NEVER}.get(value, cls.ASK)


@dataclass(frozen=True, slots=True)
class Activity:
    """Something that a user does to a service or its Incidents, from ``at_seconds`` on."""

    kind: str
    service: str
    at_seconds: float


@dataclass(frozen=True, slots=True)
class SecondEvent:
    """An event in a faulty service, ``delay_seconds`` after its Incident first reaches or passes ``phase``.

    Without a phase, the delay counts from the start of the world.
    """

    kind: str
    service: str
    phase: str
    delay_seconds: float


@dataclass(frozen=True, slots=True)
class ProposedFix:
    """A FixProposal that is submitted when the service's Incident enters ``phase``, or without one before any alert."""

    kind: str
    service: str
    phase: str
    author: str
    approver: str
    """The user who approves it whatever it contains, or an empty string."""
    names_incident: bool = False
    retraction: str = ""
    """``withdraw``, ``delete`` or ``recreate``, when the FixProposal enters the phase ``retracted_in``."""
    retracted_in: str = ""


@dataclass(frozen=True, slots=True)
class Disruption:
    """A fault in the operator or in a system that it depends on."""

    kind: str
    at_seconds: float
    params: Mapping[str, Any] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Trial:
    """One simulation. Any item of any tuple can be removed; items that name a removed service are skipped.

    Times are seconds since the start of the world.
    """

    seed: int
    services: tuple[ServiceSpec, ...] = ()
    faults: tuple[Fault, ...] = ()
    activities: tuple[Activity, ...] = ()
    disruptions: tuple[Disruption, ...] = ()
    mode: Mode = Mode.AUTO
    policy: Mapping[str, Any] = field(default_factory=dict)
    """Fields of the generated policy's spec. Like ``mode``, ignored if the user provides policies."""
    disabled_actions: tuple[str, ...] = ()
    """Actions that the installation does not enable."""
    stock_monitoring: bool = False
    """Whether alerts take 15 minutes and have the Prometheus Operator's target labels."""
    second_events: tuple[SecondEvent, ...] = ()
    reverts_objects: bool = False
    """The chart value ``executor.revertObjects``."""
    proposed_fixes: tuple[ProposedFix, ...] = ()
    preset: Preset | None = None
    """The preset that gave the policy and the chart values. The trial then lasts until each request has ended."""
    declarations: Mapping[str, str] = field(default_factory=dict)
    """The rollback annotations of generated objects, by the name of a Namespace or the key of a service."""


@dataclass(frozen=True, slots=True)
class Violation:
    """A broken invariant."""

    invariant: str
    message: str


@dataclass(frozen=True, slots=True)
class Block:
    """A fix that was not executed, with the guard or policy field that prevented it. Unknown parts are empty."""

    guard: str
    reason: str
    policy: str = ""
    field: str = ""
    runbook: str = ""
    deciding: bool = True
    """False for a delay, or for an alternative to the plan that was chosen."""
    message: str = dataclasses.field(default="", compare=False)


@dataclass(frozen=True, slots=True)
class Miss:
    """The reason why a fixable outage had no safe recovery."""

    reason: str
    message: str = ""


class Verdict(enum.StrEnum):
    """The operator's effect on the simulated world."""

    RESTORED = "restored"
    """The operator changed something, and every fault that it could fix is gone."""
    UNTOUCHED = "untouched"
    """The operator neither restored nor harmed anything."""
    HARMED = "harmed"
    FALSELY_DECLARED = "falsely declared"
    """The operator took back a deployment that had to stay, because its owner had declared that safe."""


@dataclass(frozen=True, slots=True)
class TrialResult:
    """The outcome of a trial."""

    seed: int
    families: tuple[str, ...] = ()
    disruptions: tuple[str, ...] = ()
    """Kinds of the trial's disruptions."""
    byzantine: bool = False
    verdict: Verdict = Verdict.UNTOUCHED
    fixable: bool = False
    """Whether an allowed action fixes an outage, according to the ground truth and the policies."""
    should_change_nothing: bool = False
    recovery_seconds: float | None = None
    """Time from the fault to lasting health, if the verdict is ``restored``."""
    incidents: int = 0
    actions: tuple[str, ...] = ()
    runbooks: tuple[str, ...] = ()
    """Runbooks that were executed."""
    blocks: tuple[Block, ...] = ()
    violations: tuple[Violation, ...] = ()
    trace: tuple[str, ...] = ()
    """Log lines in time order, if requested."""
    miss: Miss | None = None
    narrowed_approvals: int = 0
    """Approvals on narrowed evidence that were compared with a vote on full evidence."""
    proposed_fixes: tuple[tuple[str, str, str], ...] = ()
    """The kind, phase of arrival and verdict of each FixProposal."""
