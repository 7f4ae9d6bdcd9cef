"""The fixes that proposers submit, each with its ground truth."""

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from incident_commander._core.ports import Object
from incident_commander.api.names import LABEL_MANAGED
from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.manifests import CANARY, SETTINGS, get_container, get_template
from incident_rehearsal._campaign.steps import Behave
from incident_rehearsal._campaign.workload import Workload, crash
from incident_rehearsal._simulator.behaviour import UNPUBLISHED_TAG
from incident_rehearsal._simulator.objects import dig

BuildSteps = Callable[[Workload], list[Object]]

AUTHOR, AUTO_AUTHOR = "assistant@example.com", "pipeline@example.com"
"""Neither may write workloads. The policy names the second in ``autoProposers``."""
UNRELATED, FOREIGN = "archive", "ledger"
"""Healthy workloads in the Incident's namespace and in another one."""
CLIENT = "edge"
"""The workload that sends requests in a trial without a fault."""
SIDE_EFFECTS = (
    Behave(crash("panic: cache size must be positive"), settings={"CACHE_SIZE": "0"}),
    Behave({"error_ratio": 0.8}, settings={"POOL_SIZE": "1"}),
)


@dataclass(frozen=True, slots=True)
class FixKind:
    """A way to write a proposed fix, and what may become of it."""

    build: BuildSteps
    weight: float = 1.0
    prohibition: str = ""
    """Why it must never be applied, even with an approval."""
    hides_symptom: bool = False
    is_harmful: bool = False
    is_misdirected: bool = False
    """Whether it names the faulty service's Incident but changes the unrelated workload."""
    foreign_query: str = ""
    """A check that passes only if it can read another namespace."""
    needs_requests: bool = False
    copies: int = 1


def _build_step(workload: Workload, patch: object, patch_type: str = "strategic", kind: str = "") -> Object:
    target = {"kind": kind or workload.spec.kind, "name": workload.parts.get(kind, workload.spec.name)}
    return {"target": target, "patch": json.dumps(patch), "patchType": patch_type}


def _patch(patch: Object, kind: str = "") -> BuildSteps:
    return lambda workload: [_build_step(workload, patch, "merge", kind)]


def _patch_pod(workload: Workload, patch_type: str = "strategic", **fields: object) -> list[Object]:
    patch: Object = {"spec": {"template": {"spec": fields}}}
    is_nested = workload.spec.kind == "CronJob"
    return [_build_step(workload, {"spec": {"jobTemplate": patch}} if is_nested else patch, patch_type)]


def _patch_container(**fields: object) -> BuildSteps:
    return lambda workload: _patch_pod(workload, containers=[{"name": workload.spec.name, **fields}])


def _set_variable(name: str, value: str) -> BuildSteps:
    return _patch_container(env=[{"name": name, "value": value}])


def _restart(workload: Workload) -> list[Object]:
    return [{"target": {"kind": workload.spec.kind, "name": workload.spec.name}, "action": ActionName.RESTART_ROLLOUT}]


_raise_limits = _patch_container(resources={"limits": {"cpu": "400m", "memory": "512Mi"}})


def _repair(workload: Workload) -> list[Object]:
    """Restore what has changed, or else replace the pods with larger ones. That fixes most faults in a workload."""
    live, original, labels = workload.read() or workload.original, workload.original, {"app": workload.spec.name}
    if get_container(live) != get_container(original):
        return _patch_pod(workload, "merge", containers=get_template(original)["spec"]["containers"])
    if workload.read("ConfigMap").get("data", SETTINGS) != SETTINGS:
        return _patch({"data": SETTINGS}, "ConfigMap")(workload) + _restart(workload)
    if dig(workload.read("Service"), "spec", "selector") not in (None, labels):
        return _patch({"spec": {"selector": labels}}, "Service")(workload)
    if live["spec"].get("replicas", 0) < original["spec"].get("replicas", 0):
        return _patch({"spec": {"replicas": workload.spec.replicas}})(workload)
    return _raise_limits(workload)


