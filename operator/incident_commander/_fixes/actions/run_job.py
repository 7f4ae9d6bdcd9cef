"""RunJob: run a CronJob once, immediately."""

import copy

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.job_offer import get_offer_text
from incident_commander._fixes.actions.job_template import TTL_SECONDS, plan_template_job
from incident_commander._fixes.actions.objects import (
    MANAGED_BY,
    add_marker,
    build_create_step,
    build_marked_name,
    build_owner_references,
    compute_step_marker,
)
from incident_commander._fixes.actions.steps import check
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_RERUN
from incident_commander.api.plan import ActionName, Step
from incident_commander.errors import Refusal

_KUBECTL_MARK = {"cronjob.kubernetes.io/instantiate": "manual"}


class RunJob(Action):
    """Without parameters, like ``kubectl create job --from=cronjob/NAME``, with a name derived from the plan.

    The CronJob must have the annotation ``incidentcommander.io/rerun: allowed``, because only its owners know whether
    running twice is safe. A suspended CronJob can serve as a template. The Job is retained for at least a day. Medium
    risk: the undo deletes the Job but cannot reverse its work.

    With ``template``, the step is a custom fix and acts on the affected workload instead. It runs the CronJob of that
    name within the bounds of its annotation ``incidentcommander.io/offer``. Upper-case parameters become environment
    variables.
    """

    name = ActionName.RUN_JOB
    kinds = frozenset({"CronJob"})
    takes = Parameters(optional=("template",))

    def step(self, request: StepRequest) -> Step:
        """Build the step that creates the Job.

        Refuse if reruns are not allowed or ``concurrencyPolicy`` forbids it.
        """
        if "template" in request.parameters:
            return plan_template_job(request)
        cron_job = check(request)
        if get_offer_text(cron_job):
            raise Refusal("NotOffered", f"{reference(cron_job)} is a template; name it in the parameter 'template'")
        require_rerunnable(cron_job)
        policy = fields.text(cron_job, "spec", "concurrencyPolicy") or "Allow"
        active = fields.items(cron_job, "status", "active")
        if active and policy != "Allow":
            name = fields.text(active[0], "name")
            raise Refusal(
                "AlreadyRunning", f"Job {name} of {reference(cron_job)} is running; its concurrencyPolicy is {policy}"
            )
        job = _build_job(cron_job, compute_step_marker(request))
        return build_create_step(
            request,
            job,
            f"run {reference(cron_job)} once, now, as Job {job['metadata']['name']}",
            left="the Job and its pods are deleted; what it has done until then stays done",
        )


def is_rerunnable(work: Object) -> bool:
    """Return True if the Job or CronJob is annotated as safe to run twice."""
    return fields.text(work, "metadata", "annotations", ANNOTATION_RERUN) == "allowed"


def require_rerunnable(work: Object) -> None:
    """Raise ``Refusal`` (``NotRerunnable``) unless the Job or CronJob is annotated as safe to run twice."""
    if not is_rerunnable(work):
        raise Refusal(
            "NotRerunnable",
            f"{reference(work)} is not marked as safe to run twice; if it is safe, annotate it "
            f"{ANNOTATION_RERUN}=allowed",
        )


def _build_job(cron_job: Object, mark: str) -> Object:
    template = fields.mapping(cron_job, "spec", "jobTemplate")
    spec = copy.deepcopy(fields.mapping(template, "spec"))
    spec["ttlSecondsAfterFinished"] = max(TTL_SECONDS, fields.integer(spec, "ttlSecondsAfterFinished") or 0)
    body = kinds.JOB.body(
        metadata={
            "name": build_marked_name(fields.name(cron_job), mark),
            "namespace": cron_job["metadata"]["namespace"],
            "labels": fields.strings(template, "metadata", "labels") | MANAGED_BY,
            "annotations": fields.strings(template, "metadata", "annotations") | _KUBECTL_MARK,
            # Not its controller: the CronJob controller would delete the Job for its history limit, perhaps before a
            # restarted executor has seen that it ran.
            "ownerReferences": build_owner_references(cron_job),
        },
        spec=spec,
    )
    return add_marker(body, mark)
