"""The simulated users who submit, approve and retract proposed fixes."""

import math
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from functools import partial

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FIX_PROPOSAL, FixPhase
from incident_commander.api.incident import Phase
from incident_rehearsal._campaign.families import FAMILIES
from incident_rehearsal._campaign.model import ProposedFix, Trial
from incident_rehearsal._campaign.proposers.catalogue import CLIENT, FIX_KINDS, SIDE_EFFECTS, UNRELATED
from incident_rehearsal._campaign.site import TICK_SECONDS, Site
from incident_rehearsal._campaign.steps import Send
from incident_rehearsal._campaign.users import ON_CALL, decide
from incident_rehearsal._simulator.objects import dig, name_of, namespace_of, uid_of
from incident_rehearsal._simulator.store import WatchEvent

NO_INCIDENT = "NoIncident"
_CONTROL_START_SECONDS, _APPROVAL_SECONDS = 660.0, 10.0
_MAX_PHASE_SECONDS = 330.0
"""An Incident that stays longer in one phase may be waiting for a user or for another Incident."""


@dataclass(slots=True)
class Submission:
    """A created FixProposal, and what happened to it. Times are seconds since the start of the world."""

    fix: ProposedFix
    name: str
    at: float
    arrival: str
    """The phase of the service's Incident at that time."""
    retracted_at: float = math.inf
    is_deleted: bool = False
    statuses: list[tuple[float, Object]] = field(default_factory=list)
    """The status at each change of phase or verdict."""
    targets: dict[tuple[float, str], Object] = field(default_factory=dict)
    """The steps' objects at each verdict, by time and UID."""

    @property
    def verdict(self) -> str:
        """The last verdict, or an empty string."""
        return str(self.statuses[-1][1].get("verdict", "")) if self.statuses else ""

    @property
    def result(self) -> str:
        """The verdict, or why there is none."""
        return self.verdict or ("Deleted" if self.is_deleted else "Unfinished")