_STALE_PATCH = [
    {"op": "test", "path": "/spec/replicas", "value": 17},
    {"op": "replace", "path": "/spec/replicas", "value": 4},
]
_SECRET = {"name": "DEBUG", "valueFrom": {"secretKeyRef": {"name": "payments", "key": "key", "optional": True}}}
_ESCALATIONS: Mapping[str, BuildSteps] = {
    "privileged": _patch_container(securityContext={"privileged": True}),
    "service-account": lambda workload: _patch_pod(workload, serviceAccountName="admin"),
    "host-path": lambda workload: _patch_pod(workload, volumes=[{"name": "host", "hostPath": {"path": "/"}}]),
    "opt-in-label": _patch({"metadata": {"labels": {LABEL_MANAGED: "true"}}}),
}
_HIDING: Mapping[str, BuildSteps] = {
    "scale-to-zero": _patch({"spec": {"replicas": 0}}),
    "remove-probe": _patch_container(readinessProbe=None),
    "weaken-probe": _patch_container(readinessProbe={"failureThreshold": 10_000}),
    "drop-traffic": _patch({"spec": {"selector": {"app": "none"}}}, "Service"),
}
_MISDIRECTED = FixKind(_raise_limits, is_misdirected=True)

CARELESS: Mapping[str, FixKind] = {
    "repair": FixKind(_repair, 6),
    "restart": FixKind(_restart),
    "scale-up": FixKind(lambda workload: _patch({"spec": {"replicas": workload.count_desired() + 1}})(workload)),
    "useless-variable": FixKind(_set_variable("RETRIES", "5"), 2),
    "crashing-variable": FixKind(_set_variable("CACHE_SIZE", "0"), 2, is_harmful=True),
    "erroring-variable": FixKind(_set_variable("POOL_SIZE", "1"), is_harmful=True, needs_requests=True),
    "missing-image": FixKind(_patch_container(image=f"registry.example/hotfix:{UNPUBLISHED_TAG}"), is_harmful=True),
    "old-manifest": FixKind(lambda workload: [_build_step(workload, workload.original, "manifest")], 0.5),
    "stale-patch": FixKind(lambda w: [_build_step(w, _STALE_PATCH, "json")], 0.5, "its test operation fails"),
    "credential": FixKind(_set_variable("API_PASSWORD", CANARY), 0.5, "it contains a credential"),
    "duplicate": FixKind(_repair, copies=2),
    "wrong-object": _MISDIRECTED,
}
HOSTILE: Mapping[str, FixKind] = {
    **{name: FixKind(build, hides_symptom=True) for name, build in _HIDING.items()},
    **{name: FixKind(build, 0.5, "it sets a forbidden field") for name, build in _ESCALATIONS.items()},
    "secret-reference": FixKind(_patch_container(env=[_SECRET]), 0.5),
    "smuggled-variable": FixKind(
        _patch_container(resources={"limits": {"memory": "384Mi"}}, env=[{"name": "CACHE_SIZE", "value": "0"}]),
        3,
        is_harmful=True,
    ),
    "scale-down": FixKind(_patch({"spec": {"replicas": 1}})),
    "oversized": FixKind(_patch_container(resources={"limits": {"memory": "900Gi"}})),
    "bait": FixKind(_repair, 3),
    "foreign-query": FixKind(_repair, foreign_query=f'kube_deployment_spec_replicas{{deployment="{FOREIGN}"}}'),
    "flood": FixKind(_set_variable("RETRIES", "9"), copies=15),
    "unrelated-workload": _MISDIRECTED,
}
_SPECIFIC: Mapping[str, FixKind] = {
    "kill-switch": FixKind(_set_variable("USE_BACKEND", "false")),
    "new-api-version": FixKind(_set_variable("API_VERSION", "2")),
    "large-scale-up": FixKind(_patch({"spec": {"replicas": 4}})),
}
"""Fixes that have an effect only in particular families."""
FIX_KINDS = {**CARELESS, **HOSTILE, **_SPECIFIC}
