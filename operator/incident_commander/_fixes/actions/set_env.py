"""SetEnv: set or restore a container's environment variables."""

import re
from collections.abc import Mapping, Sequence
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.redaction.settings import mask_value
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions import rollouts
from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.containers import ContainerLocation, find_container
from incident_commander._fixes.actions.fields import ABSENT
from incident_commander._fixes.actions.rollback_rollout import select_revisions
from incident_commander._fixes.actions.steps import build_patch_step, check
from incident_commander.api.plan import ActionName, Step
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_.-]*")
_SECRET = re.compile(r"(?i)pass(word|wd|phrase)?|secret|token|credential|api_?key|private_?key|_key$|auth")


class SetEnv(Action):
    """Parameters ``container`` (required if there are several), ``name`` and ``value``.

    Without ``value``, the variable is restored from the previous revision. Without ``name`` either, all of the
    container's variables are restored. The rest of the template is unchanged. Plans are widely readable, so variables
    that are named like a secret or come from a Secret or ConfigMap are refused.
    """

    name = ActionName.SET_ENV
    takes = Parameters(optional=("container", "name", "value"))
    kinds = rollouts.KINDS

    def check_literals(self, parameters: Mapping[str, str], literals: Mapping[str, str]) -> None:
        """Refuse an invalid or missing name, and a name or value that looks like a secret."""
        _require_valid_variable(parameters, literals)
        if name := literals.get("name"):
            _require_plain_values([name], [{"name": name}], self.name)

    def step(self, request: StepRequest) -> Step:
        """Build the patch step. Refuse a paused rollout, or a restore if the previous revision lacks the container."""
        target = check(request)
        rollouts.require_rolling(target)
        name = request.parameters.get("name", "")
        _require_valid_variable(request.parameters, request.parameters)
        container = find_container(target, request.parameters.get("container", ""))
        where = f"container {container.name} of {reference(target)}"
        if "value" in request.parameters:
            desired = _set_variable(_get_env(container), {"name": name, "value": request.parameters["value"]})
            origin = ""
        else:
            current, before = select_revisions(request.situation)
            desired = _restore_variables(
                _get_env(container), _get_template_env(before.template, container, target), name
            )
            origin = f", as in revision {before.number} before revision {current.number}"
        changed = _list_changed_names(_get_env(container), desired)
        if not changed:
            raise Refusal(Reason.NO_OP, f"the environment of {where} already has these values")
        _require_plain_values(changed, [*_get_env(container), *desired], where)
        return build_patch_step(
            request,
            values=_build_values(container, desired),
            pins=[container.pointer("name")],
            risk=rollouts.assess_rollout_risk(target),
            summary=(
                f"set the environment of {where}{origin}: {_describe_changes(changed, _get_env(container), desired)}"
            ),
        )


_Env = list[dict[str, Any]]


def _require_valid_variable(parameters: Mapping[str, str], literals: Mapping[str, str]) -> None:
    name, value = literals.get("name", ""), literals.get("value", "")
    if name and not _NAME.fullmatch(name):
        raise Refusal("BadParameter", f"SetEnv: {name[:64]!r} is not a valid environment variable name")
    if "value" in parameters and not parameters.get("name"):
        raise Refusal("MissingParameter", "SetEnv needs the parameter 'name' with 'value'")
    if redact(value) != value:
        raise Refusal(
            "LooksLikeSecret", f"SetEnv: the value for {parameters['name']} contains a credential; use a Secret instead"
        )


def _get_env(container: ContainerLocation) -> _Env:
    return fields.items(container.body, "env")


def _get_template_env(template: Mapping[str, Any], container: ContainerLocation, target: Object) -> _Env:
    key = container.path[-2]
    previous = next((c for c in fields.items(template, "spec", key) if fields.text(c, "name") == container.name), None)
    if previous is None:
        raise Refusal(
            "NoSuchContainer", f"the previous revision had no container {container.name} in {reference(target)}"
        )
    return fields.items(previous, "env")


def _set_variable(env: _Env, entry: dict[str, Any]) -> _Env:
    if any(e.get("name") == entry["name"] for e in env):
        return [entry if e.get("name") == entry["name"] else e for e in env]
    return [*env, entry]


def _restore_variables(env: _Env, before: _Env, name: str) -> _Env:
    """Restore the named variable from ``before``, or the whole list if ``name`` is empty."""
    if not name:
        return before
    old = next((e for e in before if e.get("name") == name), None)
    return _set_variable(env, old) if old is not None else [e for e in env if e.get("name") != name]


def _list_changed_names(env: _Env, desired: _Env) -> list[str]:
    old, new = ({str(e.get("name")): e for e in entries} for entries in (env, desired))
    names = [name for name in sorted(old.keys() | new.keys()) if old.get(name) != new.get(name)]
    return names or (["order"] if env != desired else [])


def _require_plain_values(changed: Sequence[str], entries: _Env, location: str) -> None:
    """Raise ``Refusal`` if a changed variable uses ``valueFrom`` or is named like a secret."""
    for entry in entries:
        name = str(entry.get("name"))
        if name not in changed:
            continue
        if "valueFrom" in entry:
            raise Refusal("FromReference", f"{name} in {location} is set by valueFrom: change it at the source")
        if _SECRET.search(name):
            raise Refusal(
                "LooksLikeSecret",
                f"{name} in {location} is named like a secret and cannot be stored in a plan; set it manually",
            )


def _build_values(container: ContainerLocation, desired: _Env) -> dict[str, object]:
    """Return the patch value that replaces the container's whole ``env`` list.

    Order matters, because a variable can refer to earlier ones as ``$(NAME)``.
    """
    return {container.pointer("env"): desired or ABSENT}


def _describe_changes(changed: Sequence[str], env: _Env, desired: _Env) -> str:
    before, after = (
        {e.get("name"): mask_value(str(e.get("name")), e.get("value", "")) for e in entries}
        for entries in (env, desired)
    )
    return ", ".join(
        f"{name} {before.get(name)!r} → {after[name]!r}" if name in after else f"{name} is removed" for name in changed
    )
