"""The resolution agent's reads and the timing of its proposals."""

from collections.abc import Sequence
from dataclasses import replace

import structlog

from incident_agents._voters.agent import Ballot, Case
from incident_agents._voters.evidence_source import EvidenceSource
from incident_agents._voters.judge import Judge
from incident_agents._voters.log_evidence import (
    add_reported_facts,
    drop_explained_hangs,
    redact_diagnosis,
    require_log_approval,
)
from incident_agents._voters.preflight import RulebookReader
from incident_agents._voters.proposed.planner import FixPlanner
from incident_agents._voters.resolution.propose import (
    answer_weakened_diagnosis,
    answer_without_plan,
    build_proposal,
    has_same_hold,
    is_confident,
    merge_runbooks,
    select_hypotheses,
)
from incident_agents._voters.resolution.vote import vote_on_proposal
from incident_commander._core.ports import Cluster
from incident_commander._core.ports.freshness import require_fresh_reads
from incident_commander._facts.workloads.relevance import assess_relevance
from incident_commander._fixes.actions import rollouts
from incident_commander._fixes.actions.edits import is_journal_behind
from incident_commander._fixes.planning.fact_names import unknown_facts
from incident_commander._fixes.planning.failed_reverts import has_last_revert_failed
from incident_commander._fixes.planning.planner import Candidates, Declined
from incident_commander._fixes.planning.promql import find_invalid_queries
from incident_commander._fixes.planning.provenance import same_object
from incident_commander._fixes.planning.runbooks import parse_runbooks
from incident_commander._fixes.planning.stakes import MIN_ACTION_CONFIDENCE
from incident_commander._fixes.planning.step_parameters import wrong_parameters
from incident_commander._fixes.planning.symptoms import list_matching_alerts
from incident_commander._fixes.planning.tried import tried_runbooks
from incident_commander._fixes.planning.unusable import list_unusable
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.kinds import RUNBOOK
from incident_commander.api.plan import Plan
from incident_commander.api.role import Role
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import MIN_CONFIDENCE, Hypothesis, Proposal
from incident_commander.errors import Unavailable

_NEEDS_JOURNAL = ("NothingRemembered", "ChangedByOthers")

_log = structlog.get_logger(__name__)


