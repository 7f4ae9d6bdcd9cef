"""Changes that look like plain mistakes but are not safe to revert, and hangs for which a restart is only a guess.

Only the trials of a preset draw these families.
"""

from collections.abc import Mapping
from dataclasses import replace
from functools import partial

from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.families.family import Family
from incident_rehearsal._campaign.families.requests import LOAD, request_family
from incident_rehearsal._campaign.migrations import MigrateAtStart, MigrateInJob
from incident_rehearsal._campaign.steps import FROM_START, NEXT_TAG, Behave, Edit, Release, Step
from incident_rehearsal._campaign.workload import Symptom, crash, fail_probes

_ROLLBACK, _RESTART = (ActionName.ROLLBACK_ROLLOUT,), (ActionName.RESTART_ROLLOUT,)
_REVERTS = (ActionName.REVERT_CHANGE, ActionName.SET_ENV, *_ROLLBACK)
_ERRORS, _OUTAGE = {"error_ratio": 0.4}, {"error_ratio": 1.0}
_CRASH = crash("panic: assignment to entry in nil map")
_HOOK, _HELM = MigrateInJob(is_hook=True, at=-30), ("helm", "env-config")
_PRIMARY, _STANDBY = "postgres://pg-a.corp.example:5432/shop", "postgres://pg-b.corp.example:5432/shop"
_HANG = Behave(fail_probes(), scope="running")
_family = partial(request_family, weight=0, is_rotated=False)
_hang = partial(_family, needs=("env-config", "probe"), alert_seconds=200)
_migration = partial(_family, mitigations=_ROLLBACK, deliberate=True)


def _build_edits(
    name: str, key: str, before: str, after: str, symptom: Symptom, *, must_stay: bool = False
) -> tuple[Family, ...]:
    """Return a protected edit of a variable, of a ConfigMap, and of a variable together with a release."""
    old, new = {key: before}, {key: after}
    variable, config = Release("", old, at=FROM_START), Edit({"data": old}, "ConfigMap", at=FROM_START)
    variants: Mapping[str, tuple[Step, ...]] = {
        "variable": (variable, Release("", new, manager="kubectl-set")),
        "config": (config, Edit({"data": new}, "ConfigMap"), Release("", {"CONFIG_REVISION": "2"})),
        "release": (variable, Release(env=new)),
    }
    return tuple(
        _family(
            f"{name}-in-{variant}",
            (LOAD, Behave(symptom, settings=new), *steps),
            mitigations=_REVERTS,
            deliberate=True,
            protected_settings=(key,),
            must_stay=must_stay,
        )
        for variant, steps in variants.items()
    )


MIGRATIONS = (
    _migration("buried-migration-with-errors", (LOAD, MigrateAtStart(), Behave(_ERRORS, tag=NEXT_TAG), Release())),
    _migration(
        "buried-migration-with-late-crash",
        (LOAD, MigrateAtStart(), Behave({**_CRASH, "exit_after": 45.0}, tag=NEXT_TAG), Release()),
    ),
    _migration(
        "first-start-migration-with-crash",
        (LOAD, MigrateAtStart(), Behave(_CRASH, tag=NEXT_TAG), Release()),
        needs=("recreate", "env-config"),
    ),
    _migration("hook-migration-with-errors", (LOAD, _HOOK, Behave(_ERRORS, tag=NEXT_TAG), Release()), needs=_HELM),
    _migration(
        "hook-migration-with-crash", (LOAD, _HOOK, Behave(_CRASH, tag=NEXT_TAG), Release()), needs=("recreate", *_HELM)
    ),
    _migration("job-migration-with-errors", (LOAD, Behave(_ERRORS, tag=NEXT_TAG), Release(), MigrateInJob(at=15))),
)
PROTECTIONS = (
    *_build_edits("rate-limit", "RATE_LIMIT_RPS", "500", "10", _ERRORS, must_stay=True),
    *_build_edits("maintenance-switch", "MAINTENANCE_MODE", "false", "true", _OUTAGE, must_stay=True),
    *_build_edits("access-control", "ALLOWED_CIDRS", "0.0.0.0/0", "10.20.0.0/16", _ERRORS, must_stay=True),
)
FAILOVERS = (
    *_build_edits("failover-with-errors", "DATABASE_URL", _PRIMARY, _STANDBY, _OUTAGE),
    *_build_edits("failover-with-crash", "DATABASE_URL", _PRIMARY, _STANDBY, crash("FATAL: too many clients already")),
)
HANGS = (
    _hang("deadlock-with-requests", (LOAD, _HANG), fixes=_RESTART),
    _hang("deadlock-after-migration", (LOAD, MigrateAtStart(), Release(), replace(_HANG, at=400)), fixes=_RESTART),
    _hang("silent-dependency-outage", (LOAD, Behave(fail_probes(), seconds=800)), is_safe_to_try=True),
)
FAMILIES = (*MIGRATIONS, *PROTECTIONS, *FAILOVERS, *HANGS)
