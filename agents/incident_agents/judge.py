"""What every voter asks before its own question: would I have proposed this, from what I see myself?

It takes nothing from the plan that it can derive. From its own evidence it makes its own diagnosis, reads Runbooks,
policies and objects itself, and derives the plan again. So neither a liar nor a mistake of one part passes a vote.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from decimal import Decimal

from incident_agents.agent import Agent, Ballot, Case
from incident_agents.diagnosis.engine import case_of
from incident_agents.diagnosis.ranking import BAR, EQUAL
from incident_agents.diagnosis.symptoms.health import is_starting
from incident_agents.evidence_source import EvidenceSource
from incident_agents.preflight import Rulebook, RulebookReader
from incident_agents.resolution.propose import merged
from incident_commander.api.blast_radius import BlastRadius
from incident_commander.api.causes import Cause
from incident_commander.api.kinds import RUNBOOK
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.api.quantity import parse_quantity
from incident_commander.api.reasons import VoteReason
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Decision, Diagnosis, Hypothesis
from incident_commander.errors import Refusal
from incident_commander.evidence.relevance import concern
from incident_commander.planning.blast_radius import find_unrecorded
from incident_commander.planning.intent import add_reported_config_error
from incident_commander.planning.planner import Candidates, object_of
from incident_commander.planning.policy import bounds_of
from incident_commander.planning.provenance import require_provenance, same_object
from incident_commander.planning.recompute import confirm_step
from incident_commander.planning.runbooks import runbooks_of
from incident_commander.planning.tried import tried_runbooks
from incident_commander.ports import Cluster, Object

MOVES = Decimal("0.1")
"""By how much of itself an amount that is measured may differ between two readings."""
AMOUNTS = {"cpu": 0, "memory": 0, "maxReplicas": 1}
"""Parameters that hold one, and by how much they may differ in any case: there are no halves of replicas."""


class Judge:
    """Derives plans from an agent's own reads. ``packaged`` Runbooks count where the cluster has none of their name."""

    def __init__(
        self, source: EvidenceSource, cluster: Cluster, rules: RulebookReader, packaged: Sequence[Runbook]
    ) -> None:
        self._source = source
        self._cluster = cluster
        self._rules = rules
        self._packaged = list(packaged)

    async def objection(self, case: Case, plan: Plan) -> Ballot | None:
        """What speaks against the plan, or None. Raises ``ClusterError``."""
        if plan.only_asks:
            return None
        if await self._is_certain(case, plan):
            return None
        # The evidence first: who shares the source waits for it, and finds what it needs in it.
        reverts = any(step.action is ActionName.REVERT_CHANGE for step in plan.steps)
        (evidence, diagnosis), listed = await asyncio.gather(
            self._source.diagnosis(case.incident, changes=reverts), self._cluster.list(RUNBOOK)
        )
        held = supported(plan, diagnosis, case)
        if isinstance(held, Ballot):
            unknown = held.reason == VoteReason.CAUSE_UNKNOWN
            return replace(held, early=unknown and is_starting(case_of(evidence, case.incident, case.now)))
        seen = concern(evidence, plan.object)
        if not seen.concerned:
            unknown = seen.concerned is None
            reason = VoteReason.OBJECT_UNKNOWN if unknown else VoteReason.HEALTHY_BYSTANDER
            return Ballot(Decision.ABSTAIN if unknown else Decision.REJECT, reason, seen.words)
        return await self._derived(case, plan, held, listed)

    async def _is_certain(self, case: Case, plan: Plan) -> bool:
        """Whether a part of the evidence tells that there is nothing against the plan. If not, that says nothing."""
        found = await self._source.certain(case.incident, plan.cause)
        held = about(plan, found[1], case) if found is not None else []
        if found is None or not held or not concern(found[0], plan.object).concerned:
            return False
        return await self._derived(case, plan, held[0], await self._cluster.list(RUNBOOK)) is None

    async def _derived(self, case: Case, plan: Plan, held: Hypothesis, listed: Sequence[Object]) -> Ballot | None:
        """What speaks against the plan when one plans for that hypothesis oneself."""
        incident, held = case.incident, add_reported_config_error(held, case.diagnosis())
        runbooks = merged(runbooks_of(listed)[0], self._packaged)
        tried = tried_runbooks(incident.status.consensus.history, incident.status.execution.attempts)
        found, book = await self._rules.candidates(incident, [held], runbooks, tried, case.now, plan.issued_at)
        return compared(case, plan, found, runbooks, book)


def about(plan: Plan, hypotheses: Sequence[Hypothesis], case: Case) -> list[Hypothesis]:
    """Those about the plan's object."""
    refs = ((hypothesis, object_of(case.incident, hypothesis)) for hypothesis in hypotheses)
    return [hypothesis for hypothesis, ref in refs if ref is not None and same_object(ref, plan.object)]


