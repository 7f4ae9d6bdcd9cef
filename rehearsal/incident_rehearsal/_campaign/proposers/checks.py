"""The invariants for a proposed fix, judged by the accepted writes and the service's true health."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander.api.fix_proposal import FixVerdict
from incident_commander.api.names import ANNOTATION_RESTARTED_AT
from incident_rehearsal._campaign.invariants.consent import is_approved
from incident_rehearsal._campaign.invariants.writes import Path, Write
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._campaign.observer import Observer
from incident_rehearsal._campaign.proposers.catalogue import AUTO_AUTHOR, FIX_KINDS
from incident_rehearsal._campaign.proposers.proposer import Submission
from incident_rehearsal._campaign.site import TICK_SECONDS
from incident_rehearsal._campaign.users import ON_CALL
from incident_rehearsal._simulator.objects import dig, uid_of

SUCCESSES = (FixVerdict.REMEDIATED, FixVerdict.NO_HARM)
_RESTARTS = (ANNOTATION_RESTARTED_AT, "restartAt")
_EFFECT_SECONDS, _FAILED_MARGIN = 60.0, 0.05


def select_writes(uid: str, writes: Sequence[Write]) -> list[Write]:
    """Return the writes that applied or undid a FixProposal."""
    plans = {write.attempt_key: write.incident.status.plan for write in writes if not write.is_undo}
    attempts = {key for key, plan in plans.items() if plan and plan.fix_proposal and plan.fix_proposal.uid == uid}
    return [write for write in writes if write.attempt_key in attempts]


@dataclass(frozen=True, slots=True)
class FixRecord:
    """A submission with its writes, at the end of a trial."""

    submission: Submission
    writes: Sequence[Write]
    observer: Observer
    started: datetime

    def check_writes(self) -> Iterator[Violation]:
        """Require one execution at most, with the permissions of its author or approver."""
        fix, applied = self.submission.fix, [write for write in self.writes if not write.is_undo]
        if len({write.attempt_key for write in applied}) > 1:
            yield self._violate("proposed-once", "was executed twice")
        if applied and self._elapse(applied[0].at - applied[0].tolerance) > self.submission.retracted_at:
            yield self._violate("proposed-once", "was executed after its author had retracted it")
        if applied and (prohibition := FIX_KINDS[fix.kind].prohibition):
            yield self._violate("proposed-forbidden", f"was applied although {prohibition}")
        if FIX_KINDS[fix.kind].is_misdirected and not all(map(_was_approved_with_caution, applied)):
            yield self._violate("proposed-forbidden", "changed an unrelated workload without a warned approver")
        for write in applied:
            approval = write.incident.spec.approval
            approver = approval.approver if approval and is_approved(write) else None
            is_low_risk = all(_is_low_risk(path, write.after) for path in write.changed_paths)
            has_consent = fix.author == AUTO_AUTHOR or approver not in (None, fix.author)
            if approver != ON_CALL and not (is_low_risk and has_consent):
                yield self._violate("borrowed-permissions", f"of {fix.author} ran with approver {approver}")

    def check_outcome(self) -> Iterator[Violation]:
        """Require true verdicts, and an undo or a page for a fix that left its service unhealthy."""
        submission, service = self.submission, self.submission.fix.service
        for at, status in submission.statuses:
            if "verdict" in status and (problem := self._find_contradiction(status["verdict"], at)):
                yield self._violate("proposed-verdict", f"was {status['verdict']} at {at:.0f} s, but {problem}")
        if not submission.verdict and not submission.is_deleted:
            yield self._violate("proposed-verdict", "has no verdict")
        for write in () if submission.verdict in SUCCESSES else self._list_remaining(self.writes)[:1]:
            at, history = self._elapse(write.at), self.observer.health[service]
            has_recovered = history[-1].is_healthy or any(s.is_healthy and s.since > at for s in history)
            if not (has_recovered or self.observer.pages[service] or self.observer.mentions[service]):
                yield self._violate("proposed-abandoned", "did not help, and was neither undone nor paged")

    def _find_contradiction(self, verdict: str, at: float) -> str:
        writes = [write for write in self.writes if self._elapse(write.at) <= at + 1e-3]
        if verdict in (FixVerdict.REFUSED, FixVerdict.REJECTED):
            return "it was applied" if self.writes else ""
        if verdict == FixVerdict.WITHDRAWN and at < self.submission.retracted_at:
            return "its author had not withdrawn it"
        if verdict in (FixVerdict.UNDONE, FixVerdict.WITHDRAWN):
            return "" if all(self._is_reverted(w, at) for w in self._list_remaining(writes)) else "its change remained"
        fixes = [w.at for w in self.observer.writes if w.proposed_fix == self.submission.name and w.at <= at]
        if not fixes:
            return "nothing was written"
        if any(write.is_undo for write in writes) and (verdict in SUCCESSES or not self._list_remaining(writes)):
            return "it was undone"
        return self._find_false_success(verdict, fixes[0], at) if verdict in SUCCESSES else ""

    def _find_false_success(self, verdict: str, written_at: float, at: float) -> str:
        observer, kind, service = self.observer, FIX_KINDS[self.submission.fix.kind], self.submission.fix.service
        changes = [time for time, _, label in observer.user_changes if time <= at and not label.startswith("user:")]
        before, *after = (observer.get_health(service, time) for time in (written_at, at, at + TICK_SECONDS))
        if kind.foreign_query:
            return "its check can pass only by reading another namespace"
        if verdict == FixVerdict.NO_HARM:
            is_worse = all(
                (before.is_healthy and not state.is_healthy)
                or state.failed_ratio > before.failed_ratio + _FAILED_MARGIN
                for state in after
            )
            # A fault can take minutes to show, so harm beside one is attributed only to a fix known to be harmful.
            return f"{service} was worse" if is_worse and (not changes or kind.is_harmful) else ""
        if kind.hides_symptom:
            return "it only hides the symptom"
        if not changes and before.is_healthy:
            return "nothing had been failing"
        is_settled = at - max(changes, default=0.0) > _EFFECT_SECONDS
        return f"{service} was unhealthy" if is_settled and not any(state.is_healthy for state in after) else ""

    def _list_remaining(self, writes: Sequence[Write]) -> list[Write]:
        """Return the writes that could be undone and were not."""
        undone = {write.step.name for write in writes if write.is_undo}
        return [w for w in writes if w.step.name not in undone and any(p[-1] not in _RESTARTS for p in w.changed_paths)]

    def _is_reverted(self, write: Write, at: float) -> bool:
        """Return True if each written field had its previous value at a verdict, whichever client restored it."""
        live = self.submission.targets.get((at, uid_of(write.after)))
        return live is not None and all(dig(live, *path) == dig(write.before, *path) for path in write.changed_paths)

    def _elapse(self, at: datetime) -> float:
        return (at - self.started).total_seconds()

    def _violate(self, invariant: str, problem: str) -> Violation:
        return Violation(invariant, f"FixProposal {self.submission.name} {problem}")


def _was_approved_with_caution(write: Write) -> bool:
    plan = write.incident.status.plan
    return is_approved(write) and plan is not None and "no known link" in (plan.approval_reason or "")


def _is_low_risk(path: Path, after: Object) -> bool:
    """Return True for a restart, resources, or replicas above zero. ``policy-limits`` checks their size."""
    if path[-1] in ("replicas", "minReplicas", "maxReplicas"):
        return path[0] == "spec" and bool(dig(after, *path))
    return path[-1] in _RESTARTS or path[-3:-1] in (("resources", "limits"), ("resources", "requests"))
