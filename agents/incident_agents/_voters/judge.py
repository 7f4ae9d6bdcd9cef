"""Independent re-derivation of a plan, which every voter performs in addition to its own check.

The voter trusts nothing in the plan that it can derive. It diagnoses from its own evidence, reads Runbooks, policies
and objects, and plans again. One faulty or compromised component therefore cannot get a plan approved.

This module reads, and ``review`` decides. The evidence comes first, because its diagnosis names the objects to read.
"""

import asyncio
from collections.abc import Sequence

from incident_agents._voters.agent import Agent, Ballot, Case
from incident_agents._voters.approved_plans import may_overrule, select_approved_hypothesis
from incident_agents._voters.evidence_source import EvidenceSource
from incident_agents._voters.log_evidence import (
    find_logged_hypothesis,
)
from incident_agents._voters.preflight import RulebookReader
from incident_agents._voters.proposed.planner import FixPlanner
from incident_agents._voters.resolution.propose import merge_runbooks
from incident_agents._voters.review import (
    Review,
    abstain_without_logs,
    add_log_facts,
    adopt_edit_validity,
    adopt_logged_hypothesis,
    compare_with_candidates,
    confirm_reported_change,
    decide_vote,
    mark_incomplete,
    review_diagnosis,
    select_confirmed_hypothesis,
)
from incident_commander._core.ports import Cluster
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._fixes.planning.fix_proposals.relevance import list_other_objects
from incident_commander._fixes.planning.runbooks import parse_runbooks
from incident_commander._fixes.planning.symptoms import apply_plan_target
from incident_commander._fixes.planning.tried import tried_runbooks
from incident_commander.api.causes import Cause
from incident_commander.api.kinds import RUNBOOK
from incident_commander.api.plan import Plan
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Decision, Diagnosis, Hypothesis
from incident_commander.errors import Refusal


