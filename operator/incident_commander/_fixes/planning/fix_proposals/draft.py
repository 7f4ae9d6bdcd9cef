"""Turn a verified FixProposal into a standing Runbook for the same workload and alerts. Pure."""

import json
import re

from incident_commander._core.ports import Object
from incident_commander._facts.promql import queries
from incident_commander._fixes.actions.withholding import has_withheld_values
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import MAX_BASIC_STEPS, FixProposal, PatchType, ProposedStep
from incident_commander.api.incident import Incident, Outcome
from incident_commander.api.plan import STANDING_ACTIONS, ActionName, Plan, Step, Verb
from incident_commander.errors import Refusal


def require_repeatable(incident: Incident) -> Plan:
    """Return the verified proposed fix, or raise ``Refusal`` if no Runbook could repeat it."""
    plan = incident.status.plan
    if plan is None or plan.fix_proposal is None or incident.status.outcome is not Outcome.REMEDIATED:
        raise Refusal("NotVerified", "no proposed fix has remediated this Incident")
    if not incident.spec.alerts:
        raise Refusal("NoAlert", "this Incident has no alert that a Runbook could match")
    if sum(not step.replaces_stuck_pod for step in plan.steps) > MAX_BASIC_STEPS:
        raise Refusal("NotRepeatable", f"a Runbook has at most {MAX_BASIC_STEPS} steps")
    for step in plan.steps:
        is_literal = (
            step.action is ActionName.REVERT_CHANGE and step.verb is Verb.PATCH and not has_withheld_values(step)
        )
        if not (step.action in STANDING_ACTIONS or is_literal) or (
            step.target.kind == "Pod" and not step.replaces_stuck_pod
        ):
            raise Refusal("NotRepeatable", f"a standing Runbook cannot repeat {step.action} on {step.target}")
    return plan


def build_draft_command(incident: Incident) -> str:
    """Return the command that drafts a Runbook from the Incident's fix, or an empty string."""
    try:
        require_repeatable(incident)
    except Refusal:
        return ""
    return f"kubectl incident runbook draft {incident.metadata.name} -n {incident.metadata.namespace}"


def draft_runbook(incident: Incident, plan: Plan, proposal: FixProposal) -> Object:
    """Return the Runbook's manifest. Raises ``Refusal``."""
    target, alerts = plan.object, sorted({alert.name for alert in incident.spec.alerts})
    check = {
        "name": "alert-firing",
        "query": _build_alert_query(incident, target.name),
        "operator": ">",
        "threshold": "0",
    }
    spec: Object = {
        "description": f"Repeats the fix by {proposal.spec.author} that was verified in Incident {incident.key}.",
        "match": {"targets": [str(target)], "alerts": alerts, "promql": [check]},
        "steps": [_draft_step(*pair) for pair in zip(proposal.spec.steps, plan.steps, strict=False)],
    }
    if proposal.spec.checks:
        spec["verification"] = {"promql": [own.to_json() for own in proposal.spec.checks]}
    return kinds.RUNBOOK.body(metadata={"name": f"{target.namespace}-{incident.metadata.name}"}, spec=spec)


def _build_alert_query(incident: Incident, workload: str) -> str:
    """Count the firing alerts about this workload. Its pods will have other names the next time."""
    selectors = set()
    for alert in incident.spec.alerts:
        own = [queries.equals(k, v) for k, v in sorted(alert.labels.items()) if v == workload and k.isidentifier()]
        if alert.labels.get("pod", "").startswith(f"{workload}-"):
            own = [f'pod=~"{workload}-.+"']
        selectors.add(f'ALERTS{{{",".join([queries.equals("alertname", alert.name), *own])},alertstate="firing"}}')
    return f"count({' or '.join(sorted(selectors))}) or vector(0)"


def _draft_step(proposed: ProposedStep, step: Step) -> Object:
    resource = {"apiVersion": step.target.api_version, "kind": step.target.kind, "name": step.target.name}
    draft = {
        "name": f"step-{step.name}",
        "action": str(proposed.action or ActionName.PATCH_OBJECT),
        "resource": resource,
    }
    if proposed.action:
        parameters = {name: value for name, value in proposed.parameters.items() if name != "toRevision"}
        if any("${" in value for value in parameters.values()):
            raise Refusal("NotRepeatable", f"a Runbook would expand the ${{...}} in the parameters of step {step.name}")
        return {**draft, "parameters": parameters}
    if proposed.patch and proposed.patch_type is not PatchType.MANIFEST:
        return {**draft, "parameters": {"type": proposed.patch_type.value}, "patch": proposed.patch}
    # A manifest or a change's ID belongs to one version of the object, so only its effect is repeated.
    if has_withheld_values(step):
        raise Refusal("NotRepeatable", f"the plan does not store the values of step {step.name}")
    writes: list[tuple[str, str, str | None]] = [
        ("test", old.path, old.value) for old in step.pre_image if old.value and re.search(r"/\d+/name$", old.path)
    ]
    writes += [(operation.op.value, operation.path, operation.value) for operation in step.operations]
    patch = [{"op": op, "path": path} | ({"value": json.loads(value)} if value else {}) for op, path, value in writes]
    return {**draft, "parameters": {"type": PatchType.JSON.value}, "patch": json.dumps(patch)}
