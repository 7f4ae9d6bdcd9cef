"""The target has the planned kind, name and UID, and is in a namespace that the Incident may change."""

from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander._fixes.planning.fix_proposals.restores import require_restorable
from incident_commander.api.custom_fields import name_resource
from incident_commander.api.jobs import TEMPLATE_TARGET_KINDS
from incident_commander.api.plan import ActionName
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal


def check_scope(inputs: GuardInput) -> GuardVerdict:
    """Require the target to have the planned kind, name and UID, and to be in the Incident's namespace.

    Only Incidents in the operator's namespace may act outside it. A proposed revert is limited to allowed fields.
    """
    step, target, incident_namespace = inputs.step, inputs.target, inputs.incident.metadata.namespace
    action = CATALOGUE.get(step.action)
    supported = TEMPLATE_TARGET_KINDS if step.job else action.kinds if action else ()
    is_custom = step.action is ActionName.SET_FIELD and name_resource(step.target)
    if not is_custom and fields.text(target, "kind") not in supported:
        return deny("KindNotAllowed", f"{step.action} does not support {reference(target)}")
    ref = step.target
    actual = (fields.text(target, "kind"), fields.namespace(target), fields.name(target))
    if actual != (ref.kind, ref.namespace or "", ref.name):
        return deny("WrongTarget", f"the step is for {ref}, but {reference(target)} was read")
    if not ref.uid:
        return deny("TargetNotPinned", f"the step does not specify the UID of {ref}")
    if fields.text(target, "metadata", "uid") != ref.uid:
        return deny(Reason.TARGET_REPLACED, f"{ref} was deleted and recreated after the plan was made")
    namespace = fields.namespace(target)
    if incident_namespace != inputs.operator_namespace and namespace != incident_namespace:
        location = f"in namespace {namespace}" if namespace else "cluster-scoped"
        return deny(
            "OtherNamespace",
            f"{reference(target)} is {location}, but Incident {inputs.incident.key} may only act in "
            f"{incident_namespace}; create the Incident in {inputs.operator_namespace} instead",
        )
    if inputs.plan.is_proposed_fix:
        try:
            require_restorable(inputs.incident, inputs.build_write())
        except Refusal as refusal:
            return deny(refusal.reason, str(refusal))
    return allow("InScope")
