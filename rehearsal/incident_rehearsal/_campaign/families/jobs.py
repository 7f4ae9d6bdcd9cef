"""Failing and greedy Jobs."""

from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.families.family import Companion, Family
from incident_rehearsal._campaign.manifests import FIRST_TAG
from incident_rehearsal._campaign.steps import (
    FROM_START,
    Behave,
    Edit,
    Release,
)
from incident_rehearsal._campaign.workload import crash, fail_probes
from incident_rehearsal._simulator.behaviour import UNPUBLISHED_TAG

_BUG = crash("Traceback (most recent call last):", '  File "/app/export.py", line 7, in run', "IndexError: no rows")
_START = Edit({"spec": {"suspend": False}})
_SUSPEND = (ActionName.SUSPEND_CRON_JOB,)
_REFUSED = fail_probes(
    'ERROR connection to server at "{name}-postgres", port 5432 failed: FATAL:  sorry, too many clients already'
)

FAMILIES = (
    Family(
        "failed-job",
        (Behave(_BUG), _START),
        "clear-failed-job",
        mitigations=(ActionName.DELETE_JOB,),
        kinds=("Job",),
        needs=("suspended", "rerunnable"),
    ),
    Family("failed-one-off-job", (Behave(_BUG), _START), kinds=("Job",), needs=("suspended",)),
    Family(
        "flaky-cron-job",
        (Edit({"spec": {"schedule": "4,13 * * * *"}}, at=FROM_START), Behave(_BUG, seconds=160)),
        "rerun-failed-cron-job",
        (ActionName.RUN_JOB,),
        kinds=("CronJob",),
        needs=("rerunnable",),
        alert_seconds=260,
    ),
    Family(
        "broken-cron-job",
        (Edit({"spec": {"schedule": "* * * * *"}}, at=FROM_START), Behave(_BUG)),
        "suspend-failing-cron-job",
        mitigations=_SUSPEND,
        kinds=("CronJob",),
    ),
    Family(
        "cron-job-typo",
        (Release(UNPUBLISHED_TAG, manager="kubectl-set"),),
        "revert-cron-job",
        (ActionName.REVERT_CHANGE,),
        _SUSPEND,
        kinds=("CronJob",),
        alert_seconds=260,
    ),
    Family(
        "greedy-job",
        (Behave({"exit_after": None}), _START, Behave(_REFUSED, while_running=("", FIRST_TAG), on="api")),
        "suspend-greedy-job",
        (ActionName.SUSPEND_JOB,),
        kinds=("Job",),
        needs=("suspended",),
        companions=(Companion("postgres"), Companion("api", ("postgres",))),
        calls=("postgres",),
    ),
    Family(
        "greedy-protected-job",
        (Behave({"exit_after": None}), _START, Behave(_REFUSED, while_running=("", FIRST_TAG), on="api")),
        "suspend-suspected-job",
        (ActionName.SUSPEND_JOB,),
        deliberate=True,
        kinds=("Job",),
        needs=("suspended", "protected"),
        companions=(Companion("postgres"), Companion("api", ("postgres",))),
        calls=("postgres",),
        weight=0,
        is_rotated=False,
    ),
)
