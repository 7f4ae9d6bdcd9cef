"""Take a FixProposal through the coordinator's limits, the planner and a dry run, without storing anything."""

import asyncio
from collections.abc import Sequence

from incident_agents._voters.agent import Ballot, Case
from incident_agents._voters.assembly import build_evidence_source
from incident_agents._voters.history import SerialHistory
from incident_agents._voters.preflight import RulebookReader
from incident_agents._voters.proposed.planner import FixPlanner, Links, add_approval_reasons
from incident_agents._voters.rulebook import Rulebook
from incident_agents._voters.verification.agent import VerificationAgent
from incident_commander._core.ports import ChangeHistory, Clock, Cluster, Metrics
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.deployers.leftovers import describe_step_leftovers
from incident_commander._fixes.guards.chain import BEFORE_APPROVAL
from incident_commander._fixes.planning.approval.permissions import list_required_permissions
from incident_commander._fixes.planning.fix_proposals.relevance import list_config_readers
from incident_commander._fixes.planning.fix_proposals.reverts import is_shared_object
from incident_commander._fixes.verification.delivery import describe_untested_readers
from incident_commander._fixes.verification.observation import CHANGE_IN_PLACE
from incident_commander._fixes.verification.service.served import USERS_SERVED
from incident_commander._processes.coordinator.fix_proposals.controller import admit_proposal
from incident_commander._processes.coordinator.fix_proposals.limits import explain_wait
from incident_commander._processes.coordinator.fix_proposals.transitions import start_fix
from incident_commander._processes.coordinator.view import CoordinatorSettings, View
from incident_commander._reporting.formatting.plans import describe_verification
from incident_commander._reporting.views.proposed_fix import build_whole_diff
from incident_commander.api.blast_radius import BlastRadius
from incident_commander.api.delegation import RecordedRevert
from incident_commander.api.fix_proposal import FixProposal
from incident_commander.api.fix_proposal.preview import FixPreview, PreviewedStep, PreviewRefusal
from incident_commander.api.incident import Incident
from incident_commander.api.plan import Plan, Step
from incident_commander.api.policy import Mode
from incident_commander.api.role import Role
from incident_commander.api.statement import Decision
from incident_commander.settings import Settings


class Previewer:
    """Computes previews with readers of its own, so that it takes no cache entry or collection slot from a vote."""

    def __init__(
        self, cluster: Cluster, metrics: Metrics | None, clock: Clock, history: ChangeHistory | None, settings: Settings
    ) -> None:
        self._cluster, self._clock = cluster, clock
        history = SerialHistory(history) if history is not None else None
        namespace, disabled = settings.namespace, settings.disabled_actions
        rules = RulebookReader(
            cluster,
            namespace,
            disabled,
            history,
            metrics,
            settings.custom_fields,
            settings.revert_objects,
            fix_proposals=True,
        )
        # The evidence of a voter that reads no logs: the author may have no access to them.
        source = build_evidence_source(
            Role.COMMUNICATION,
            cluster,
            metrics,
            clock,
            operator_namespace=namespace,
            disabled_actions=disabled,
            history=history,
        )
        self._verifier = VerificationAgent(cluster, metrics, rules, history)
        self._planner = FixPlanner(cluster, rules, source, self._verifier.probe_checks)

    async def compute(self, proposal: FixProposal) -> FixPreview:
        """Return the preview, before redaction. Raises ``Refusal`` if there is no plan, and ``ClusterError``."""
        now = self._clock.now()
        chosen, peers = await admit_proposal(self._cluster, proposal, now)
        status = start_fix(View(now, chosen, CoordinatorSettings()), proposal).status
        # Evidence is cached by UID, which an Incident that is yet to be opened lacks.
        metadata = chosen.metadata.model_copy(update={"uid": chosen.metadata.uid or proposal.metadata.uid})
        incident = chosen.model_copy(update={"metadata": metadata, "status": status})
        plan, rulebook = await self._planner.build_plan(incident, proposal, now, now)
        links, ballot = await asyncio.gather(
            self._planner.preview_links(incident, plan, rulebook), self._verifier.vote(Case(now, incident), plan)
        )
        unlinked = (await self._planner.check_changes(incident, plan, now))[0] if plan.is_delegated else []
        wait = explain_wait(proposal, peers, chosen, now)
        return _build_preview(chosen, plan, rulebook, ballot, wait, links, unlinked)


