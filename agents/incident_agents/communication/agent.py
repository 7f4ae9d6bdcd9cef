"""The communication agent's reads and its vote."""

from __future__ import annotations

from dataclasses import replace

from incident_agents.agent import Ballot, Case
from incident_agents.communication.story import build_account
from incident_agents.communication.vote import vote
from incident_agents.preflight import RulebookReader
from incident_commander.api.incident import Phase
from incident_commander.api.plan import Plan
from incident_commander.api.role import Role
from incident_commander.api.statement import Body
from incident_commander.ports import Object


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
        denial = rulebook.certain(plan)
        objects: dict[str, Object] = {}
        ref = rulebook.incident.spec.target_ref
        if ref is not None and str(ref) in rulebook.situations:
            objects["target"] = rulebook.situations[str(ref)].target
        if ref is not None and ref.namespace and ref.namespace in rulebook.namespaces:
            objects["namespace"] = rulebook.namespaces[ref.namespace]
        summary = build_account(case, plan, rulebook.policy, denial, objects)
        return replace(vote(rulebook.policy, denial, plan), extra_statement=summary)