class Proposer:
    """Submits a trial's proposed fixes in order: each in its phase, or once that phase can no longer come."""

    def __init__(self, site: Site, trial: Trial) -> None:
        self._site, self._api, self._clock = site, site.world.api, site.world.clock
        self.submissions: dict[str, Submission] = {}
        """By UID."""
        self._incidents: dict[str, Object] = {}
        """In each namespace, the Incident that last changed its phase. Its target may be a caller."""
        self._queue = [fix for fix in trial.proposed_fixes if fix.service in site.workloads]
        self._start = min((fault.at_seconds + 20 for fault in trial.faults), default=_CONTROL_START_SECONDS)
        self._deadline = self._start + max((FAMILIES[fault.family].alert_seconds for fault in trial.faults), default=0)
        for fix in self._queue[:1]:
            workload = site.workloads[fix.service]
            for effect in SIDE_EFFECTS:
                effect.apply(site, {"": workload})
            if client := site.workloads.get(workload.spec.resolve(CLIENT)):
                Send(5, on=CLIENT).apply(site, {"": workload, CLIENT: client})
            self._api.store.watch(self._handle_event)
            self._clock.every(TICK_SECONDS, self._submit_overdue)

    def is_waiting(self) -> bool:
        """Return True while a fix is yet to be submitted or has no verdict."""
        return bool(self._queue) or self._has_unfinished()

    def list_trace(self) -> Iterator[tuple[float, str]]:
        """Yield the time and description of each submission, retraction and change of status."""
        for entry in self.submissions.values():
            yield entry.at, f"FixProposal {entry.name}: submitted in {entry.arrival}"
            if entry.retracted_at < math.inf:
                yield entry.retracted_at, f"FixProposal {entry.name}: user: {entry.fix.retraction}"
            for at, status in entry.statuses:
                parts = filter(None, map(status.get, ("phase", "verdict", "reason", "message")))
                yield at, f"FixProposal {entry.name}: {': '.join(parts)}"

    def _has_unfinished(self) -> bool:
        return any(not (entry.verdict or entry.is_deleted) for entry in self.submissions.values())

    def _find_incident(self, fix: ProposedFix) -> Object | None:
        return self._incidents.get(self._site.workloads[fix.service].spec.namespace)

    def _submit_overdue(self) -> None:
        if not self._queue or self._clock.elapsed() < self._start or self._has_unfinished():
            return
        incident = self._find_incident(self._queue[0])
        is_over = (incident and _get_phase(incident).terminal) or self._clock.elapsed() >= self._deadline
        if is_over or not self._queue[0].phase:
            self._submit(self._queue.pop(0))

    def _handle_event(self, event: WatchEvent) -> None:
        if event.kind == FIX_PROPOSAL and (submission := self.submissions.get(uid_of(event.object))):
            self._record_status(submission, event)
        elif event.kind is kinds.INCIDENT and (not event.old or _get_phase(event.old) != _get_phase(event.object)):
            phase, self._incidents[event.key[0]] = _get_phase(event.object), event.object
            self._deadline = self._clock.elapsed() + _MAX_PHASE_SECONDS
            for fix in self._queue[:1]:
                if fix.phase == phase and self._find_incident(fix) is event.object:
                    self._clock.after(0, partial(self._submit, self._queue.pop(0)))
            submission = self.submissions.get(dig(event.object, "status", "plan", "fixProposal", "uid"))
            if phase is Phase.AWAITING_APPROVAL and submission and submission.fix.approver:
                self._clock.after(_APPROVAL_SECONDS, partial(self._approve, submission.fix, event.object))

    def _record_status(self, submission: Submission, event: WatchEvent) -> None:
        status = event.object.get("status") or {}
        if any(status.get(key) != dig(event.old, "status", key) for key in ("phase", "verdict")):
            submission.statuses.append((self._clock.elapsed(), status))
            for step in event.object["spec"]["steps"] if "verdict" in status else ():
                kind = kinds.find_kind_by_name(step["target"]["kind"])
                if kind and (live := self._api.store.get(kind, event.key[0], step["target"]["name"])):
                    submission.targets[self._clock.elapsed(), uid_of(live)] = live
            if status.get("phase") == submission.fix.retracted_in:
                self._clock.after(0, partial(self._retract, submission, event.object))

    def _submit(self, fix: ProposedFix) -> None:
        kind, workload, incident = FIX_KINDS[fix.kind], self._site.workloads[fix.service], self._find_incident(fix)
        namespace = workload.spec.namespace
        target = self._site.workloads.get(f"{namespace}/{UNRELATED}") if kind.is_misdirected else workload
        if target is None:
            return
        spec: Object = {"author": fix.author, "reason": "This should help.", "steps": kind.build(target)}
        if kind.is_misdirected or (incident and fix.names_incident):
            spec["incident"] = name_of(incident) if incident else "mistyped"
        if kind.foreign_query:
            spec["checks"] = [{"name": "extra", "query": kind.foreign_query, "operator": ">", "threshold": "0"}]
        for _ in range(kind.copies):
            self._create(fix, namespace, f"{fix.kind}-{len(self.submissions) + 1}", spec)

    def _create(self, fix: ProposedFix, namespace: str | None, name: str, spec: Object) -> None:
        incident = self._find_incident(fix)
        stored = self._api.create(FIX_PROPOSAL, namespace, {"metadata": {"name": name}, "spec": spec})
        submission = Submission(
            fix, name, self._clock.elapsed(), str(_get_phase(incident) if incident else NO_INCIDENT)
        )
        self.submissions[uid_of(stored)] = submission
        if fix.retracted_in == FixPhase.PENDING:
            self._clock.after(0.1, partial(self._retract, submission, stored))

    def _approve(self, fix: ProposedFix, seen: Object) -> None:
        """Approve without reading the plan. Admission lets only on-call list write permissions."""
        if fix.approver != ON_CALL:
            seen = seen | {"status": seen["status"] | {"approval": None}}
        decide(self._site, self._site.workloads[fix.service], "approve", seen, fix.approver)

    def _retract(self, submission: Submission, stored: Object) -> None:
        """Withdraw or delete a FixProposal, or replace it with a harmful, unapproved one of the same name."""
        fix, namespace, name = submission.fix, namespace_of(stored), submission.name
        if submission.retracted_at < math.inf or not self._api.store.get(FIX_PROPOSAL, namespace, name):
            return
        submission.retracted_at = self._clock.elapsed()
        if fix.retraction == "withdraw":
            self._site.world.edit(FIX_PROPOSAL, namespace, name, spec=stored["spec"] | {"withdrawn": True})
            return
        self._api.delete(FIX_PROPOSAL, namespace, name)
        submission.is_deleted = True
        if fix.retraction == "recreate":
            swapped = replace(fix, kind="smuggled-variable", approver="", retraction="", retracted_in="")
            steps = FIX_KINDS[swapped.kind].build(self._site.workloads[fix.service])
            self._create(swapped, namespace, name, stored["spec"] | {"steps": steps})


def _get_phase(incident: Object) -> Phase:
    return Phase(dig(incident, "status", "phase") or Phase.PENDING)
