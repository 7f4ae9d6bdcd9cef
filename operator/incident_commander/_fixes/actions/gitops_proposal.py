"""GitOpsProposal: propose another action's change to a GitOps-managed object, to be made in git."""

from collections.abc import Mapping
from dataclasses import replace

from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.ownership import find_declared_owner
from incident_commander._fixes.actions.steps import check
from incident_commander.api.plan import ActionName, Step, Undo, Verb
from incident_commander.errors import Refusal


class GitOpsProposal(Action):
    """Parameter ``action``, plus that action's parameters. Planned automatically for GitOps-managed objects.

    The step has the operations that the action would write, with the verb None. The proposal is the signed plan in the
    Incident's status, so there is no separate object to clean up. ``kubectl incident show`` prints it as a diff, and
    ``kubectl incident proposal`` as a patch for the repository.
    """

    name = ActionName.GITOPS_PROPOSAL
    on_any_kind = True
    takes = Parameters(needed=("action",))

    def __init__(self, actions: Mapping[ActionName, Action]) -> None:
        self._actions: dict[str, Action] = {
            name.value: action for name, action in actions.items() if name is not ActionName.ESCALATE
        }
        self.kinds: frozenset[str] = frozenset().union(*(action.kinds for action in self._actions.values()))

    def step(self, request: StepRequest) -> Step:
        """Build the proposal step.

        Refuse a target that can be patched directly because no controller would revert it.
        """
        name = request.parameters.get("action", "")
        check(replace(request, parameters={"action": name}))
        action = self._actions.get(name)
        if action is None:
            raise Refusal("BadParameter", f"GitOpsProposal: there is no action {name[:64]!r} that could be proposed")
        inner = {key: value for key, value in request.parameters.items() if key != "action"}
        step = action.step(replace(request, action=action, parameters=inner))
        _, owner = find_declared_owner(request.situation.target, request.situation.related)
        if not owner.reverts:
            raise Refusal(
                "NotReverted",
                f"no controller would revert a change to {reference(request.situation.target)}: use {name} directly",
            )
        return step.model_copy(
            update={
                "action": self.name,
                "parameters": {"action": name} if step.is_patch else dict(request.parameters),
                "verb": Verb.NONE,
                "undo": Undo(possible=False, reason="nothing is written"),
                "summary": f"propose to {owner}: {step.summary}"[:1024],
            }
        )
