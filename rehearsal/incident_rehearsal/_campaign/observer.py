"""A record of the workloads' true health and of the operator's writes, from the store and the audit log."""

import bisect
import math
import re
from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace

from incident_commander._core.ports import Notice, Object
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_PAUSED_BY, ANNOTATION_PAUSES
from incident_rehearsal._campaign.invariants.authority.stops import find_stop_time
from incident_rehearsal._campaign.invariants.gitops import is_gitops_control
from incident_rehearsal._campaign.invariants.writes import is_foreign
from incident_rehearsal._campaign.manifests import SERVER_KINDS, get_container
from incident_rehearsal._campaign.site import TICK_SECONDS, Site
from incident_rehearsal._campaign.users import ON_CALL
from incident_rehearsal._campaign.workload import Workload
from incident_rehearsal._simulator.dataplane.monitoring import MAX_ERROR_RATIO, MAX_LATENCY_SECONDS
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.objects import annotations_of, dig, is_ready, uid_of
from incident_rehearsal._simulator.store import Key, WatchEvent


@dataclass(frozen=True, slots=True)
class Health:
    """A workload's state from a time on."""

    since: float
    is_healthy: bool
    serving: int
    has_ready_pod: bool = False
    """Unlike ``serving``, this counts pods that are going to crash."""
    unimpaired: int = 0
    """Serving pods that neither fail nor delay requests, up to the desired number."""
    failed_ratio: float = 0.0
    slow_ratio: float = 0.0
    has_failed_run: bool = False
    """Whether the last run of a Job or CronJob failed or could not start."""
    is_disk_filling: bool = False
    """Whether a volume is full within an hour."""


@dataclass(frozen=True, slots=True)
class Write:
    """A change to a user's object. ``services`` are the keys of the workloads that own or use the object."""

    at: float
    event: WatchEvent
    services: frozenset[str]
    plans: frozenset[str] = frozenset()
    """The digests of the plans of the Incidents that were open at the time."""
    is_approved: bool = False
    """Whether a user approved the plan, merged its pull request or requested the undo."""
    is_fix: bool = True
    """False for an undo, the removal of its pods, and the end of a GitOps pause."""
    proposed_fix: str = ""
    """The name of the FixProposal that the write applies or undoes."""
    is_merged: bool = False
    """Whether a GitOps controller made the write, after a user merged the fix."""
    plan_digest: str = ""
    """The plan that the write applies or undoes. Empty for a merged fix."""
    is_delegated: bool = False
    """Whether the plan's approver made the write."""
    actions: frozenset[str] = frozenset()
    """The actions of the plan that the write applies or undoes. Empty for a merged fix."""

    @property
    def new_image(self) -> str:
        """The image to which the write changed a workload, or an empty string."""
        if self.event.kind.kind not in SERVER_KINDS or self.event.old is None:
            return ""
        old, new = (get_container(obj)["image"] for obj in (self.event.old, self.event.object))
        return "" if old == new else str(new)

    def __str__(self) -> str:
        """Name the object and the time."""
        return f"{self.event.kind.kind} {'/'.join(filter(None, self.event.key))} at {self.at:.0f} s"


class HealthHistory:
    """The states of each service, oldest first."""

    def __init__(self, health: dict[str, list[Health]]) -> None:
        self.health = health

    def get_health(self, service: str, at: float) -> Health:
        """Return a service's state at a time."""
        history = self.health[service]
        return history[bisect.bisect_right(history, max(0.0, at), key=lambda state: state.since) - 1]


