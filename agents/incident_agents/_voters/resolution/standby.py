"""An agent that proposes plans while the resolution agent is replaced."""

from incident_agents._voters.agent import Agent, Ballot, Case
from incident_commander.api.plan import Plan
from incident_commander.api.statement import Body


class StandbyProposer:
    """A wrapper that adds ``proposer``'s statements to an agent that has none of its own in those phases."""

    def __init__(self, agent: Agent, proposer: Agent) -> None:
        self.role, self.speaks_in = agent.role, agent.speaks_in | proposer.speaks_in
        self._agent = agent
        self._proposer = proposer

    async def speak(self, case: Case) -> Body | None:
        """Return a proposal while plans are requested, otherwise the agent's own statement."""
        is_planning = case.incident.status.phase in self._proposer.speaks_in
        return await (self._proposer if is_planning else self._agent).speak(case)

    async def vote(self, case: Case, plan: Plan) -> Ballot:
        """Vote by the agent's own criterion."""
        return await self._agent.vote(case, plan)
