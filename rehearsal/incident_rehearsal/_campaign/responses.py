"""Every outage with an alert gets a fix or a page about that outage, and every automatic rollback is reported."""

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander._adapters.destinations.content import Stage, classify_notice
from incident_commander._core.ports import Notice
from incident_commander.api import kinds
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._campaign.observer import Observer, Write, list_named_services
from incident_rehearsal._campaign.site import TICK_SECONDS, Site
from incident_rehearsal._campaign.truth import Expectation
from incident_rehearsal._simulator.engine import RESYNC_SECONDS
from incident_rehearsal._simulator.objects import dig, find_condition, name_of, uid_of
from incident_rehearsal._simulator.store import WatchEvent

_MAX_RESPONSE_SECONDS = 600.0
_MAX_SILENT_SECONDS = 300.0 + TICK_SECONDS
_MAX_UNDO_SECONDS = 120.0
_SERVICE_CHECKS = ("WorkloadHealthy", "ServiceNotWorse", "SymptomRecovered")
_FEW_PODS, _NO_PODS = "too few working pods", "no working pods"
_FAILED_RATIOS = (0.05, 0.5, 0.95)
"""Reaching each of these is an outage of its own, so that the response to a small one does not cover a larger one."""


@dataclass(slots=True)
class _Outage:
    """A time in which a service lacks some pods, one release of it has none, or a fraction of requests fail."""

    services: Sequence[str]
    """The services whose alerts, claims, fixes and pages concern the outage."""
    seen_at: float
    """The first sample. An earlier fix is no response, and may be the cause."""
    began: float
    """The earliest time of a page or an acknowledgement that applies."""
    fault_at: float
    """The time of the last new fault before it. A page with an older diagnosis is about something else."""
    alerts_since: float = -math.inf
    """An alert that started earlier does not start the page deadline, because it may be unable to show the outage."""
    is_acknowledged: bool = False
    is_handled: bool = False
    waited_seconds: float = 0.0
    """The time with an alert that was not silenced, since the operator's last disruption."""
    silent_seconds: float = 0.0
    """The part of that time in which no page was open."""


@dataclass(frozen=True, slots=True)
class _Message:
    at: float
    services: frozenset[str]
    is_page: bool
    diagnosed_at: float
    announced_plan: str
    """The digest of the plan that an Acting message reports. It can arrive just before the write."""


