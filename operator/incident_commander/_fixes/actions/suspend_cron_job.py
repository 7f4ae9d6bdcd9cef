"""SuspendCronJob: stop scheduling new Jobs. Running Jobs continue."""

from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.action import Action, StepRequest
from incident_commander._fixes.actions.fields import pointer
from incident_commander._fixes.actions.steps import build_patch_step, check
from incident_commander.api.plan import ActionName, Risk, Step


class SuspendCronJob(Action):
    """No parameters. Medium risk: scheduled work does not run until the CronJob is resumed."""

    name = ActionName.SUSPEND_CRON_JOB
    kinds = frozenset({"CronJob"})

    def step(self, request: StepRequest) -> Step:
        """Build the step that sets ``spec.suspend``."""
        target = check(request)
        return build_patch_step(
            request,
            values={pointer("spec", "suspend"): True},
            risk=Risk.MEDIUM,
            summary=f"suspend {reference(target)}: no new Jobs until it is resumed",
        )