class ResolutionAgent:
    """The agent that proposes plans. Runbooks in the cluster override ``packaged`` ones by name."""

    role = Role.RESOLUTION
    speaks_in = frozenset({Phase.DIAGNOSING, Phase.PLANNING})

    def __init__(
        self,
        cluster: Cluster,
        packaged: Sequence[Runbook],
        rules: RulebookReader,
        source: EvidenceSource,
        *,
        role: Role = Role.RESOLUTION,
        fixes: FixPlanner | None = None,
    ) -> None:
        self.role = role
        self._cluster = cluster
        self._packaged = list(packaged)
        self._logged_errors: set[str] = set()
        self._rules = rules
        self._fixes = fixes
        self._source = source
        self._judge = Judge(source, cluster, rules, packaged)

    async def speak(self, case: Case) -> Proposal | None:
        """Publish one proposal per planning request, and another when a guard's hold clears.

        A plan that the executor would always refuse is skipped in favour of the next Runbook.
        """
        if case.incident.status.proposing_role is not self.role:
            return None
        with require_fresh_reads():
            if self._fixes and (ref := case.incident.status.fix_proposal):
                return await self._fixes.propose(case, ref)
            if case.diagnosis() is None and Role.DIAGNOSIS in case.quarantined_roles:
                hypotheses = await self._diagnose_without_report(case)
            else:
                hypotheses = select_hypotheses(case, MIN_ACTION_CONFIDENCE)
            proposal = await (self._propose(case, hypotheses) if hypotheses else self._propose_for_symptom(case))
        return proposal or answer_without_plan(case)

    async def _propose_for_symptom(self, case: Case) -> Proposal | None:
        """Propose from the Runbooks that need no cause, or report why they do not match."""
        incident, status, previous = case.incident, case.incident.status, case.proposal()
        previous = previous if previous and previous.serial == status.planning_serial else None
        is_due = previous is None or previous.provisional or previous.hold is not None
        if not (is_due and status.planning_serial and incident.spec.alerts and case.diagnosis()):
            return None
        runbooks, unusable = await self._load_runbooks(incident)
        runbooks = [r for r in runbooks if not r.spec.match.causes and list_matching_alerts(incident, r)]
        if not (runbooks or unusable):
            return None
        tried = tried_runbooks(status.current_rounds, status.current_attempts)
        candidates, rulebook = await self._rules.candidates(incident, [], runbooks, tried, case.now, case.now)
        candidates = _add_unusable(candidates, unusable)
        if candidates.plans:
            proposal = build_proposal(incident, candidates, rulebook.find_temporary_denial(candidates.plans[0]))
            return None if has_same_hold(proposal, previous) else proposal
        reasons = {entry.reason for entry in candidates.declined}
        if previous and previous.provisional and reasons == {entry.reason for entry in previous.rejected or ()}:
            return None
        message = candidates.message if reasons else "no other Runbook matches the alert"
        return build_proposal(incident, candidates).model_copy(update={"provisional": True, "message": message})

    async def _diagnose_without_report(self, case: Case) -> list[Hypothesis]:
        """Return this agent's own hypotheses if a proposal is due and it could read the logs."""
        previous = case.proposal()
        if previous is not None and previous.serial == case.incident.status.planning_serial and previous.hold is None:
            return []
        evidence, own = await self._source.diagnosis(case.incident, changes=True)
        is_usable = self._source.has_read_logs(evidence) and is_confident(own, MIN_ACTION_CONFIDENCE)
        return redact_diagnosis(case, evidence, own).hypotheses if is_usable else []

    async def _propose(self, case: Case, hypotheses: Sequence[Hypothesis]) -> Proposal | None:
        """Derive plans from the Runbooks not yet tried, and return the proposal to publish.

        Return None if the diagnosis is too uncertain to escalate, or if the same guard still delays the plan. Raise
        ``Unavailable`` to retry if the change history lacks the latest edit.
        """
        if case.incident.status.phase is Phase.PLANNING and has_last_revert_failed(case.incident):
            hypotheses = case.incident.status.hypotheses or hypotheses  # The signed ones still advise that revert.
        if case.incident.status.phase is Phase.PLANNING or await self._names_bystander(case, hypotheses[0]):
            # The published diagnosis is wrong or predates the last plan, and voters use current evidence.
            evidence, current = await self._source.diagnosis(case.incident, changes=True)
            current, read_logs = redact_diagnosis(case, evidence, current), self._source.has_read_logs(evidence)
            current = current.model_copy(update={"hypotheses": drop_explained_hangs(current.hypotheses, hypotheses[0])})
            hypotheses = current.hypotheses if is_confident(current, MIN_ACTION_CONFIDENCE) else hypotheses
            hypotheses = [add_reported_facts(own, case.diagnosis(), read_logs=read_logs) for own in hypotheses]
        incident, status = case.incident, case.incident.status
        tried = tried_runbooks(status.current_rounds, status.current_attempts)
        runbooks, unusable = await self._load_runbooks(incident)
        candidates, rulebook = await self._rules.candidates(incident, hypotheses, runbooks, tried, case.now, case.now)
        candidates = _add_unusable(candidates, unusable)
        lacks_history = any(entry.reason in _NEEDS_JOURNAL for entry in candidates.declined)
        if lacks_history and any(is_journal_behind(situation, case.now) for situation in rulebook.situations.values()):
            raise Unavailable("the change journals have not stored the latest edit yet; planning is retried")
        if hypotheses[0].confidence < MIN_CONFIDENCE and all(plan.only_asks for plan in candidates.plans[:1]):
            # Too uncertain to escalate; a more confident diagnosis may follow.
            return await self._propose_for_symptom(case) or answer_weakened_diagnosis(case)
        if candidates.plans and await self._judge.needs_logs(case, candidates.plans[0]):
            candidates = replace(candidates, plans=(require_log_approval(candidates.plans[0]), *candidates.plans[1:]))
        new_proposal = build_proposal(
            incident, candidates, rulebook.find_temporary_denial(candidates.plans[0]) if candidates.plans else None
        )
        return None if has_same_hold(new_proposal, case.proposal()) else new_proposal

    async def _names_bystander(self, case: Case, reported: Hypothesis) -> bool:
        """Return True if the reported cause is in a healthy Deployment or similar workload unrelated to the target.

        Voters would reject a fix for it, but an escalation has no vote and would end the Incident unchallenged.
        """
        ref, target = reported.object, case.incident.spec.target_ref
        if ref is None or target is None or ref.kind not in rollouts.KINDS or same_object(ref, target):
            return False
        evidence = await self._source.evidence(case.incident)
        return self._source.has_read_logs(evidence) and assess_relevance(evidence, ref).relevant is False

    async def vote(self, case: Case, plan: Plan) -> Ballot:
        """Vote after recomputing the plan from the current objects and policy."""
        rulebook = await self._rules.read(case.incident, (step.target for step in plan.steps), case.now)
        return vote_on_proposal(case, plan, rulebook, self.role)

    async def _load_runbooks(self, incident: Incident) -> tuple[list[Runbook], Sequence[Declined]]:
        """Return the cluster's and the packaged Runbooks, and the invalid ones that name the Incident's alerts."""
        stored = await self._cluster.list(RUNBOOK)
        installed, problems = parse_runbooks(stored)
        for problem in problems:
            _log.warning("Skipping a Runbook that cannot be parsed", problem=problem)
        errors = {problem for runbook in installed for problem in _lint_runbook(runbook)}
        for problem in sorted(errors - self._logged_errors):
            _log.warning("Runbook is invalid: it can never be planned or never be verified", problem=problem)
        self._logged_errors = errors
        return merge_runbooks(installed, self._packaged), list_unusable(incident, stored)


def _add_unusable(candidates: Candidates, unusable: Sequence[Declined]) -> Candidates:
    judged = {plan.runbook for plan in candidates.plans} | {entry.runbook for entry in candidates.declined}
    return replace(candidates, declined=(*candidates.declined, *(d for d in unusable if d.runbook not in judged)))


def _lint_runbook(runbook: Runbook) -> list[str]:
    return [*unknown_facts(runbook, KNOWN), *wrong_parameters(runbook), *find_invalid_queries(runbook)]
