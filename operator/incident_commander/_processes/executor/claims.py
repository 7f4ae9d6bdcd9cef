"""A watch-fed cache of claims, so that a claim also blocks other Incidents about the same object.

The cache makes no requests. The executing Incident's own claim is read again before each write.
"""

from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Any

from pydantic import ValidationError

from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.guards.guard import ClaimedIncident
from incident_commander.api.incident import Claim, Phase

CLAIM_GRACE_PERIOD = timedelta(hours=1)
"""How long a claim on a finished Incident applies without a firing alert. Alerts flap during manual work."""


class Claims:
    """Claims by Incident UID."""

    def __init__(self) -> None:
        self._claims: dict[str, tuple[ClaimedIncident, bool]] = {}
        """Each claim, and whether its Incident is open or has a firing alert."""
        self._seen: set[str] = set()
        """The claims that the watch has reported since the last relist."""

    def list_active(self, now: datetime) -> list[ClaimedIncident]:
        """Return the Incidents that users have taken over, if the claim is active or within its grace period."""
        return [
            entry
            for entry, is_active in self._claims.values()
            if is_active or now - entry.claim.at < CLAIM_GRACE_PERIOD
        ]

    def begin(self) -> None:
        """Start a relist, evicting the Incidents that were not seen since the previous one."""
        self._claims = {uid: entry for uid, entry in self._claims.items() if uid in self._seen}
        self._seen = set()

    def saw(self, event_type: str | None, body: Mapping[str, Any]) -> None:
        """Update the cache from a watch event."""
        uid, phase = fields.text(body, "metadata", "uid"), fields.text(body, "status", "phase")
        self._claims.pop(uid, None)
        self._seen.discard(uid)
        raw_claim = fields.mapping(body, "spec", "claim")
        if not raw_claim or event_type == "DELETED":
            return
        try:
            claim = Claim.model_validate(raw_claim)
        except ValidationError:
            return
        finished_at = fields.moment(body, "status", "finishedAt")
        if phase in (Phase.RESOLVED, Phase.CLOSED) and (finished_at is None or claim.at < finished_at):
            return  # The claim ended with the Incident. A later one covers manual work, such as a fix forward.
        refs = [fields.mapping(body, "spec", "targetRef"), fields.mapping(body, "status", "plan", "object")]
        refs += [fields.mapping(step, "target") for step in fields.items(body, "status", "plan", "steps")]
        object_keys = frozenset(fields.text(ref, "uid") or reference({**ref, "metadata": ref}) for ref in refs) - {""}
        firing = any(fields.text(alert, "status") == "firing" for alert in fields.items(body, "spec", "alerts"))
        key = f"{fields.namespace(body)}/{fields.name(body)}"
        is_open = phase not in (Phase.ESCALATED, Phase.RESOLVED, Phase.CLOSED)
        self._claims[uid] = ClaimedIncident(uid, key, claim, object_keys), is_open or firing
        self._seen.add(uid)

    def look_again(self) -> None:
        """Ignore the watch's periodic resync."""
