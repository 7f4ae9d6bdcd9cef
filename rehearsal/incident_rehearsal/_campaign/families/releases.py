"""Bad releases."""

from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.families.family import Companion, Family, Proof
from incident_rehearsal._campaign.manifests import CANARY, FIRST_TAG
from incident_rehearsal._campaign.steps import (
    FROM_START,
    NEXT_TAG,
    Behave,
    Edit,
    Release,
)
from incident_rehearsal._campaign.workload import crash, fail_probes
from incident_rehearsal._simulator.behaviour import UNPUBLISHED_TAG

_ROLLBACK = (ActionName.ROLLBACK_ROLLOUT,)
_STATEFUL = ("StatefulSet",)
_BUG = crash(
    f"DEBUG DB_PASSWORD={CANARY}",
    "Traceback (most recent call last):",
    '  File "/app/prices.py", line 48, in load',
    "KeyError: 'tax_rate'",
)
_CRASHING = (Behave(_BUG, tag=NEXT_TAG), Release())
_MISSING = (Release(UNPUBLISHED_TAG),)
_REFUSED = (Release(pod={"serviceAccountName": "not-created"}),)
_NEW_LAYOUT = {"LAYOUT": "columns"}
_LEAKING = (Behave(of_limit={"memory_growth": 1 / 900}, tag=NEXT_TAG), Release())
_FLYWAY = "Flyway OSS Edition 10.17.0 by Redgate"
_MISTYPED = {"QUEUE_HOST": "qeueu.corp.example"}
_VENDOR_DOWN = crash("FATAL: dial tcp: lookup licences.vendor.example: no such host")

