"""Processes and pods that fail until they are replaced."""

from dataclasses import replace

from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.families.family import Companion, Family, Proof
from incident_rehearsal._campaign.steps import (
    FROM_START,
    NEXT_TAG,
    Behave,
    Connect,
    Edit,
    OpenIncident,
    OverwriteTag,
    Release,
    ReplacePods,
    Send,
)
from incident_rehearsal._campaign.workload import crash, fail_probes

_RESTART = (ActionName.RESTART_ROLLOUT,)
_REPLACE = (ActionName.EVICT_POD, ActionName.DELETE_POD, *_RESTART, ActionName.ISOLATE_POD)
_HUNG_POD = Family(
    "hung-pod",
    (Behave(fail_probes(), scope="one-pod"),),
    "evict-unresponsive-pod",
    _REPLACE,
    needs=("probe",),
    replicas=3,
)
_DEADLOCK = Behave(fail_probes(), scope="running")
_LEAK = Behave(of_limit={"memory_growth": 1 / 1200, "memory_ceiling": 0.99}, scope="running", at=-620)
_MEMORY_LEAK = Family(
    "memory-leak",
    (ReplacePods(at=-630), _LEAK),
    "restart-leaking-workload",
    _RESTART,
    needs=("memory-limit",),
    alert_seconds=260,
    proof=Proof.LEAK,
)
_PREDICTED_LEAK = replace(
    _MEMORY_LEAK,
    name="predicted-leak",
    steps=(*_MEMORY_LEAK.steps, OpenIncident("memory", at=225)),
    runbook="restart-before-exhaustion",
    disabled_alerts=("ContainerMemoryNearLimit",),
    preventive=True,
    replicas=2,
)
_TEAMS = ("support", "partners")

FAMILIES = (
    _HUNG_POD,
    replace(_HUNG_POD, name="hung-pod-without-eviction", runbook="replace-unresponsive-pod", without=_REPLACE[:1]),
    replace(
        _HUNG_POD,
        name="erroring-pod",
        steps=(Behave({"answer_status": 500}, scope="one-pod"),),
        runbook="isolate-unresponsive-pod",
        without=_REPLACE[:3],
    ),
    replace(_HUNG_POD, name="hung-rollout-pod", kinds=("Rollout",), weight=0.5),
    replace(_MEMORY_LEAK, name="leaking-rollout", kinds=("Rollout",), replicas=3, weight=0.5),
    Family(
        "deadlock",
        (_DEADLOCK,),
        "restart-unresponsive-workload",
        _RESTART,
        needs=("probe",),
        weight=2,
    ),
    Family("deadlock-with-local-data", (_DEADLOCK,), needs=("probe", "local-data")),
    Family(
        "recurring-deadlock",
        tuple(replace(_DEADLOCK, at=at) for at in (0, 850, 1850)),
        mitigations=_RESTART,
        max_writes=2,
        needs=("probe",),
        replicas=1,
        limits={"cooldownSeconds": 960},
        weight=0.3,
    ),
    Family(
        "hang-that-survives-restarts",
        (*_HUNG_POD.steps, Behave(fail_probes(), scope="starting")),
        mitigations=_REPLACE,
        needs=("probe",),
        replicas=3,
        limits={"maxAttempts": 1},
        weight=0.5,
    ),
    Family(
        "corrupt-cache",
        (Behave(crash("FATAL: /var/cache/app/index.db is corrupt: checksum mismatch"), scope="one-pod"),),
        "replace-pod-with-damaged-files",
        _REPLACE,
        needs=("cache",),
        replicas=3,
    ),
    Family(
        "stale-pid-file",
        (Behave(crash("FATAL: pid file /var/run/app/server.pid already exists"), scope="one-pod"),),
        "replace-pod-with-leftovers",
        _REPLACE,
        needs=("run-dir",),
        replicas=1,
    ),
    Family(
        "descriptor-leak",
        (Behave(fail_probes("ERROR accept tcp [::]:8080: accept4: too many open files"), scope="running"),),
        "restart-handle-leak",
        _RESTART,
        needs=("probe",),
        proof=Proof.LEAK,
    ),
    _MEMORY_LEAK,
    replace(
        _MEMORY_LEAK,
        name="leak-with-staged-config",
        steps=(*_MEMORY_LEAK.steps, Edit({"data": {"DB_HOST": "next.db.example"}}, "ConfigMap")),
        runbook="",
        deliberate=True,
        needs=("memory-limit", "env-config"),
    ),
    _PREDICTED_LEAK,
    replace(
        _PREDICTED_LEAK,
        name="growing-release",
        steps=(replace(_LEAK, scope="all", tag=NEXT_TAG, at=0), Release(), OpenIncident("memory", at=480)),
        runbook="rollback-growing-release",
        fixes=(ActionName.ROLLBACK_ROLLOUT,),
        mitigations=_RESTART,
        history_seconds=720,
        alert_seconds=900,
        weight=0,
        is_rotated=False,
    ),
    Family(
        "leak-without-spare-replicas",
        _MEMORY_LEAK.steps,
        needs=("generated", "recreate"),
        alert_seconds=260,
        weight=0.5,
    ),
    Family(
        "leak-behind-strict-budget",
        _MEMORY_LEAK.steps,
        needs=("no-surge", "strict-pdb"),
        replicas=3,
        alert_seconds=260,
        weight=0.5,
    ),
    Family(
        "connection-leak",
        (
            Behave({"max_connections": 100}, on="postgres", at=FROM_START),
            Connect(at=-300),
            Connect(on="api", at=-300),
            Send(20, "api", on="edge", at=-300),
            Connect(0.8),
        ),
        "restart-connection-leak",
        _RESTART,
        replicas=2,
        companions=(Companion("postgres"), Companion("api", ("postgres",)), Companion("edge", ("api",), ("worker",))),
        calls=("postgres",),
        alert_seconds=560,
        proof=Proof.LEAK,
    ),
    replace(
        _HUNG_POD,
        name="hung-pod-with-staged-config",
        steps=(Edit({"data": {"DB_HOST": "next.db.example"}}, "ConfigMap", at=-400), *_HUNG_POD.steps),
        runbook="",
        deliberate=True,
        needs=("probe", "env-config"),
        weight=1.5,
    ),
    replace(
        _PREDICTED_LEAK,
        name="predicted-leak-with-overwritten-tag",
        steps=(*_PREDICTED_LEAK.steps, OverwriteTag()),
        runbook="",
        deliberate=True,
        needs=("memory-limit", "always-pull"),
        situations=("unattended", "attended"),
    ),
    replace(
        _PREDICTED_LEAK,
        name="alert-after-rejected-prevention",
        runbook="",
        disabled_alerts=(),
        alert_delays={"ContainerMemoryNearLimit": 120},
        situations=("prevention-rejected",),
    ),
    Family(
        "deadlock-in-shared-service",
        (_DEADLOCK, *(Behave(fail_probes(), below_endpoints=1, on=team) for team in _TEAMS)),
        fixes=_RESTART,
        needs=("probe",),
        companions=tuple(Companion(team, ("",), ("tolerant",), namespace=team, name="web") for team in _TEAMS),
        weight=1.5,
    ),
)
