"""DeleteJob: delete a failed or stuck Job."""

from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.action import Action, StepRequest
from incident_commander._fixes.actions.fields import encode
from incident_commander._fixes.actions.objects import (
    WHOLE,
    add_marker,
    build_manifest,
    compute_step_marker,
    make,
    remove,
)
from incident_commander._fixes.actions.steps import build_step, check
from incident_commander.api.plan import ActionName, FieldValue, Risk, Step, Undo, Verb
from incident_commander.errors import Refusal

_GENERATED_LABELS = (
    "controller-uid",
    "job-name",
    "batch.kubernetes.io/controller-uid",
    "batch.kubernetes.io/job-name",
)
"""Labels that the API server puts on a Job's pods, and selects them by."""
_STUCK_AFTER = timedelta(minutes=10)
"""How long a Job may have no ready pod before it is called stuck."""


class DeleteJob(Action):
    """No parameters. Also deletes the Job's pods and their logs. A Job with no ready pod after ten minutes is stuck.

    The undo recreates the Job suspended, because it would start from the beginning and only its owners know whether
    that is safe. Medium risk for that reason, and because the logs are lost.
    """

    name = ActionName.DELETE_JOB
    kinds = frozenset({"Job"})

    def step(self, request: StepRequest) -> Step:
        """Build the delete step. Refuse a Job that is complete, suspended or has a ready pod."""
        job = check(request)
        state = _require_failed_or_stuck(job, request.issued_at)
        replacement = _build_suspended_copy(job, compute_step_marker(request))
        return build_step(
            request,
            Verb.DELETE,
            operations=[remove()],
            pre_image=[FieldValue(path=WHOLE, value=encode(build_manifest(job), "the Job"))],
            undo=Undo(
                possible=True,
                reason="it is made again, suspended: resuming it starts it from its beginning",
                operations=[make(replacement)],
            ),
            risk=Risk.MEDIUM,
            summary=f"delete {reference(job)} ({state}) with its pods and their logs",
        )


def _require_failed_or_stuck(job: Object, now: datetime) -> str:
    """Describe why the Job can be deleted.

    Raises ``Refusal`` (``JobComplete``, ``JobSuspended``, ``JobWorking`` or ``JobStarting``).
    """
    if fields.condition(job, "Failed").get("status") == "True":
        return f"failed: {fields.text(fields.condition(job, 'Failed'), 'reason') or 'no reason given'}"
    if fields.condition(job, "Complete").get("status") == "True":
        raise Refusal("JobComplete", f"{reference(job)} has completed and blocks nothing")
    if fields.flag(job, "spec", "suspend"):
        raise Refusal("JobSuspended", f"{reference(job)} is suspended; suspended Jobs are not deleted")
    ready = fields.integer(job, "status", "ready") or 0
    if ready:
        raise Refusal("JobWorking", f"{reference(job)} has {ready} ready pods: it is still running")
    started = fields.moment(job, "status", "startTime")
    if started is None or now - started < _STUCK_AFTER:
        raise Refusal("JobStarting", f"{reference(job)} is younger than {_STUCK_AFTER}; it may still be starting")
    return "stuck: none of its pods is ready"


def _build_suspended_copy(job: Object, mark: str) -> Object:
    replacement = add_marker(build_manifest(job), mark)
    replacement["spec"]["suspend"] = True
    if not fields.flag(job, "spec", "manualSelector"):
        replacement["spec"].pop("selector", None)
        for meta in (replacement["metadata"], fields.mapping(replacement, "spec", "template", "metadata")):
            labels = meta.get("labels") or {}
            for key in _GENERATED_LABELS:
                labels.pop(key, None)
    return replacement