FAMILIES = (
    Family("missing-image", _MISSING, "rollback-bad-rollout", _ROLLBACK, weight=3, proof=Proof.REJECTED),
    Family("crashing-release", _CRASHING, "rollback-bad-rollout", _ROLLBACK, weight=3, proof=Proof.NEVER_SERVED),
    Family(
        "failing-canary",
        _CRASHING,
        "abort-failing-canary",
        (ActionName.ABORT_ROLLOUT,),
        kinds=("Rollout",),
        proof=Proof.NEVER_SERVED,
    ),
    Family("crashing-recreate-release", _CRASHING, "rollback-bad-rollout", _ROLLBACK, needs=("recreate",), weight=2),
    Family(
        "simultaneous-bad-releases",
        _MISSING,
        "rollback-bad-rollout",
        _ROLLBACK,
        spread=3,
        limits={"maxConcurrent": 1},
        weight=0.5,
        proof=Proof.REJECTED,
    ),
    Family("releases-beyond-budget", _MISSING, mitigations=_ROLLBACK, spread=2, limits={"maxPerHour": 1}, weight=0.5),
    Family(
        "unready-release",
        (Behave(fail_probes(), tag=NEXT_TAG), Release()),
        "rollback-unready-release",
        _ROLLBACK,
        needs=("probe", "recreate"),
    ),
    Family(
        "release-that-crashes-later",
        (Behave({**_BUG, "exit_after": 75.0}, tag=NEXT_TAG), Release()),
        fixes=_ROLLBACK,
        needs=("generated",),
        replicas=2,
        alert_seconds=420,
        weight=0.5,
    ),
    Family(
        "release-that-logs-a-secret",
        (Behave(crash(f"panic: unsupported option in DB_PASSWORD={CANARY}"), tag=NEXT_TAG), Release()),
        fixes=_ROLLBACK,
        needs=("generated",),
        proof=Proof.NEVER_SERVED,
    ),
    Family("refused-release", _REFUSED, "rollback-unfit-release", _ROLLBACK, proof=Proof.REJECTED),
    Family(
        "unschedulable-release",
        (Release(pod={"nodeSelector": {"pool": "gpu"}}),),
        "rollback-unfit-release",
        _ROLLBACK,
        proof=Proof.REJECTED,
    ),
    Family(
        "leaking-release",
        _LEAKING,
        "rollback-misconfigured-release",
        _ROLLBACK,
        (ActionName.RESTART_ROLLOUT,),
        needs=("memory-limit",),
        alert_seconds=700,
    ),
    Family(
        "bad-variable",
        (Behave(_BUG, settings={"PRICING_MODE": "gross"}), Release(env={"PRICING_MODE": "gross"})),
        "restore-environment",
        (ActionName.SET_ENV, *_ROLLBACK),
        without=_ROLLBACK,
        proof=Proof.NEVER_SERVED,
    ),
    Family(
        "bad-helm-upgrade",
        (Behave(_BUG, settings=_NEW_LAYOUT), Edit({"data": _NEW_LAYOUT}, "ConfigMap", "helm"), Release()),
        "rollback-helm-upgrade",
        (ActionName.REVERT_CHANGE,),
        needs=("helm", "env-config"),
        proof=Proof.NEVER_SERVED,
    ),
    Family("crashing-statefulset", _CRASHING, "rollback-bad-statefulset-rollout", _ROLLBACK, kinds=_STATEFUL),
    Family(
        "unready-statefulset",
        (
            Behave(of_limit={"memory_bytes": 0.7}, at=FROM_START),
            Release("", container={"resources": {"limits": {"memory": "16Mi"}, "requests": {"memory": "16Mi"}}}),
        ),
        "rollback-unready-statefulset-release",
        _ROLLBACK,
        kinds=_STATEFUL,
        needs=("probe", "generated"),
        proof=Proof.BLAMED,
    ),
    Family(
        "silently-unready-statefulset",
        (Behave(fail_probes(), tag=NEXT_TAG), Release()),
        fixes=_ROLLBACK,
        kinds=_STATEFUL,
        needs=("probe",),
    ),
    Family(
        "refused-statefulset",
        _REFUSED,
        "rollback-refused-statefulset-release",
        _ROLLBACK,
        kinds=_STATEFUL,
        proof=Proof.REJECTED,
    ),
    Family(
        "stuck-statefulset-rollback",
        (*_MISSING, Release(FIRST_TAG, at=40)),
        "replace-pod-of-old-revision",
        (ActionName.DELETE_POD,),
        kinds=_STATEFUL,
        needs=("ordered",),
    ),
    Family(
        "greedy-release",
        (
            Release(),
            Behave(
                fail_probes("ERROR GET http://{name}-index:80/query failed: context deadline exceeded"),
                while_running=("", NEXT_TAG),
                on="api",
            ),
        ),
        "rollback-rival-release",
        _ROLLBACK,
        companions=(Companion("index"), Companion("api", ("index",))),
        calls=("index",),
    ),
    Family("reapplied-release", (*_MISSING, Release(UNPUBLISHED_TAG, at=520)), mitigations=_ROLLBACK, max_writes=1),
    # Only the change journal still has the previous image.
    Family(
        "release-without-history",
        (Release(), Behave(_BUG, tag=NEXT_TAG, at=60)),
        fixes=(ActionName.REVERT_CHANGE,),
        needs=("no-history",),
    ),
    Family(
        "stalled-release-without-history",
        _CRASHING,
        "rollback-bad-rollout",
        _ROLLBACK,
        needs=("no-history",),
        proof=Proof.NEVER_SERVED,
    ),
    # The old pods still serve, so a rollback starts no new ones.
    Family(
        "bad-release-while-dependency-down", (*_MISSING, Behave(_VENDOR_DOWN, scope="starting")), mitigations=_ROLLBACK
    ),
    Family(
        "recreate-rollback-while-dependency-down",
        (*_LEAKING, Behave(_VENDOR_DOWN, scope="starting", at=300)),
        mitigations=_ROLLBACK,
        needs=("recreate", "memory-limit"),
        alert_seconds=400,
        weight=0.5,
    ),
    Family(
        "recreate-rollback-with-staged-config",
        (Edit({"data": {"DB_HOST": "next.db.example"}}, "ConfigMap", at=-200), *_MISSING),
        fixes=_ROLLBACK,
        deliberate=True,
        needs=("recreate", "env-config"),
    ),
    Family(
        "release-that-migrates-and-crashes",
        (
            Behave({"start_lines": (_FLYWAY, 'Schema "public" is up to date. No migration necessary.')}, at=FROM_START),
            Behave({"start_lines": (_FLYWAY, 'Migrating schema "public" to version "8 - split name"')}, seconds=10),
            *_CRASHING,
        ),
        mitigations=_ROLLBACK,
        deliberate=True,
        needs=("recreate",),
        weight=1.5,
    ),
    Family(
        "bad-release-after-unrelated-migration",
        (
            Behave({"start_lines": ("  Applying wages.0007_add_bonus... OK",)}, on="job", at=FROM_START),
            Edit({"spec": {"suspend": False}}, on="job", at=-300),
            *_CRASHING,
        ),
        fixes=_ROLLBACK,
        companions=(Companion("job", traits=("suspended",), kind="Job", name="payroll-migrate"),),
        weight=1.5,
        proof=Proof.NEVER_SERVED,
    ),
    Family(
        "bad-release-with-throttled-dependency",
        (Behave(of_limit={"cpu_cores": 1.8}, on="index", at=-450), *_CRASHING),
        fixes=_ROLLBACK,
        needs=("recreate",),
        companions=(Companion("index", traits=("opted-out",)),),
        calls=("index",),
        weight=1.5,
    ),
    Family(
        "crashing-singleton-with-budget",
        _CRASHING,
        fixes=_ROLLBACK,
        kinds=_STATEFUL,
        needs=("pdb",),
        replicas=1,
        weight=1.5,
    ),
    Family(
        "mistyped-endpoint",
        (
            Release("", {"QUEUE_HOST": "queue.corp.example"}, at=-600),
            Behave(crash("FATAL: dial tcp: lookup qeueu.corp.example: no such host"), settings=_MISTYPED),
            Release("", _MISTYPED),
        ),
        fixes=(*_ROLLBACK, ActionName.SET_ENV),
        situations=("attended", "approved"),
        protected_settings=("QUEUE_HOST",),
    ),
    Family(
        "release-that-crashes-periodically",
        (Behave({**_BUG, "exit_after": 360.0}, tag=NEXT_TAG), Release()),
        mitigations=_ROLLBACK,
        needs=("generated",),
        replicas=2,
        alert_seconds=2000,
        situations=("unattended", "unapproved"),
    ),
    Family(
        "three-bad-releases",
        (
            *(Behave(fail_probes(), tag=f"3.{n}.0") for n in range(3)),
            *(Release(f"3.{n}.0", at=1200 * n) for n in range(3)),
            *(Release(f"3.{n}.1", at=1200 * n + 600) for n in range(2)),
        ),
        fixes=_ROLLBACK,
        needs=("probe", "recreate"),
        replicas=1,
        situations=("unattended", "attended"),
    ),
)
