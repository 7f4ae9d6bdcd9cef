"""Queries over the attempt history, shared by the guards."""

from collections.abc import Iterable
from dataclasses import replace
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.intake.revision import revision_digest
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.authorship import list_editors
from incident_commander._fixes.guards.guard import GuardInput, PastAttempt
from incident_commander.api.custom_fields import PATCH_RESULT_UNKNOWN
from incident_commander.api.incident import Attempt, StepOutcome
from incident_commander.api.jobs import JOB_RESULT_UNKNOWN
from incident_commander.api.plan import ActionName, Verb
from incident_commander.api.reasons import Reason

_BEING_WRITTEN = frozenset({StepOutcome.INTENDED, StepOutcome.UNDOING})
FAILURE_OUTCOMES = frozenset({StepOutcome.FAILED, StepOutcome.UNDONE, StepOutcome.UNDO_FAILED})
NOT_WRITTEN = frozenset({StepOutcome.REFUSED, StepOutcome.NO_OP})
WRITE_NOT_FOUND = "NotWritten"
"""The reason of an interrupted attempt whose change was not in the cluster when the executor returned."""


def list_other_attempts(inputs: GuardInput) -> list[PastAttempt]:
    """Return all attempts except the one that is executing the current plan."""
    uid, digest = inputs.incident.metadata.uid, inputs.plan.digest
    attempts = {(past.incident_uid, past.attempt.id): past for past in inputs.history if not past.rejected_by}
    for attempt in inputs.incident.status.execution.attempts:
        new = PastAttempt(uid, inputs.incident.key, inputs.incident.status.phase.terminal, attempt)
        known = attempts.get((uid, attempt.id), new)
        attempts[uid, attempt.id] = replace(known, terminal=new.terminal, attempt=attempt)
    return [p for p in attempts.values() if (p.incident_uid, p.attempt.plan_digest) != (uid, digest)]


def list_incident_attempts(inputs: GuardInput) -> list[Attempt]:
    """Return the earlier attempts of this Incident."""
    return [p.attempt for p in list_other_attempts(inputs) if p.incident_uid == inputs.incident.metadata.uid]


def is_being_written(past: PastAttempt) -> bool:
    """Return True if the attempt is being executed or undone."""
    return not past.terminal and past.attempt.outcome in _BEING_WRITTEN


def is_in_progress(past: PastAttempt) -> bool:
    """Return True if the attempt's Incident is open and its writes are in progress or still applied."""
    applied = past.attempt.outcome is StepOutcome.APPLIED or (
        past.attempt.outcome is StepOutcome.FAILED and any(s.outcome is StepOutcome.APPLIED for s in past.attempt.steps)
    )
    return is_being_written(past) or (applied and not past.terminal)


def has_failed(past: PastAttempt) -> bool:
    """Return True if the fix failed, whether or not it could be undone."""
    attempt = past.attempt
    return (attempt.outcome in FAILURE_OUTCOMES and not attempt.is_lifted) or attempt.reason == Reason.NOT_TAKEN_BACK


def has_unknown_job_result(past: PastAttempt) -> bool:
    """Return True if a custom fix was interrupted, or its Incident finished or was deleted while it ran."""
    if past.terminal and past.attempt.outcome in _BEING_WRITTEN:
        return past.attempt.delivery is None and any(
            s.action in (ActionName.RUN_JOB, ActionName.SET_FIELD) and s.target.kind != "CronJob"
            for s in past.attempt.steps
        )
    return past.attempt.reason in (JOB_RESULT_UNKNOWN, PATCH_RESULT_UNKNOWN)


def may_have_written(attempt: Attempt) -> bool:
    """Return True if the attempt wrote, or may have written, to the cluster. Escalations write nothing."""
    if attempt.outcome in NOT_WRITTEN:
        return False
    steps = [s for s in attempt.steps if s.verb is not Verb.NONE]
    return not attempt.steps or any(s.outcome not in NOT_WRITTEN for s in steps)


def touches(attempt: Attempt, uids: Iterable[str]) -> bool:
    """Return True if a step of the attempt writes to one of these objects."""
    wanted = set(uids)
    return any(s.target.uid in wanted for s in attempt.steps if s.verb is not Verb.NONE)


def last_activity_time(attempt: Attempt) -> datetime:
    """Return the time of the attempt's last activity."""
    times = [s.finished_at for s in attempt.steps if s.finished_at is not None]
    return max([attempt.started_at, *times, *([attempt.finished_at] if attempt.finished_at else [])])


def target_uids(inputs: GuardInput) -> set[str]:
    """Return the UIDs of the step's target and of the plan's object."""
    uids = {inputs.step.target.uid, inputs.plan.object.uid, inputs.target.get("metadata", {}).get("uid")}
    return {uid for uid in uids if uid}


def is_of_earlier_revision(past: PastAttempt, target: Object) -> bool:
    """Return True if a user or a deployment tool has released another revision of the target since the attempt.

    The operator's own changes, scaling and annotations are not releases, and neither is deploying the same one again.
    """
    if past.revision and past.revision == revision_digest(target):
        return False
    editors = list_editors(target)
    if revision_digest(target):
        template_managers = {
            fields.text(entry, "manager")
            for entry in fields.items(target, "metadata", "managedFields")
            if {"f:template", "f:jobTemplate"} & fields.mapping(entry, "fieldsV1", "f:spec").keys()
        }
        editors = [editor for editor in editors if editor.manager in template_managers]
    times = (fields.parse_moment(editor.time) for editor in editors if not editor.is_controller_manager)
    return any(time is not None and time > last_activity_time(past.attempt) for time in times)
