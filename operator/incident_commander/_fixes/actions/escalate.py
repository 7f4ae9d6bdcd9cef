"""Escalate: notify on-call without changing anything."""

from dataclasses import replace

from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.steps import build_step, check
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, Risk, Step, Undo, Verb


class Escalate(Action):
    """Parameter ``message``: what on-call needs to know and where to look. Accepts any kind of target.

    Put a command in backticks, so that notifications show it as code and the terminal does not wrap it.
    """

    name = ActionName.ESCALATE
    takes = Parameters(optional=("message",))
    kinds = frozenset(kind.kind for kind in (*kinds.ALL, kinds.ROLLOUT))
    on_any_kind = True

    def step(self, request: StepRequest) -> Step:
        """Build a step that writes nothing and stays valid whatever the target's state."""
        check(replace(request, situation=Situation(target=_strip_deletion_timestamp(request.situation))))
        target = request.situation.target
        step = build_step(
            request,
            Verb.NONE,
            undo=Undo(possible=False, reason="nothing is written"),
            risk=Risk.LOW,
            summary=request.parameters.get("message", f"ask on-call to investigate {reference(target)}"),
        )
        return step.model_copy(update={"target": step.target.model_copy(update={"generation": None})})


def _strip_deletion_timestamp(situation: Situation) -> dict[str, object]:
    meta = situation.target.get("metadata", {})
    return {**situation.target, "metadata": {k: v for k, v in meta.items() if k != "deletionTimestamp"}}
