"""Describe the parts of a write that the object's next deployment cannot overwrite, and how to remove them. Pure."""

import json
import re
import shlex
from collections.abc import Iterable, Sequence

from incident_commander._core.ports import Object, Version
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.kube.managed_fields import is_writer, owned_paths, released_paths
from incident_commander._facts.kube.ownership import get_helm_release, is_helm_manager, list_helm_managers
from incident_commander._facts.kube.revisions import REVISION_ANNOTATION
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.redaction.settings import mask_field
from incident_commander._facts.redaction.trim import read_last_applied
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.authorship import list_overwritten_authors
from incident_commander._fixes.actions.deployers.cleanup import Manifest, build_undo_patch, iter_leftovers
from incident_commander._fixes.actions.deployers.identify import (
    CLIENT_SIDE_KUBECTL,
    find_deployer,
    find_previous_applier,
    is_applier,
    list_authors,
)
from incident_commander._fixes.actions.fields import pointer
from incident_commander._fixes.actions.handover import OPERATIONAL_FIELDS
from incident_commander._fixes.actions.json_patch import preview_patch
from incident_commander._fixes.actions.restore.span import recreates_target
from incident_commander._fixes.actions.write import RESTORING_ACTIONS, is_configuration, written_address
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt, Incident, StepOutcome
from incident_commander.api.kinds import Kind
from incident_commander.api.names import FIELD_MANAGER_REVERT
from incident_commander.api.plan import Step, Verb

MAX_LEFTOVERS_LENGTH = 8192
"""The bound of ``StepRecord.leftovers``."""
_MAX_MESSAGE_LENGTH, _MAX_NOTE_LENGTH = 1024, 800
_STORAGE = ("spec", "resources", "requests", "storage")
_APPLY_MANAGERS = {CLIENT_SIDE_KUBECTL, "kubectl", "kustomize-controller", "argocd-controller"}
_MAY_CONFLICT = re.compile(
    r"/spec/(.*/)?(ports|volumeMounts|resources/.+|(s|updateS)trategy/.+|(volumes|postStart|preStop|valueFrom)/\w+"
    r"|env/value(From)?|\w+Probe/(exec|grpc|httpGet|tcpSocket))$"
)
"""Fields that can contradict those of the next manifest, such as a second handler of a probe."""


def describe_step_leftovers(step: Step, situation: Situation) -> str:
    """Describe what the next deployment keeps of a step, given the state before it. Empty if it keeps nothing."""
    if recreates_target(step):
        return describe_recreation(situation.versions or ())
    if step.verb is not Verb.PATCH or step.subresource or not is_configuration(step):
        return ""
    reverted = [operation.path for operation in step.operations] if step.action in RESTORING_ACTIONS else []
    live = situation.target
    return describe_leftovers(written_address(step).kind, live, preview_patch(step, live), reverted)


def describe_leftovers(kind: Kind, before: Object, after: Object, reverted: Iterable[str] = ()) -> str:
    """Name the fields of a patch that the next deployment keeps, and the command that removes them.

    ``reverted`` are the paths that return to an earlier state. Reverting a manual edit leaves nothing behind.
    """
    # An object that was re-created without an applier has only released fields.
    is_untracked = bool(released_paths(fields.items(before, "metadata", "managedFields")))
    deployer = find_deployer(before) or ({} if is_untracked else None)
    if deployer is None or _reverts_other_client(before, deployer, list(reverted)):
        return ""
    is_client_side = not deployer or _may_merge_client_side(before, deployer)
    if not is_client_side and not is_applier(deployer):
        return ""
    name, size = f"{kind.kind}/{fields.name(before)}", fields.text(after, *_STORAGE)
    if kind == kinds.PERSISTENT_VOLUME_CLAIM and size != fields.text(before, *_STORAGE):
        return f"A volume cannot shrink, so the next deployment of {name} fails unless it requests at least {size}"
    # Until its next deployment, a re-created object does not show which version of Helm manages it.
    is_ambiguous = is_client_side and is_applier(deployer)
    notes = []
    if is_client_side:
        subject = f"{'With Helm 3, the' if is_ambiguous else 'The'} next deployment of {name}"
        notes.append(_describe_client_side(subject, kind, before, after, deployer))
    if is_applier(deployer):
        subject = f"{'With Helm 4, the' if is_ambiguous else 'The'} next deployment of {name}"
        labels, command = _build_server_side_cleanup(kind, before, after, deployer)
        notes.append(_format_note(subject, labels, command, "this command makes it undo that part of the fix"))
    return ". ".join(filter(None, notes))


def describe_recreation(versions: Sequence[Version]) -> str:
    """Warn if a deployment tool loses its record of the fields of a re-created object. Empty otherwise."""
    is_applied = any(author in _APPLY_MANAGERS or is_helm_manager(author) for author in list_authors(versions))
    if find_previous_applier(versions) or not is_applied:
        return ""
    return (
        f"The next deployment of {versions[0].kind.kind}/{versions[0].name} may keep fields that its manifest drops, "
        "because its last-applied-configuration annotation and managedFields were deleted with it. "
        "Apply the previous manifest once, unchanged, first"
    )


def list_leftovers(attempts: Iterable[Attempt]) -> list[str]:
    """Return the descriptions of all steps that are still in effect, newest first, in which order the commands work."""
    steps = [step for attempt in attempts for step in attempt.steps if step.outcome is StepOutcome.APPLIED]
    return [step.leftovers for step in reversed(steps) if step.leftovers]


