"""The action interface: a pure function from live objects to one fully specified step."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import datetime

from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.restore.span import VERSIONS
from incident_commander.api.plan import ActionName, Step
from incident_commander.errors import Refusal


@dataclass(frozen=True, slots=True)
class Bounds:
    """The policy limits that apply to actions. Sizes are Kubernetes quantities."""

    max_replicas: int = 20
    max_memory: str = "4Gi"
    max_cpu: str = "4"
    min_healthy_percent: int = 51
    max_volume: str = ""
    """The maximum volume size. Empty forbids expansion, which is irreversible."""
    network_policies_enforced: bool = False
    """Whether the cluster's network plugin enforces NetworkPolicies. The API server stores them in any case."""


@dataclass(frozen=True, slots=True)
class Parameters:
    """An action's parameter names, and the parsers of their values.

    All of ``needed`` are required, and at least one of ``at_least_one`` if any are listed.
    """

    needed: tuple[str, ...] = ()
    at_least_one: tuple[str, ...] = ()
    optional: tuple[str, ...] = ()
    relative: Mapping[str, str] = field(default_factory=dict, hash=False)
    """For a parameter that sets a total, the parameter that may replace it to increase the current value."""
    parsers: Mapping[str, Callable[[str], object]] = field(default_factory=dict, hash=False)
    """The parser of each parameter that is not free text. It raises ``ValueError`` with advice, or ``Refusal``."""

    @property
    def known(self) -> tuple[str, ...]:
        """All accepted parameter names."""
        return (*self.needed, *self.at_least_one, *self.relative.values(), *self.optional)


@dataclass(frozen=True, slots=True)
class StepRequest:
    """The input of an action. ``parameters`` come from the Runbook step."""

    action: Action
    situation: Situation
    parameters: Mapping[str, str]
    bounds: Bounds
    issued_at: datetime
    step_name: str


class Action(ABC):
    """One entry of the catalogue. Deterministic: executor and voters recompute the step and compare."""

    name: ActionName
    kinds: frozenset[str]
    """The supported target kinds."""
    on_any_kind: bool = False
    """Whether custom resources are also supported."""
    accepts_deleted: bool = False
    """Whether the target may be the last recorded manifest of a deleted object."""
    takes: Parameters = Parameters()

    def plan(
        self,
        situation: Situation,
        parameters: Mapping[str, str],
        *,
        bounds: Bounds,
        issued_at: datetime,
        step_name: str,
    ) -> Step:
        """Build the step, including its operations, pre-image, undo and risk.

        Raises ``Refusal`` if a parameter is invalid, a precondition fails, a limit would be exceeded, or there is
        nothing to change (reason ``NothingToChange``).
        """
        if situation.is_deleted and not (self.accepts_deleted or VERSIONS in parameters):
            raise Refusal("TargetNotFound", f"{reference(situation.target)} does not exist")
        return self.step(StepRequest(self, situation, parameters, bounds, issued_at, step_name))

    def check_literals(self, parameters: Mapping[str, str], literals: Mapping[str, str]) -> None:  # noqa: B027
        """Raise ``Refusal`` if ``step`` would refuse these individually valid parameters for every target.

        ``literals`` are the parameters without references, whose values are known before an Incident exists.
        """

    @abstractmethod
    def step(self, request: StepRequest) -> Step:
        """Build the step for a request. Raises ``Refusal`` as described in ``plan``."""
