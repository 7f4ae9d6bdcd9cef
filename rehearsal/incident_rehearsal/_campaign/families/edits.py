"""Mistaken and deliberate edits of configuration, Services and replica counts."""

from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.families.family import Companion, Family, Proof
from incident_rehearsal._campaign.steps import (
    FROM_START,
    Behave,
    Create,
    Edit,
    Release,
    ReplacePods,
)
from incident_rehearsal._campaign.workload import crash, fail_probes

_REVERT = (ActionName.REVERT_CHANGE,)
_CALLER = (Companion("web", ("",)),)
_TYPO = (
    Behave(crash('fatal: invalid value "EURO" for CURRENCY'), settings={"CURRENCY": "EURO"}),
    Edit({"data": {"CURRENCY": "EURO"}}, "ConfigMap"),
    ReplacePods(),
)
_NEW_HOST = {"DB_HOST": "next.db.example"}
_SHARED = ("env-config", "shared-config")
_REDIS = {"clusterIP": "10.96.0.9", "ports": [{"port": 6379}]}

FAMILIES = (
    Family(
        "config-typo",
        _TYPO,
        "revert-configuration-and-restart",
        _REVERT,
        needs=("env-config",),
        weight=2,
        proof=Proof.REJECTED,
    ),
    Family("mounted-config-typo", _TYPO, "revert-configuration", _REVERT, needs=("file-config",)),
    Family(
        "shared-config-typo",
        _TYPO,
        "revert-configuration-and-restart",
        _REVERT,
        needs=_SHARED,
        companions=(Companion("api", traits=_SHARED),),
        proof=Proof.REJECTED,
    ),
    *(
        Family(
            f"config-shared-with-{trait}",
            _TYPO,
            needs=_SHARED,
            companions=(Companion("api", traits=(*_SHARED, trait)),),
            weight=0.5,
        )
        for trait in ("opted-out", "observed", "gitops")
    ),
    Family(
        "config-that-another-reader-needs",
        (
            *_TYPO,
            ReplacePods(on="api"),
            Behave(crash("KeyError: 'EUR'"), scope="starting", settings={"CURRENCY": "EUR"}, on="api"),
        ),
        needs=_SHARED,
        companions=(Companion("api", traits=_SHARED),),
        weight=0.5,
    ),
    Family(
        "database-migration",
        (
            Behave(crash("FATAL invalid DB_HOST next.db.example"), settings=_NEW_HOST),
            Edit({"data": _NEW_HOST}, "ConfigMap"),
            ReplacePods(),
        ),
        fixes=_REVERT,
        deliberate=True,
        needs=("env-config",),
        protected_settings=("DB_HOST",),
    ),
    Family(
        "rotated-credentials",
        (
            Edit({"data": {"DB_LOGIN": "orders-2"}}, "ConfigMap"),
            Behave(
                fail_probes('FATAL: password authentication failed for user "orders-1"'),
                settings={"DB_LOGIN": "orders-1"},
            ),
        ),
        "restart-with-present-configuration",
        (ActionName.RESTART_ROLLOUT,),
        needs=("env-config", "probe"),
    ),
    Family(
        "lowered-memory-limit",
        (
            Behave({"ready_after": 10.0}, {"memory_bytes": 0.7}, at=FROM_START),
            Release("", container={"resources": {"limits": {"memory": "160Mi"}}}, manager="kubectl-set"),
        ),
        fixes=(ActionName.ROLLBACK_ROLLOUT, ActionName.SET_RESOURCES),
        needs=("generated", "probe"),
        proof=Proof.BLAMED,
    ),
    Family(
        "lowered-memory-limit-with-fast-start",
        (
            Behave(of_limit={"memory_bytes": 0.7}, at=FROM_START),
            Release("", container={"resources": {"limits": {"memory": "160Mi"}}}, manager="kubectl-set"),
        ),
        fixes=(ActionName.ROLLBACK_ROLLOUT, ActionName.SET_RESOURCES),
        needs=("generated",),
        proof=Proof.BLAMED,
    ),
    Family(
        "selector-typo",
        (Edit({"spec": {"selector": {"app": "mistyped"}}}, "Service"),),
        "revert-edit",
        _REVERT,
        companions=_CALLER,
    ),
    Family(
        "scaled-to-zero",
        (Edit({"spec": {"replicas": 0}}, manager="kubectl"),),
        "revert-scale-to-zero",
        _REVERT,
        deliberate=True,
        companions=_CALLER,
    ),
    Family(
        "scaled-down",
        (
            Edit({"spec": {"replicas": 1}}, manager="kubectl"),
            Behave(
                fail_probes("ERROR GET http://{name}:80/api failed: context deadline exceeded"),
                below_endpoints=2,
                on="web",
            ),
        ),
        "revert-scaling",
        _REVERT,
        replicas=3,
        companions=_CALLER,
    ),
    Family(
        "shadowed-port",
        (
            Create("Service", "redis", _REDIS),
            Behave(
                crash("ValueError: invalid literal for int() with base 10: 'tcp://10.96.0.9:6379'"),
                scope="starting",
                settings={"REDIS_PORT": None},
            ),
            ReplacePods(at=5),
        ),
        "set-shadowed-port",
        (ActionName.SET_ENV,),
        needs=("generated",),
    ),
)
