"""What people have taken over, as the watch shows it: so that another Incident about the same object waits, too.

It costs no request. Of the Incident that is carried out the claim is read anew before each write.
"""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Any

from pydantic import ValidationError

from incident_commander.api.incident import Claim, Phase
from incident_commander.evidence import fields
from incident_commander.evidence.evidence import reference
from incident_commander.guards.guard import TakenOver

WORKING = timedelta(hours=1)
"""How long somebody is taken to be at what was handed to people, though its alerts are over: they come and go then."""


class Claims:
    """By the UID of their Incident."""

    def __init__(self) -> None:
        self._found: dict[str, tuple[TakenOver, bool]] = {}
        """Each with whether its Incident is open, or one of its alerts fires."""
        self._seen: set[str] = set()

    def standing(self, now: datetime) -> list[TakenOver]:
        """Those that still count."""
        return [taken for taken, lasts in self._found.values() if lasts or now - taken.claim.at < WORKING]

    def begin(self) -> None:
        """A new list: what the one before did not show is forgotten."""
        self._found = {uid: found for uid, found in self._found.items() if uid in self._seen}
        self._seen = set()

    def saw(self, event_type: str | None, body: Mapping[str, Any]) -> None:
        """An Incident as it is now."""
        uid, phase = fields.text(body, "metadata", "uid"), fields.text(body, "status", "phase")
        self._found.pop(uid, None)
        self._seen.add(uid)
        said = fields.mapping(body, "spec", "claim")
        if not said or event_type == "DELETED" or phase in (Phase.RESOLVED, Phase.CLOSED):
            return
        try:
            claim = Claim.model_validate(said)
        except ValidationError:
            return
        refs = [fields.mapping(body, "spec", "targetRef"), fields.mapping(body, "status", "plan", "object")]
        refs += [fields.mapping(step, "target") for step in fields.items(body, "status", "plan", "steps")]
        about = frozenset(fields.text(ref, "uid") or reference({**ref, "metadata": ref}) for ref in refs) - {""}
        firing = any(fields.text(alert, "status") == "firing" for alert in fields.items(body, "spec", "alerts"))
        key = f"{fields.namespace(body)}/{fields.name(body)}"
        self._found[uid] = TakenOver(uid, key, claim, about), phase != Phase.ESCALATED or firing

    def look_again(self) -> None:
        """The watch's periodic call; there is nothing to do."""
