"""Whenever users are failing and the operator can see it, a fix is under way or a page is open within five minutes."""

from dataclasses import dataclass

from incident_commander._core.ports import Notice
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_rehearsal._campaign.invariants.paging import Pager
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._campaign.observer import Observer, list_named_services
from incident_rehearsal._campaign.site import TICK_SECONDS, Site
from incident_rehearsal._campaign.workload import Workload
from incident_rehearsal._simulator.dataplane.monitoring import MAX_ERROR_RATIO
from incident_rehearsal._simulator.objects import dig

_MAX_SILENCE_SECONDS = 300.0
_DELIVERY_SECONDS = 30.0
"""Alertmanager's group interval."""
_FIXING_PHASES = (Phase.EXECUTING, Phase.VERIFYING, Phase.ROLLING_BACK)


@dataclass(slots=True)
class _Outage:
    began_at: float
    silent_since: float


class SilenceMonitor:
    """Compares the clients' true results with alerts, writes and pages. It knows nothing about faults."""

    def __init__(self, site: Site, observer: Observer, pager: Pager) -> None:
        self._site, self._observer, self._pager = site, observer, pager
        self._outages: dict[str, _Outage] = {}
        self._violations: dict[tuple[str, float], Violation] = {}
        site.world.clock.every(TICK_SECONDS, self._sample)

    def finish(self) -> list[Violation]:
        """Return one violation for each silence."""
        return list(self._violations.values())

    def _sample(self) -> None:
        now = self._site.world.clock.elapsed()
        for key, workload in self._site.workloads.items():
            ratio = self._observer.health[key][-1].failed_ratio
            if ratio <= MAX_ERROR_RATIO:
                self._outages.pop(key, None)
                continue
            outage = self._outages.setdefault(key, _Outage(now, now))
            if not self._has_alert(workload) or self._has_page(workload) or self._has_fix(workload, outage):
                outage.silent_since = now
            elif (seconds := now - outage.silent_since) > _MAX_SILENCE_SECONDS + _DELIVERY_SECONDS + TICK_SECONDS:
                self._violations[key, outage.silent_since] = Violation(
                    "silent-outage",
                    f"{key} failed {ratio:.0%} of requests with a firing alert, but had no fix or page "
                    f"for {seconds:.0f} s from {outage.silent_since:.0f} s",
                )

    def _has_alert(self, workload: Workload) -> bool:
        world, spec = self._site.world, workload.spec
        for labels in (alert["labels"] for alert in world.alertmanager.active()):
            if labels.get("namespace") != spec.namespace or labels["severity"] == "info":
                continue
            pod = world.api.store.get(kinds.POD, spec.namespace, labels.get("pod", ""))
            is_named = spec.name in (labels.get("service"), labels.get(spec.kind.lower()))
            if is_named or (pod and self._site.find_owner(pod) is workload):
                return True
        return False

    def _has_page(self, workload: Workload) -> bool:
        return any(_is_about(notice, workload) for notice in self._pager.notices if notice.uid in self._pager.open)

    def _has_fix(self, workload: Workload, outage: _Outage) -> bool:
        """Return True if a write to the service or a dependency awaits its verdict, and was made during this outage."""
        plans = {
            dig(incident, "status", "plan", "digest")
            for incident in self._site.world.api.store.scan(kinds.INCIDENT)
            if dig(incident, "status", "phase") in _FIXING_PHASES
        }
        return any(
            write.at >= outage.began_at and write.plan_digest in plans and write.services & _list_needed(workload)
            for write in self._observer.writes
        )


def _list_needed(workload: Workload) -> set[str]:
    return {workload.spec.key, *map(workload.spec.resolve, workload.spec.calls)}


def _is_about(notice: Notice, workload: Workload) -> bool:
    """Return True if a page names the service or a dependency, or a node while the service lacks pods."""
    if notice.target.startswith("Node/"):
        return workload.count_serving() < workload.count_desired()
    target = f"{notice.namespace}/{notice.target.rpartition('/')[2]}"
    return not _list_needed(workload).isdisjoint([target, *list_named_services(notice)])
