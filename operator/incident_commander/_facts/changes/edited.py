"""Pair each version in the change journal with its predecessor. Pure."""

import shlex
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from functools import cached_property
from typing import Any

from incident_commander._core.ports import Version
from incident_commander._core.ports.change_history import Unavailable
from incident_commander._facts.changes.differences import Difference, diff_values
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import get_tool_name
from incident_commander._facts.kube.revisions import RESTART_ANNOTATIONS
from incident_commander._facts.kube.versions import withhold_content
from incident_commander.api import kinds
from incident_commander.api.kinds import SECRET
from incident_commander.api.meta import format_time

CHANGE_CAUSE = ("metadata", "annotations", "kubernetes.io/change-cause")
MAX_REPLACEMENT_DELAY = timedelta(minutes=1)
"""A deletion and a creation this close together are one operation, such as ``kubectl replace --force``."""
_RESTRICTIONS = (
    kinds.NETWORK_POLICY,
    kinds.RESOURCE_QUOTA,
    kinds.LIMIT_RANGE,
    kinds.VALIDATING_WEBHOOK,
    kinds.MUTATING_WEBHOOK,
)
_RBAC = (kinds.ROLE, kinds.ROLE_BINDING)


@dataclass(frozen=True)
class ObjectChange:
    """A change to an object. ``before`` is None if the object is new or its previous version was not recorded."""

    version: Version
    before: Version | None
    revert_ids: tuple[str, ...] = field(default=(), compare=False)
    """The IDs that a revert must name, including its own. Empty unless ``check_commands`` has previewed it."""
    refusal: str = field(default="", compare=False)
    """Why that preview was refused."""

    @property
    def ref(self) -> str:
        """``Kind/namespace/name`` or ``Kind/name``."""
        version = self.version
        return "/".join(part for part in (version.kind.kind, version.namespace, version.name) if part)

    @property
    def id(self) -> str:
        """Twelve hex digits that identify both versions. A repetition of the same edit has the same ID."""
        version, before = self.version, self.before
        origin = version.previous if before is None or before.is_deletion else before.fingerprint
        return version.fingerprint + (origin[:4] or "0000")

    @property
    def change_cause(self) -> str:
        """The change cause that this edit wrote. The annotation outlives its change, so one that stays is ignored."""
        old, new = (fields.text((v.content if v else None) or {}, *CHANGE_CAUSE) for v in (self.before, self.version))
        return new if new != old else ""

    @property
    def is_recreation(self) -> bool:
        """Whether the object replaced a deleted one of the same name, whose last manifest is ``before``."""
        if self.before is None:
            return self.version.created and bool(self.version.previous)
        return not (self.before.is_deletion or self.version.is_deletion) and self.before.uid != self.version.uid

    @property
    def unavailable(self) -> Unavailable | None:
        """The reason that the journals cannot supply both sides of the change, if any."""
        sides = [side for side in (self.version, self.before) if side is not None]
        missing = next(filter(None, (side.missing_content for side in sides)), None)
        if missing not in (None, Unavailable.WITHHELD):
            return missing
        if self.version.gap is not None:
            return self.version.gap
        if not all(side.confirmed for side in sides):
            return Unavailable.UNCONFIRMED
        is_first = self.before is None or self.before.is_deletion
        return Unavailable.NOT_RECORDED if is_first and self.change_type != "Created" else missing

    @property
    def obstacle(self) -> str:
        """A clause that explains why no user can revert the change, or an empty string."""
        if self.version.kind in (kinds.NAMESPACE, kinds.NODE) and self.change_type in ("Created", "Deleted"):
            return f"a revert never creates or deletes a {self.version.kind.kind}"
        reason = self.unavailable
        return self.refusal if reason is None or reason is Unavailable.WITHHELD else reason.explanation

    @property
    def revert_command(self) -> str:
        """The command that previews and reverts the change, or an empty string if no user could run it."""
        if self.obstacle:
            return ""
        scope = ["-n", self.version.namespace] if self.version.namespace else []
        return shlex.join(["kubectl", "incident", "revert", *(self.revert_ids or [self.id]), *scope])

    def restrict_to(self, namespace: str | None) -> ObjectChange:
        """Return the change as all users of a namespace may see it: without the content of shared objects and RBAC."""
        if not is_shared(self.version.kind, self.version.namespace, namespace):
            return self
        before, refusal = self.before and withhold_content(self.before), self.refusal and "its preview is refused"
        return ObjectChange(withhold_content(self.version), before, self.revert_ids, refusal)

    @property
    def change_type(self) -> str:
        """The type of change: Created, Changed (or re-created), Restarted (rollout restart only) or Deleted."""
        if self.version.is_deletion:
            return "Deleted"
        if self.is_recreation:
            return "Changed"
        if self.version.created:
            return "Created"
        diffs = self.differences
        return (
            "Restarted" if diffs and all(difference.key in RESTART_ANNOTATIONS for difference in diffs) else "Changed"
        )

    @property
    def attribution(self) -> str:
        """The attribution, such as ``by kubectl edit`` or the user who requested an undo; empty if unknown."""
        version = self.version
        if version.undone_for:
            return f"reverted for {version.undone_for} by {get_tool_name(version.by)}"
        return f"by {get_tool_name(version.by)}" if version.by else ""

    @property
    def summary(self) -> str:
        """A summary of the change, such as ``changed by kubectl edit``."""
        verb = "re-created" if self.is_recreation else self.change_type.lower()
        return self.attribution if self.version.undone_for else f"{verb} {self.attribution}".rstrip()

    @cached_property
    def differences(self) -> list[Difference]:
        """The changed fields, with labels and annotations last; empty unless both versions were recorded."""
        before, after = self.before, self.version
        if before is None or before.content is None or after.content is None:
            return []
        found = [change for change in diff_values(before.content, after.content) if not change.reverts_restart]
        return sorted(found, key=lambda difference: "metadata" in difference.path.split("."))

    def explain_missing_diff(self) -> str:
        """Explain why a change has no visible diff. Empty if it has one or needs none."""
        if self.change_type != "Changed" or self.differences:
            return ""
        if self.version.kind == SECRET:
            return "Secret values are never read"
        if self.version.withheld:
            return "content not shown"
        if self.unavailable is Unavailable.EVICTED:
            return "previous version evicted"
        if self.version.content is None:
            return "too large to record"
        if self.before is None or self.before.content is None:
            return "previous version not recorded"
        if self.is_recreation and (not self.version.redacted or self.version.changed_redactions == ()):
            return "the same manifest"
        return "a redacted value changed" if self.version.redacted else "only write metadata changed"

    def to_json(self) -> dict[str, Any]:
        """Return the change as JSON data, with sensitive values masked."""
        version = self.version
        return {
            "at": format_time(version.at),
            "what": self.change_type,
            "apiVersion": version.kind.api_version,
            "kind": version.kind.kind,
            "namespace": version.namespace,
            "name": version.name,
            "manager": version.by,
            "tool": get_tool_name(version.by),
            "undoneFor": version.undone_for,
            "confirmed": version.confirmed,
            "differences": [
                {"path": d.path, "before": d.before, "after": d.after}
                for d in map(Difference.mask_values, self.differences)
            ],
            "unseen": self.explain_missing_diff(),
            "id": self.id,
            "recreated": self.is_recreation,
            "unavailable": str(self.unavailable or ""),
            "revertCommand": self.revert_command,
        }


