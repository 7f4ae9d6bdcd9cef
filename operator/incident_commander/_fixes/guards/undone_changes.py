"""Attribution of undos in the change journal to the requesting user. The API server records only the executor."""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from datetime import datetime, timedelta

from incident_commander._core.ports import Version
from incident_commander._fixes.guards.guard import PastAttempt
from incident_commander._fixes.guards.stored.attempts import read_stored_attempts
from incident_commander._fixes.journal.memory import Memory
from incident_commander.api.incident import StepOutcome
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR

_MAX_CLOCK_SKEW = timedelta(seconds=15)
"""Maximum difference between the executor's and the journal's timestamps for one write."""
_EXECUTOR_MANAGERS = (FIELD_MANAGER_EXECUTOR, "")
"""Includes the empty name, because removing a field or an object records no field manager."""


class AttributedHistory(Memory):
    """A change history for display, which names the requester of each undo if the attempt history is readable."""

    async def since(self, namespace: str | None, moment: datetime) -> Sequence[Version]:
        """Return the versions since ``moment``, with undos attributed to their requesters."""
        versions = await super().since(namespace, moment)
        if all(version.by not in _EXECUTOR_MANAGERS for version in versions):
            return versions
        return attribute_undos(versions, await read_stored_attempts(self._cluster, self._namespace) or ())


def attribute_undos(versions: Sequence[Version], past: Iterable[PastAttempt]) -> list[Version]:
    """Return the versions, adding the requester's name to the one closest in time to each requested undo."""
    result = list(versions)
    for attempt in past:
        for step in attempt.attempt.steps if attempt.undone_by else ():
            if step.outcome is not StepOutcome.UNDONE or step.finished_at is None:
                continue
            candidates = (index for index, version in enumerate(result) if _is_executor_write(version, step.target))
            gap, nearest = min(
                ((abs(result[n].at - step.finished_at), n) for n in candidates), default=(timedelta.max, 0)
            )
            if gap <= _MAX_CLOCK_SKEW:
                result[nearest] = replace(result[nearest], by=FIELD_MANAGER_EXECUTOR, undone_for=attempt.undone_by)
    return result


def _is_executor_write(version: Version, target: TargetRef) -> bool:
    identity = (version.kind.kind, version.namespace, version.name)
    return version.by in _EXECUTOR_MANAGERS and identity == (target.kind, target.namespace, target.name)
