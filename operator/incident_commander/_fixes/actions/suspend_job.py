"""SuspendJob: terminate a running Job's pods until the Job is resumed."""

from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.health import finished_at
from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.fields import pointer
from incident_commander._fixes.actions.job_risks import list_obstacles
from incident_commander._fixes.actions.steps import build_patch_step, check
from incident_commander._fixes.actions.values import build_choice_parser
from incident_commander.api.plan import ActionName, Risk, Step
from incident_commander.errors import Refusal


class SuspendJob(Action):
    """Optional parameter ``evenIfUnsafe``. Without it, only for Jobs that are safe to restart.

    The Job must have a ``backoffLimit`` above 0 or the annotation ``incidentcommander.io/rerun: allowed``. Refused for
    migrations, Helm hooks, and Jobs that have claims, a controller or a do-not-disrupt annotation. Medium risk: the
    undo resumes the Job, and its pods start from the beginning.

    With ``evenIfUnsafe: "true"``, any unfinished Job is suspended. That is high risk: it always needs an approver who
    may patch the Job, and is never undone automatically.
    """

    name = ActionName.SUSPEND_JOB
    kinds = frozenset({"Job"})
    takes = Parameters(optional=("evenIfUnsafe",), parsers={"evenIfUnsafe": build_choice_parser("true", "false")})

    def step(self, request: StepRequest) -> Step:
        """Build the step that sets ``spec.suspend``.

        See https://kubernetes.io/docs/concepts/workloads/controllers/job/#suspending-a-job.
        """
        job = check(request)
        if finished_at(job) is not None:
            raise Refusal("JobComplete", f"{reference(job)} has already finished")
        is_forced = request.parameters.get("evenIfUnsafe") == "true"
        if not is_forced and (obstacle := next(iter(list_obstacles(job)), "")):
            raise Refusal("NotInterruptible", f"{reference(job)} {obstacle}: ask its owners whether it can be stopped")
        return build_patch_step(
            request,
            values={pointer("spec", "suspend"): True},
            risk=Risk.HIGH if is_forced else Risk.MEDIUM,
            summary=f"suspend {reference(job)}: its pods are terminated, and restart when it is resumed",
        )
