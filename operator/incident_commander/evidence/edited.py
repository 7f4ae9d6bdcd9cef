"""Versions of objects as changes: each beside what the object was before. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from typing import Any

from incident_commander.api.kinds import SECRET
from incident_commander.api.meta import format_time
from incident_commander.evidence.authors import tool
from incident_commander.evidence.differences import Difference, differing
from incident_commander.evidence.revisions import RESTARTED
from incident_commander.ports import Version


@dataclass(frozen=True)
class Edited:
    """One change. ``before`` None: the object did not exist, or what it was is not remembered."""

    version: Version
    before: Version | None

    @property
    def ref(self) -> str:
        """``Kind/namespace/name`` or ``Kind/name``."""
        version = self.version
        return "/".join(part for part in (version.kind.kind, version.namespace, version.name) if part)

    @property
    def what(self) -> str:
        """Created, Changed, Restarted (the same program anew) or Deleted."""
        if self.version.content is None and not self.version.digest:
            return "Deleted"
        if self.version.created:
            return "Created"
        found = self.differences
        return "Restarted" if found and all(difference.key in RESTARTED for difference in found) else "Changed"

    @property
    def by(self) -> str:
        """``by kubectl edit``, or for whom a fix was taken back with it; empty where nobody is known."""
        version = self.version
        if version.undone_for:
            return f"taken back for {version.undone_for} by {tool(version.by)}"
        return f"by {tool(version.by)}" if version.by else ""

    @property
    def said(self) -> str:
        """``changed by kubectl edit``."""
        return self.by if self.version.undone_for else f"{self.what.lower()} {self.by}".rstrip()

    @cached_property
    def differences(self) -> list[Difference]:
        """Field by field, where both states are remembered; labels and annotations last."""
        before, after = self.before, self.version
        if before is None or before.content is None or after.content is None:
            return []
        found = [difference for difference in differing(before.content, after.content) if str(difference)]
        return sorted(found, key=lambda difference: "metadata" in difference.path.split("."))

    def unseen(self) -> str:
        """Why there are no differences to see; empty where there are, or need to be none."""
        if self.what != "Changed" or self.differences:
            return ""
        if self.version.kind == SECRET:
            return "its values are never read"
        if self.version.content is None:
            return "too large to be remembered"
        if self.before is None or self.before.content is None:
            return "what it was before is not remembered"
        return "a secret value in it" if self.version.redacted else "nothing but when or by whom it was written"

    def to_json(self) -> dict[str, Any]:
        """For programs."""
        version = self.version
        return {
            "at": format_time(version.at),
            "what": self.what,
            "apiVersion": version.kind.api_version,
            "kind": version.kind.kind,
            "namespace": version.namespace,
            "name": version.name,
            "manager": version.by,
            "tool": tool(version.by),
            "undoneFor": version.undone_for,
            "confirmed": version.confirmed,
            "differences": [
                {"path": d.path, "before": d.before, "after": d.after}
                for d in map(Difference.mask_values, self.differences)
            ],
            "unseen": self.unseen(),
        }


def edits(versions: Sequence[Version], since: datetime | None = None) -> list[Edited]:
    """Those after ``since``, in the order given: the newest first, as a ``ChangeHistory`` has them."""
    found: list[Edited] = []
    later: dict[tuple[object, ...], int] = {}
    for version in versions:
        key = (version.kind, version.namespace, version.name)
        if (place := later.pop(key, None)) is not None:
            found[place] = Edited(found[place].version, version)
        if since is None or version.at > since:
            later[key] = len(found)
            found.append(Edited(version, None))
    # The oldest that is known of an object is no change, unless it began with it or was written in that time.
    return [edit for edit in found if edit.before is not None or edit.version.created or since is not None]
