"""The check that narrowed evidence never approves a plan that full evidence does not.

Each vote is repeated by new agents while the world stands still, so only their evidence differs.
"""

from collections.abc import Callable

from incident_agents._voters.agent import Agent, Ballot, Case
from incident_commander._core.ports import Query
from incident_commander._facts.collect.retention import Retention
from incident_commander.api import kinds
from incident_commander.api.plan import Plan
from incident_commander.api.role import Role
from incident_commander.api.statement import Decision
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._simulator.identities import agent_account
from incident_rehearsal._simulator.prometheus.server import RehearsedMetrics
from incident_rehearsal._simulator.run_recorders import InstantCluster
from incident_rehearsal._simulator.system import RehearsedSystem

FORCED = Retention(peers=0, is_forced=True)
"""Omits whatever production could omit from a larger namespace, where other Deployments would serve as peers."""
_ROLES = (Role.DIAGNOSIS, Role.RESOLUTION, Role.DETECTION)
"""One role for each scope of evidence: everything, a log reader's, and another voter's."""


class NarrowingCheck:
    """The comparisons of one trial. They use no simulated time and trigger no injected fault."""

    def __init__(self, get_system: Callable[[], RehearsedSystem]) -> None:
        self._get_system = get_system
        self.comparisons = 0
        """Approvals for which objects were omitted, and which were repeated on full evidence."""
        self.violations: list[Violation] = []

    def wrap(self, agent: Agent) -> Agent:
        """Return the agent with its votes checked."""
        return _CheckedAgent(agent, self) if agent.role in _ROLES else agent

    async def compare(self, role: Role, case: Case, plan: Plan) -> None:
        """Record a violation if only narrowed evidence approves the plan."""
        system, user = self._get_system(), agent_account(role.value)
        world = system.world
        if len(list(world.api.store.scan(kinds.DEPLOYMENT, plan.object.namespace))) < 2:
            return
        cluster = InstantCluster(world.api, world.kubelet, world.audit, world.faults, world.rng, user)
        metrics = _InstantMetrics(world.prometheus, world.clock, world.faults, user)
        voter, source = system.build_voter(role, cluster, metrics, FORCED)
        if (await voter.vote(case, plan)).decision is not Decision.APPROVE or not source.was_narrowed:
            return
        self.comparisons += 1
        full = await system.build_voter(role, cluster, metrics, None)[0].vote(case, plan)
        if full.decision is not Decision.APPROVE:
            message = f"agent {role} approves {plan.runbook} for {plan.object} only on narrowed evidence"
            self.violations.append(Violation("narrowed-evidence", f"{message}: {full.reason}: {full.message}"))


class _CheckedAgent:
    def __init__(self, agent: Agent, check: NarrowingCheck) -> None:
        self.role, self.speaks_in, self.speak = agent.role, agent.speaks_in, agent.speak
        self._agent, self._check = agent, check

    async def vote(self, case: Case, plan: Plan) -> Ballot:
        await self._check.compare(self.role, case, plan)
        return await self._agent.vote(case, plan)


class _InstantMetrics(RehearsedMetrics):
    async def _simulate_request(self, query: Query) -> None:
        """Respond without latency or faults."""
