"""RevertChange: an edit is taken back by which an object differs from what was last applied or stood there."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from datetime import datetime

from incident_commander.actions.action import Action, Parameters, Situation, StepRequest
from incident_commander.actions.edits import find_values_before_edit, last_edit
from incident_commander.actions.fields import ABSENT, pointer
from incident_commander.actions.revert_replicas import SCALED, revert_replicas
from incident_commander.actions.revert_spec import KINDS, revert_spec
from incident_commander.actions.steps import check, related, required, spell_out
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, Risk, Step
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal
from incident_commander.evidence import fields
from incident_commander.evidence.config_state import relies_on_edit
from incident_commander.evidence.dependants import find_dependants
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.mounts import readers
from incident_commander.evidence.redaction.objects import redact_object
from incident_commander.evidence.redaction.redactor import Redactor
from incident_commander.ports import Object


class RevertChange(Action):
    """Of a ConfigMap it needs the parameter ``workload``, as ``Deployment/web``: who reads it, and suffers.

    Reverts the fields of one edit made within the last day: keys of a ConfigMap; the selector and ports of a Service
    that no longer reaches a ready pod; narrowed bounds of an autoscaler; or the image, command, arguments, variables
    and deadline of a CronJob that has not completed since. Also restores the replicas of a workload without claims
    that a user scaled within the last half hour. Previous values come from the change journals, or else from the
    last-applied annotation. Values that look like secrets are refused. Unless the edit is demonstrably invalid, the
    plan needs approval even in mode Auto.
    """

    name = ActionName.REVERT_CHANGE
    takes = Parameters(optional=("workload",))
    kinds = frozenset({"ConfigMap", *KINDS, *SCALED})

    def step(self, request: StepRequest) -> Step:
        """Refuses what others changed since, or rely on."""
        target = check(request)
        if fields.text(target, "kind") in KINDS:
            return revert_spec(request)
        if fields.text(target, "kind") in SCALED:
            return revert_replicas(request)
        workload = _reader(request.situation, required(request, "workload"))
        if fields.flag(target, "immutable"):
            raise Refusal("Immutable", f"{reference(target)} is immutable: make another one, and refer to that")
        values = find_values_before_edit(request.situation, lambda version: _read_keys(target, version))
        changed = {path.removeprefix("/data/"): old if isinstance(old, str) else None for path, old in values.items()}
        if not changed:
            raise Refusal(Reason.NO_OP, f"{reference(target)} holds all that it held before")
        edit, at = last_edit(target, values, request.issued_at)
        _require_open(target, changed)
        _require_unused(request.situation, workload, changed, at, request.issued_at)
        return spell_out(
            request,
            values=values,
            risk=Risk.MEDIUM,
            summary=f"take back what {edit} changed in {reference(target)}: {', '.join(sorted(changed))}",
        )


def _read_keys(target: Object, version: Object) -> dict[str, object]:
    data = fields.strings(version, "data")
    return {pointer("data", key): data.get(key, ABSENT) for key in sorted({*data, *fields.strings(target, "data")})}


def _reader(situation: Situation, name: str) -> Object:
    """The workload. Raises ``Refusal`` (``NotTied``) for one whose pods do not read the ConfigMap."""
    related(situation, kinds.DEPLOYMENT)
    found = (w for w in readers(situation.target, situation.related) if f"{w['kind']}/{fields.name(w)}" == name)
    workload = next(found, None)
    if workload is None:
        raise Refusal("NotTied", f"no {name[:64]} of that namespace reads {reference(situation.target)}")
    return workload


def _require_open(target: Object, changed: Mapping[str, str | None]) -> None:
    """Raises ``Refusal`` (``LooksLikeSecret``): neither the new values nor the old ones may be one."""
    now = fields.strings(target, "data")
    for data in ({key: value or "" for key, value in changed.items()}, {key: now.get(key, "") for key in changed}):
        shown = redact_object(kinds.CONFIG_MAP, {"metadata": {}, "data": dict(data)}, Redactor())
        hidden = [key for key, value in data.items() if fields.strings(shown, "data").get(key) != value]
        if hidden:
            raise Refusal(
                "LooksLikeSecret",
                f"{hidden[0]} of {reference(target)} looks like a secret, and many read a plan; change it by hand",
            )


def _require_unused(
    situation: Situation, failing: Object, keys: Collection[str], since: datetime, now: datetime
) -> None:
    """Raise ``Refusal`` (``OthersRelyOnIt``) if another reader works and may be using the edited keys."""
    for reader in find_dependants(situation.target, situation.related):
        name = reference(reader.workload)
        if name != reference(failing) and relies_on_edit(reader, situation.target, keys, since, now):
            raise Refusal("OthersRelyOnIt", f"{name} is healthy with the current {reference(situation.target)}")
