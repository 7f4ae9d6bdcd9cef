"""GitOpsProposal: another action's change of what a GitOps controller keeps, for people to make in git."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from incident_commander.actions.action import Action, Parameters, StepRequest
from incident_commander.actions.ownership import find_declared_owner
from incident_commander.actions.steps import check, required
from incident_commander.api.plan import ActionName, Step, Undo, Verb
from incident_commander.errors import Refusal
from incident_commander.evidence.evidence import reference


class GitOpsProposal(Action):
    """Parameter ``action``, and the parameters of that action. Planned by itself for what a GitOps controller keeps.

    The step carries the operations that the action would write, and the verb None. The proposal is the plan in the
    Incident's status: it needs no object of its own, nobody has to clean it up, and it is signed with the plan.
    ``kubectl incident show`` prints it as a diff, ``kubectl incident proposal`` as a patch for the repository.
    """

    name = ActionName.GITOPS_PROPOSAL
    takes = Parameters(needed=("action",))

    def __init__(self, actions: Mapping[ActionName, Action]) -> None:
        self._actions: dict[str, Action] = {
            name.value: action for name, action in actions.items() if name is not ActionName.ESCALATE
        }
        self.kinds: frozenset[str] = frozenset().union(*(action.kinds for action in self._actions.values()))

    def step(self, request: StepRequest) -> Step:
        """Refuses what nobody would revert: that is for the action itself."""
        check(replace(request, parameters={}))
        name = required(request, "action")
        action = self._actions.get(name)
        if action is None:
            raise Refusal("BadParameter", f"GitOpsProposal: there is no action {name[:64]!r} that could be proposed")
        inner = {key: value for key, value in request.parameters.items() if key != "action"}
        step = action.step(replace(request, action=action, parameters=inner))
        _, owner = find_declared_owner(request.situation.target, request.situation.related)
        if not owner.reverts:
            raise Refusal(
                "NotReverted", f"nobody keeps {reference(request.situation.target)} as it is: use {name} itself"
            )
        return step.model_copy(
            update={
                "action": self.name,
                "parameters": dict(request.parameters),
                "verb": Verb.NONE,
                "undo": Undo(possible=False, reason="nothing is written"),
                "summary": f"propose to {owner}: {step.summary}"[:1024],
            }
        )