def _build_preview(
    incident: Incident,
    plan: Plan,
    rulebook: Rulebook,
    ballot: Ballot,
    wait: str,
    links: Links,
    unlinked: Sequence[RecordedRevert],
) -> FixPreview:
    shared = [revert for revert in unlinked if is_shared_object(revert.object, incident.metadata.namespace)]
    links = links | {str(revert.object): None for revert in unlinked if revert not in shared}
    denials, is_refused = rulebook.objections(plan), ballot.decision is not Decision.APPROVE
    notes = [f"the fix would wait: {reason}" for reason in (wait, *(denial.message for denial in denials)) if reason]
    notes += [
        f"expect a refusal (ActsElsewhere) unless the failing workloads log errors that {revert.description} causes, "
        "such as failed DNS lookups or denied requests; a preview cannot read logs"
        for revert in shared
    ]
    if plan.is_written_by_approver:
        notes.append(
            "kubectl incident approve shows the exact difference, and writes it with the approver's credentials"
        )
    if plan.delivery is not None:
        notes.append(f"delivered through Git ({plan.delivery}), if the edit can be proven in the repository")
    restarted = {str(step.target) for step in plan.steps if step.changes_pod_template}
    if readers := [r for r in list_config_readers(plan, rulebook.situations) if reference(r.workload) not in restarted]:
        notes.append(f"the fix may end as Unverified: {describe_untested_readers(readers)}")
    is_comparable = not any(step.delegation or step.is_custom_fix for step in plan.steps)
    if incident.spec.alerts and plan.needs_approval and is_comparable:
        notes.append("the fix needs no approval if it equals a plan that the operator would apply by itself")
    verification = plan.verification
    if not incident.spec.alerts:
        verification = verification.model_copy(update={"alert_resolved": False})
    return FixPreview(
        refusals=[PreviewRefusal(reason=ballot.reason, message=ballot.message)] if is_refused else [],
        incident=incident.metadata.name if incident.metadata.uid else None,
        steps=[_build_step(step, rulebook.situations[str(step.target)], is_refused=is_refused) for step in plan.steps],
        blast_radius=_confine_radius(plan.blast_radius, incident.metadata.namespace) if plan.blast_radius else None,
        passed_guards=[name for name, _ in BEFORE_APPROVAL if all(denial.guard != name for denial in denials)],
        checks=[
            f"{describe_verification(verification)}, for {verification.window_seconds} s",
            f"whether users are served ({USERS_SERVED}) and the change stays in place ({CHANGE_IN_PLACE})",
        ],
        approval=_describe_approval(add_approval_reasons(plan, links), rulebook.mode),
        notes=[] if is_refused else notes,
        is_refusal_likely=not is_refused and bool(shared),
    )


def _build_step(step: Step, situation: Situation, *, is_refused: bool) -> PreviewedStep:
    live = situation.target
    return PreviewedStep(
        target=str(step.target),
        summary=step.summary,
        diff="".join(f"{mark:1} {text}\n" for hunk in build_whole_diff(step, live=live) for mark, text in hunk),
        undo=_describe_undo(step),
        leftovers=None if is_refused else describe_step_leftovers(step, situation) or None,
    )


def _describe_undo(step: Step) -> str:
    if not step.undo.possible:
        return f"not possible: {step.undo.reason}"
    if step.has_manual_undo:
        return "never automatic; a user runs kubectl incident undo"
    if step.job:
        return "the template's undo command runs"
    return "the object's fields are restored, but not data that the application changed"


def _confine_radius(radius: BlastRadius, namespace: str | None) -> BlastRadius:
    local = [workload for workload in radius.dependants or () if workload.namespace == namespace]
    return radius.model_copy(update={"dependants": local or None})


def _describe_approval(plan: Plan, mode: Mode) -> str | None:
    if not plan.needs_approval and mode is Mode.AUTO:
        return None
    reason = plan.approval_reason or f"the policy is in mode {mode}"
    unnamed = [str(needed) for needed in list_required_permissions(plan) if str(needed) not in reason]
    return f"{reason}; the approver must have permission to {' and '.join(unnamed)}" if unnamed else reason
