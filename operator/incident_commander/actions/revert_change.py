"""RevertChange: revert an object's last edit."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace
from datetime import datetime

from incident_commander.actions._restore.span import RETRY, VERSIONS
from incident_commander.actions._restore.step import build_restore_step, build_retry_step
from incident_commander.actions._restore.table import EXECUTOR_KINDS
from incident_commander.actions.action import Action, Parameters, Situation, StepRequest
from incident_commander.actions.edits import find_values_before_edit, last_edit, reverts_working_edit
from incident_commander.actions.fields import ABSENT, pointer
from incident_commander.actions.revert_replicas import SCALED, revert_replicas
from incident_commander.actions.revert_spec import KINDS, revert_spec
from incident_commander.actions.steps import build_patch_step, check, require_parameter, require_related
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, Risk, Step
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal
from incident_commander.evidence.config_state import relies_on_edit
from incident_commander.evidence.dependants import find_dependants
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.kube import fields
from incident_commander.evidence.kube.content import get_content
from incident_commander.evidence.kube.mounts import list_readers
from incident_commander.evidence.redaction.objects import redact_object
from incident_commander.evidence.redaction.redactor import Redactor
from incident_commander.ports import Object


class RevertChange(Action):
    """For a ConfigMap, the parameter ``workload`` names the failing workload that reads it: ``Deployment/web``.

    Reverts the fields of one edit made within the last day: keys of a ConfigMap; the selector and ports of a Service
    that no longer reaches a ready pod; narrowed bounds of an autoscaler; or the image, command, arguments, variables
    and deadline of a CronJob that has not completed since. Also restores the replicas of a workload without claims
    that a user scaled within the last half hour. Previous values come from the change journals, or else from the
    last-applied annotation. Values that look like secrets are refused. Unless the edit is demonstrably invalid, the
    plan needs approval even in mode Auto.

    ``evenIfReady: "true"`` is for harm that only metrics show. It also reverts a ConfigMap or Service whose pods are
    ready, replicas that a manifest set, and the rules and annotations of an Ingress or HTTPRoute.

    In a step with ``actOn: Change``, the planner may add two parameters. ``versions`` names the versions before
    and after any number of changes, including a creation or deletion. ``retry`` only annotates a workload, so that its
    controller tries again to create pods that a quota had refused.
    """

    name = ActionName.REVERT_CHANGE
    takes = Parameters(optional=("workload", "evenIfReady", VERSIONS, RETRY))
    kinds = EXECUTOR_KINDS

    def step(self, request: StepRequest) -> Step:
        """Build the revert step. Refuse if the object was edited again or another workload relies on the edit."""
        target = check(request)
        if VERSIONS in request.parameters:
            return build_restore_step(request)
        if RETRY in request.parameters:
            return build_retry_step(request)
        if fields.text(target, "kind") not in ("ConfigMap", *KINDS, *SCALED):
            raise Refusal("KindNotSupported", f"reverting {reference(target)} needs a step with actOn: Change")
        if fields.text(target, "kind") in KINDS:
            return revert_spec(request)
        if fields.text(target, "kind") in SCALED:
            return revert_replicas(request)
        workload = (
            None
            if reverts_working_edit(request)
            else _find_reader(request.situation, require_parameter(request, "workload"))
        )
        if fields.flag(target, "immutable"):
            raise Refusal("Immutable", f"{reference(target)} is immutable: create and reference a new ConfigMap")
        situation = request.situation if workload is not None else _keep_redacted_keys(request.situation)
        values = find_values_before_edit(situation, lambda version: _read_keys(target, version))
        changed = {path.removeprefix("/data/"): old if isinstance(old, str) else None for path, old in values.items()}
        if not changed:
            raise Refusal(Reason.NO_OP, f"{reference(target)} has no edited keys to revert")
        edit, at = last_edit(target, values, request.issued_at)
        _require_no_secrets(target, changed)
        if workload is not None:
            _require_unused(request.situation, workload, changed, at, request.issued_at)
        return build_patch_step(
            request,
            values=values,
            risk=Risk.MEDIUM,
            summary=f"revert what {edit} changed in {reference(target)}: {', '.join(sorted(changed))}",
        )


def _keep_redacted_keys(situation: Situation) -> Situation:
    """Give the journal's redacted keys their live values, so that the other keys of an edit can be reverted.

    The versions stay redacted if the edit visibly changed such a key.
    """
    live, versions = get_content(kinds.CONFIG_MAP, situation.target), situation.versions or ()
    stored = redact_object(kinds.CONFIG_MAP, live, Redactor())
    if len(versions) < 2 or versions[0].content != stored:
        return situation
    data, after, before = (fields.strings(content, "data") for content in (live, stored, versions[1].content))
    hidden = {key: value for key, value in data.items() if after.get(key) != value}
    changed = {key for key in before | after if before.get(key) != after.get(key)}
    if not hidden or any(key in hidden or "[REDACTED:" in before.get(key, "") for key in changed):
        return situation
    completed = [
        replace(version, content=live | {"data": fields.strings(version.content, "data") | hidden}, redacted=False)
        for version in versions
    ]
    return replace(situation, versions=completed)


def _read_keys(target: Object, version: Object) -> dict[str, object]:
    data = fields.strings(version, "data")
    return {pointer("data", key): data.get(key, ABSENT) for key in sorted({*data, *fields.strings(target, "data")})}


def _find_reader(situation: Situation, name: str) -> Object:
    """Return the named workload. Raises ``Refusal`` (``NotTied``) if it does not read the ConfigMap."""
    require_related(situation, kinds.DEPLOYMENT)
    matches = (w for w in list_readers(situation.target, situation.related) if f"{w['kind']}/{fields.name(w)}" == name)
    workload = next(matches, None)
    if workload is None:
        raise Refusal("NotTied", f"no {name[:64]} of that namespace reads {reference(situation.target)}")
    return workload


def _require_no_secrets(target: Object, changed: Mapping[str, str | None]) -> None:
    """Raise ``Refusal`` (``LooksLikeSecret``) if an old or new value looks like a secret."""
    current = fields.strings(target, "data")
    for data in ({key: value or "" for key, value in changed.items()}, {key: current.get(key, "") for key in changed}):
        redacted = redact_object(kinds.CONFIG_MAP, {"metadata": {}, "data": dict(data)}, Redactor())
        secret_keys = [key for key, value in data.items() if fields.strings(redacted, "data").get(key) != value]
        if secret_keys:
            raise Refusal(
                "LooksLikeSecret",
                f"{secret_keys[0]} of {reference(target)} looks like a secret and cannot be stored in a plan; change "
                "it manually",
            )


def _require_unused(
    situation: Situation, failing: Object, keys: Collection[str], since: datetime, now: datetime
) -> None:
    """Raise ``Refusal`` (``OthersRelyOnIt``) if another reader works and may be using the edited keys."""
    for reader in find_dependants(situation.target, situation.related):
        name = reference(reader.workload)
        if name != reference(failing) and relies_on_edit(reader, situation.target, keys, since, now):
            raise Refusal("OthersRelyOnIt", f"{name} is healthy with the current {reference(situation.target)}")
