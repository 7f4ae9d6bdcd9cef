"""DeletePod: delete a pod so that its controller replaces it."""

from incident_commander._facts.kube import fields, pods
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.text.phrases import format_count
from incident_commander._fixes.actions.action import Action, StepRequest
from incident_commander._fixes.actions.pods import build_pod_removal, require_replaceable
from incident_commander._fixes.actions.steps import require_related
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, Step, Verb


class DeletePod(Action):
    """No parameters. Only for pods that a controller replaces. Cannot be undone.

    Always medium risk, so that the step does not change with the state of other pods.
    """

    name = ActionName.DELETE_POD
    kinds = frozenset({"Pod"})

    def step(self, request: StepRequest) -> Step:
        """Build the delete step. Refuse static pods and pods without a controller."""
        owner = require_replaceable(request)
        pod = request.situation.target
        siblings = require_related(request.situation, kinds.POD)
        others = [p for p in siblings if fields.name(p) != fields.name(pod) and pods.is_ready(p)]
        summary = f"delete {reference(pod)}; {owner.kind} {owner.name} replaces it"
        note = f"that {owner.kind} has {format_count(len(others), 'other ready pod')}"
        return build_pod_removal(request, Verb.DELETE, owner, f"{summary} ({note})")
