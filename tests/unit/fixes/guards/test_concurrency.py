"""A limited number of attempts that are carried out at a time."""

from dataclasses import replace

from incident_commander._fixes.guards.concurrency import check_concurrency
from incident_commander.api.incident import StepOutcome
from incident_commander.api.plan import ActionName
from tests.unit.fixes.guards.scene import past, policy, scene

LIMITS = policy(limits={"maxConcurrent": 2})


def busy(uid: str, outcome: StepOutcome = StepOutcome.INTENDED, *, terminal: bool = False) -> object:
    return past(outcome, uid=uid, target_uid=f"target-of-{uid}", terminal=terminal)


def test_incidents_under_way_count_once_each() -> None:
    assert check_concurrency(scene(policy=LIMITS, history=[busy("a"), busy("a")])).allowed
    verdict = check_concurrency(scene(policy=LIMITS, history=[busy("a"), busy("b", StepOutcome.UNDOING)]))
    assert verdict.reason == "TooManyAtOnce"
    assert verdict.retry_at is not None


def test_what_is_over_or_only_measured_and_ourselves_do_not_count() -> None:
    measured = [busy(f"measured-{n}", StepOutcome.APPLIED) for n in range(3)]
    done = [busy("a", terminal=True), busy("b", StepOutcome.UNDONE), busy("uid-inc"), *measured]
    assert check_concurrency(scene(policy=LIMITS, history=[*done, busy("c")])).allowed


def test_jobs_in_other_namespaces_delay_only_jobs_and_are_not_named() -> None:
    jobs = []
    for uid in "ab":
        running = busy(uid)
        steps = [running.attempt.steps[0].model_copy(update={"action": ActionName.RUN_JOB})]
        jobs.append(
            replace(running, incident=f"bank/{uid}", attempt=running.attempt.model_copy(update={"steps": steps}))
        )
    restart = scene(policy=LIMITS, history=jobs)
    assert check_concurrency(restart).allowed
    verdict = check_concurrency(replace(restart, step=restart.step.model_copy(update={"action": ActionName.RUN_JOB})))
    assert not verdict.allowed
    assert "bank" not in verdict.message
