"""The executor's in-memory history of attempts, which lets guards run without I/O.

``load`` reads it when the Lease is acquired, from the Incidents and from the ConfigMap ``incident-commander-attempts``,
where ``save`` retains the attempts of deleted Incidents. Only the leading executor creates attempts, so its own reads
and writes (``note``) and terminal watch events (``saw``) keep the history current.

A reservation is an ordinary entry with the outcome Intended. An undo by a user has ``undone_by`` set and is retained as
long as space permits. See ``_fixes/guards/attempt_record.py`` for the retention of other entries. Attempts that do not
fit in the ConfigMap remain in their archived Incidents, where ``recall`` finds them before a plan is evaluated.

Agents and the CLI also read the ConfigMap (``read_history``). Retention deletes an Incident only after its relevant
attempts are stored there.
"""

import asyncio
from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

import structlog

from incident_commander._core.ports import Clock, Cluster, Object, PatchType
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.kube import fields
from incident_commander._fixes.guards.attempt_record import (
    compact_attempt,
    is_relevant_attempt,
    list_rejections,
    locate_incidents,
    past_attempts,
    to_text,
)
from incident_commander._fixes.guards.gather import list_attempts
from incident_commander._fixes.guards.guard import PastAttempt
from incident_commander._fixes.guards.stored.attempts import ATTEMPTS_CONFIG_MAP, read_stored_attempts
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt, Incident, Phase
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR, LABEL_ARCHIVED, LABEL_TARGET_HASH, NOT_ARCHIVED
from incident_commander.errors import AlreadyExists, ClusterError, NotFound

_log = structlog.get_logger(__name__)