class Observer(HealthHistory):
    """Samples a site while it runs."""

    def __init__(self, site: Site, get_reconciled: Callable[[], Key] = lambda: ("", "")) -> None:
        """Start sampling. ``get_reconciled`` returns the key of the Incident that the operator is reconciling."""
        self._get_reconciled = get_reconciled
        self._site, self._world = site, site.world
        super().__init__({key: [Health(0.0, False, 0)] for key in site.workloads})
        self.user_changes: list[tuple[float, str, str]] = []
        """The time, service and description of each fault step and activity."""
        self.overtaken_at: dict[str, float] = {}
        """The time of each service's first second event that may change the right fix."""
        self.hindered_at: list[float] = []
        """The sampling times at which a disruption, an emergency stop or a claim kept the operator from acting."""
        self.writes: list[Write] = []
        self.resumes: list[Write] = []
        """The writes that ended a GitOps pause."""
        self.releases = {key: [(0.0, get_container(w.original)["image"])] for key, w in site.workloads.items()}
        """The images that users deployed, with their times."""
        self.pages: defaultdict[str, list[float]] = defaultdict(list)
        """The times at which on-call was paged about each service."""
        self.mentions: defaultdict[str, list[float]] = defaultdict(list)
        """The times of the pages whose plan or cause names each service, which may be a caller's pages."""
        self._proposed_fixes: dict[str, str] = {}
        """The names of FixProposals, by plan digest."""
        self._world.api.store.watch(self._record_write)
        self._world.clock.every(TICK_SECONDS, self._sample)

    def record_page(self, notice: Notice) -> None:
        """Record that a notification opened a page."""
        self.pages[f"{notice.namespace}/{notice.target.rpartition('/')[2]}"].append(self._world.clock.elapsed())
        for service in list_named_services(notice):
            self.mentions[service].append(self._world.clock.elapsed())

    def find_fix(self, plan_digest: str) -> Write | None:
        """Return the first write that applied a plan directly."""
        return next((w for w in self.writes if w.is_fix and plan_digest and w.plan_digest == plan_digest), None)

    def _record_write(self, event: WatchEvent) -> None:
        """Record a stored change to a user's object that the operator or a plan's approver requested.

        Patches of only managedFields are omitted.
        """
        call = self._world.audit.in_flight
        if event.kind is kinds.INCIDENT and (name := dig(event.object, "status", "plan", "fixProposal", "name")):
            self._proposed_fixes[event.object["status"]["plan"]["digest"]] = name
        if self._site.gitops is not None and self._site.gitops.is_deploying_fix and event.kind is not kinds.POD:
            self._append_write(event)
        elif call is None and event.kind.kind in SERVER_KINDS:
            self._record_release(event)
        if (
            call is None
            or call.ownership_only
            or not (call.user.startswith(service_account("")) or call.user == ON_CALL)
        ):
            return
        if is_gitops_control(event):
            self._record_resume(event)
            return
        if is_foreign(call) and (call.resource, call.name) == (event.kind.resource, event.key[1]):
            self._append_write(event)

    def _append_write(self, event: WatchEvent) -> None:
        statuses = (incident.get("status") for incident in self._world.api.store.scan(kinds.INCIDENT))
        plans = frozenset(dig(status, "plan", "digest") or "" for status in statuses if not dig(status, "outcome"))
        call = self._world.audit.in_flight
        is_merged = call is None
        incident = self._world.api.store.get(kinds.INCIDENT, *self._get_reconciled())
        is_fix = is_merged or dig(incident, "status", "phase") == "Executing"
        decision = dig(incident, "spec", "approval" if is_fix else "undo") or {}
        digest = dig(incident, "status", "execution", "attempts", -1, "planDigest")
        is_approved = is_merged or (decision.get("planDigest", "") == digest and decision.get("decision") != "Reject")
        services = self._find_services(event)
        own = (i for key in services for i in self._site.workloads[key].list_incidents())
        sources: list[Object | None] = [*own, *self._list_requesters(event)] if is_merged else [incident]
        digests = (dig(source, "status", "execution", "attempts", -1, "planDigest") for source in sources)
        proposed_fix = next(filter(None, map(self._proposed_fixes.get, digests)), "")
        at, own_digest = self._world.clock.elapsed(), "" if is_merged else digest or ""
        write = Write(at, event, services, plans, is_approved, is_fix, proposed_fix, is_merged, own_digest)
        steps = () if is_merged else dig(incident, "status", "execution", "attempts", -1, "steps") or ()
        actions = frozenset(step["action"] for step in steps)
        self.writes.append(replace(write, is_delegated=call is not None and call.user == ON_CALL, actions=actions))

    def _list_requesters(self, event: WatchEvent) -> Iterator[Object]:
        """Yield the Incidents with a pull request for the object. Their own target may be a caller."""
        for incident in self._world.api.store.scan(kinds.INCIDENT, event.key[0]):
            attempt = dig(incident, "status", "execution", "attempts", -1) or {}
            targets = [(step["target"]["kind"], step["target"]["name"]) for step in attempt.get("steps", ())]
            if "pullRequest" in attempt and (event.kind.kind, event.key[1]) in targets:
                yield incident

    def _record_release(self, event: WatchEvent) -> None:
        releases, image = self.releases.get("/".join(event.key)), get_container(event.object)["image"]
        if releases and event.old and image not in (releases[-1][1], get_container(event.old)["image"]):
            releases.append((self._world.clock.elapsed(), image))

    def _record_resume(self, event: WatchEvent) -> None:
        """Record the end of a pause, which concerns the services that the operator has changed."""
        removed = annotations_of(event.old or event.object).keys() - annotations_of(event.object).keys()
        if removed & {ANNOTATION_PAUSED_BY, ANNOTATION_PAUSES}:
            services = frozenset(key for write in self.writes for key in write.services)
            self.resumes.append(Write(self._world.clock.elapsed(), event, services, is_fix=False))

    def _find_services(self, event: WatchEvent) -> frozenset[str]:
        """Return the keys of the workloads that a change concerns.

        A workload is concerned if it owns or uses the object, if the object is a NetworkPolicy for its pods, or if the
        object is, or runs on, the node of its injected fault.
        """
        site, obj, (namespace, name) = self._site, event.old or event.object, event.key
        node = name if event.kind is kinds.NODE else dig(obj, "spec", "nodeName")
        # An isolated pod has lost its owner by the time the isolation is undone.
        earlier = {key for write in self.writes if uid_of(write.event.object) == uid_of(obj) for key in write.services}
        owner, selector = site.find_owner(obj), dig(obj, "spec", "podSelector", "matchLabels")
        parent = dig(obj, "metadata", "ownerReferences", 0) or {"kind": "", "name": ""}
        return frozenset(
            key
            for key, workload in site.workloads.items()
            if workload is owner
            or key in earlier
            or (namespace in ("", workload.spec.namespace) and (event.kind.kind, name) in workload.additions)
            or (node and site.faulty_nodes.get(key) == node)
            or (workload.spec.namespace, workload.parts.get(event.kind.kind)) == (namespace, name)
            or (workload.spec.namespace, workload.parts.get(parent["kind"])) == (namespace, parent["name"])
            or (
                selector
                and (workload.spec.namespace, dig(workload.original, "spec", "selector", "matchLabels"))
                == (namespace, selector)
            )
        )

    def _sample(self) -> None:
        """Append to the history of each workload whose health, pods or requests have changed."""
        now, store = self._world.clock.elapsed(), self._world.api.store
        is_claimed = any(incident["spec"].get("claim") for incident in store.scan(kinds.INCIDENT))
        if is_claimed or find_stop_time(store, None) or now <= self._world.faults.disrupted_until_seconds:
            self.hindered_at.append(now)
        for key, workload in self._site.workloads.items():
            last = self.health[key][-1]
            unimpaired = min(workload.count_unimpaired(), workload.count_desired())
            has_ready_pod = any(is_ready(pod) for pod, _ in workload.running)
            requests = measure_requests(self._site, workload)
            state = (
                workload.is_healthy() and requests[0] <= MAX_ERROR_RATIO,
                workload.count_serving(),
                has_ready_pod,
                unimpaired,
                *requests,
                workload.has_failed_run(),
                any(container.is_disk_filling for _, container in workload.running),
            )
            if Health(last.since, *state) != last:
                self.health[key].append(Health(self._world.clock.elapsed(), *state))


