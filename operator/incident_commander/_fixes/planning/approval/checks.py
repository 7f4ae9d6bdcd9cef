"""The tests behind the approval rules. A test describes what it found, if its rule applies."""

from collections.abc import Callable
from typing import NamedTuple

from incident_commander._core.tables.autonomy.rules import ApprovalRule, Caution, Condition, Permission, Veto
from incident_commander._fixes.actions.restore.step import explain_doubt
from incident_commander._fixes.planning.approval import onset, proof, release_jobs, revisions, sensitive_reverts
from incident_commander._fixes.planning.approval.callers import explain_newer_caller
from incident_commander._fixes.planning.approval.delegation import explain_delegation, explain_referral
from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.approval.earlier_plans import explain_undone_revert, explain_withdrawn_request
from incident_commander._fixes.planning.approval.edits import explain_repeated_edit
from incident_commander._fixes.planning.approval.moved_data import explain_moved_data
from incident_commander._fixes.planning.approval.notes import explain_authors_note
from incident_commander._fixes.planning.approval.permissions import explain_required_approver
from incident_commander._fixes.planning.approval.proposers import explain_reduced_capacity, explain_untrusted_proposer
from incident_commander._fixes.planning.approval.secret_edits import explain_unrestored_secret
from incident_commander._fixes.planning.approval.shared_config import explain_relying_reader, explain_unrestored_config
from incident_commander._fixes.planning.approval.timed_groups import explain_timed_group
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander._fixes.planning.autonomy import disruption
from incident_commander._fixes.planning.blast_radius import explain_pending_config
from incident_commander._fixes.planning.custom_fixes import explain_custom_fix
from incident_commander._fixes.planning.data import explain_data_loss
from incident_commander._fixes.planning.prevention import check_prevention


class WriteCheck(NamedTuple):
    """A test of one write that needs only the objects, so that the executor repeats it."""

    rule: ApprovalRule
    test: Callable[[Write], str | None]
    brief: Callable[[Derivation], str] | None = None
    """The finding for an approver, if the test's names a policy's field."""


class PlanCheck(NamedTuple):
    """A test that needs the diagnosis, the Runbook or the objects of all steps."""

    rule: ApprovalRule
    test: Callable[[Derivation], str | None]
    brief: Callable[[Derivation], str] | None = None


def _summarize_custom_fix(derivation: Derivation) -> str:
    subject = "the proposed fix" if derivation.plan.fix_proposal else f"Runbook {derivation.plan.runbook}"
    return f"{subject} is a team's own fix, which needs approval"


CHECKS: tuple[WriteCheck | PlanCheck, ...] = (
    WriteCheck(Permission.APPROVER_PERMISSIONS, lambda w: explain_required_approver(w.step, w.plan)),
    WriteCheck(Permission.APPROVER_WRITES, explain_delegation),
    PlanCheck(Permission.APPROVER_WRITES, explain_referral),
    WriteCheck(
        Permission.PROPOSED_FIX,
        lambda w: explain_untrusted_proposer(w.plan, w.policy),
        brief=lambda d: "a proposed fix needs approval",
    ),
    WriteCheck(Permission.REDUCED_CAPACITY, explain_reduced_capacity),
    PlanCheck(Permission.FORWARDED_ALERT, lambda d: proof.explain_forwarded_alert(d.incident, d.plan)),
    PlanCheck(Permission.CUSTOM_FIX, lambda d: explain_custom_fix(d.plan, d.runbook, d.policy), _summarize_custom_fix),
    PlanCheck(
        Permission.PREVENTION,
        lambda d: check_prevention(d.incident, d.plan, d.policy, (s.target for s in d.situations.values())),
        brief=lambda d: "the plan acts on a forecast, before anything has failed",
    ),
    PlanCheck(Permission.WITHDRAWN_REQUEST, explain_withdrawn_request),
    PlanCheck(Veto.MIGRATION, lambda d: revisions.explain_observed_migration(d.plan, d.hypothesis, d.situations)),
    WriteCheck(Veto.MIGRATION, revisions.explain_recorded_migration),
    WriteCheck(Veto.CHANGED_ADDRESS, sensitive_reverts.explain_changed_address),
    WriteCheck(Veto.CHANGED_ADDRESS, explain_moved_data),
    WriteCheck(Veto.CHANGED_CREDENTIAL, sensitive_reverts.explain_changed_credential),
    PlanCheck(Veto.REFUSALS, lambda d: proof.explain_refusals(d.plan, d.hypothesis)),
    WriteCheck(Veto.NEWER_CALLER, explain_newer_caller),
    PlanCheck(Veto.REPEATED_CHANGE, lambda d: proof.explain_unusual_edit(d.plan, d.hypothesis)),
    PlanCheck(Veto.REPEATED_CHANGE, explain_undone_revert),
    WriteCheck(Veto.REPEATED_CHANGE, explain_repeated_edit),
    WriteCheck(Veto.REPEATED_CHANGE, proof.explain_suspension),
    WriteCheck(Veto.AUTHORS_NOTE, explain_authors_note),
    PlanCheck(Condition.UNPROVEN, proof.explain_other_suspect),
    PlanCheck(Condition.FAILURE_ONSET, lambda d: onset.find_onset_conflict(d.plan, d.hypothesis)),
    PlanCheck(Condition.FAILING_DEPENDENCY, lambda d: onset.find_dependency_conflict(d.plan, d.hypothesis)),
    PlanCheck(Condition.FAILING_DEPENDENCY, lambda d: onset.explain_self_reported_failure(d.plan, d.hypothesis)),
    WriteCheck(Condition.ONE_OFF_JOB, release_jobs.explain_one_off_job),
    WriteCheck(Condition.TIMED_GROUP, explain_timed_group),
    WriteCheck(Condition.UNFIT_REVISION, revisions.explain_unfit_revision),
    PlanCheck(
        Condition.UNPROVEN_REVISION, lambda d: revisions.explain_unproven_revision(d.plan, d.hypothesis, d.situations)
    ),
    PlanCheck(Condition.INEXACT_REVERT, lambda d: proof.explain_inexact_revert(d.plan, d.hypothesis)),
    WriteCheck(Condition.INCOMPLETE_RESTORE, lambda w: explain_doubt(w.step, w.situation, w.plan.steps)),
    WriteCheck(Condition.SHARED_CONFIG, explain_relying_reader),
    PlanCheck(Condition.CHANGED_CONFIG, explain_unrestored_config),
    PlanCheck(Condition.CHANGED_CONFIG, lambda d: explain_pending_config(d.plan.blast_radius)),
    WriteCheck(Condition.CHANGED_SECRET, explain_unrestored_secret),
    WriteCheck(Condition.LOCAL_DATA, explain_data_loss),
    WriteCheck(Condition.SIDE_EFFECTS, lambda w: "; ".join(dict.fromkeys(w.impact.differences))),
    PlanCheck(Condition.TOO_FEW_PODS, disruption.explain_shortfalls, disruption.summarize_shortfalls),
    PlanCheck(
        Caution.POSSIBLE_MIGRATION, lambda d: revisions.explain_possible_migration(d.plan, d.hypothesis, d.situations)
    ),
    WriteCheck(Caution.RELEASE_JOB, release_jobs.explain_deployment_job),
    WriteCheck(Caution.RELEASE_JOB, release_jobs.explain_affected_job),
)
"""In the order in which ``Plan.approval_reason`` gives their findings. Voters add what metrics say about Secrets."""