class Ledger:
    """Past attempts by Incident UID. Only ``load``, ``recall`` and ``save`` perform I/O."""

    def __init__(self, cluster: Cluster, clock: Clock, namespace: str) -> None:
        self._cluster = cluster
        self._clock = clock
        self._namespace = namespace
        self._attempts: dict[str, list[PastAttempt]] = {}
        self._finished_during_load: set[str] | None = None
        self._updated_during_load: dict[str, list[PastAttempt]] = {}
        """Buffers used during ``load``: Incidents that finished, and Incidents that were read or written."""
        self._changed = False
        self._save_lock = asyncio.Lock()

    async def load(self) -> None:
        """Reload the history. Raises ``ClusterError``, in which case the previous history is retained."""
        self._finished_during_load, self._updated_during_load = set(), {}
        try:
            stored = await read_stored_attempts(self._cluster, self._namespace)
            # Attempts of archived Incidents come from the ConfigMap or ``recall``; see ``coordinator/archiving.py``.
            listed = await list_attempts(self._cluster, NOT_ARCHIVED if stored is not None else None)
            listed_uids = {past.incident_uid for past in listed}
            unlisted = [
                replace(past, terminal=True)
                for past in stored or ()
                if past.incident_uid not in listed_uids or (past.rejected_by and past not in listed)
            ]
            self._attempts = {}
            for past in (*unlisted, *listed):
                self._attempts.setdefault(past.incident_uid, []).append(past)
            self._attempts |= self._updated_during_load
            self._changed = True
        finally:
            ended, self._finished_during_load = self._finished_during_load, None
            for uid in ended:
                self._mark_terminal(uid)

    async def recall(self, targets: Iterable[TargetRef]) -> None:
        """Load the attempts of archived Incidents about these objects. Raises ``ClusterError``."""
        for namespace, label in sorted({locate_incidents(target, self._namespace) for target in targets}):
            labels = f"{LABEL_TARGET_HASH}={label},{LABEL_ARCHIVED}"
            async for page in iter_pages(self._cluster, kinds.INCIDENT, labels, namespace):
                for past in (past for incident in page for past in past_attempts(incident)[0]):
                    known = self._attempts.get(past.incident_uid, [])  # The in-memory entry may be newer.
                    if is_relevant_attempt(past, self._clock.now()) and all(
                        entry.attempt.id != past.attempt.id for entry in known
                    ):
                        self._set_attempts(past.incident_uid, [*known, past])

    def history(self) -> list[PastAttempt]:
        """Return the attempts that are still relevant to guards, and evict the rest."""
        now = self._clock.now()
        for uid, known in list(self._attempts.items()):
            if not any(is_relevant_attempt(past, now) for past in known):
                del self._attempts[uid]
        return [past for known in self._attempts.values() for past in known]

    def note(self, incident: Object) -> None:
        """Update the attempt history from a freshly read Incident, replacing its earlier entries."""
        attempts, _ = past_attempts(incident)
        self._set_attempts(fields.text(incident, "metadata", "uid"), attempts)

    def reserve(self, incident: Incident, attempt: Attempt) -> None:
        """Reserve the target and a concurrency slot until ``note`` records the stored attempt."""
        uid = incident.metadata.uid
        self.release(incident, attempt)
        reservation = PastAttempt(uid, incident.key, incident.status.phase.terminal, compact_attempt(attempt.to_json()))
        self._set_attempts(uid, [*self._attempts.get(uid, ()), reservation])

    def release(self, incident: Incident, attempt: Attempt) -> None:
        """Release the reservation of an attempt that was not stored."""
        uid = incident.metadata.uid
        self._set_attempts(uid, [past for past in self._attempts.get(uid, ()) if past.attempt.id != attempt.id])

    def record_deletion(self, incident: str) -> None:
        """Mark the attempts of a deleted Incident (``namespace/name``) as terminal."""
        for uid, known in list(self._attempts.items()):
            if any(past.incident == incident for past in known):
                self._mark_terminal(uid)

    def saw(self, event_type: str | None, body: Mapping[str, Any]) -> None:
        """Handle a watch event. Events may be stale, so only deletions and terminal phases are applied."""
        uid = fields.text(body, "metadata", "uid")
        phase = fields.text(body, "status", "phase")
        if event_type != "DELETED" and not (phase in list(Phase) and Phase(phase).terminal):
            return
        if rejections := list_rejections(dict(body)):
            self._set_attempts(uid, [*rejections, *(p for p in self._attempts.get(uid, ()) if not p.rejected_by)])
        self._mark_terminal(uid)

    def begin(self) -> None:
        """Ignore the start of a relist."""

    def look_again(self) -> None:
        """Ignore the watch's periodic resync."""

    async def save(self) -> None:
        """Write the history to the ConfigMap if it has changed. A failed write is retried on the next call."""
        async with self._save_lock:
            if not self._changed:
                return
            self._changed = False
            text = to_text(self.history(), self._clock.now())
            try:
                await self._store(text)
            except ClusterError as error:
                self._changed = True
                _log.warning("Failed to save the attempt history to its ConfigMap; will retry", error=str(error))
                return

    async def _store(self, text: str) -> None:
        """Write the serialised attempt history to its ConfigMap, creating it if necessary."""
        body: Object = {"data": {"attempts": text}}
        patch = (kinds.CONFIG_MAP, self._namespace, ATTEMPTS_CONFIG_MAP, body)
        try:
            await self._cluster.patch(*patch, patch_type=PatchType.MERGE, field_manager=FIELD_MANAGER_EXECUTOR)
        except NotFound:
            new = {"metadata": {"name": ATTEMPTS_CONFIG_MAP}, **body}
            try:
                await self._cluster.create(kinds.CONFIG_MAP, self._namespace, new, field_manager=FIELD_MANAGER_EXECUTOR)
            except AlreadyExists:
                return await self._store(text)

    def _mark_terminal(self, uid: str) -> None:
        """Mark an Incident's attempts as terminal, deferring the update while the history is being reloaded."""
        if self._finished_during_load is not None:
            self._finished_during_load.add(uid)  # its attempts may not be read yet
        else:
            self._set_attempts(uid, [replace(past, terminal=True) for past in self._attempts.get(uid, ())])

    def _set_attempts(self, uid: str, attempts: list[PastAttempt]) -> None:
        """Replace an Incident's attempts in the history, preserving the update across a concurrent reload."""
        # A reopened Incident replaces its rejected plan, but the rejection still applies.
        ids = {past.attempt.id for past in attempts}
        attempts = [*(p for p in self._attempts.get(uid, ()) if p.rejected_by and p.attempt.id not in ids), *attempts]
        if self._finished_during_load is not None:
            self._updated_during_load[uid] = attempts
        if attempts == self._attempts.get(uid, []):
            return
        self._changed = True
        self._attempts[uid] = attempts
