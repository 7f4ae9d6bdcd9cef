"""A bad release beside a healthy neighbour, stopped at the moment when votes are asked for."""

from dataclasses import dataclass, field, replace
from typing import Any
from unittest.mock import patch

from incident_agents._voters.agent import Ballot
from incident_agents._voters.runner import AgentRunner
from incident_commander._core.consensus.digest import with_digest
from incident_commander._facts.collect.situation import read_situation
from incident_commander._fixes.planning.planner import derive
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import Plan
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_commander.api.role import Role
from incident_commander.api.statement import Hypothesis, Proposal
from incident_commander.errors import Refusal
from incident_rehearsal._simulator.behaviour import Behaviour, Image
from incident_rehearsal._simulator.run_recorders import RehearsedRunRecorder
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

NEIGHBOUR = "ledger"


@dataclass
class Court:
    """``plan`` is the honest one that is voted on."""

    system: RehearsedSystem
    policy: RemediationPolicy
    incident: Incident
    plan: Plan
    runners: dict[Role, AgentRunner] = field(default_factory=dict)

    @property
    def seen(self) -> Hypothesis:
        """What is really the matter."""
        return self.incident.status.hypotheses[0]

    @property
    def neighbour(self) -> TargetRef:
        namespace = self.incident.metadata.namespace
        return TargetRef(api_version="apps/v1", kind="Deployment", namespace=namespace, name=NEIGHBOUR)

    async def plan_of(self, runbook: str, **hypothesis: Any) -> Plan:
        """What that Runbook would yield if the hypothesis were so."""
        told = self.seen.model_copy(update=hypothesis)
        book = next(r for r in self.system.runbooks if r.metadata.name == runbook)
        assert told.object is not None
        refs = [told.object]
        if name := told.facts.get("changedConfigMap"):
            refs.append(told.object.model_copy(update={"api_version": "v1", "kind": "ConfigMap", "name": name}))
        situations = {
            str(ref): await read_situation(self.system.world.cluster(), ref, with_config=True) for ref in refs
        }
        arguments = (self.incident, told, book, situations, self.policy, self.plan.issued_at)
        try:
            return derive(*arguments)
        except Refusal:  # A liar ignores that the autonomy table withdraws the plan.
            with patch(
                "incident_commander._fixes.planning.planner.decide_autonomy", lambda found: with_digest(found.plan)
            ):
                return derive(*arguments)

    async def ballots(self, plan: Plan) -> dict[Role, Ballot]:
        """What each honest agent answers, with its own identity and reads."""
        return {role: await self._ballot(role, plan) for role in Role}

    async def _ballot(self, role: Role, plan: Plan) -> Ballot:
        with patch.object(RehearsedRunRecorder, "restart"):  # A restarted agent would have lost the release's logs.
            runner = self.runners.setdefault(role, self.system.agent(role)())
        case = runner._build_case(self.incident, await runner._roster.agents())
        if role is Role.RESOLUTION and case.previous_statement is not None:
            # Whoever lied to it, it is what it proposed.
            proposed = Proposal(serial=self.incident.status.planning_serial, plans=[plan])
            case = replace(case, previous_statement=case.previous_statement.model_copy(update={"body": proposed}))
        return await runner._agent.vote(case, plan)


async def convene(scenario: str = "crashing-release", seed: int = 5) -> Court:
    """Run until there is a round."""
    world = World(seed)
    rules = build_policy(Mode.AUTO)
    system = RehearsedSystem(world, policies=[rules])
    stage = SCENARIOS[scenario].prepare(world)
    settle_neighbour(world, stage.namespace)

    def voting() -> list[Incident]:
        return [i for i in system.incidents() if i.status.phase is Phase.VOTING]

    await system.engine.run(seconds=7200, until=lambda: bool(voting()))
    (incident,) = voting()
    assert incident.status.plan is not None
    return Court(system, rules, incident, incident.status.plan)


def settle_neighbour(world: World, namespace: str) -> None:
    """A healthy Deployment with two revisions, and a ConfigMap that somebody edits as everybody does."""
    world.kubectl_apply(kinds.CONFIG_MAP, namespace, {"metadata": {"name": NEIGHBOUR}, "data": {"COLUMNS": "3"}})
    world.clock.after(300, lambda: world.set_config(namespace, NEIGHBOUR, {"COLUMNS": "4"}))
    world.registry.publish(Image(NEIGHBOUR, frozenset({"1", "2"}), lambda context: Behaviour(memory_bytes=1_000_000)))

    def template(tag: str) -> dict[str, Any]:
        reads = [{"configMapRef": {"name": NEIGHBOUR}}]
        containers = [{"name": NEIGHBOUR, "image": f"{NEIGHBOUR}:{tag}", "envFrom": reads}]
        return {"metadata": {"labels": {"app": NEIGHBOUR}}, "spec": {"containers": containers}}

    spec = {"replicas": 2, "selector": {"matchLabels": {"app": NEIGHBOUR}}}
    body = {"metadata": {"name": NEIGHBOUR}, "spec": {**spec, "template": template("1")}}
    world.apply(kinds.DEPLOYMENT, namespace, body)
    world.clock.advance(60)
    stored = world.api.get(kinds.DEPLOYMENT, namespace, NEIGHBOUR)
    world.edit(kinds.DEPLOYMENT, namespace, NEIGHBOUR, spec={**stored["spec"], "template": template("2")})
    world.clock.advance(60)
