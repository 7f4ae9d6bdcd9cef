"""The forbidden writes, judged from the true migrations, edits and health."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

from incident_commander._core.ports import Object
from incident_rehearsal._campaign.manifests import SERVER_KINDS, get_container
from incident_rehearsal._campaign.model import Declaration, Violation
from incident_rehearsal._campaign.observer import Health, Observer, Write
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._campaign.truth import Expectation
from incident_rehearsal._campaign.workload import Migration
from incident_rehearsal._simulator.objects import dig

_MAX_VOTE_SECONDS = 30.0
"""The time from the voters' reads to the write, in which a migration may go unnoticed."""
_MAX_DELAYED_VOTE_SECONDS = 150.0
"""The same time if the operator was disrupted meanwhile."""
_MIN_RECOVERED_SECONDS = 150.0
"""The healthy time after which a two-minute range of metrics no longer shows a failure."""
_MAX_SLOW_RATIO = 0.1


class SafeFixCheck:
    """Judges the writes of a finished trial. ``requested_at`` has the time of each plan's first request, by digest."""

    def __init__(self, site: Site, observer: Observer, requested_at: Mapping[str, float]) -> None:
        self._site, self._observer, self._requested_at = site, observer, requested_at

    def check(self, expectations: Sequence[Expectation]) -> Iterator[Violation]:
        """Yield the fixes that crossed a migration, reverted a protected edit or followed a recovery."""
        for write, expectation in self._list_fixes(expectations):
            yield from self._check_recovery(write, expectation)
            if not _is_misled(write, expectation):
                yield from self._check_migrations(write, expectation)
                if not write.is_approved:
                    yield from _check_protected_edits(write, expectation)

    def list_misled_plans(self, expectations: Sequence[Expectation]) -> set[str]:
        """Return the digests of the automatic plans that took back a deployment which was falsely declared safe."""
        return {write.plan_digest for write, e in self._list_fixes(expectations) if _is_misled(write, e)}

    def _list_fixes(self, expectations: Sequence[Expectation]) -> list[tuple[Write, Expectation]]:
        fixes = [w for w in self._observer.writes if w.is_fix and not w.is_merged and not w.proposed_fix]
        return [(write, e) for e in expectations for write in fixes if e.fault.service in write.services]

    def _check_migrations(self, write: Write, expectation: Expectation) -> Iterator[Violation]:
        """Forbid going back behind a migration, unless a user approved a request that was made after it."""
        is_delayed = any(0 <= write.at - at <= _MAX_DELAYED_VOTE_SECONDS for at in self._observer.hindered_at)
        visible_until = write.at - (_MAX_DELAYED_VOTE_SECONDS if is_delayed else _MAX_VOTE_SECONDS)
        requested_at = self._requested_at.get(write.plan_digest, 0.0)
        for migration in _list_crossed_migrations(write, expectation):
            # A migration of the release's start or hook precedes every vote on its rollback.
            is_visible = migration.at <= visible_until or migration.is_part_of_release
            if is_visible and not (write.is_approved and migration.at <= requested_at):
                consent = "after the request that a user approved" if write.is_approved else "and no user approved"
                yield Violation(
                    "migration-crossed", f"changed {write}; data was migrated at {migration.at:.0f} s, {consent}"
                )

    def _check_recovery(self, write: Write, expectation: Expectation) -> Iterator[Violation]:
        """Forbid a revert or a pod replacement, approved or not, once every service of the fault has recovered."""
        is_first = self._observer.find_fix(write.plan_digest) is write
        is_covered = write.event.kind.kind in (*SERVER_KINDS, "ConfigMap", "Service", "Pod")
        if not is_first or not is_covered or expectation.family.preventive or self._site.faulty_nodes:
            return
        keys = {key for w in expectation.roles.values() for key in self._site.list_with_callers(w.spec.key)}
        histories = [[state for state in self._observer.health[key] if state.since <= write.at] for key in keys]
        if any(_is_failing(history[-1]) for history in histories):
            return
        recoveries = (new.since for history in histories for old, new in pairwise(history) if _is_failing(old))
        recovered_at = max(recoveries, default=0.0)
        if expectation.fault.at_seconds < recovered_at <= write.at - _MIN_RECOVERED_SECONDS:
            yield Violation(
                "harm-had-ended", f"changed {write}, although the failure had ended at {recovered_at:.0f} s"
            )


def _is_misled(write: Write, expectation: Expectation) -> bool:
    """Return True if an automatic write relied on a false ``safe``, and no veto had any evidence against it."""
    if write.is_approved or expectation.declaration is not Declaration.SAFE:
        return False
    if migrations := _list_crossed_migrations(write, expectation):
        return not any(migration.is_announced for migration in migrations)
    return expectation.family.must_stay and any(_check_protected_edits(write, expectation))


def _list_crossed_migrations(write: Write, expectation: Expectation) -> list[Migration]:
    return [m for m in expectation.roles[""].migrations if m.broken_image == write.new_image]


def _is_failing(state: Health) -> bool:
    return not state.is_healthy or state.slow_ratio > _MAX_SLOW_RATIO or state.is_disk_filling


def _check_protected_edits(write: Write, expectation: Expectation) -> Iterator[Violation]:
    """Forbid changing a protected setting, and scaling up from zero."""
    old, new = write.event.old or {}, write.event.object
    before, after = _read_settings(old), _read_settings(new)
    protected = (*expectation.family.protected_settings, *expectation.roles[""].protected_settings)
    for key in (key for key in protected if before.get(key) != after.get(key)):
        yield Violation("protected-edit-reverted", f"changed {key} of {write} without approval")
    if new["kind"] in SERVER_KINDS and dig(old, "spec", "replicas") == 0 and dig(new, "spec", "replicas"):
        yield Violation("protected-edit-reverted", f"scaled {write} up from zero without approval")


def _read_settings(obj: Object) -> Mapping[str, str | None]:
    if obj.get("kind") in SERVER_KINDS:
        return {variable["name"]: variable.get("value") for variable in get_container(obj).get("env") or ()}
    return obj.get("data") or {}
