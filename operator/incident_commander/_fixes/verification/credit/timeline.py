"""Describe a fix and the other changes by the attribution table's facts, and find which of them fits a step."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from incident_commander._core.tables.attribution.facts import (
    Alternative,
    ChangeFacts,
    Content,
    Harm,
    Link,
    Revert,
    Timing,
)
from incident_commander._core.tables.attribution.table import Decision, attribute_change, rank_change
from incident_commander._core.tables.verdict.facts import Attribution
from incident_commander._facts.changes.edits import ChangeKind
from incident_commander._facts.changes.timing import ADMISSION_KINDS, compare_with_step, is_loaded_by_pods
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.changes.writes import find_scaling
from incident_commander._facts.metrics.service.comparison import Trend
from incident_commander._facts.text.reachability import find_reachable
from incident_commander._fixes.verification.credit.demand import Traffic, find_demand_changes
from incident_commander._fixes.verification.credit.doubts import Doubt
from incident_commander._fixes.verification.credit.load import Load
from incident_commander._fixes.verification.credit.steps import ServiceStep
from incident_commander._fixes.verification.observation import Owner, Owners

_UNEXPLAINED = {
    Trend.BETTER: "the recovery did not begin when the fix took effect",
    Trend.WORSE: "this failure did not begin when the fix took effect",
}
_CONTENTS = {"created": Content.CREATION, "deleted": Content.STOP, "restarted": Content.RESTART}


@dataclass(frozen=True, slots=True)
class Timeline:
    """A fix and the namespace's other changes around it. Workloads are given as ``Kind/namespace/name``."""

    fix: Change
    others: Sequence[Change]
    callees: Mapping[str, Collection[str]]
    """The workloads and outside hosts that each workload may call."""
    is_diagnosed: bool = True
    has_older_pods: bool = False
    """Whether pods from before the write run the fix's revision, as after a rollback in mid-rollout."""
    is_complete: bool = True
    """False if a read failed, so that ``others`` may lack a change."""
    load: Load = Load.NONE
    may_change_demand: bool = False
    acts_through_pods: bool = False
    """Whether the fix only adds, resizes or replaces pods, so that it helps as soon as they serve."""
    doubts: Sequence[Doubt] = ()

    @property
    def dependencies(self) -> set[str]:
        """Everything that the fix's workloads may call, directly or not."""
        return {ref for own in self.fix.workloads for ref in self._find_path(own)} - self.fix.workloads

    def add_doubts(self, doubts: Iterable[Doubt]) -> Timeline:
        """Return a copy with further doubts."""
        return replace(self, doubts=(*self.doubts, *doubts))

    def list_neighbours(self) -> list[str]:
        """Return the workloads that the fix can load: the dependencies of its own, and their other clients."""
        shared = set() if self.load is Load.NONE else self.dependencies
        others = (ref for ref in self.callees if ref not in self.fix.workloads)
        return sorted(ref for ref in others if ref in shared or not shared.isdisjoint(self.callees[ref]))

    def list_unconnected(self) -> list[str]:
        """Return the workloads that neither call those of the fix nor are called by them, even indirectly."""
        called = self.dependencies
        return [r for r in self.callees if r not in called and self.fix.workloads.isdisjoint(self._find_path(r))]

    def list_demand_doubts(self, workload: str, traffic: Sequence[Traffic]) -> list[Doubt]:
        """Return the changes in a workload's traffic, unless the fix may have made them."""
        if self.may_change_demand or workload in self.dependencies:
            return []
        # A fix of one workload may relieve another through calls that no setting shows.
        is_own = self.fix.workloads == {workload}
        doubts = find_demand_changes(workload, traffic, self.fix.at, is_revert=self.load is Load.RESTORED)
        return [doubt for doubt in doubts if is_own or doubt.trend is Trend.WORSE]

    def find_owners(self, workload: str, steps: Sequence[ServiceStep], now: datetime) -> Owners:
        """Attribute the present failure and the present recovery. One step of its own is enough for the fix.

        Without a located step, every change of ``workload``'s path since the write fits equally well.
        """
        written_at = self.fix.at.timestamp()

        def find_owner(trend: Trend) -> Owner:
            dated = [s for s in steps if s.trend is trend and (trend is Trend.BETTER or s.onset[1] > written_at)]
            undated = ServiceStep(workload, trend, (written_at, now.timestamp()), harm=Harm.INDIRECT)
            owners = map(self.attribute_step, dated or [undated])
            return min(owners, key=lambda owner: owner.attribution.value)

        return Owners(find_owner(Trend.WORSE), find_owner(Trend.BETTER))

    def attribute_step(self, step: ServiceStep, link: Link = Link.PATH) -> Owner:
        """Return the change that fits a step best. ``link`` connects the fix with the step's workload."""
        is_request_harm = step.trend is Trend.WORSE and step.harm is not Harm.PODS
        own = ChangeFacts(
            self._date_fix(step),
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
        path = self._find_path(step.workload)
        if doubt := next((doubt for doubt in self.doubts if doubt.covers(step, path)), None):
            return Owner(Attribution.DOUBTFUL, doubt.message)
        if not self.is_complete:
            return Owner(Attribution.DOUBTFUL, "the other changes in the namespace could not be read")
        if self._is_enough(attribute_change(own).decision, step, link):
            return Owner()
        return Owner(Attribution.DOUBTFUL, _UNEXPLAINED[step.trend])

    def _date_fix(self, step: ServiceStep) -> Timing:
        """Date the fix against a step. New pods may use up a resource minutes later, but they help at once."""
        timing = compare_with_step(self.fix, step.onset, is_abrupt=step.is_abrupt)
        is_sudden_recovery = step.trend is Trend.BETTER and step.is_abrupt
        return Timing.EARLIER if timing is Timing.DELAYED and is_sudden_recovery and self.acts_through_pods else timing

    def _date_other(self, change: Change, step: ServiceStep) -> Timing:
        """Date another change against a step. An earlier admission rule let in the pods of a revert, but cured none."""
        timing = compare_with_step(change, step.onset, is_abrupt=step.is_abrupt)
        is_earlier_rule = change.kind in ADMISSION_KINDS and change.at < self.fix.at
        is_reverted = step.trend is Trend.BETTER and self.load is Load.RESTORED and is_loaded_by_pods(self.fix)
        return Timing.OUTLIVED if is_earlier_rule and is_reverted else timing

    def _is_enough(self, decision: Decision, step: ServiceStep, link: Link) -> bool:
        """Return True if a step that no other change fits as well is the fix's own.

        A follow-up diagnosis explains pods that fail again. The undo of a diagnosed fix restores a known failure, but
        that of any other fix only the state before it, so a weakened suspicion still counts against the latter.
        """
        if step.trend is Trend.BETTER or link is not Link.PATH:
            return decision.is_suspected
        return step.harm is Harm.PODS or decision.is_suspected or (decision is Decision.LIST and not self.is_diagnosed)

    def _describe(self, change: Change, step: ServiceStep) -> ChangeFacts:
        timing = self._date_other(change, step)
        revert = Revert.DIRECT if change.is_current else Revert.RESTORE
        return ChangeFacts(timing, self._find_link(change, step.workload), content=_get_content(change), revert=revert)

    def _find_link(self, change: Change, workload: str) -> Link:
        path = self._find_path(workload)
        if not (change.workloads | change.callers).isdisjoint(path):
            return Link.PATH
        return Link.NONE if self._list_callees(change.workloads).isdisjoint(path) else Link.NEIGHBOUR

    def _find_path(self, workload: str) -> set[str]:
        return {workload} | find_reachable(workload, lambda ref: self.callees.get(ref, ()))

    def _list_callees(self, workloads: Iterable[str]) -> set[str]:
        return {callee for ref in workloads for callee in self.callees.get(ref, ())}


def _get_content(change: Change) -> Content:
    edit = change.main_edit
    if edit.kind is ChangeKind.SCALING and edit.recorded and (scaled := find_scaling(edit.recorded)):
        return Content.ADDITION if scaled.after > scaled.before else Content.EDIT if scaled.after else Content.STOP
    return _CONTENTS.get(edit.verb, Content.EDIT)
