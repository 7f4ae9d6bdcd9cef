"""SuspendCronJob: stop scheduling new Jobs. Running Jobs continue."""

from __future__ import annotations

from incident_commander.actions.action import Action, StepRequest
from incident_commander.actions.fields import pointer
from incident_commander.actions.steps import build_patch_step, check
from incident_commander.api.plan import ActionName, Risk, Step
from incident_commander.evidence.evidence import reference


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
