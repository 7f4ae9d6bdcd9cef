"""Respond to previews one at a time, within each author's rate limit, and delete them afterwards."""

import asyncio
import zlib
from collections import deque
from collections.abc import Awaitable, Callable
from contextlib import suppress
from datetime import datetime, timedelta

from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster, Object, PatchType
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander._reporting.change_queries.encryption import encrypt
from incident_commander.api.fix_proposal import FIX_PROPOSAL, FixPhase, FixProposal
from incident_commander.api.fix_proposal.preview import PREVIEW_UNAVAILABLE, FixPreview, PreviewRefusal
from incident_commander.api.names import LABEL_VELERO_RESTORE
from incident_commander.errors import ClusterError, Conflict, NotFound, Refusal

MAX_PREVIEWS_PER_MINUTE = 20
"""For one author, in all namespaces."""
_TIMEOUT_SECONDS, _TURN_POLL_SECONDS = 40.0, 0.1
_LIFETIME = timedelta(minutes=1)
_MAX_REST = timedelta(seconds=2)


class PreviewResponder:
    """A reconciler of FixProposals that ignores all but previews."""

    def __init__(self, cluster: Cluster, clock: Clock, compute: Callable[[FixProposal], Awaitable[FixPreview]]) -> None:
        self._cluster, self._clock, self._compute = cluster, clock, compute
        self._expiries: dict[tuple[str, str], datetime] = {}
        self._waiting: dict[tuple[str, str], Object] = {}
        self._recent: deque[tuple[datetime, str]] = deque()
        self._free_at: datetime | None = clock.now()
        """When the next preview may start. None while one is computed."""

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Respond to a preview or delete it, and return the requeue delay in seconds. Raises ``ClusterError``."""
        key, delay = (namespace, name), None
        with suppress(NotFound):
            delay = await self._advance(key)
        if delay is None:
            self._expiries.pop(key, None)
        return delay

    async def _advance(self, key: tuple[str, str]) -> float | None:
        stored = self._waiting.get(key) or await self._cluster.get(FIX_PROPOSAL, *key)
        if not fields.text(stored, "spec", "previewKey"):
            return None
        now = self._clock.now()
        if (remaining := (self._expiries.setdefault(key, now + _LIFETIME) - now).total_seconds()) <= 0:
            self._waiting.pop(key, None)
            with suppress(Conflict):
                await self._cluster.delete(FIX_PROPOSAL, *key, uid=fields.text(stored, "metadata", "uid"))
            return None
        is_restored = LABEL_VELERO_RESTORE in fields.mapping(stored, "metadata", "labels")
        if is_restored or fields.text(stored, "status", "preview"):
            return remaining
        if key not in self._waiting and not self._enqueue(key, stored, now):
            message = f"you have reached the limit of {MAX_PREVIEWS_PER_MINUTE} previews per minute; try again later"
            await self._respond(stored, _build_refusal("RateLimited", message))
        elif self._has_turn(key, now):
            await self._respond(stored, await self._take_turn(self._waiting.pop(key)))
        else:
            return _TURN_POLL_SECONDS
        return remaining

    def _enqueue(self, key: tuple[str, str], stored: Object, now: datetime) -> bool:
        """Queue a preview, or return False if its author has reached the rate limit."""
        self._waiting = {k: waiting for k, waiting in self._waiting.items() if self._expiries[k] > now}
        while self._recent and now - self._recent[0][0] >= timedelta(minutes=1):
            self._recent.popleft()
        if self._count_recent(stored) >= MAX_PREVIEWS_PER_MINUTE:
            return False
        self._recent.append((now, fields.text(stored, "spec", "author")))
        self._waiting[key] = stored
        return True

    def _count_recent(self, stored: Object) -> int:
        return [author for _, author in self._recent].count(fields.text(stored, "spec", "author"))

    def _has_turn(self, key: tuple[str, str], now: datetime) -> bool:
        """Return True if the preview may start. The author with the fewest recent previews goes first."""
        is_free = self._free_at is not None and now >= self._free_at
        return is_free and key == min(self._waiting, key=lambda other: self._count_recent(self._waiting[other]))

    async def _take_turn(self, stored: Object) -> FixPreview:
        """Compute a preview, and then leave the process to the votes for as long as that took."""
        started, self._free_at = self._clock.now(), None
        try:
            proposal = _parse_proposal(stored)
            async with asyncio.timeout(_TIMEOUT_SECONDS):
                return await self._compute(proposal)
        except Refusal as refusal:
            return _build_refusal(refusal.reason, str(refusal))
        except (ClusterError, TimeoutError) as error:  # The error's text may name an object in another namespace.
            message = f"the operator could not read the cluster's state ({type(error).__name__}); try again"
            return _build_refusal(PREVIEW_UNAVAILABLE, message)
        finally:
            self._free_at = (now := self._clock.now()) + min(now - started, _MAX_REST)

    async def _respond(self, stored: Object, preview: FixPreview) -> None:
        packed = zlib.compress(redact(preview).model_dump_json(by_alias=True).encode())
        try:
            response = encrypt(packed, bytes.fromhex(fields.text(stored, "spec", "previewKey")))
        except ValueError:
            response = "spec.previewKey is not a valid X25519 public key"
        key = fields.namespace(stored), fields.name(stored)
        body = {"status": {"phase": FixPhase.FINISHED.value, "preview": response}}
        await self._cluster.patch(FIX_PROPOSAL, *key, body, patch_type=PatchType.MERGE, subresource="status")


def _parse_proposal(stored: Object) -> FixProposal:
    try:
        return FixProposal.model_validate(stored)
    except ValidationError as error:
        first = error.errors()[0]
        raise Refusal("BadParameter", f"{'.'.join(map(str, first['loc']))}: {first['msg']}") from error


def _build_refusal(reason: str, message: str) -> FixPreview:
    return FixPreview(refusals=[PreviewRefusal(reason=reason, message=message)])