def append_leftovers(message: str, incident: Incident) -> str:
    """Append the Incident's leftovers to a status message, shortening the message and never a command."""
    note = ". ".join(list_leftovers(incident.status.execution.attempts))
    if len(note) > _MAX_NOTE_LENGTH:
        where = f"incident {incident.metadata.name} -n {incident.metadata.namespace}"
        note = (
            "The next deployment keeps fields of this fix. List them and the commands that remove them with "
            f"`kubectl get {where} -o jsonpath='{{..leftovers}}'`"
        )
    if note in message:
        return message
    return f"{message[: _MAX_MESSAGE_LENGTH - len(note) - 2].rstrip('.')}. {note}"


def _reverts_other_client(obj: Object, deployer: Object, paths: Sequence[str]) -> bool:
    manager = fields.text(deployer, "manager")
    authors = [a for a in list_overwritten_authors(obj, paths) if paths and a.manager != FIELD_MANAGER_REVERT]
    # kubectl scale has the same manager as kubectl apply --server-side.
    deployed = (a.manager == manager and (manager != "kubectl" or a.operation == "Apply") for a in authors)
    return bool(authors) and not any(deployed)


def _may_merge_client_side(obj: Object, deployer: Object) -> bool:
    """Return True for Helm 3 and kubectl apply. An entry without a time stands for an unknown version of Helm."""
    if is_helm_manager(fields.text(deployer, "manager"), list_helm_managers(obj)):
        return bool(get_helm_release(obj)) and not (is_applier(deployer) and fields.text(deployer, "time"))
    return bool(read_last_applied(obj)) and not is_applier(deployer)


def _describe_client_side(subject: str, kind: Kind, before: Object, after: Object, deployer: Object) -> str:
    """Name the fields that Helm 3 or kubectl apply would keep, and the command that restores the earlier state."""
    is_builtin = kind != kinds.HTTP_ROUTE and ("." not in kind.group or kind.group.endswith(".k8s.io"))
    declared: Object | Manifest = read_last_applied(before)
    if not declared or is_helm_manager(fields.text(deployer, "manager"), list_helm_managers(before)):
        declared = Manifest.UNKNOWN if is_builtin else {}  # Helm 3 ignores the live state of a custom resource.
    old, new, root = get_content(kind, before), get_content(kind, after), f"/{kind.kind}"
    kept = list(iter_leftovers(old, new, declared, root))
    patch = build_undo_patch(old, new, root, is_strategic=is_builtin)
    command, means = _format_patch(kind, before, "strategic" if is_builtin else "merge", patch), "this command"
    if mask_field([], patch) != patch or redact(command) != command or len(command) > MAX_LEFTOVERS_LENGTH // 2:
        revision = fields.text(before, "metadata", "annotations", REVISION_ANNOTATION)
        is_in_revision = (list(patch), list(patch.get("spec", ()))) == (["spec"], ["template"])
        if revision and is_in_revision and fields.integer(after, "spec", "revisionHistoryLimit") != 0:
            words = ["rollout", "undo", *_format_target(kind, before), f"--to-revision={revision}"]
        else:
            words, means = ["edit", *_format_target(kind, before)], "restoring all earlier values with this command"
        command = shlex.join(["kubectl", *words])
    restart = " and restarts its pods" if fields.mapping(patch, "spec", "template") else ""
    risk = ", and may fail as invalid" if any(_MAY_CONFLICT.search(path) for path, _ in kept) else ""
    effect = f"{means} undoes the fix of this object{restart}"
    return _format_note(subject, [label for _, label in kept], command, effect, risk)


def _build_server_side_cleanup(kind: Kind, before: Object, after: Object, deployer: Object) -> tuple[list[str], str]:
    """Return the fields that no applier adopts, and the command that gives them to the deployer, which prunes them.

    A patch of their values would take ownership, and later conflict with the deployer.
    """
    entries = fields.items(before, "metadata", "managedFields")
    owned = {path for entry in entries if not is_writer(entry) for path in owned_paths(entry)}
    old, new = fields.mapping(before, "spec"), fields.mapping(after, "spec")
    keys = [key for key in OPERATIONAL_FIELDS if old.get(key) != new.get(key) and ("f:spec", f"f:{key}") not in owned]
    entry = pointer("metadata", "managedFields", entries.index(deployer))
    patch = [
        {"op": "test", "path": f"{entry}/manager", "value": deployer["manager"]},
        *({"op": "add", "path": f"{entry}/fieldsV1/f:spec/f:{key}", "value": {}} for key in keys),
    ]
    return [f"spec.{key}" for key in keys], _format_patch(kind, before, "json", patch)


def _format_note(subject: str, labels: Sequence[str], command: str, effect: str, risk: str = "") -> str:
    names = redact(", ".join(label.removeprefix("spec.template.spec.") for label in labels))
    advice = (
        "Nothing is needed if your chart or manifest gets the fix. "
        f"Otherwise, {effect}, so run it only just before you deploy"
    )
    return f"{subject} keeps {names[: MAX_LEFTOVERS_LENGTH // 4]}{risk}. {advice}: `{command}`" if labels else ""


def _format_patch(kind: Kind, obj: Object, patch_type: str, patch: object) -> str:
    text = json.dumps(patch, separators=(",", ":")).replace("`", "\\u0060")  # Backticks delimit the command.
    return shlex.join(["kubectl", "patch", *_format_target(kind, obj), "--type", patch_type, "-p", text])


def _format_target(kind: Kind, obj: Object) -> list[str]:
    return [f"{kind.resource}/{fields.name(obj)}", *(("-n", fields.namespace(obj)) if kind.namespaced else ())]
