"""The port through which the console, chat and coordinator put questions to the investigator."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Protocol

from incident_commander.api.incident import Incident
from incident_commander.api.investigation import ToolStep, Transcript

OnStep = Callable[[ToolStep], None]


@dataclass(frozen=True, slots=True)
class Asker:
    """The authenticated Kubernetes user whose permissions limit the tools."""

    name: str
    groups: tuple[str, ...] = ()
    uid: str = ""
    extra: Mapping[str, Sequence[str]] = field(default_factory=dict, hash=False, repr=False)
    """The authenticator's attributes, by which Azure RBAC and Google Cloud IAM identify the user."""


class Investigator(Protocol):
    """Answers questions about Incidents."""

    async def ask(self, incident: Incident, question: str, asker: Asker | None, on_step: OnStep) -> Transcript:
        """Investigate for a user or, given None, for the operator. Raises ``NotAnswered`` or ``ClusterError``."""
        ...
