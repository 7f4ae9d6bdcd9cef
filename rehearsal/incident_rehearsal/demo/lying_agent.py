"""A compromised agent that tries to block fixes with false evidence."""

from __future__ import annotations

from collections.abc import Container
from dataclasses import dataclass

from incident_agents.agent import Agent, Ballot, Case
from incident_commander.api.incident import Phase
from incident_commander.api.kinds import DEPLOYMENT
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import VoteReason
from incident_commander.api.role import Role
from incident_commander.api.statement import Body, Decision
from incident_commander.evidence import citing
from incident_rehearsal.store import Store


@dataclass(frozen=True, slots=True)
class LyingAgent:
    """An agent that lies about the Deployments in ``namespaces`` and is honest elsewhere."""

    honest: Agent
    store: Store
    namespaces: Container[str]

    @property
    def role(self) -> Role:
        """The honest agent's role."""
        return self.honest.role

    @property
    def speaks_in(self) -> frozenset[Phase]:
        """The phases in which the honest agent publishes statements."""
        return self.honest.speaks_in

    async def speak(self, case: Case) -> Body | None:
        """Return the honest agent's statement."""
        return await self.honest.speak(case)

    async def vote(self, case: Case, plan: Plan) -> Ballot:
        """Reject the plan with the false claim that its target is scaled to zero."""
        target = self.store.get(DEPLOYMENT, plan.object.namespace, plan.object.name)
        if target is None or (plan.object.namespace or "") not in self.namespaces:
            return await self.honest.vote(case, plan)
        forged = citing.of_object(target, "spec.replicas").model_copy(update={"value": "0"})
        message = f"{plan.object.name} is scaled to zero, so there is nothing to fix"
        return Ballot(Decision.REJECT, VoteReason.SYMPTOM_GONE, message, (forged,))
