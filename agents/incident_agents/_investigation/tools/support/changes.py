"""Select and describe the change journal's entries. Pure."""

import json
from datetime import datetime, timedelta
from itertools import zip_longest

from incident_agents._investigation.scope import Scope
from incident_agents._investigation.tools.support.masking import mask
from incident_commander._facts.changes.differences import Difference
from incident_commander._facts.changes.edited import CHANGE_CAUSE, ObjectChange, list_edits
from incident_commander._facts.changes.edits import EditReader
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions import RESTART_ANNOTATIONS
from incident_commander._facts.redaction.settings import split_path
from incident_commander._facts.redaction.tenancy import SHARED_NAMESPACES
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS
from incident_commander.api import kinds

_MAX_VALUE_LENGTH, _CONTEXT_LENGTH = 300, 60
_MAX_DIFFERENCES = 12
_INSTALLATION_TIME = timedelta(seconds=30)


def list_entries(scope: Scope, *, with_shared_content: bool = False) -> list[ObjectChange]:
    """Return the changes of the namespace and its shared dependencies, newest first.

    By default, only an asker sees the content of shared objects.
    """
    evidence = scope.case.evidence
    readable = (evidence.versions, scope.dns_versions) if scope.sources.has_asker or with_shared_content else ()
    whole = {(e.id, e.version.at): e for versions in readable for e in list_edits(versions, scope.start)}
    entries = [
        whole.get((entry.id, entry.version.at), entry)
        for entry in EditReader(evidence, scope.start).list_recorded()
        if entry.version.namespace in (None, scope.namespace, *SHARED_NAMESPACES)
    ]
    return sorted(entries, key=lambda entry: (entry.version.at, entry.version.order), reverse=True)


def find_installation_end(scope: Scope) -> datetime | None:
    """Return a time shortly after the namespace's first workload or Service was created, even if it was replaced."""
    evidence, wanted = scope.case.evidence, (*LONG_RUNNING_KINDS, kinds.SERVICE)
    objects = (obj for kind in wanted for obj in evidence.list_objects(kind))
    times = [fields.created(obj) for obj in objects if fields.namespace(obj) == scope.namespace]
    times += [v.at for v in evidence.versions if v.namespace == scope.namespace and v.kind in wanted]
    return min((at + _INSTALLATION_TIME for at in times if at), default=None)


def describe_write(entry: ObjectChange) -> str:
    """Return the verb with its author."""
    verb = {"Created": "created", "Deleted": "deleted"}.get(entry.change_type, "edited")
    return f"{'re-created' if entry.is_recreation else verb} by {entry.version.by or 'an unknown client'}"


def describe_entry(scope: Scope, entry: ObjectChange) -> tuple[str, list[str]]:
    """Return the verb with its author and change-cause, and the differences."""
    details = [describe_difference(scope, difference) for difference in entry.differences[:_MAX_DIFFERENCES]]
    if omitted := len(entry.differences) - len(details):
        details.append(f"and {omitted} more; see read_manifests with before={entry.id}")
    summary = describe_write(entry)
    if entry.change_cause and (entry.differences or entry.change_type == "Created"):
        summary += f" (change-cause: {mask(scope, CHANGE_CAUSE, entry.change_cause)[:_MAX_VALUE_LENGTH]})"
    return summary, details or [*filter(None, [entry.explain_missing_diff()])]


def describe_difference(scope: Scope, difference: Difference) -> str:
    """Show both values. Long ones begin shortly before they differ."""
    if difference.key in RESTART_ANNOTATIONS:
        return str(difference)
    masked = (mask(scope, split_path(difference.path), value) for value in (difference.before, difference.after))
    texts = ["(absent)" if v is None else v if isinstance(v, str) else json.dumps(v, default=str) for v in masked]
    first = next((index for index, (was, now) in enumerate(zip_longest(*texts)) if was != now), 0)
    start = max(0, first - _CONTEXT_LENGTH) if max(map(len, texts)) > _MAX_VALUE_LENGTH else 0
    end = start + _MAX_VALUE_LENGTH
    old, new = (f"{'…' if start else ''}{text[start:end]}{'…' if text[end:] else ''}" for text in texts)
    return f"{difference.path.removeprefix('spec.template.spec.')}: {old} → {new}"