class Judge:
    """Plan re-derivation from an agent's own reads. Cluster Runbooks override ``packaged`` ones by name.

    Set ``relies_on_readers`` only for a role that is not a log reader, whose vote never confirms a log line.
    """

    def __init__(
        self,
        source: EvidenceSource,
        cluster: Cluster,
        rules: RulebookReader,
        packaged: Sequence[Runbook],
        *,
        relies_on_readers: bool = False,
        fixes: FixPlanner | None = None,
    ) -> None:
        self._source = source
        self._cluster = cluster
        self._rules = rules
        self._fixes = fixes
        self._packaged = list(packaged)
        self._relies_on_readers = relies_on_readers

    async def objection(self, case: Case, plan: Plan) -> Ballot | None:
        """Return a rejection or abstention, or None if the plan can be re-derived. May raise ``ClusterError``."""
        return (await self.review(case, plan)).objection

    async def review(self, case: Case, plan: Plan) -> Review:
        """Re-derive the plan, using the reported log lines only if log readers or a user must confirm them."""
        if plan.fix_proposal and self._fixes:
            return await self._fixes.review(case, plan, plan.fix_proposal)
        own = await self._check_own_evidence(case, plan)
        logged = adopt_logged_hypothesis(case, plan, own, relies_on_readers=self._relies_on_readers)
        if self._relies_on_readers and plan.cause is Cause.HARMFUL_CHANGE and own.needs_confirmation:
            evidence, _ = await self._source.diagnosis(case.incident, changes=True, narrow=False)
            logged = confirm_reported_change(case, plan, evidence)
        review = own if logged is None else await self._rederive_plan(case, plan, logged, read_logs=False)
        if review.objection is not None and may_overrule(case, plan, review.objection):
            review = await self._check_approved_plan(case, plan) or review
        return abstain_without_logs(case, plan, review) if self._relies_on_readers else review

    async def needs_logs(self, case: Case, plan: Plan) -> bool:
        """Return True if this agent sees the failure, but the plan depends on cited logs that it cannot read."""
        if find_logged_hypothesis(plan, case.diagnosis()) is None:
            return False
        return (await self._check_own_evidence(case, plan)).incomplete is not None

    async def _check_approved_plan(self, case: Case, plan: Plan) -> Review | None:
        """Re-derive the plan from its own cause and Runbook. Return None unless the voter sees the failure go on."""
        evidence, _ = await self._source.diagnosis(case.incident, changes=True, narrow=False)
        if (hypothesis := select_approved_hypothesis(case, plan, evidence)) is None:
            return None
        read_logs = self._source.has_read_logs(evidence)
        return await self._rederive_plan(case, plan, hypothesis, read_logs=read_logs, is_approved=True)

    async def _check_own_evidence(self, case: Case, plan: Plan) -> Review:
        """Compare the plan with partial, narrowed and then full evidence, until one of them confirms it."""
        if plan.only_asks:
            return Review(None, read_logs=False)
        if plan.is_symptom_only:
            return await self._rederive_plan(case, plan, None, read_logs=False)
        if (review := await self._check_partial_evidence(case, plan)) is not None and review.objection is None:
            return review
        evidence, diagnosis = await self._source.diagnosis(case.incident, changes=True)
        review = await self._check_diagnosis(case, plan, evidence, diagnosis)
        if review.objection is None or not evidence.omitted_hosts:
            return review
        evidence, diagnosis = await self._source.diagnosis(case.incident, changes=True, narrow=False)
        return await self._check_diagnosis(case, plan, evidence, diagnosis)

    async def _check_diagnosis(self, case: Case, plan: Plan, evidence: Evidence, diagnosis: Diagnosis) -> Review:
        """Compare the plan with one diagnosis."""
        read_logs = self._source.has_read_logs(evidence)
        support = review_diagnosis(case, plan, evidence, diagnosis, read_logs=read_logs)
        if isinstance(support, Review):
            return support
        return mark_incomplete(await self._rederive_plan(case, plan, support, read_logs=read_logs), support, plan)

    async def _check_partial_evidence(self, case: Case, plan: Plan) -> Review | None:
        """Re-derive the plan from partial evidence. None or an objection is inconclusive."""
        confirmed = await self._source.certain(case.incident, plan.cause)
        if confirmed is None or (hypothesis := select_confirmed_hypothesis(case, plan, *confirmed)) is None:
            return None
        return await self._rederive_plan(case, plan, hypothesis, read_logs=self._source.has_read_logs(confirmed[0]))

    async def _rederive_plan(
        self, case: Case, plan: Plan, hypothesis: Hypothesis | None, *, read_logs: bool, is_approved: bool = False
    ) -> Review:
        """Plan for the hypothesis, or without one for the symptom, and object if the result differs from ``plan``."""
        incident, relies_on_readers = case.incident, self._relies_on_readers
        if hypothesis is not None:
            hypothesis = add_log_facts(case, plan, hypothesis, read_logs=read_logs, relies_on_readers=relies_on_readers)
        runbooks = merge_runbooks(parse_runbooks(await self._cluster.list(RUNBOOK))[0], self._packaged)
        runbooks = [runbook for runbook in runbooks if runbook.spec.match.causes or plan.is_symptom_only]
        runbooks = [runbook for runbook in runbooks if not is_approved or runbook.metadata.name == plan.runbook]
        tried = tried_runbooks(incident.status.current_rounds, incident.status.current_attempts)
        derived, rulebook = await self._rules.candidates(
            incident, [hypothesis] if hypothesis else [], runbooks, tried, case.now, plan.issued_at
        )
        if relies_on_readers:
            derived = adopt_edit_validity(plan, derived)
        objection = compare_with_candidates(case, plan, derived, runbooks, rulebook)
        others = list_other_objects(plan, rulebook.situations) if objection is None and plan.is_standing_fix else []
        if others and self._fixes:
            try:
                await self._fixes.check_relevance(apply_plan_target(incident, plan), plan, others)
            except Refusal as refusal:
                objection = Ballot(Decision.REJECT, refusal.reason, str(refusal))
        return Review(objection, read_logs)


class JudgingAgent:
    """A wrapper that lets an agent approve only plans that it can re-derive."""

    def __init__(self, agent: Agent, judge: Judge) -> None:
        self.role, self.speaks_in, self.speak = agent.role, agent.speaks_in, agent.speak
        self.agent = agent
        self._judge = judge

    async def vote(self, case: Case, plan: Plan) -> Ballot:
        """Run the re-derivation and the agent's own check concurrently, on shared reads, and combine them."""
        checks = self._judge.review(case, plan), self.agent.vote(case, plan)
        review, ballot = await asyncio.gather(*checks, return_exceptions=True)
        if isinstance(review, BaseException):
            raise review
        if isinstance(ballot, BaseException):
            objection = review.build_ballot()
            # A plan that cannot be re-derived may hold malformed values, which must not suppress the objection.
            if objection is not None and isinstance(ballot, AttributeError | LookupError | TypeError | ValueError):
                return objection
            raise ballot
        return decide_vote(plan, review, ballot)
