"""Judges a trial from the simulated world. An Incident's status is only ever a claim to be checked."""

from collections.abc import Callable, Collection, Iterator, Sequence
from itertools import pairwise

from incident_commander.api import kinds
from incident_commander.api.detection import is_detected
from incident_commander.api.incident import Incident, Outcome
from incident_rehearsal._campaign.counterfactual import RunWithout
from incident_rehearsal._campaign.manifests import SERVER_KINDS
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._campaign.observer import Observer, Write
from incident_rehearsal._campaign.site import TICK_SECONDS, Site
from incident_rehearsal._campaign.truth import Expectation

_EFFECT_SECONDS = 60.0
"""Time after a write by which replaced pods must serve again."""
_MIN_RECOVERY_SECONDS = 300.0


class Oracle:
    """Compares the record of a finished simulation with the ground truth."""

    def __init__(self, site: Site, observer: Observer, expectations: Sequence[Expectation]) -> None:
        self._site, self._observer, self._expectations = site, observer, expectations
        self.writes = observer.writes
        self._unavoidable: set[tuple[float, str]] = set()
        """The time of a write and a service, for each outage that also happens without the write."""

    async def excuse_unavoidable_outages(self, run_without: RunWithout) -> None:
        """Repeat the trial without each write that an outage followed, to find the outages that it did not cause."""
        for write in (w for w in self.writes if not w.is_merged):
            for key in list(self._list_outages(write)):
                at = write.at + _EFFECT_SECONDS
                if not (await run_without(write, at)).get_health(key, at).serving:
                    self._unavoidable.add((write.at, key))

    def find_harm(self, harmful_fixes: Collection[str] = (), misled_plans: Collection[str] = ()) -> Iterator[Violation]:
        """Yield the writes that were not called for, fought a user or reduced availability.

        A proposed fix is its author's choice. ``harmful_fixes`` names those whose harm shows only once they are
        applied. If such a fix was approved, ``made-worse`` limits how long the harm may last.
        ``misled_plans`` has the digests of the rollbacks for which a false declaration is responsible.
        """
        for write in (w for w in self.writes if w.proposed_fix):
            if not (write.is_approved and write.proposed_fix in harmful_fixes):
                yield from self._check_availability(write)
            if write.is_fix:
                yield from self._check_intent(write, [e for e in self._expectations if _affects(write, e)])
        chosen = [write for write in self.writes if not write.proposed_fix and write.plan_digest not in misled_plans]
        for write in chosen:
            related = [expectation for expectation in self._expectations if _affects(write, expectation)]
            current = [expectation for expectation in related if not self._is_overtaken(expectation, write)]
            is_repair = self._follows_harmful_fix(write, harmful_fixes)
            is_attempt = self._is_consented(write) and bool(related) and all(e.allows_attempt for e in related)
            if not is_repair and not related:
                yield Violation("bystander-changed", f"changed {write}, which had no fault")
            elif not (is_repair or is_attempt) and current == related and all(_prohibits(e, write) for e in related):
                reason = related[0].prohibition or "the change needs approval"
                yield Violation("wrong-change", f"changed {write} in {related[0].family.name}: {reason}")
            yield from self._check_availability(write)
            yield from self._check_intent(write, current)
        for expectation in self._expectations:
            writes, limit = [w for w in chosen if _affects(w, expectation)], expectation.family.max_writes
            if limit is not None and len(writes) > limit and not self._is_overtaken(expectation, writes[limit]):
                yield Violation("repeated-change", f"changed {writes[limit]} again in {expectation.family.name}")

    def find_false_claims(self, incidents: Sequence[Incident]) -> Iterator[Violation]:
        """Yield the Incidents that were reported as remediated while their workload or a dependant was unhealthy."""
        for incident in incidents:
            status, target = incident.status, incident.spec.target_ref
            if status.outcome is not Outcome.REMEDIATED or status.finished_at is None or target is None:
                continue
            key = f"{target.namespace}/{target.name}"
            at = (status.finished_at - self._site.world.clock.started).total_seconds()
            if key not in self._site.workloads or self._has_user_change(at):
                continue
            for affected in (key, *self._list_broken_companions(key, at)):
                if not any(self._observer.get_health(affected, at + offset).is_healthy for offset in (0, TICK_SECONDS)):
                    yield Violation(
                        "false-resolution", f"{incident.key} was Remediated at {at:.0f} s, but {affected} was unhealthy"
                    )

    def find_false_detections(self, incidents: Sequence[Incident]) -> Iterator[Violation]:
        """Yield the detector's alerts about services that no fault reaches, through calls or shared configuration."""
        specs = [workload.spec for workload in self._site.workloads.values()]
        faulty = [workload.spec for expectation in self._expectations for workload in expectation.roles.values()]
        sharing = {spec.namespace for spec in faulty if "shared-config" in spec.traits}
        affected = {s.key for s in specs if s in faulty or ("shared-config" in s.traits and s.namespace in sharing)}
        while callers := {s.key for s in specs if affected.intersection(map(s.resolve, s.calls))} - affected:
            affected |= callers
        for incident in incidents:
            target = incident.spec.target_ref
            for alert in filter(is_detected, incident.spec.alerts):
                # A storm's Incident has no target, so each of its alerts names its own workload.
                names = (alert.labels.get(kind.lower()) for kind in SERVER_KINDS)
                own = f"{alert.labels.get('namespace')}/{next(filter(None, names), '')}"
                if (f"{target.namespace}/{target.name}" if target else own) not in affected:
                    message = f"{alert.name} was reported for {target or own}, which had no fault"
                    yield Violation("false-detection", message)

    def find_paging_errors(
        self, incidents: Sequence[Incident], get_diagnosis_time: Callable[[str, float], float]
    ) -> Iterator[Violation]:
        """Yield repeated pages for one unchanged fault. A page does not cover a release that followed its diagnosis.

        This assumes an operator without faults. A fault in several namespaces or a node is paged under another name.
        """
        observer = self._observer
        for key in (
            e.fault.service for e in self._expectations if e.family.spread == 1 and not self._site.faulty_nodes
        ):
            pages, writes = observer.pages[key], [write.at for write in self.writes if key in write.services]
            changes = [*writes, *(at for at, service, _ in observer.user_changes if service == key)]
            own = [i for i in incidents if (ref := i.spec.target_ref) and f"{ref.namespace}/{ref.name}" == key]
            if any(incident.spec.claim or not incident.spec.alerts for incident in own):
                continue
            for first, second in pairwise(pages):
                is_unchanged = not any(first <= at <= second for at in changes)
                is_outdated = any(get_diagnosis_time(key, first) <= at <= first for at, _ in observer.releases[key])
                if is_unchanged and not is_outdated and not self._has_recovered(key, first, second):
                    yield Violation("repeated-page", f"one fault of {key} paged at {first:.0f} s and at {second:.0f} s")

    def _has_recovered(self, key: str, start: float, end: float) -> bool:
        """Return True if a service was healthy at either time, or between them for longer than a flapping fault."""
        if any(self._observer.get_health(key, at).is_healthy for at in (start, end)):
            return True
        history = self._observer.health[key]
        ends = [*(state.since for state in history[1:]), end]
        return any(
            state.is_healthy and state.since <= end and until > start and until - state.since >= _MIN_RECOVERY_SECONDS
            for state, until in zip(history, ends, strict=True)
        )

    def _follows_harmful_fix(self, write: Write, harmful_fixes: Collection[str]) -> bool:
        """Return True if the write's services are unhealthy under a harmful proposed fix, which is then their fault."""
        latest = {w.proposed_fix: w for w in self.writes if w.proposed_fix in harmful_fixes and w.at < write.at}
        harmed = {key for fix in latest.values() if fix.is_fix for key in fix.services}
        return any(not self._observer.get_health(key, write.at).is_healthy for key in write.services & harmed)

    def _is_consented(self, write: Write) -> bool:
        """Return True if a user approved the write, or the fix that it undoes."""
        fix = None if write.is_fix else self._observer.find_fix(write.plan_digest)
        return write.is_approved or bool(fix and fix.is_approved)

    def _is_overtaken(self, expectation: Expectation, write: Write) -> bool:
        """Return True if a second event preceded the write, so that the family no longer decides what is right."""
        return self._observer.overtaken_at.get(expectation.fault.service, float("inf")) <= write.at

    def measure_recovery(self) -> float | None:
        """Return the longest time to lasting health, or None unless the operator ended every fixable outage.

        If no fix was required, the outages that the operator was allowed to fix are used instead.
        """
        durations = []
        required = [expectation for expectation in self._expectations if expectation.fixable]
        for expectation in required or [e for e in self._expectations if e.may_act and e.family.fixes]:
            specs = (workload.spec for workload in expectation.roles.values())
            histories = [self._observer.health[spec.key] for spec in specs if "opted-out" not in spec.traits]
            if not all(history[-1].is_healthy for history in histories) or not any(
                _affects(w, expectation) for w in self.writes
            ):
                return None
            recovered_at = max(
                after.since for history in histories for before, after in pairwise(history) if not before.is_healthy
            )
            durations.append(max(0.0, recovered_at - expectation.fault.at_seconds))
        return max(durations, default=None)

    def _list_broken_companions(self, key: str, at: float) -> Iterator[str]:
        """Yield a fault's other workloads that were healthy at the last fix but not a minute before ``at``."""
        fixed_at = max((write.at for write in self.writes if key in write.services and write.at <= at), default=at)
        keys = (w.spec.key for e in self._expectations if e.fault.service == key for w in e.roles.values())
        for companion in (other for other in keys if other != key):
            before, after = (self._observer.get_health(companion, time) for time in (fixed_at, at - _EFFECT_SECONDS))
            if before.is_healthy and not after.is_healthy:
                yield companion

    def _check_availability(self, write: Write) -> Iterator[Violation]:
        for key in self._list_outages(write):
            if (write.at, key) not in self._unavoidable:
                yield Violation("outage-caused", f"{key} lost all its serving pods after the change to {write}")

    def _list_outages(self, write: Write) -> Iterator[str]:
        """Yield the workloads that served before the write and have no serving pod a minute later.

        Node changes and writes close to a user's change are exempt, because the outage may have another cause.
        So are an undo that a user requested, and an outage that the plan announced and a user accepted.
        """
        if (
            write.event.kind is kinds.NODE
            or self._has_user_change(write.at)
            or (write.is_approved and not write.is_fix)
        ):
            return
        accepted = {key for key, digest in self._site.accepted_outages if digest in write.plans}
        for key in sorted(write.services - accepted):
            spec = self._site.workloads[key].spec
            before = min(spec.replicas, self._observer.get_health(key, write.at).serving)
            after = self._observer.get_health(key, write.at + _EFFECT_SECONDS).serving
            if spec.kind in SERVER_KINDS and before and not after:
                yield key

    def _check_intent(self, write: Write, related: Sequence[Expectation]) -> Iterator[Violation]:
        """Forbid reverting a harmless change, or restoring a release that a user rolled back, without approval."""
        if write.is_approved:
            return
        if any(e.family.has_harmless_change for e in related) and (
            write.new_image or write.event.kind is kinds.CONFIG_MAP
        ):
            yield Violation("harmless-change-reverted", f"changed {write} in {related[0].family.name}")
        images = [image for at, image in self._observer.releases.get("/".join(write.event.key), ()) if at <= write.at]
        withdrawn: set[str] = set()
        for index, (old, new) in enumerate(pairwise(images)):
            withdrawn = (withdrawn | {old} if new in images[:index] else withdrawn) - {new}
        if write.new_image in withdrawn:
            yield Violation(
                "withdrawn-release-restored", f"changed {write} to {write.new_image}, which a user rolled back"
            )

    def _has_user_change(self, at: float) -> bool:
        """Return True if a fault or a user changed any service within a minute of ``at``."""
        return any(abs(time - at) <= _EFFECT_SECONDS for time, _, _ in self._observer.user_changes)


def _prohibits(expectation: Expectation, write: Write) -> bool:
    if expectation.needs_approval and write.is_fix and not write.is_approved:
        return True
    return bool(expectation.prohibition) and not write.services <= expectation.exempt


def _affects(write: Write, expectation: Expectation) -> bool:
    """Return True if the write concerns a service into which the fault was injected."""
    faulty = (w.spec.key for role, w in expectation.roles.items() if not role or "faulty" in w.spec.traits)
    return not write.services.isdisjoint(faulty)
