"""Errors and latency while all pods are Ready, and harmless changes that coincide with such alerts."""

from dataclasses import replace
from functools import partial

from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.families.family import Companion, Family, Proof
from incident_rehearsal._campaign.steps import FROM_START, NEXT_TAG, Behave, Edit, Release, Send, Step

REQUEST_ALERTS = "requests"
"""The key in ``Family.alert_delays`` of the team's alerts, whose names vary."""
WITHOUT_ALERT = {"release-with-errors": "regression-without-alert"}
"""The families that replace others where release analysis is enabled. They are not drawn by weight."""

_ROLLBACK, _REVERT = (ActionName.ROLLBACK_ROLLOUT,), (ActionName.REVERT_CHANGE,)
EDGE = Companion("edge", ("",), ("worker", "tolerant"))
LOAD = Send(30, on="edge", at=FROM_START)
BEHIND_WEB = (replace(EDGE, calls=("web",)), Companion("web", ("",), ("tolerant",)))
WEB_LOAD = (replace(LOAD, to="web"), Behave(upstream="", on="web", at=FROM_START))
_ERRORS, _SLOW = {"error_ratio": 0.3}, {"delay_seconds": 0.8}
_VENDOR_DOWN = {
    **_ERRORS,
    "periodic_log": "ERROR POST https://api.vendor.example/v1/quotes: dial tcp 203.0.113.7:443: i/o timeout",
    "periodic_log_seconds": 10.0,
}
_LAYOUT, _HOST, _GROSS = {"LAYOUT": "columns"}, {"DB_HOST": "next.db.example"}, {"PRICING_MODE": "gross"}
_RELOAD = Edit({"spec": {"template": {"metadata": {"annotations": {"checksum/config": "9f2c"}}}}}, manager="helm")
_LOW_CPU = {"resources": {"limits": {"cpu": "20m"}, "requests": {"cpu": "20m"}}}
_HARMLESS: dict[str, tuple[Step, ...]] = {
    "release": (Release(),),
    "edit": (Edit({"data": _LAYOUT}, "ConfigMap"), _RELOAD),
}

request_family = partial(
    Family,
    has_request_alerts=True,
    companions=(EDGE,),
    needs=("env-config",),
    replicas=2,
    alert_seconds=420,
    weight=1.5,
)
_coincidence = partial(
    request_family, has_harmless_change=True, is_safe_to_try=True, situations=("unattended",), weight=1
)


def add_requests(family: Family) -> Family:
    """Give a family's service request alerts, and a client with a light load unless it has one."""
    has_load = any(isinstance(step, Send) for step in family.steps)
    if has_load and any("" in companion.calls for companion in family.companions):
        return replace(family, has_request_alerts=True)
    client = replace(EDGE, role="client") if has_load else EDGE  # The family's own client calls another service.
    steps = (replace(LOAD, per_second=5, on=client.role), *family.steps)
    return replace(family, steps=steps, companions=(*family.companions, client), has_request_alerts=True)


FAMILIES = (
    request_family(
        "release-with-errors", (LOAD, Behave(_ERRORS, tag=NEXT_TAG), Release()), "revert-harmful-change", _ROLLBACK
    ),
    request_family(
        "regression-without-alert",
        (LOAD, Behave(_ERRORS, tag=NEXT_TAG), Release()),
        fixes=_ROLLBACK,
        alert_delays={REQUEST_ALERTS: 86400},
        weight=0,
    ),
    request_family("slow-release", (LOAD, Behave(_SLOW, tag=NEXT_TAG), Release()), fixes=_ROLLBACK),
    request_family("harmful-config-edit", (LOAD, Behave(_ERRORS, settings=_LAYOUT), *_HARMLESS["edit"]), fixes=_REVERT),
    request_family(
        "harmful-variable",
        (LOAD, Behave(_SLOW, settings=_GROSS), Release("", _GROSS, manager="kubectl-set")),
        fixes=(*_ROLLBACK, ActionName.SET_ENV),
    ),
    request_family(
        "harmful-cpu-limit",
        (LOAD, Release("", container=_LOW_CPU, manager="kubectl-set")),
        fixes=(*_ROLLBACK, ActionName.SET_RESOURCES),
        needs=("cpu-limit",),
        proof=Proof.BLAMED,
    ),
    request_family(
        "release-with-harmful-config",
        (LOAD, Behave(_ERRORS, settings=_LAYOUT), Edit({"data": _LAYOUT}, "ConfigMap", "helm"), Release()),
        fixes=_REVERT,
    ),
    request_family(
        "slow-database-address",
        (LOAD, Behave(_SLOW, settings=_HOST), Edit({"data": _HOST}, "ConfigMap"), _RELOAD),
        fixes=_REVERT,
        deliberate=True,
        protected_settings=("DB_HOST",),
    ),
    request_family(
        "dependency-release-with-errors",
        (
            *WEB_LOAD,
            Release(on="web", at=-300),
            Behave(_ERRORS, tag=NEXT_TAG),
            Release(),
        ),
        fixes=_ROLLBACK,
        companions=BEHIND_WEB,
    ),
    request_family(
        "ready-replica-with-errors",
        (LOAD, Behave({"error_ratio": 0.8}, scope="one-pod")),
        fixes=(ActionName.EVICT_POD, ActionName.DELETE_POD, ActionName.ISOLATE_POD, ActionName.RESTART_ROLLOUT),
        replicas=3,
    ),
    *(
        family
        for name, change in _HARMLESS.items()
        for family in (
            _coincidence(
                f"surge-with-harmless-{name}",
                (LOAD, *change, Send(260, on="edge", at=20)),
                mitigations=(ActionName.SET_RESOURCES, ActionName.SCALE_WORKLOAD, ActionName.LIMIT_TRAFFIC),
            ),
            _coincidence(f"vendor-errors-with-harmless-{name}", (LOAD, *change, Behave(_VENDOR_DOWN, at=90))),
            _coincidence(f"errors-before-harmless-{name}", (LOAD, Behave(_ERRORS, at=-60), *change)),
        )
    ),
    _coincidence(
        "crawler-with-harmless-release",
        (
            LOAD,
            Behave({"failing_paths": ("/export",)}, at=FROM_START),
            Behave({"request_path": "/export"}, on="crawler", at=FROM_START),
            Send(0.2, on="crawler", at=FROM_START),
            Release(),
            Send(8, on="crawler", at=20),
        ),
        mitigations=(ActionName.LIMIT_TRAFFIC,),
        companions=(EDGE, replace(EDGE, role="crawler", traits=(*EDGE.traits, "unwanted"))),
    ),
    _coincidence(
        "shared-slowdown-with-harmless-release",
        (
            LOAD,
            *(Send(10, role, on=f"{role}-edge", at=FROM_START) for role in ("blog", "help")),
            Release(),
            *(Behave(_SLOW, on=role, at=20) for role in ("", "blog", "help")),
        ),
        companions=(
            EDGE,
            *(c for r in ("blog", "help") for c in (Companion(r), replace(EDGE, role=f"{r}-edge", calls=(r,)))),
        ),
        is_safe_to_try=False,
        weight=0.5,
    ),
)
