"""The next step that an Incident would take if it were alone. Pure."""

from dataclasses import dataclass
from datetime import timedelta

from incident_commander._core.tables.hold.facts import Fix, Stage, Step
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import read_by
from incident_commander._fixes.planning.approval.onset import is_revert
from incident_commander._fixes.planning.change_steps import find_offer, list_restored_targets
from incident_commander._processes.coordinator.approval.revote import is_revote
from incident_commander._processes.coordinator.failure.identity import list_firing
from incident_commander._processes.coordinator.phases.execution import nothing_written
from incident_commander._processes.coordinator.phases.outcome import is_acceptable
from incident_commander._processes.coordinator.relations.failure import (
    find_specific_cause,
    get_planning_reason,
    is_automatic,
    is_waiting,
)
from incident_commander._processes.coordinator.transition import Transition
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.reports.verdicts import is_manual
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, IncidentStatus, Outcome, Phase
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason

MAX_RELATED_GAP = timedelta(minutes=15)
"""Alert rules for one outage fire up to this far apart, because their ``for`` differs."""
PLANNING_PHASES = (Phase.DIAGNOSING, Phase.PLANNING)


@dataclass(frozen=True, slots=True)
class Intent:
    """A step that other Incidents may hold."""

    view: View
    incident: Incident
    """The Incident as it would be after the step, and so with its diagnosis."""
    step: Step
    plan: Plan | None = None

    @property
    def fix(self) -> Fix:
        """The kind of the plan."""
        if self.plan is None:
            return Fix.NONE
        return Fix.REVERT if is_revert(self.plan) else Fix.OTHER

    @property
    def stage(self) -> Stage:
        """The Incident's progress before this step."""
        incident, status = self.view.incident, self.view.incident.status
        if status.phase is Phase.PENDING:
            return Stage.NEW  # A proposed fix may have interrupted its wait.
        if incident.spec.claim is not None or not nothing_written(incident):
            return Stage.HANDLED
        has_decided = status.consensus.round or any(entry.outcome for entry in status.timeline)
        return Stage.UNTOUCHED if has_decided else Stage.NEW

    @property
    def dependencies(self) -> set[str]:
        """The target's configuration, the diagnosed object and the plan's objects, if a fix to them may be shared."""
        status, target, phase = self.incident.status, self.incident.spec.target_ref, self.view.incident.status.phase
        may_share = self.stage is not Stage.HANDLED and self.step is not Step.FOLLOW_UP and phase is not Phase.PENDING
        if target is None or not target.namespace or not may_share:
            return set()
        references = {str(hypothesis.object) for hypothesis in status.hypotheses[:1] if hypothesis.object}
        references |= {str(step.target) for step in (status.plan.steps if status.plan else ())}
        if offer := find_offer(status.hypotheses):  # Once its objects are restored, it yields no plan that names them.
            references |= set(map(str, list_restored_targets([offer])))
        spec = fields.mapping(self.view.target_object or {}, "spec")
        spec = fields.mapping(spec, "jobTemplate", "spec") or spec
        pod_spec = fields.mapping(spec, "template", "spec") or spec
        references |= {f"{source.kind}/{target.namespace}/{name}" for source, name in read_by(pod_spec)}
        return references - {str(target)}


def find_intent(view: View, alone: Transition) -> Intent | None:
    """Classify the transition that ``decide`` returns without a hold. Return None if no link could change it."""
    before, after = view.incident.status, alone.status
    incident = view.incident.model_copy(update={"status": after})
    if before.phase is Phase.PENDING:
        return Intent(view, view.incident, Step.PAGE) if before.cascade is not None else None
    is_planning = before.phase in PLANNING_PHASES
    if before.fix_proposal is not None or (is_planning and alone.quarantines):
        return None
    if is_waiting(view.incident) and after.planning_serial > before.planning_serial and after.phase is Phase.PLANNING:
        return _classify_proposal(view, incident)
    if after.phase is before.phase or after.timeline == before.timeline:
        if after.phase is Phase.PLANNING and get_planning_reason(incident) == Reason.AWAITING_SHARED_FIX:
            return Intent(view, incident, Step.PAGE)
        return Intent(view, incident, Step.FOLLOW_UP) if lacks_explanation(view, incident) else None
    if after.phase is Phase.ESCALATED:
        return Intent(view, incident, Step.PAGE)
    if after.phase is Phase.AWAITING_APPROVAL:
        return None if is_revote(after) else Intent(view, incident, Step.ASK, after.plan)
    if before.phase is Phase.AWAITING_APPROVAL and after.phase is Phase.VOTING:
        return None
    if after.timeline[-1].reason == Reason.SELF_HEALED:
        return Intent(view, incident, Step.CLOSE)
    return _classify_proposal(view, incident) if is_planning and _pursues_plan(after) else None


def lacks_explanation(view: View, incident: Incident) -> bool:
    """Return True if the Incident was escalated recently, without a plan or a cause that is certainly its own."""
    status, cause = incident.status, find_specific_cause(incident)
    # An application's error message may only be the effect of another workload's failure.
    is_explained = cause is not None and cause.cause is not Cause.APPLICATION_ERROR
    if status.phase is not Phase.ESCALATED or status.consensus.certificate or is_explained:
        return False
    is_recent = view.now - (status.finished_at or view.now) <= MAX_RELATED_GAP
    return is_recent and bool(list_firing(incident) or is_manual(incident))


def _pursues_plan(status: IncidentStatus) -> bool:
    return status.phase in (Phase.PLANNING, Phase.VOTING) or status.outcome is Outcome.RECOMMENDED


def _classify_proposal(view: View, incident: Incident) -> Intent:
    plans = view.proposal.plans if view.proposal is not None else []
    plan = next((plan for plan in plans if is_acceptable(plan, view.incident)), None)
    if plan is None or plan.only_asks:
        return Intent(view, incident, Step.PAGE)
    return Intent(view, incident, Step.WRITE if is_automatic(view.mode, plan) else Step.OFFER, plan)
