"""Treat a proposed fix as the operator's own plan if both make the same writes."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_agents._voters.evidence_source import EvidenceSource
from incident_agents._voters.log_evidence import add_reported_facts
from incident_agents._voters.preflight import RulebookReader
from incident_agents._voters.resolution.propose import is_confident, merge_runbooks
from incident_agents._voters.rulebook import Rulebook
from incident_commander._core.consensus.digest import with_digest
from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.changes.edited import CHANGE_CAUSE
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions import normalise_template
from incident_commander._fixes.guards.rejections import apply_rejections
from incident_commander._fixes.planning.approval.writes import list_writes
from incident_commander._fixes.planning.runbooks import parse_runbooks
from incident_commander._fixes.planning.stakes import MIN_ACTION_CONFIDENCE
from incident_commander._fixes.planning.tried import tried_runbooks
from incident_commander.api.incident import Incident
from incident_commander.api.kinds import RUNBOOK
from incident_commander.api.plan import Plan
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Diagnosis
from incident_commander.errors import Refusal


@dataclass(frozen=True, slots=True)
class EqualPlans:
    """Derives the plan that the agent would propose by itself. Methods may raise ``ClusterError``."""

    cluster: Cluster
    rules: RulebookReader
    source: EvidenceSource
    packaged: Sequence[Runbook]

    async def adopt_autonomy(self, incident: Incident, plan: Plan, rulebook: Rulebook, now: datetime) -> Plan:
        """Return the proposed plan with the answer of the agent's own best plan, if that has the same effect.

        A fix that the MCP server submits always keeps its approval.
        """
        is_eligible = plan.fix_proposal is not None and not plan.fix_proposal.submitted_by and plan.needs_approval
        if _has_unknown_effect(plan) or not (is_eligible and incident.spec.alerts):
            return plan
        evidence, diagnosis = await self.source.diagnosis(incident, changes=True)
        if not is_confident(diagnosis, MIN_ACTION_CONFIDENCE):
            return plan
        status, read_logs = incident.status, self.source.has_read_logs(evidence)
        reported = Diagnosis(hypotheses=status.hypotheses)
        hypotheses = [add_reported_facts(own, reported, read_logs=read_logs) for own in diagnosis.hypotheses]
        runbooks = merge_runbooks(parse_runbooks(await self.cluster.list(RUNBOOK))[0], list(self.packaged))
        tried = tried_runbooks(status.current_rounds, status.current_attempts)
        diagnosed = [runbook for runbook in runbooks if runbook.spec.match.causes]
        derived, own_rulebook = await self.rules.candidates(incident, hypotheses, diagnosed, tried, now, plan.issued_at)
        own = next(iter(derived.plans), None)
        if (
            own is None
            or own.autonomy is None
            or _has_unknown_effect(own)
            or not _has_same_effect(plan, rulebook, own, own_rulebook)
        ):
            return plan
        adopted = plan.model_copy(update={"autonomy": own.autonomy, "approval_reason": own.approval_reason})
        return apply_rejections(with_digest(adopted), rulebook.situations, rulebook.history, now)


def _has_unknown_effect(plan: Plan) -> bool:
    """Return True if the steps' operations do not show all that the plan changes."""
    return any(step.delegation or step.is_custom_fix for step in plan.steps)


def _has_same_effect(plan: Plan, rulebook: Rulebook, other: Plan, other_rulebook: Rulebook) -> bool:
    try:
        first, second = (
            {str(w.step.target): (w.step.changes_pod_template, _drop_bookkeeping(w.after)) for w in list_writes(*side)}
            for side in ((plan, rulebook.situations), (other, other_rulebook.situations))
        )
    except Refusal:
        return False
    return first == second


def _drop_bookkeeping(obj: Object | None) -> Object | None:
    """Return an object without its status, the annotations that record a rollback, and the time of a restart."""
    if obj is None:
        return None
    annotations = fields.strings(obj, "metadata", "annotations")
    content = {name: value for name, value in obj.items() if name not in ("metadata", "status")}
    if template := fields.mapping(obj, "spec", "template"):
        content["spec"] = {**fields.mapping(obj, "spec"), "template": normalise_template(template)}
    own = {key: value for key, value in annotations.items() if key != CHANGE_CAUSE[-1]}
    return {**content, "labels": fields.strings(obj, "metadata", "labels"), "annotations": own}
