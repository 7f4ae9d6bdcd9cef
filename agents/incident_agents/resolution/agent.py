"""Resolution as an agent: what it reads, and when it proposes."""

from __future__ import annotations

from collections.abc import Sequence

import structlog

from incident_agents.agent import Ballot, Case
from incident_agents.evidence_source import EvidenceSource
from incident_agents.preflight import RulebookReader
from incident_agents.resolution.propose import confident, merged, proposal, says_the_same, wanted
from incident_agents.resolution.vote import vote
from incident_commander.actions.edits import is_journal_behind
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.incident import Phase
from incident_commander.api.kinds import RUNBOOK
from incident_commander.api.plan import Plan
from incident_commander.api.role import Role
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import MIN_CONFIDENCE, Proposal
from incident_commander.errors import Unavailable
from incident_commander.planning.fact_names import unknown_facts
from incident_commander.planning.intent import add_reported_config_error
from incident_commander.planning.policy import bounds_of
from incident_commander.planning.promql import unmeasurable
from incident_commander.planning.runbooks import runbooks_of
from incident_commander.planning.stakes import LEAST
from incident_commander.planning.step_parameters import wrong_parameters
from incident_commander.planning.tried import tried_runbooks
from incident_commander.ports import Cluster

_NEEDS_JOURNAL = ("NothingRemembered", "ChangedByOthers")

_log = structlog.get_logger(__name__)


class ResolutionAgent:
    """``packaged`` runbooks count where the cluster has none of their name: a team overrides one by its name."""

    role = Role.RESOLUTION
    speaks_in = frozenset({Phase.DIAGNOSING, Phase.PLANNING})

    def __init__(
        self, cluster: Cluster, packaged: Sequence[Runbook], rules: RulebookReader, source: EvidenceSource
    ) -> None:
        self._cluster = cluster
        self._packaged = list(packaged)
        self._told: set[str] = set()
        self._rules = rules
        self._source = source

    async def speak(self, case: Case) -> Proposal | None:
        """One proposal for each time that plans are asked for, and one more when what held it up has passed.

        Nothing is proposed that the executor would refuse whenever it is asked: the next runbook is.
        """
        hypotheses = wanted(case, LEAST)
        if not hypotheses:
            return None
        if case.incident.status.phase is Phase.PLANNING:
            # What was diagnosed is of before the last plan; voters judge by what they see now.
            _, found_now = await self._source.diagnosis(case.incident)
            hypotheses = found_now.hypotheses if confident(found_now, LEAST) else hypotheses
            hypotheses = [add_reported_config_error(hypothesis, case.diagnosis()) for hypothesis in hypotheses]
        incident, status = case.incident, case.incident.status
        done = tried_runbooks(status.consensus.history, status.execution.attempts)
        runbooks = await self._runbooks()
        found, book = await self._rules.candidates(incident, hypotheses, runbooks, done, case.now, case.now)
        lacks_history = any(entry.reason in _NEEDS_JOURNAL for entry in found.declined)
        if lacks_history and any(is_journal_behind(situation, case.now) for situation in book.situations.values()):
            raise Unavailable("the change journals have not stored the latest edit yet; planning is retried")
        if hypotheses[0].confidence < MIN_CONFIDENCE and all(plan.only_asks for plan in found.plans[:1]):
            return None  # who is asked about so little would learn nothing; a surer diagnosis may follow
        said = proposal(incident, found, book.passing(found.plans[0]) if found.plans else None)
        return None if says_the_same(said, case.proposal()) else said

    async def vote(self, case: Case, plan: Plan) -> Ballot:
        """Recomputed from the present objects, under the present rules."""
        book = await self._rules.read(case.incident, (step.target for step in plan.steps), case.now)
        return vote(plan, case.proposal(), book.situations, bounds_of(book.policy), book.certain(plan))

    async def _runbooks(self) -> list[Runbook]:
        found, problems = runbooks_of(await self._cluster.list(RUNBOOK))
        for problem in problems:
            _log.warning("Runbook is not readable and is left out", problem=problem)
        mistakes = {problem for runbook in found for problem in _mistakes(runbook)}
        for problem in sorted(mistakes - self._told):
            _log.warning("Runbook has a mistake: it is never planned, or never proven", problem=problem)
        self._told = mistakes
        return merged(found, self._packaged)


def _mistakes(runbook: Runbook) -> list[str]:
    return [*unknown_facts(runbook, KNOWN), *wrong_parameters(runbook), *unmeasurable(runbook)]
