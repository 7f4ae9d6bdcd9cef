"""The communication agent's reads and its vote."""

from incident_agents._voters.agent import Ballot, Case
from incident_agents._voters.communication.vote import vote_with_account
from incident_agents._voters.preflight import RulebookReader
from incident_commander.api.incident import Phase
from incident_commander.api.plan import Plan
from incident_commander.api.role import Role
from incident_commander.api.statement import Body


class CommunicationAgent:
    """The agent that checks a plan against policy and publishes a summary with its vote."""

    role = Role.COMMUNICATION
    speaks_in: frozenset[Phase] = frozenset()

    def __init__(self, rules: RulebookReader) -> None:
        self._rules = rules

    async def speak(self, case: Case) -> Body | None:
        """Return None: this agent's statement is published with its vote."""
        return None

    async def vote(self, case: Case, plan: Plan) -> Ballot:
        """Vote on whether policy allows the plan now, and attach a summary for users."""
        rulebook = await self._rules.read(case.incident, (step.target for step in plan.steps), case.now)
        return vote_with_account(case, plan, rulebook)
