"""An agent's own derivation of the plan for a FixProposal. The proposing agent and every voter use it."""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime

from incident_agents._voters.agent import Ballot, Case
from incident_agents._voters.evidence_source import EvidenceSource
from incident_agents._voters.preflight import RulebookReader
from incident_agents._voters.proposed.changes import list_unlinked_reverts, require_whole_upgrade
from incident_agents._voters.proposed.equal_plan import EqualPlans
from incident_agents._voters.resolution.propose import build_proposal, has_same_hold
from incident_agents._voters.review import Review, compare_with_expected
from incident_agents._voters.rulebook import Rulebook
from incident_agents._voters.verification.vote import CheckAvailability, describe_measurement
from incident_commander._core.consensus.autonomy.record import add_evidence
from incident_commander._core.consensus.log_readers import mark_unconfirmed
from incident_commander._core.ports import Cluster
from incident_commander._core.tables.autonomy.rules import LateRule
from incident_commander._facts.collect.scope import Scope
from incident_commander._facts.workloads.dependants import WORKLOAD_KINDS
from incident_commander._fixes.guards.gather import read_fix_proposal
from incident_commander._fixes.planning.fix_proposals.provenance import require_proposed
from incident_commander._fixes.planning.fix_proposals.relevance import explain_link, list_other_objects
from incident_commander._fixes.planning.fix_proposals.steps import RUNBOOK_NAME
from incident_commander._fixes.planning.planner import Candidates, Declined
from incident_commander.api import kinds
from incident_commander.api.delegation import RecordedRevert
from incident_commander.api.fix_proposal import FixProposal
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import FixProposalRef, Plan
from incident_commander.api.reasons import VoteReason
from incident_commander.api.statement import Decision, Proposal
from incident_commander.errors import Refusal

_LINK_SCOPE = Scope(
    (*WORKLOAD_KINDS, kinds.SERVICE, kinds.ENDPOINT_SLICE, kinds.INGRESS, kinds.CONFIG_MAP), logs=False, metrics=False
)
"""Enough to find most links, at a fraction of the cost of all evidence."""
_MAX_PROBES = 3
"""A check that times out on a busy node may work at the next try."""
Links = dict[str, str | None]
"""For each changed object of another workload, its link to the failure. None if no link is known."""


def add_approval_reasons(plan: Plan, links: Links) -> Plan:
    """Require approval for each change to another workload."""
    unknown = f"has no known link to the failing {plan.object}, so check that it causes the failure"
    doubts = (link or f"{ref} {unknown}" for ref, link in links.items())
    for doubt in reversed(list(doubts)):
        plan = add_evidence(plan, LateRule.OTHER_WORKLOAD, doubt, is_first=True)
    return plan


