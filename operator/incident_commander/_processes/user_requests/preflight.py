"""Checks that report, before a decision is written, what the executor would refuse.

They are advisory: objects that the user may not read are skipped, and the executor repeats every check.
"""

from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime

from incident_agents._voters.preflight import RulebookReader
from incident_commander._core.consensus.certificate import explain_invalid_certificate
from incident_commander._core.ports import Cluster
from incident_commander._fixes.actions.fields import has_recorded_value
from incident_commander._fixes.actions.restore.span import is_target_recreated
from incident_commander._fixes.actions.send import fetch_object, read_stage_job
from incident_commander._fixes.actions.write import build_undo_request, is_undone, written_address
from incident_commander._fixes.guards.undo_barrier import explain_forbidden_undo
from incident_commander._processes.user_requests.errors import PlanRefused, StaleRequest
from incident_commander._reporting.formatting.plans import describe_manual_undo
from incident_commander.api import kinds
from incident_commander.api.agent import Agent
from incident_commander.api.custom_fields import assume_listed
from incident_commander.api.incident import Attempt, Certificate, Incident
from incident_commander.api.jobs import JobStage
from incident_commander.api.plan import Plan, Verb
from incident_commander.api.reasons import Reason
from incident_commander.errors import Forbidden, NotFound, Refusal

_OUTDATED_ADVICE = "the Incident gets a new plan shortly, or ends with the reason; check it before approving again"


async def check_targets(cluster: Cluster, plan: Plan) -> None:
    """Raise ``StaleRequest`` if a target was deleted or replaced, or a field in its pre-image changed."""
    for step in plan.steps:
        ref, kind = step.target, kinds.find_kind(step.target.api_version, step.target.kind)
        kind = kinds.custom_kind(ref.api_version, ref.kind) if step.sets_field else kind
        if kind is None or step.replaces_stuck_pod:  # The executor skips a stuck pod that is gone.
            continue
        try:
            target = await cluster.get(kind, ref.namespace if kind.namespaced else None, ref.name)
        except Forbidden:
            continue
        except NotFound:
            if is_target_recreated(step, plan):
                continue
            raise StaleRequest(f"{ref} was deleted", _OUTDATED_ADVICE) from None
        if ref.uid and target.get("metadata", {}).get("uid") != ref.uid:
            raise StaleRequest(f"{ref} was replaced by another object with the same name", _OUTDATED_ADVICE)
        recorded = step.pre_image if step.verb in (Verb.PATCH, Verb.DELEGATE) else ()
        if changed := next((field for field in recorded if not has_recorded_value(target, field)), None):
            raise StaleRequest(
                f"{ref} changed since the plan was made: {changed.path} was modified",
                "a new plan is requested within seconds; review and approve that one",
            )


def check_certificate(incident: Incident, plan: Plan, agents: Sequence[Agent] | None, now: datetime) -> Certificate:
    """Return the plan's certificate, or raise ``PlanRefused``. If ``agents`` is None, only check that it exists."""
    certificate = incident.status.consensus.certificate
    if certificate is None:
        raise PlanRefused("the plan has no certificate", "check the votes", "verify")
    if agents is not None and (flaw := explain_invalid_certificate(certificate, incident, plan, agents, now)):
        raise PlanRefused(f"the plan's certificate is invalid: {flaw}", "check the votes", "verify")
    return certificate


async def check_guards(cluster: Cluster, incident: Incident, plan: Plan, operator_namespace: str, now: datetime) -> str:
    """Raise ``PlanRefused`` if a guard denies the plan. Return the message of a guard that only delays it, if any."""
    targets = [step.target for step in plan.steps]
    listed = assume_listed((step.target, step.parameters) for step in plan.steps)
    reader = RulebookReader(cluster, operator_namespace, custom_fields=listed, reverts_objects=True)
    try:
        rulebook = await reader.read(incident, targets, now)
    except Forbidden:
        return ""
    if any(str(target) not in rulebook.situations for target in targets):
        return ""  # The target exists, but the approver may not read all of its related objects.
    if (denial := rulebook.certain(plan)) is not None:
        message = f"the plan would be refused by guard {denial.guard}: {denial.message}"
        raise PlanRefused(message, "resolve that first; nothing was recorded, and the plan still awaits approval", "")
    delay = rulebook.find_temporary_denial(plan)
    return delay.message if delay is not None else ""


async def check_undo(cluster: Cluster, attempt: Attempt) -> None:
    """Raise ``StaleRequest`` if the executor would refuse to undo a step of the attempt."""
    with suppress(Forbidden):
        if barrier := await explain_forbidden_undo(cluster, attempt):
            advice = "fix it forward, or revert the change with `kubectl incident revert ID --ignore-never`"
            raise StaleRequest(f"the undo would be refused: {barrier}", advice, "")
    for step in attempt.steps:
        if not step.undo_possible or step.delegation:
            continue
        try:
            if step.job:
                await read_stage_job(cluster, written_address(step), step.job, JobStage.UNDO)
                continue
            target = await fetch_object(cluster, written_address(step))
            if is_undone(step, target) is None:
                build_undo_request(step, target)
        except Forbidden:
            continue
        except Refusal as refusal:
            advice = "compare status.execution with the live object, and revert the change manually"
            if refusal.reason == Reason.CHANGED_SINCE:
                with suppress(Forbidden, Refusal):
                    live = [
                        (s, await fetch_object(cluster, written_address(s))) for s in attempt.steps if s.undo_possible
                    ]
                    if manual := describe_manual_undo(live):
                        advice = (
                            f"{manual}, or repeat kubectl incident undo with --partial"
                            if attempt.sole_patch
                            else manual
                        )
            raise StaleRequest(f"the undo would be refused: {refusal}", advice, "") from None
