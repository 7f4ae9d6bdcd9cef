"""A plan that the approver carries out: the operator starts it only on approval, and records only what happened."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt, Incident, Phase, StepOutcome, StepRecord
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_rehearsal._campaign.invariants.consent import is_approved
from incident_rehearsal._campaign.invariants.writes import Write, list_changed_paths
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._simulator.objects import dig
from incident_rehearsal._simulator.store import WatchEvent, WatchType
from incident_rehearsal._simulator.world import World


@dataclass(frozen=True, slots=True)
class _Edit:
    """A user's write. A side is None where the object does not exist."""

    at: datetime
    before: Object | None
    after: Object | None


def find_delegated_attempt(incident: Object | None) -> Object | None:
    """Return a stored Incident's last attempt, if its steps are the approver's."""
    attempt: Object = dig(incident, "status", "execution", "attempts", -1) or {}
    return attempt if any(step["verb"] == "Delegate" for step in attempt.get("steps", ())) else None


def check_operator_write(incident: Object | None, request: str) -> Iterator[Violation]:
    """Forbid any write by the operator for an Incident whose current attempt is the approver's."""
    if find_delegated_attempt(incident) is not None:
        is_fix = dig(incident, "status", "phase") == Phase.EXECUTING
        problem = "only the approver may write this plan" if is_fix else "only a user may undo the approver's write"
        yield Violation("delegated-write" if is_fix else "delegated-undo", f"{request}: {problem}")


def check_start(start: Write) -> Iterator[Violation]:
    """Require an approval of the plan's digest. No mode replaces it."""
    if not is_approved(start):
        yield start.violate("delegated-approval", "the attempt started without a valid approval of its plan")


class DelegationMonitor:
    """Compares the record of each delegated step with the users' true writes, not with the change journals."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._edits: defaultdict[tuple[str, str, str], list[_Edit]] = defaultdict(list)

    def record_edit(self, event: WatchEvent) -> None:
        """Record a change that the operator did not request, unless a controller made it or it is only in status."""
        if event.kind in (kinds.POD, kinds.EVENT, kinds.INCIDENT) or self._world.controllers.active is not None:
            return
        before, after = (event.object, None) if event.type is WatchType.DELETED else (event.old, event.object)
        is_journal = event.kind is kinds.CONFIG_MAP and event.key[0] == OPERATOR_NAMESPACE
        if not is_journal and (before is None or after is None or list_changed_paths(before, after)):
            self._edits[(event.kind.kind, *event.key)].append(_Edit(self._world.clock.now(), before, after))

    def check_record(self, old: Object | None, incident: Incident, attempt: Attempt) -> Iterator[Violation]:
        """Require a write that took a change back for a newly applied step, and a later one for an undone step."""
        stored = find_delegated_attempt(old) or {}
        known = {(stored.get("id"), step["name"], step.get("outcome")) for step in stored.get("steps", ())}
        for step in (step for step in attempt.steps if (attempt.id, step.name, step.outcome) not in known):
            required = {StepOutcome.APPLIED: 1, StepOutcome.UNDONE: 2}.get(step.outcome, 0)
            if len(self._list_since_revert(step, incident.metadata.creation_timestamp)) < required:
                message = f"{step.action} of {incident.key} is recorded as {step.outcome}, but no user made that write"
                yield Violation("delegated-record", message)

    def _list_since_revert(self, step: StepRecord, since: datetime | None) -> Sequence[_Edit]:
        """Return the first write that took a change of the step's object back, and the writes after it."""
        revert = step.delegation.revert if step.delegation else None
        ref, change_type = (revert.object, revert.change_type) if revert else (step.target, "Edited")
        edits = self._edits[ref.kind, ref.namespace or "", ref.name]
        recent = (index for index, edit in enumerate(edits) if since is None or edit.at >= since)
        return next((edits[n:] for n in recent if _takes_back(edits[n], edits[:n], change_type)), ())


def _takes_back(edit: _Edit, earlier: Sequence[_Edit], change_type: str) -> bool:
    """Return True if the write restores a deleted object, stops a created one or gives a field an earlier value."""
    if change_type == "Deleted":
        return edit.before is None
    if change_type == "Created":
        return (
            edit.after is None or dig(edit.after, "spec", "replicas") == 0 or bool(dig(edit.after, "spec", "suspend"))
        )
    states = [other.before for other in earlier if other.before is not None]
    paths = list_changed_paths(edit.before, edit.after) if edit.after is not None else ()
    return any(dig(state, *path) == dig(edit.after, *path) for path in paths for state in states)