@dataclass(frozen=True, slots=True)
class FixPlanner:
    """Plans and reviews proposed fixes with one agent's identity. Methods may raise ``ClusterError``."""

    cluster: Cluster
    rules: RulebookReader
    source: EvidenceSource
    probe_checks: Callable[[Incident, Plan, datetime], Awaitable[CheckAvailability]]
    equal_plans: EqualPlans | None = None

    async def derive(
        self, incident: Incident, proposal: FixProposal, now: datetime, issued_at: datetime
    ) -> tuple[Plan, Rulebook, bool]:
        """Return the plan, its guard inputs and whether logs were read.

        Raises ``Refusal`` unless the fix is allowed, reversible, measurable and related to the Incident.
        """
        plan, rulebook = await self.build_plan(incident, proposal, now, issued_at)
        for _ in range(_MAX_PROBES):
            measurement = describe_measurement(plan, await self.probe_checks(incident, plan, now))
            if measurement.measurable:
                break
        else:
            raise Refusal(VoteReason.NOT_MEASURABLE, f"the fix could not be verified: {measurement.message}")
        others = list_other_objects(plan, rulebook.situations)
        is_vote, scope = incident.status.phase is Phase.VOTING, self.source.restrict(replace(_LINK_SCOPE, logs=True))
        if plan.is_delegated:
            unlinked, has_logs = await self.check_changes(incident, plan, now)
            links = (await self.check_relevance(incident, plan, others))[0] if others else {}
            return add_approval_reasons(plan, links | {str(r.object): None for r in unlinked}), rulebook, has_logs
        if not others and not (is_vote and scope.logs):
            return plan, rulebook, False  # Only a vote must state whether the logs were read.
        if is_vote:
            links, has_logs = await self._find_links(incident, plan, others, scope)
        else:  # The approver sees the proposer's reasons, so they use all evidence.
            links, has_logs = await self.check_relevance(incident, plan, others)
        return add_approval_reasons(plan, links), rulebook, has_logs

    async def build_plan(
        self, incident: Incident, proposal: FixProposal, now: datetime, issued_at: datetime
    ) -> tuple[Plan, Rulebook]:
        """Return the plan and its guard inputs. Raises ``Refusal`` unless the fix is allowed and reversible."""
        candidates, rulebook = await self.rules.derive_fix(incident, proposal, now, issued_at)
        if not candidates.plans:
            raise Refusal(candidates.declined[0].reason, candidates.declined[0].message)
        plan = candidates.plans[0]
        if self.equal_plans is not None:
            plan = await self.equal_plans.adopt_autonomy(incident, plan, rulebook, now)
        interrupted = incident.status.fix_run.interrupted if incident.status.fix_run else None
        if interrupted is not None and interrupted.phase in (Phase.PENDING, Phase.PLANNING):
            plan = mark_unconfirmed(
                plan, "the Incident was waiting for a guard or for another Incident", LateRule.INTERRUPTED_WAIT
            )
        return plan, rulebook

    async def check_relevance(
        self, incident: Incident, plan: Plan, others: list[list[TargetRef]], scope: Scope | None = None
    ) -> tuple[Links, bool]:
        """Return the links of other workloads' objects, and whether logs were read. Raises ``Refusal``.

        A proposed fix without a known link only cautions its approver. A standing Runbook's is refused, but an agent
        without logs cannot rule a link out, and leaves that to the log readers.
        """
        evidence = await self.source.evidence(incident, scope)
        has_logs = (scope is None or scope.logs) and self.source.has_read_logs(evidence)
        is_listed = others and evidence.was_collected(kinds.CONFIG_MAP)
        configs = await self.cluster.list(kinds.CONFIG_MAP, incident.metadata.namespace) if is_listed else []
        links = {str(refs[0]): explain_link(incident, evidence, plan, refs, configs) for refs in others}
        if has_logs and not plan.fix_proposal and (unlinked := [ref for ref, link in links.items() if link is None]):
            message = f"no dependency links {unlinked[0]} to the failing {plan.object}"
            raise Refusal(VoteReason.ACTS_ELSEWHERE, f"{message}; propose the change as a fix instead")
        return links, has_logs

    async def check_changes(self, incident: Incident, plan: Plan, now: datetime) -> tuple[list[RecordedRevert], bool]:
        """Return the approver's reverts that have no known link, and whether logs were read. Raises ``Refusal``."""
        evidence = await self.source.evidence(incident, changes=True)
        require_whole_upgrade(plan, evidence)
        reads_logs = self.source.restrict(replace(_LINK_SCOPE, logs=True)).logs
        unlinked = list_unlinked_reverts(incident, plan, evidence, now, reads_logs=reads_logs)
        return unlinked, self.source.has_read_logs(evidence)

    async def preview_links(self, incident: Incident, plan: Plan, rulebook: Rulebook) -> Links:
        """Return the links from as few reads as possible. Raises ``Refusal``."""
        if not (others := list_other_objects(plan, rulebook.situations)):
            return {}
        return (await self._find_links(incident, plan, others, _LINK_SCOPE))[0]

    async def _find_links(
        self, incident: Incident, plan: Plan, others: list[list[TargetRef]], scope: Scope
    ) -> tuple[Links, bool]:
        """Check relevance within the scope, and with all evidence if a link is missing."""
        with suppress(Refusal):
            links, has_logs = await self.check_relevance(incident, plan, others, scope)
            if all(links.values()):
                return links, has_logs
        return await self.check_relevance(incident, plan, others)

    async def propose(self, case: Case, ref: FixProposalRef) -> Proposal | None:
        """Return the statement with the fix's plan or refusal, or None if the published one is current."""
        incident, previous, now = case.incident, case.proposal(), case.now
        is_current = previous and previous.serial == incident.status.planning_serial and previous.hold is None
        if is_current or incident.status.phase is not Phase.PLANNING:
            return None
        try:
            proposal = await read_fix_proposal(self.cluster, incident, ref, now)
            plan, rulebook, _ = await self.derive(incident, proposal, now, now)
        except Refusal as refusal:
            return build_proposal(incident, Candidates((), (Declined(RUNBOOK_NAME, refusal.reason, str(refusal)),)))
        statement = build_proposal(incident, Candidates((plan,), ()), rulebook.find_temporary_denial(plan))
        return None if has_same_hold(statement, previous) else statement

    async def review(self, case: Case, plan: Plan, ref: FixProposalRef) -> Review:
        """Object unless the live FixProposal yields the same plan."""
        incident = case.incident
        try:
            proposal = await read_fix_proposal(self.cluster, incident, ref, case.now)
            expected, rulebook, read_logs = await self.derive(incident, proposal, case.now, plan.issued_at)
            patches = [step for step in expected.steps if step.is_patch]
            require_proposed(incident, plan, await self.rules.translate_fix(incident, proposal), patches)
        except Refusal as refusal:
            return Review(Ballot(Decision.REJECT, refusal.reason, str(refusal)), read_logs=False)
        return Review(compare_with_expected(case, plan, expected, rulebook), read_logs)
