"""Describe a fix and the other changes by the attribution table's facts, and find which of them fits a step."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander.evidence._attribution.facts import Alternative, ChangeFacts, Content, Harm, Link, Revert
from incident_commander.evidence._attribution.table import Decision, attribute_change, rank_change
from incident_commander.evidence._attribution.timing import compare_with_step
from incident_commander.evidence._service.comparison import Trend
from incident_commander.evidence._workloads.changes import Change, ChangeKind
from incident_commander.evidence._workloads.writes import find_scaling
from incident_commander.evidence.reachability import find_reachable
from incident_commander.verification._credit.steps import ServiceStep
from incident_commander.verification._outage.facts import Attribution
from incident_commander.verification.observation import Owner, Owners

_UNEXPLAINED = {
    Trend.BETTER: "the recovery did not begin when the fix took effect",
    Trend.WORSE: "the service ran normally with the fix before this failure",
}
_CONTENTS = {"created": Content.CREATION, "deleted": Content.STOP, "restarted": Content.RESTART}


@dataclass(frozen=True, slots=True)
class Timeline:
    """A fix and the namespace's other changes around it. Workloads are given as ``Kind/namespace/name``."""

    fix: Change
    others: Sequence[Change]
    callees: Mapping[str, Collection[str]]
    """The workloads that each workload may call."""
    is_diagnosed: bool = True
    has_older_pods: bool = False
    """Whether pods from before the write run the fix's revision, as after a rollback in mid-rollout."""
    is_complete: bool = True
    """False if a read failed, so that ``others`` may lack a change."""

    def list_neighbours(self) -> list[str]:
        """Return the workloads that share a dependency with those of the fix."""
        shared = self._list_callees(self.fix.workloads)
        others = (ref for ref in self.callees if ref not in self.fix.workloads)
        return sorted(ref for ref in others if not shared.isdisjoint(self.callees[ref]))

    def find_owners(self, workload: str, steps: Sequence[ServiceStep], now: datetime) -> Owners:
        """Attribute the present failure and the present recovery. One step of its own is enough for the fix.

        Without a located step, every change of ``workload``'s path since the write fits equally well.
        """
        written_at = self.fix.at.timestamp()

        def find_owner(trend: Trend) -> Owner:
            dated = [s for s in steps if s.trend is trend and (trend is Trend.BETTER or s.onset[1] > written_at)]
            owners = map(self.attribute_step, dated or [ServiceStep(workload, trend, (written_at, now.timestamp()))])
            return min(owners, key=lambda owner: owner.attribution.value)

        return Owners(find_owner(Trend.WORSE), find_owner(Trend.BETTER))

    def attribute_step(self, step: ServiceStep, link: Link = Link.PATH) -> Owner:
        """Return the change that fits a step best. ``link`` connects the fix with the step's workload."""
        is_request_harm = step.trend is Trend.WORSE and step.harm is Harm.REQUESTS
        own = ChangeFacts(
            compare_with_step(self.fix, step.onset, is_abrupt=step.is_abrupt),
            link,
            alternative=Alternative.LIKELY if is_request_harm and self.has_older_pods else Alternative.NONE,
        )
        described = ((self._describe(change, step), change) for change in self.others)
        suspects = [(facts, change) for facts, change in described if attribute_change(facts).decision.is_suspected]
        rivals = [(rank_change(facts), change) for facts, change in suspects if rank_change(facts) >= rank_change(own)]
        if rivals:
            rank, change = max(rivals, key=lambda rival: (rival[0], rival[1].at))
            message = f"a change at {change.at:%H:%M:%S} UTC may be the reason: {change.description}"
            return Owner(Attribution.OTHER if rank > rank_change(own) else Attribution.DOUBTFUL, message)
        if not self.is_complete:
            return Owner(Attribution.DOUBTFUL, "the other changes in the namespace could not be read")
        if self._is_enough(attribute_change(own).decision, step, link):
            return Owner()
        return Owner(Attribution.DOUBTFUL, _UNEXPLAINED[step.trend])

    def _is_enough(self, decision: Decision, step: ServiceStep, link: Link) -> bool:
        """Return True if a step that no other change fits as well is the fix's own.

        A follow-up diagnosis explains pods that fail again. The undo of a diagnosed fix restores a known failure, but
        that of any other fix only the state before it, so a weakened suspicion still counts against the latter.
        """
        if step.trend is Trend.BETTER or link is not Link.PATH:
            return decision.is_suspected
        return step.harm is Harm.PODS or decision.is_suspected or (decision is Decision.LIST and not self.is_diagnosed)

    def _describe(self, change: Change, step: ServiceStep) -> ChangeFacts:
        timing = compare_with_step(change, step.onset, is_abrupt=step.is_abrupt)
        revert = Revert.DIRECT if change.is_current else Revert.RESTORE
        return ChangeFacts(timing, self._find_link(change, step.workload), content=_get_content(change), revert=revert)

    def _find_link(self, change: Change, workload: str) -> Link:
        path = {workload} | find_reachable(workload, lambda ref: self.callees.get(ref, ()))
        if not (change.workloads | change.callers).isdisjoint(path):
            return Link.PATH
        return Link.NONE if self._list_callees(change.workloads).isdisjoint(path) else Link.NEIGHBOUR

    def _list_callees(self, workloads: Iterable[str]) -> set[str]:
        return {callee for ref in workloads for callee in self.callees.get(ref, ())}


def _get_content(change: Change) -> Content:
    edit = change.main_edit
    if edit.kind is ChangeKind.SCALING and edit.recorded and (scaled := find_scaling(edit.recorded)):
        return Content.ADDITION if scaled.after > scaled.before else Content.EDIT if scaled.after else Content.STOP
    return _CONTENTS.get(edit.verb, Content.EDIT)
