"""The interfaces through which the REST API reaches identities, the Incident index and the demo."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Protocol

from starlette.requests import HTTPConnection

from incident_commander._core.ports import Cluster, Metrics
from incident_commander._core.ports.investigator import Investigator
from incident_commander._processes.console.rest.demo_models import DemoClockBody, DemoState, Recording, RecordingInfo
from incident_commander._processes.console.rest.limits import ApiLimits
from incident_commander._processes.console.rest.models import AuthMode
from incident_commander._reporting.views.summary import IncidentSummary
from incident_commander.api.incident import Incident
from incident_commander.api.names import OPERATOR_NAMESPACE


@dataclass(frozen=True, slots=True)
class Caller:
    """An authenticated user. ``cluster`` sends requests as that user, never as the console."""

    name: str
    cluster: Cluster = field(repr=False)
    groups: tuple[str, ...] = ()
    key: str = field(default="", repr=False)
    """Identifies the credential in caches."""
    expires_at: datetime | None = None
    ignored_groups: tuple[str, ...] = ()
    uid: str = ""
    extra: Mapping[str, Sequence[str]] = field(default_factory=dict, hash=False, repr=False)


class Access(Protocol):
    """Authentication and authorisation."""

    @property
    def mode(self) -> AuthMode:
        """How callers are authenticated."""
        ...

    async def authenticate(self, connection: HTTPConnection) -> Caller:
        """Return the caller, or raise ``ApiError``."""
        ...

    async def is_allowed(self, caller: Caller, verb: str, namespace: str | None) -> bool:
        """Return True if the caller may use the verb on Incidents in the namespace (None: in all namespaces)."""
        ...


class SummaryIndex(Protocol):
    """The summaries of all Incidents."""

    @property
    def is_ready(self) -> bool:
        """Whether the index is loaded and up to date."""
        ...

    async def list_visible(self, caller: Caller) -> Sequence[IncidentSummary]:
        """Return the summaries that the caller may list, in any order."""
        ...


class DemoControls(Protocol):
    """The controls of the simulation. Methods may raise ``ApiError``."""

    async def get_state(self) -> DemoState:
        """Return the state of the clock and scenarios."""
        ...

    async def start_scenario(self, name: str) -> DemoState:
        """Start an outage."""
        ...

    async def set_clock(self, change: DemoClockBody) -> DemoState:
        """Pause, resume or change speed."""
        ...

    async def reset(self) -> DemoState:
        """Return the simulation to its initial state."""
        ...


class Recordings(Protocol):
    """The recorded Incidents that ship with the console."""

    def list_recordings(self) -> Sequence[RecordingInfo]:
        """Return all recordings."""
        ...

    def load_recording(self, name: str) -> Recording | None:
        """Return a recording, or None if the name is unknown."""
        ...


@dataclass(frozen=True, slots=True)
class Backend:
    """The API's dependencies. There is no cluster client here: routes use the caller's."""

    access: Access
    index: SummaryIndex
    now: Callable[[], datetime]
    metrics: Metrics | None = None
    operator_namespace: str = OPERATOR_NAMESPACE
    recordings: Recordings | None = None
    demo: DemoControls | None = None
    limits: ApiLimits = field(default_factory=ApiLimits)
    investigator: Investigator | None = None
    links: Callable[[Incident], Sequence[tuple[str, str]]] | None = None
    """Returns the configured links for an Incident, as labels and URLs."""
