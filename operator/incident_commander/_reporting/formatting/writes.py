"""The objects that a step writes."""

from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.differences import parse_recorded_value
from incident_commander.api.incident import StepRecord
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import Step, Verb


def get_written_object(step: Step | StepRecord) -> TargetRef:
    """Return the object that the step creates or that its approver reverts, or else its target."""
    if step.delegation and step.delegation.revert:
        return step.delegation.revert.object
    created = parse_recorded_value(step.operations[0].value) if step.verb is Verb.CREATE and step.operations else None
    if not isinstance(created, dict) or not fields.name(created):
        return step.target
    return TargetRef(
        api_version=fields.text(created, "apiVersion"),
        kind=fields.text(created, "kind"),
        namespace=step.target.namespace,
        name=fields.name(created),
    )
