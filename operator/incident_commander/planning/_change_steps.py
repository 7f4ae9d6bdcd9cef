"""The objects of a Runbook step with ``actOn: Change``, as the facts of a hypothesis list them. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName
from incident_commander.api.runbook import RunbookStep
from incident_commander.api.statement import Hypothesis

MEASURED_HARM = "measuredHarm"
FACT_BY_ACTION: Mapping[ActionName, str] = {
    ActionName.REVERT_CHANGE: "editedObjects",
    ActionName.ROLLBACK_ROLLOUT: "releasedWorkloads",
    ActionName.RESTART_ROLLOUT: "restartedWorkloads",
}
PARAMETER_BY_ACTION: Mapping[ActionName, str] = {ActionName.ROLLBACK_ROLLOUT: "toRevision"}
"""The parameter that differs between the objects of one Runbook step."""


class Reversal(NamedTuple):
    """One write that takes back a part of a change."""

    action: ActionName
    target: TargetRef
    argument: str = ""


def encode_reversals(reversals: Sequence[Reversal]) -> dict[str, str]:
    """Return the facts that list the writes, each as ``Kind/name`` or ``Kind/name/argument``."""
    return {
        fact: listed
        for action, fact in FACT_BY_ACTION.items()
        if (
            listed := " ".join(
                f"{r.target.short_ref}/{r.argument}".rstrip("/") for r in reversals if r.action is action
            )
        )
    }


def decode_reversals(hypothesis: Hypothesis, action: ActionName) -> Iterable[Reversal]:
    """Yield the action's writes. They are always in the namespace of the hypothesis's object."""
    for entry in hypothesis.facts.get(FACT_BY_ACTION.get(action, ""), "").split():
        kind_name, name, argument, *_ = [*entry.split("/"), "", ""]
        if (kind := kinds.find_kind_by_name(kind_name)) and name and hypothesis.object is not None:
            namespace = hypothesis.object.namespace
            target = TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=namespace, name=name)
            yield Reversal(action, target, argument)


def expand_step(step: RunbookStep, hypothesis: Hypothesis) -> Iterable[tuple[RunbookStep, TargetRef]]:
    """Yield a copy of the step for each object of the change that its action takes back."""
    parameter = PARAMETER_BY_ACTION.get(step.action)
    for index, reversal in enumerate(decode_reversals(hypothesis, step.action)):
        parameters = ({parameter: reversal.argument} if parameter else {}) | step.parameters
        yield number_step(step, index).model_copy(update={"parameters": parameters}), reversal.target


def number_step(step: RunbookStep, index: int) -> RunbookStep:
    """Return the step with a distinct name for each object: ``revert``, ``revert 2`` and so on."""
    return step.model_copy(update={"name": f"{step.name} {index + 1}"}) if index else step
