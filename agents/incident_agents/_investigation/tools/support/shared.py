"""The tool with which an automatic investigation reads shared objects. See ``confidential`` for its consequences."""

import json

from incident_agents._investigation.scope import Scope, format_moment
from incident_agents._investigation.tools.objects import drop_noise
from incident_agents._investigation.tools.support.changes import describe_difference, describe_write, list_entries
from incident_agents._investigation.tools.support.masking import mask
from incident_agents._investigation.tools.tool import Name, Rows, has_name
from incident_commander._facts.changes.edited import ObjectChange, is_shared
from incident_commander._facts.redaction.markers import redact_content
from incident_commander.api.meta import Model

CONTENT_FIELD = "content"
_MAX_DIFFERENCES, _MAX_MANIFEST_LENGTH, _PART_LENGTH = 8, 3000, 750


class SharedChangeRow(Model):
    """A change to a shared object. Only ``content`` has more than the namespace's timeline."""

    time: str
    object: str
    change: str
    edit: bool
    change_id: str | None = None
    content: list[str]


def list_shared_entries(scope: Scope) -> list[ObjectChange]:
    """Return the changes of the shared objects that the namespace depends on, if they may be read in confidence."""
    if not scope.sources.reads_shared or scope.sources.has_asker:
        return []
    entries = list_entries(scope, with_shared_content=True)
    return [entry for entry in entries if is_shared(entry.version.kind, entry.version.namespace, scope.namespace)]


async def read_shared_changes(scope: Scope, name: Name = "") -> Rows[SharedChangeRow]:
    """Show the differences and manifests of the webhook, RBAC, Namespace, PriorityClass and DNS changes.

    The content is confidential, so call this last, and only if list_recent_changes shows such a change that may be the
    cause. Afterwards no other tool reads, your sentences are withheld, and a fix can only revert recorded changes.
    """
    entries = list_shared_entries(scope)
    newest = {entry.id: entry for entry in reversed(entries)}
    rows = [
        SharedChangeRow(
            time=format_moment(entry.version.at),
            object=entry.ref,
            change=describe_write(entry),
            edit=entry.change_type != "Created",
            change_id=None if entry.obstacle or newest[entry.id] is not entry else entry.id,
            content=_list_content(scope, entry),
        )
        for entry in entries
        if has_name(entry.ref, name)
    ]
    return Rows(rows, f"changed: {', '.join(dict.fromkeys(entry.ref for entry in entries))}")


def _list_content(scope: Scope, entry: ObjectChange) -> list[str]:
    """Return the differences, and then the manifest after the change or before the deletion, in parts."""
    parts = [describe_difference(scope, difference) for difference in entry.differences[:_MAX_DIFFERENCES]]
    version = entry.before if entry.version.is_deletion else entry.version
    if version is None or version.content is None:
        return [*parts, "the manifest is not recorded"]
    masked = mask(scope, [], drop_noise(redact_content(version.kind, version.content)))
    text = f"manifest: {json.dumps(masked, ensure_ascii=False, separators=(',', ':'), default=str)}"
    text = text if len(text) <= _MAX_MANIFEST_LENGTH else f"{text[: _MAX_MANIFEST_LENGTH - 1]}…"
    return parts + [text[start : start + _PART_LENGTH] for start in range(0, len(text), _PART_LENGTH)]
