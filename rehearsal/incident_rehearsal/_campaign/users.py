"""User activity during a trial: routine changes, manual fixes and decisions on Incidents."""

from collections.abc import Callable, Mapping
from functools import partial

from incident_commander._core.ports import Object
from incident_commander._fixes.guards.stops import BREAKER_CONFIG_MAP
from incident_commander.api import kinds
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_rehearsal._campaign.model import Activity
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._campaign.steps import Behave, Edit, OpenIncident, OverwriteTag, Release, ReplacePods, Step
from incident_rehearsal._campaign.workload import Workload, crash
from incident_rehearsal._simulator.objects import dig, kube_time, name_of, namespace_of
from incident_rehearsal._simulator.store import WatchEvent

ON_CALL = "on-call@example.com"
_STEPS: Mapping[str, Step] = {
    "release": Release("2.13.5"),
    "annotate": Edit({"metadata": {"annotations": {"example.com/ticket": "OPS-7"}}}, manager="kubectl-annotate"),
    "edit-config": Edit({"data": {"LOG_LEVEL": "debug"}}, "ConfigMap"),
    "stage-config": Edit({"data": {"DB_HOST": "next.db.example"}}, "ConfigMap"),
    "overwrite-tag": OverwriteTag(),
    "scale": Edit({"spec": {"replicas": 4}}, manager="kubectl"),
    "report": OpenIncident(),
    "report-from-other-namespace": OpenIncident(namespace="default"),
}
_SLOW_START = Behave({"ready_after": 40.0}, scope="starting")
CHURN: Mapping[str, tuple[Step, ...]] = {
    "slow-release": (_SLOW_START, Release("2.13.5")),
    "lose-pods": (_SLOW_START, ReplacePods()),
    "crash-at-start": (Behave(crash("waiting for the database"), scope="starting", seconds=4), Release("2.13.5")),
    "crash-once": (Behave(crash("connection reset"), scope="running"),),
    "scale-to-zero": (Edit({"spec": {"replicas": 0}}, manager="keda"),),
}
"""Activities that briefly look like failures, and that the detector must ignore."""
LATE_APPROVALS = {f"approve-after-{minutes}m": 60.0 * minutes for minutes in (4, 8, 13)}
_DECISIONS = {
    "approve": ("AwaitingApproval", 20.0),
    "reject": ("AwaitingApproval", 20.0),
    "late-reject": ("AwaitingApproval", 280.0),
    **{name: ("AwaitingApproval", seconds) for name, seconds in LATE_APPROVALS.items()},
    "claim": ("Diagnosing", 0.0),
    "late-claim": ("Executing", 0.0),
    "undo": ("Resolved", 20.0),
}
"""The phase that prompts each decision, and the user's delay in seconds."""


def start_activity(site: Site, activity: Activity) -> None:
    """Perform an activity. A decision applies to all later Incidents of the service and its companions."""
    workload = site.workloads[activity.service]
    if activity.kind in _STEPS:
        if workload.read():  # A fix may have deleted a Job.
            _STEPS[activity.kind].apply(site, {"": workload})
    elif activity.kind in CHURN:
        for step in CHURN[activity.kind]:
            step.apply(site, {"": workload})
    elif activity.kind in _DECISIONS:
        site.world.api.store.watch(partial(_await_phase, site, workload, activity.kind))
    else:
        _INTERVENTIONS[activity.kind](workload)


def _await_phase(site: Site, workload: Workload, decision: str, event: WatchEvent) -> None:
    """Schedule a user's decision when an Incident about the workload, or any node, enters the phase that prompts it."""
    phase, delay = _DECISIONS[decision]
    if event.kind is not kinds.INCIDENT or dig(event.object, "status", "phase") != phase:
        return
    target = dig(event.object, "status", "plan", "object") or dig(event.object, "spec", "targetRef") or {}
    is_own = event.key[0] == workload.spec.namespace and target.get("name", "").startswith(
        tuple(workload.parts.values())
    )
    if dig(event.old, "status", "phase") != phase and (is_own or target.get("kind") == "Node"):
        answer = "approve" if decision in LATE_APPROVALS else decision.removeprefix("late-")
        workload.world.clock.after(delay, partial(decide, site, workload, answer, event.object))


def decide(site: Site, workload: Workload, decision: str, seen: Object, approver: str = ON_CALL) -> None:
    """Write a user's claim, undo, approval or rejection to an Incident.

    The plan digest comes from ``seen``, the version that the user read, so it may be outdated.
    """
    world, digest = workload.world, dig(seen, "status", "consensus", "planDigest")
    incident = world.api.store.get(kinds.INCIDENT, namespace_of(seen), name_of(seen))
    if decision.endswith("claim"):
        change: Object = {"claim": {"by": ON_CALL, "at": kube_time(world.clock.now())}}
    elif not digest:
        return
    elif decision == "undo":
        change = {"undo": {"planDigest": digest, "requester": ON_CALL}}
        steps = (
            step for attempt in dig(seen, "status", "execution", "attempts") or () for step in attempt.get("steps", ())
        )
        if permissions := [step["undoPermission"] for step in steps if "undoPermission" in step]:
            change["undo"]["permissions"] = permissions
    elif (decided := dig(incident, "spec", "approval", "planDigest")) == digest:
        return  # Every client refuses a second decision on a plan.
    elif decided and decided == dig(incident, "status", "consensus", "planDigest"):
        return  # The admission policy decisions-of-people protects the decision on the current plan.
    else:
        change = {"approval": {"planDigest": digest, "decision": decision.title(), "approver": approver}}
        if decision == "approve" and (permissions := dig(seen, "status", "approval", "permissions")):
            change["approval"]["permissions"] = permissions
        if decision == "approve" and dig(seen, "status", "plan", "blastRadius", "minReadyPods") == 0:
            site.accepted_outages.add((workload.spec.key, digest))
    if incident:
        world.edit(kinds.INCIDENT, namespace_of(seen), name_of(seen), spec=incident["spec"] | change)


def _trip_breaker(workload: Workload) -> None:
    workload.world.set_config(OPERATOR_NAMESPACE, BREAKER_CONFIG_MAP, {"state": "Tripped", "reason": "maintenance"})


def _review_requests(workload: Workload, *, merges: bool) -> None:
    """Merge or close each pull request a minute after it opens."""
    if (gitops := workload.gitops) is not None:
        decide = gitops.merge if merges else gitops.forge.close
        gitops.on_request.append(lambda request: workload.world.clock.after(60, partial(decide, request.number)))


_INTERVENTIONS: Mapping[str, Callable[[Workload], None]] = {
    "fix": lambda workload: workload.restore_template(workload.original, "helm"),
    "trip-breaker": _trip_breaker,
    "merge": partial(_review_requests, merges=True),
    "close": partial(_review_requests, merges=False),
}