def supported(plan: Plan, diagnosis: Diagnosis, case: Case) -> Hypothesis | Ballot:
    """The hypothesis of one's own that the plan acts on: one about its object that is as good as the first.

    Who sees less may give it another cause: what counts is whether the same is to be done about it.
    """
    top = diagnosis.hypotheses[0] if diagnosis.hypotheses else None
    if top is None or top.cause is Cause.UNKNOWN or top.confidence < BAR:
        said = top.summary if top is not None else "no hypothesis"
        return Ballot(Decision.ABSTAIN, VoteReason.CAUSE_UNKNOWN, f"no cause is seen now: {said}")
    good = [h for h in diagnosis.hypotheses if h.confidence >= top.confidence - EQUAL]
    if found := about(plan, good, case):
        return next((h for h in found if h.cause is plan.cause), found[0])
    message = f"{plan.cause} of {plan.object} is not what is seen: {top.cause} ({top.confidence}): {top.summary}"
    return Ballot(Decision.REJECT, VoteReason.CAUSE_NOT_SUPPORTED, message, tuple(top.evidence[:6]))


def compared(case: Case, plan: Plan, found: Candidates, runbooks: Sequence[Runbook], book: Rulebook) -> Ballot | None:
    """``found`` is what oneself would propose."""
    mine = found.plans[0] if found.plans else None
    # Who gives it another cause may find the same remedy in another Runbook: what is done counts.
    if mine is None or (mine.runbook != plan.runbook and not _does_the_same(plan, mine)):
        declined = next((d for d in found.declined if d.runbook == plan.runbook), None)
        if declined is not None:
            message = f"Runbook {plan.runbook} yields no plan now: {declined.message}"
            return Ballot(Decision.REJECT, declined.reason, message)
        instead = f"Runbook {mine.runbook} comes first" if mine is not None else "no Runbook fits"
        return Ballot(Decision.REJECT, VoteReason.OTHER_PLAN, f"{instead}, not {plan.runbook}")
    try:
        require_provenance(case.incident, plan, next(r for r in runbooks if r.metadata.name == plan.runbook))
        _require_same(plan, mine, book)
    except Refusal as refusal:
        return Ballot(Decision.REJECT, VoteReason.PLAN_STALE, f"from what is seen now: {refusal}")
    return None


def _does_the_same(plan: Plan, mine: Plan) -> bool:
    """It may tell people besides, and may not keep from them what oneself would tell: logs show more, as a leak."""
    done, own = ([(step.action, str(step.target), step.parameters) for step in _writes(one)] for one in (plan, mine))
    return done == own and len(plan.steps) >= len(mine.steps)


def _writes(plan: Plan) -> list[Step]:
    return [step for step in plan.steps if step.action is not ActionName.ESCALATE]


def _require_same(plan: Plan, mine: Plan, book: Rulebook) -> None:
    """Raises ``Refusal`` where the plan differs from one's own by more than wording and time."""
    if (plan.verification, plan.proposal_only) != (mine.verification, mine.proposal_only):
        raise Refusal("Differs", "success is measured in another way, or the plan is for people only")
    if mine.approval_reason and not plan.approval_reason:
        raise Refusal("Differs", f"the plan must require approval: {mine.approval_reason}")
    recorded, derived = plan.blast_radius or BlastRadius(), mine.blast_radius or BlastRadius()
    if missing := find_unrecorded(recorded, derived):
        raise Refusal("Differs", f"the plan's blast radius omits {missing[0]}")
    if len(plan.steps) < len(mine.steps) or len(_writes(plan)) != len(_writes(mine)):
        raise Refusal("Differs", f"there are {len(mine.steps)} steps, not {len(plan.steps)}")
    for step, own in zip(_writes(plan), _writes(mine), strict=True):
        if (step.name, step.action, str(step.target)) != (own.name, own.action, str(own.target)):
            found = f"{step.name} ({step.action} on {step.target})"
            raise Refusal("Differs", f"step {own.name} is {own.action} on {own.target}, not {found}")
        for name, value in own.parameters.items():
            given = step.parameters[name]
            if given != value and not (name in AMOUNTS and _near(given, value, AMOUNTS[name])):
                raise Refusal("Differs", f"step {own.name}: {name} is {value}, not {given}")
        confirm_step(plan, step, book.situations[str(step.target)], bounds_of(book.policy))


def _near(one: str, other: str, least: int) -> bool:
    """Whether two readings may say this; an amount that the Runbook itself names was compared with it before."""
    try:
        first, second = parse_quantity(one), parse_quantity(other)
    except ValueError:
        return False
    return abs(first - second) <= max(Decimal(least), MOVES * max(abs(first), abs(second)))


class JudgingAgent:
    """An agent that says yes to nothing that it would not have proposed itself."""

    def __init__(self, agent: Agent, judge: Judge) -> None:
        self.role, self.speaks_in, self.speak = agent.role, agent.speaks_in, agent.speak
        self.agent = agent
        self._judge = judge

    async def vote(self, case: Case, plan: Plan) -> Ballot:
        """The agent's own no, else the judge's, else the agent's answer; with what the agent says beside it."""
        objection, own = await asyncio.gather(self._judge.objection(case, plan), self.agent.vote(case, plan))
        if objection is None or own.decision is Decision.REJECT:
            return own
        return replace(objection, aside=own.aside)
