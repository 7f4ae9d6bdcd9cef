"""The command with which on-call takes a change back."""

import json
import shlex
from collections.abc import Iterator, Sequence

from incident_agents._diagnosis.attribution.reversals import Revert
from incident_agents._diagnosis.case import group_by
from incident_agents._diagnosis.finding import MAX_FACT_LENGTH
from incident_agents._diagnosis.remedy import Remedy
from incident_commander._core.ports import Object
from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.collect.gaps import format_names
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.settings import mask_field
from incident_commander._fixes.actions.restore.preview import Preview
from incident_commander._fixes.actions.restore.table import ChangeType, Method, get_rules
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName

COMMAND_FACTS = ("revertCommand", "revertCommand2", "revertCommand3")
_MAX_NAMES = 4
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


def describe_effects(revert: Revert) -> str:
    """Name every object that the commands change, as in ``creates ConfigMap/web, restores Deployment/web``."""
    effects = [f"{_get_verb(preview)} {preview.target.short_ref}" for preview in revert.previews]
    effects += (f"restarts {name}" for name in dict.fromkeys(revert.restarts))
    texts = (format_names(effects, count) for count in range(len(effects), 0, -1))
    return next((text for text in texts if len(text) <= MAX_FACT_LENGTH), "")


def advise_revert(change: Change, revert: Revert, commands: Sequence[str], *, measured: bool) -> Remedy:
    """Advise ``kubectl incident revert``, or plain commands for a change that the journals lack."""
    main = change.main_edit.object
    if change.kind is ChangeKind.RESTART:
        action = "The restart changed no setting; look for a moved image tag, a changed Secret or lost state"
        return Remedy(action, command=_format_kubectl("logs", main))
    if change.kind is ChangeKind.JOB:
        return _advise_on_job(main, revert)
    if not revert.is_needed:
        return Remedy(f"The change to {main.short_ref} leaves nothing to revert")
    condition = "" if measured else " if no other cause is found"
    options = _iter_recorded_advice(revert, commands) if commands else _iter_plain_advice(change, revert)
    remedies = [Remedy(text.replace("{if}", condition), command=command, target=str(main)) for text, command in options]
    return next((remedy for remedy in remedies if len(remedy) <= MAX_FACT_LENGTH), remedies[-1])


def _advise_on_job(job: TargetRef, revert: Revert) -> Remedy:
    if not any(write.action is ActionName.SUSPEND_JOB for write in revert.writes):
        return Remedy(f"Find out what {job.short_ref} changed, and undo that", command=_format_kubectl("logs", job))
    command = _format_kubectl("patch", job, "--type=merge", "-p", '{"spec":{"suspend":true}}')
    return Remedy("Suspend the Job if its work may be interrupted", command=command)


def _iter_recorded_advice(revert: Revert, commands: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield the advice and its command, each shorter than the one before."""
    names = [preview.target.short_ref for preview in revert.previews]
    yield f"Revert the change to {format_names(names, _MAX_NAMES)}{{if}}", " && ".join(commands)
    yield f"Revert the change to {format_names(names, 1)}{{if}}", " && ".join(commands)
    yield "Revert the change, starting with", commands[0]


def _iter_plain_advice(change: Change, revert: Revert) -> Iterator[tuple[str, str]]:
    """Yield the advice and its command for a change that ``kubectl incident revert`` refuses, best first."""
    main, namespace = change.main_edit, change.main_edit.object.namespace or ""
    if main.helm_release and main.author == "helm" and change.is_current:
        secrets = format_names(sorted({e.object.short_ref for e in change.edits if e.kind is ChangeKind.SECRET}), 2)
        reason = f", because only Helm can restore {secrets}" if secrets else ""
        home = main.application.release_namespace if main.application else namespace
        yield (
            f"Roll back the Helm upgrade{{if}}{reason}",
            shlex.join(("helm", "rollback", main.helm_release, "-n", home)),
        )
    if change.kind is ChangeKind.SECRET and main.verb == "edited" and not revert.writes:
        action = f"Restore {main.object.short_ref} manually{{if}}, and restart the pods that read it"
        yield f"{action}. The operator has no copy of its previous values", ""
        return
    if revert.obstacles and not revert.writes and main.verb != "created":
        yield f"Restore {main.object.short_ref} manually{{if}}: {revert.obstacles[0]}", ""
        return
    edits = [_format_revert(edit) for edit in reversed(change.edits) if edit.revision is None]
    rollouts = [
        _format_kubectl("rollout undo", target, f"--to-revision={revision}")
        if action is ActionName.ROLLBACK_ROLLOUT
        else _format_kubectl("rollout restart", target)
        for action, target, revision in revert.writes
        if action is not ActionName.REVERT_CHANGE
    ]
    is_complete = {str(preview.target) for preview in revert.previews} <= set(map(str, change.objects))
    if all(edits) and is_complete and (edits or rollouts):
        yield "Revert the change{if}" if edits else "Roll back the release{if}", " && ".join((*edits, *rollouts))
    action = f"Restore {main.object.short_ref}{' and replace the pods' if rollouts else ''}{{if}}. To see what changed"
    yield action, shlex.join(("kubectl", "incident", "changes", "-n", namespace))


def _get_verb(preview: Preview) -> str:
    if preview.span.change_type is ChangeType.CREATED:
        return "deletes" if get_rules(preview.target.kind).removal is Method.DELETE else "stops"
    return "creates" if preview.span.change_type is ChangeType.DELETED else "restores"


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