def is_shared(kind: kinds.Kind, namespace: str | None, audience: str | None) -> bool:
    """Return True if the users of the namespace ``audience`` may learn only that an object changed."""
    return audience is not None and kind != kinds.NODE and (namespace != audience or kind in _RBAC)


def list_edits(versions: Sequence[Version], since: datetime | None = None) -> list[ObjectChange]:
    """Return the changes after ``since``. Both ``versions`` and the result are ordered newest first."""
    changes: list[ObjectChange] = []
    histories: dict[tuple[object, ...], list[Version]] = {}
    for version in reversed(versions):
        earlier = histories.setdefault((version.kind, version.namespace, version.name), [])
        # An object's oldest recorded version may be only the state before its first recorded change.
        if version.at > since if since is not None else earlier or version.created or version.gap:
            changes.append(ObjectChange(version, _find_predecessor(version, earlier)))
        earlier.append(version)
    return changes[::-1]


def _find_predecessor(version: Version, earlier: Sequence[Version]) -> Version | None:
    """Return the state that a version replaced, which for a re-created object is its last manifest.

    If a restriction or an unchanged object returns after a while, the change is that it exists again.
    """
    if not earlier or version.gap is Unavailable.EVICTED:
        return None
    last = earlier[-1]
    if not last.is_deletion:
        return last
    manifest = earlier[-2] if len(earlier) > 1 else None
    is_return = version.kind in _RESTRICTIONS or (manifest is not None and manifest.digest == version.digest)
    if is_return and version.at - last.at > MAX_REPLACEMENT_DELAY:
        return last
    return manifest
