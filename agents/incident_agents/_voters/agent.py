"""The agent protocol, with its input (``Case``) and output (``Ballot``)."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Protocol

from incident_commander.api.incident import Incident, Phase
from incident_commander.api.plan import Plan
from incident_commander.api.role import Role
from incident_commander.api.statement import (
    Account,
    Assessment,
    Body,
    Citation,
    Decision,
    Diagnosis,
    Forecast,
    Proposal,
    Statement,
    Vote,
)


@dataclass(frozen=True, slots=True)
class Case:
    """A freshly read Incident and its verified statements.

    ``statements`` holds the latest statement of each role. ``previous_statement`` is this agent's previous statement,
    if any, and ``previous_vote`` its vote in an earlier round.
    """

    now: datetime
    incident: Incident
    statements: Mapping[Role, Statement] = field(default_factory=dict)
    previous_statement: Statement | None = None
    quarantined_roles: frozenset[Role] = frozenset()
    previous_vote: Vote | None = None

    def assessment(self) -> Assessment | None:
        """Return the detection agent's statement, if any."""
        body = self._body(Role.DETECTION)
        return body if isinstance(body, Assessment) else None

    def diagnosis(self) -> Diagnosis | None:
        """Return the diagnosis agent's statement, if any."""
        body = self._body(Role.DIAGNOSIS)
        return body if isinstance(body, Diagnosis) else None

    def forecast(self) -> Forecast | None:
        """Return the prediction agent's statement, if any."""
        body = self._body(Role.PREDICTION)
        return body if isinstance(body, Forecast) else None

    def proposal(self) -> Proposal | None:
        """Return this agent's previous proposal, if any."""
        return (
            self.previous_statement.body
            if self.previous_statement is not None and isinstance(self.previous_statement.body, Proposal)
            else None
        )

    def find_proposal(self, role: Role) -> Proposal | None:
        """Return a role's latest proposal, if any."""
        body = self._body(role)
        return body if isinstance(body, Proposal) else None

    def _body(self, role: Role) -> Body | None:
        statement = self.statements.get(role)
        return statement.body if statement is not None else None


@dataclass(frozen=True, slots=True)
class Ballot:
    """An unsigned vote. ``reason`` is a CamelCase constant.

    ``extra_statement`` is a statement published in the same write as the vote: an Account, or an Assessment that only
    confirms the alert. ``deferred`` defers the vote until near the round's deadline, because more evidence is expected.
    """

    decision: Decision
    reason: str
    message: str
    evidence: tuple[Citation, ...] = ()
    extra_statement: Account | Assessment | None = None
    deferred: bool = False
    read_logs: bool = False


class Agent(Protocol):
    """A stateless voter. If a method raises ``ClusterError``, nothing is published and the call is retried.

    Missing evidence is not an error: the agent abstains or reports what is missing.
    """

    @property
    def role(self) -> Role:
        """The agent's role."""
        ...

    @property
    def speaks_in(self) -> frozenset[Phase]:
        """The phases in which the agent publishes statements. Voting does not depend on them."""
        ...

    async def speak(self, case: Case) -> Body | None:
        """Return the statement for the current phase, or None if there is nothing new."""
        ...

    async def vote(self, case: Case, plan: Plan) -> Ballot:
        """Vote on ``plan``, whose digest the caller has verified."""
        ...