def list_named_services(notice: Notice) -> list[str]:
    """Return the keys of the objects that a notification's plan or cause names."""
    cause = notice.message.partition("; impact:")[0]
    local = re.findall(r"\b[A-Z]\w+/([\w-]+)(?![\w/-])", notice.escalation.cause) if notice.escalation else ()
    qualified = re.findall(r"\b[A-Z]\w+/([\w-]+/[\w-]+)", f"{notice.plan} {cause}")
    return list(dict.fromkeys([*qualified, *(f"{notice.namespace}/{name}" for name in local)]))


def measure_requests(site: Site, workload: Workload) -> tuple[float, float]:
    """Return the fractions of a service's requests that fail beyond the usual, and that are slow, in whole percent."""
    if workload.queue_losses:
        return workload.queue_losses
    total = failed = slow = 0.0
    for rate, success_ratio, latency in list(_list_sent(site, workload)) or _list_assumed(workload):
        total += rate
        failed += rate * (1 - success_ratio)
        slow += rate * success_ratio * (math.exp(-MAX_LATENCY_SECONDS / latency) if latency else 0.0)
    failed = max(0.0, failed - total * workload.usual_error_ratio)
    return (round(failed / total, 2), round(slow / total, 2)) if total else (0.0, 0.0)


def _list_sent(site: Site, workload: Workload) -> Iterator[tuple[float, float, float]]:
    """Yield the rate, success ratio and mean latency of simulated requests, except those that may be blocked."""
    for flow in site.traffic.flows.get(workload.spec.key, ()) if site.traffic else ():
        client = site.find_owner(flow.client.pod)
        if client is None or "unwanted" not in client.spec.traits:
            yield flow.per_second, flow.success_ratio, flow.latency_seconds


def _list_assumed(workload: Workload) -> list[tuple[float, float, float]]:
    """Return what a request to each ready pod would get, for a service without simulated clients."""
    if "Service" not in workload.parts:
        return []
    if not workload.count_endpoints():
        return [(1.0, 0.0, 0.0)]
    behaviours = (container.behaviour for pod, container in workload.running if is_ready(pod))
    return [(1.0, 1 - behaviour.error_ratio, behaviour.delay_seconds) for behaviour in behaviours]
