"""The command with which on-call takes a change back."""

from __future__ import annotations

import json
import shlex
from collections.abc import Sequence

from incident_agents.diagnosis._attribution.reversals import Revert
from incident_agents.diagnosis.case import group_by
from incident_agents.diagnosis.finding import MAX_FACT_LENGTH
from incident_agents.diagnosis.remedy import Remedy
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName
from incident_commander.evidence._workloads.changes import Change, ChangeKind, ObjectEdit
from incident_commander.evidence.kube import fields
from incident_commander.evidence.redaction.settings import mask_field
from incident_commander.ports import Object

COMMAND_FACTS = ("revertCommand", "revertCommand2", "revertCommand3")
_MAX_IDS = 10
"""As many as fit in one fact beside the namespace."""


def list_revert_commands(revert: Revert, home: str | None) -> list[str]:
    """Return the ``kubectl incident revert`` commands that together take the change back.

    A cluster-scoped change is looked up through ``home``, the namespace that it affects.
    """
    if not revert.is_recorded:
        return []
    return [
        shlex.join(("kubectl", "incident", "revert", *(entry.id for entry in entries[n : n + _MAX_IDS]), *scope))
        for namespace, entries in group_by(revert.entries, lambda entry: entry.version.namespace or home).items()
        for scope in [("-n", namespace) if namespace else ()]
        for n in range(0, len(entries), _MAX_IDS)
    ]


def advise_revert(change: Change, revert: Revert, commands: Sequence[str], *, measured: bool) -> Remedy:
    """Advise ``kubectl incident revert``, or plain commands for a change that the journals lack."""
    main, namespace = change.main_edit, change.main_edit.object.namespace or ""
    if change.kind is ChangeKind.RESTART:
        action = "The restart changed no setting; look for a moved image tag, a changed Secret or lost state"
        return Remedy(action, command=_format_kubectl("logs", main.object))
    condition = "" if measured else " if no other cause is found"
    recorded = Remedy(
        f"Revert the change to {main.object.short_ref}{condition}",
        command=" && ".join(commands),
        target=str(main.object),
    )
    if commands and len(recorded) <= MAX_FACT_LENGTH:
        return recorded
    if commands:
        return Remedy("Revert the change, starting with", command=commands[0], target=recorded.target)
    if revert.obstacles and not revert.writes and main.verb != "created":
        return Remedy(
            f"Restore {main.object.short_ref} manually{condition}: {revert.obstacles[0]}", target=recorded.target
        )
    if main.helm_release and main.author == "helm" and change.is_current:
        command = shlex.join(("helm", "rollback", main.helm_release, "-n", namespace))
        return Remedy(f"Roll back the Helm upgrade{condition}", command=command, target=str(main.object))
    edits = [_format_revert(edit) for edit in reversed(change.edits) if edit.revision is None]
    rollouts = [
        _format_kubectl("rollout undo", target, f"--to-revision={revision}")
        if action is ActionName.ROLLBACK_ROLLOUT
        else _format_kubectl("rollout restart", target)
        for action, target, revision in revert.writes
        if action is not ActionName.REVERT_CHANGE
    ]
    action = "Revert the change" if edits else "Roll back the release"
    remedy = Remedy(action + condition, command=" && ".join((*edits, *rollouts)), target=str(main.object))
    if all(edits) and remedy.command and len(remedy) <= MAX_FACT_LENGTH:
        return remedy
    action = (
        f"Restore {main.object.short_ref}{' and replace the pods' if rollouts else ''}{condition}. To see what changed"
    )
    return Remedy(action, command=shlex.join(("kubectl", "incident", "changes", "-n", namespace)), target=remedy.target)


def _format_revert(edit: ObjectEdit) -> str:
    """Return the command that reverts an edit, or an empty string if its old values are unknown or not harmless."""
    if edit.verb == "created":
        return _format_kubectl("delete", edit.object)
    if edit.recorded is None:
        return _format_kubectl("edit", edit.object)
    before, after = edit.recorded.before, edit.recorded.version
    if before is None or before.content is None or after.content is None:
        return ""
    if edit.kind is ChangeKind.SCALING:
        return _format_kubectl("scale", edit.object, f"--replicas={fields.integer(before.content, 'spec', 'replicas')}")
    patch = _build_merge_patch(after.content, before.content)
    if before.redacted or not patch or mask_field([], patch) != patch:
        return ""
    return _format_kubectl("patch", edit.object, "--type=merge", "-p", json.dumps(patch, separators=(",", ":")))


def _build_merge_patch(current: Object, wanted: Object) -> Object:
    """Return the JSON merge patch (RFC 7386) that turns one object into the other."""
    return {
        key: _build_merge_patch(current[key], fields.mapping(wanted, key))
        if isinstance(current.get(key), dict) and (key in wanted or key in ("annotations", "labels"))
        else wanted.get(key)
        for key in current | wanted
        if current.get(key) != wanted.get(key)
    }


def _format_kubectl(command: str, target: TargetRef, *options: str) -> str:
    return f"kubectl {command} {shlex.join((target.short_ref, '-n', target.namespace or '', *options))}"