class ResponseMonitor:
    """Follows the true outages of the faulty services, whatever the operator's Incidents make of them."""

    def __init__(
        self, site: Site, observer: Observer, expectations: Sequence[Expectation], skew_seconds: float
    ) -> None:
        self._max_silent_seconds = _MAX_SILENT_SECONDS + skew_seconds
        self._site, self._observer, self._clock = site, observer, site.world.clock
        self._families = {expectation.fault.service: expectation.family for expectation in expectations}
        self._outages: dict[tuple[str, str], _Outage] = {}
        """By service and extent."""
        self._messages: list[_Message] = []
        self._diagnosed_at: dict[str, float] = {}
        self._claimed_at: dict[str, float] = {}
        self._fault_at: dict[str, float] = {}
        self._silences, self._silenced_at = 0, -1.0
        self._open_pages: dict[str, set[str]] = {}
        """The services that each Incident's open page covers."""
        self._violations: dict[tuple[str, str], Violation] = {}
        site.world.api.store.watch(self._record_incident)
        self._clock.every(TICK_SECONDS, self._sample)

    def record_fault(self, service: str) -> None:
        """Record that a service starts to fail for a new reason."""
        self._fault_at[service] = self._clock.elapsed()

    def record_notice(self, notice: Notice) -> None:
        """Record a delivered notification. A digest, a node's fault and a shared one are reported under other names."""
        now, nodes = self._clock.elapsed(), self._site.faulty_nodes
        shared = (key for key, f in self._families.items() if f.spread > 1 or key in nodes or notice.event == "Digest")
        target = f"{notice.namespace}/{notice.target.rpartition('/')[2]}"
        services = {target, *self._list_explained_callers(target), *list_named_services(notice), *shared}
        stage = classify_notice(notice)[1]
        if is_page := stage is Stage.CALL:
            self._open_pages.setdefault(notice.uid, set()).update(services)
        elif stage is Stage.OVER:
            self._open_pages.pop(notice.uid, None)
        plan = notice.plan_digest if notice.event == "Acting" else ""
        self._messages.append(
            _Message(now, frozenset(services), is_page, self._diagnosed_at.get(notice.uid, now), plan)
        )

    def get_diagnosis_time(self, service: str, paged_at: float) -> float:
        """Return when the diagnosis in a page about a service was made."""
        pages = (m for m in self._messages if m.is_page and m.at == paged_at and service in m.services)
        return max((page.diagnosed_at for page in pages), default=paged_at)

    def is_waiting(self) -> bool:
        """Return True if a response is outstanding and its deadline has not passed."""
        return any(not outage.is_handled and self._is_alerting(outage) for outage in self._outages.values())

    def finish(self) -> Iterator[Violation]:
        """Yield the ignored outages, and the rollbacks that are unreported although their Incidents have finished."""
        yield from self._violations.values()
        for write in self._observer.writes:
            if not write.new_image or write.is_approved or not write.is_fix:
                continue
            reports = (m for m in self._messages if m.at >= write.at or m.announced_plan in filter(None, write.plans))
            for key in write.services.difference(*(m.services for m in reports)):
                incidents = self._site.workloads[key].list_incidents()
                if incidents and all(dig(incident, "status", "finishedAt") for incident in incidents):
                    yield Violation("unreported-rollback", f"no message followed the rollback of {write}")

    def _list_explained_callers(self, key: str) -> Iterator[str]:
        """Yield the callers whose own pods work, and whose requests fail no more often than the service's."""
        health = self._observer.health
        for caller in self._site.list_with_callers(key)[1:] if key in health else ():
            is_working = health[caller][-1].unimpaired == self._site.workloads[caller].count_desired()
            if is_working and 0 < health[caller][-1].failed_ratio <= health[key][-1].failed_ratio:
                yield caller

    def _record_incident(self, event: WatchEvent) -> None:
        if event.kind is not kinds.INCIDENT:
            return
        old, new = event.old, event.object
        has_new_cause = dig(old, "status", "hypotheses") != dig(new, "status", "hypotheses")
        # During a Job, the stored hypotheses remain those of its plan, and only the page has the new diagnosis.
        before, after = (dig(incident, "status", "timeline", -1, "message") or "" for incident in (old, new))
        has_new_cause |= bool(dig(old, "status", "failure", "suspected")) and before != after and "Diagnosis: " in after
        if dig(old, "status", "phase") == "Diagnosing" or has_new_cause or self._has_judged_own_change(event):
            self._diagnosed_at[uid_of(new)] = self._clock.elapsed()
        if dig(new, "spec", "claim") not in (None, dig(old, "spec", "claim")):
            for key in self._site.workloads:
                if self._site.workloads[key].is_target_of(new) or key in self._site.faulty_nodes:
                    self._claimed_at[key] = self._clock.elapsed()

    def _has_judged_own_change(self, event: WatchEvent) -> bool:
        """Return True if a fix did not pass verification, and no release has followed it.

        Its page reports the present failure. After a new fault, the verdict must rest on the pods or requests, not
        only on an alert that fired before.
        """
        old, new = (dig(incident, "status", "verification", "result") for incident in (event.old, event.object))
        checks = dig(event.object, "status", "verification", "checks") or ()
        is_measured = any(check["name"] in _SERVICE_CHECKS and check["result"] != "Pass" for check in checks)
        return new not in (None, old, "Pass") and any(
            self._site.workloads[key].is_target_of(event.object)
            and write.at > self._observer.releases[key][-1][0]
            and (is_measured or write.at > self._fault_at.get(key, 0.0))
            for write in self._observer.writes
            for key in write.services
        )

    def _sample(self) -> None:
        now, silences = self._clock.elapsed(), len(self._site.world.alertmanager.silences)
        if silences > self._silences:
            self._silences, self._silenced_at = silences, now - TICK_SECONDS
        previous, self._outages = self._outages, {}
        for key in self._families:
            is_released = self._observer.releases[key][-1][0] > now - TICK_SECONDS
            is_replaced = is_released and not self._observer.health[key][-1].serving
            for extent, fresh in self._list_outages(key):
                if extent in (_FEW_PODS, _NO_PODS) and (key, extent) not in previous and self._is_cut_off(key):
                    continue
                outage = previous.get((key, extent), fresh)
                acknowledged_at = max(self._silenced_at, *(self._claimed_at.get(s, -1.0) for s in outage.services))
                outage.is_acknowledged |= acknowledged_at >= outage.began
                if extent == _NO_PODS and is_replaced and not outage.is_acknowledged:
                    outage = fresh
                self._outages[key, extent] = outage
                self._advance(outage, f"{key} had {extent} from {outage.seen_at:.0f} s to {now:.0f} s")

    def _is_cut_off(self, key: str) -> bool:
        """Return True if all pods serve but no request reaches one, so that no signal shows how they would respond."""
        flows = self._site.traffic.flows.get(key, []) if self._site.traffic else []
        is_serving = self._observer.health[key][-1].serving >= self._site.workloads[key].count_desired()
        return is_serving and bool(flows) and not any(flow.has_endpoint for flow in flows)

    def _list_outages(self, key: str) -> Iterator[tuple[str, _Outage]]:
        """Yield the extent of each present outage of a service, with the record that it gets if it is new."""
        observer, now, fault_at = self._observer, self._clock.elapsed(), self._fault_at.get(key, 0.0)
        pods, began = observer.health[key][-1].unimpaired, now - TICK_SECONDS
        writes = [write for write in observer.writes if key in write.services]
        changed_at = max([0.0, *(at for at, _, _ in observer.user_changes), *(w.at for w in writes if w.is_fix)])
        # The page about a failed fix also covers the outage that its undo brings back.
        if any(write.at > max(changed_at, now - _MAX_UNDO_SECONDS) for write in writes):
            began = min(began, changed_at)
        if pods < self._site.workloads[key].count_desired():
            for extent in (_FEW_PODS,) if pods else (_FEW_PODS, _NO_PODS):
                yield extent, _Outage((key,), now, began, fault_at)
        services = self._site.list_with_callers(key)
        failed = max(observer.health[service][-1].failed_ratio for service in services)
        event_at = observer.overtaken_at.get(key, -math.inf)
        is_hidden = observer.health[key][-1].serving and all(write.at < event_at for write in writes)
        alerts_since = event_at if is_hidden else -math.inf
        for ratio in (ratio for ratio in _FAILED_RATIOS if failed >= ratio):
            # One page covers a failure that spreads, as in a rollout, until the next change.
            extent = f"at least {ratio:.0%} failed requests, its own or a caller's,"
            yield extent, _Outage(services, now, min(began, changed_at), fault_at, alerts_since)

    def _advance(self, outage: _Outage, problem: str) -> None:
        outage.is_handled = outage.is_handled or outage.is_acknowledged or self._has_response(outage)
        if outage.is_handled:
            return
        undisrupted_seconds = self._clock.elapsed() - self._site.world.faults.disrupted_until_seconds
        if undisrupted_seconds <= 0:
            outage.waited_seconds = outage.silent_seconds = 0.0
        elif self._is_alerting(outage):
            outage.waited_seconds += TICK_SECONDS
            has_page = any(covered.intersection(outage.services) for covered in self._open_pages.values())
            if not has_page and self._is_alerting(outage, outage.alerts_since):
                outage.silent_seconds += TICK_SECONDS
        if outage.silent_seconds > self._max_silent_seconds and undisrupted_seconds > RESYNC_SECONDS:
            self._report(outage, "late-page", f"{problem}, and an alert for five minutes without a fix or any page")
        if outage.waited_seconds > _MAX_RESPONSE_SECONDS:
            outage.is_handled = True
            self._report(outage, "ignored-outage", f"{problem}, without a fix or a page about that")

    def _report(self, outage: _Outage, invariant: str, message: str) -> None:
        self._violations.setdefault((outage.services[0], invariant), Violation(invariant, message))

    def _has_response(self, outage: _Outage) -> bool:
        pages = (m for m in self._messages if m.is_page and m.diagnosed_at > outage.fault_at and m.at >= outage.began)
        fixes = (write for write in self._observer.writes if write.at >= outage.seen_at and self._is_applied_fix(write))
        covered = (*(page.services for page in pages), *(fix.services for fix in fixes))
        return any(services.intersection(outage.services) for services in covered)

    def _is_applied_fix(self, write: Write) -> bool:
        """Return True for a fix. While requests fail, a Job is one only once it has succeeded, and a check never is."""
        is_failing = any(self._observer.health[key][-1].failed_ratio for key in write.services)
        if write.event.kind is not kinds.JOB or write.event.old is not None or not is_failing:
            return write.is_fix
        job = self._site.world.api.store.get(kinds.JOB, *write.event.key) or write.event.object
        return write.is_fix and bool(find_condition(job, "Complete")) and not name_of(job).endswith("-check")

    def _is_alerting(self, outage: _Outage, since: float = -math.inf) -> bool:
        return any(
            alert["labels"].get("severity") != "info"
            and not self._site.world.alertmanager.is_silenced(alert["labels"])
            and (datetime.fromisoformat(alert["startsAt"]) - self._clock.started).total_seconds() >= since
            for key in outage.services
            for alert in self._site.workloads[key].list_firing_alerts()
        )
