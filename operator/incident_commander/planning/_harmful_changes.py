"""Decide whether taking back a change whose pods are ready needs approval. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping

from incident_commander.actions import withheld
from incident_commander.actions.action import Situation
from incident_commander.actions.fields import ABSENT, decode, read
from incident_commander.actions.revert_replicas import SCALED
from incident_commander.actions.rollback_rollout import get_template
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal
from incident_commander.evidence.config_state import relies_on_edit
from incident_commander.evidence.dependants import find_dependants
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.kube import fields
from incident_commander.evidence.kube.authors import last_edit
from incident_commander.evidence.kube.mounts import pod_spec, read_by
from incident_commander.evidence.kube.owners import list_pods
from incident_commander.evidence.kube.pods import all_containers
from incident_commander.planning._change_steps import MEASURED_HARM
from incident_commander.planning._sensitive_edits import find_sensitive_edit, is_database_service, switches_data
from incident_commander.planning.config_values import diff_container_settings
from incident_commander.planning.invalid_edits import may_be_invalid
from incident_commander.planning.replacement.order import find_restored_revision
from incident_commander.ports import Object

_ADDRESS_FIELD = re.compile(r"/(?:env/\d+/value|args|image)$|/metadata/")
_REVERTS = (ActionName.REVERT_CHANGE, ActionName.ROLLBACK_ROLLOUT)


def reverts_harmful_change(plan: Plan, step: Step) -> bool:
    """Return True if the step takes back a change to which the diagnosis attributes the symptom."""
    return plan.cause is Cause.HARMFUL_CHANGE and step.action in _REVERTS


def explain_doubtful_revert(plan: Plan, hypothesis: Hypothesis, situations: Mapping[str, Situation]) -> str | None:
    """Return why the plan needs approval under every policy, or None."""
    if plan.cause is not Cause.HARMFUL_CHANGE or plan.only_asks:
        return None
    if hypothesis.facts.get(MEASURED_HARM) != "true":
        return "the measurements cannot tell whether this change is at fault, so reverting it may not help"
    if inexact := hypothesis.facts.get("inexactRevert"):
        return f"the plan does not restore exactly the state before the change: {inexact}"
    covered = {str(plan.object), *(str(step.target) for step in plan.steps)}
    for step in (step for step in plan.steps if step.target.kind == kinds.CONFIG_MAP.kind):
        config_map, related = situations[str(step.target)].target, situations[str(step.target)].related
        edit, keys = last_edit(config_map), [operation.path.rpartition("/")[2] for operation in step.operations]
        for reader in find_dependants(config_map, related):
            name = reference(reader.workload)
            if name not in covered and edit and relies_on_edit(reader, config_map, keys, edit.at, plan.issued_at):
                return f"{name} may rely on the current {step.target}"
    return None


def find_revert_conflict(step: Step, situation: Situation, policy: RemediationPolicy | None) -> str | None:
    """Return why measured harm is not enough for this step, from the objects and the policy alone, or None."""
    try:
        before, after = _read_versions(step, situation)
    except Refusal as refusal:
        return str(refusal)
    if _leads_nowhere(step, situation, before, after):
        return None
    if category := _find_sensitive_target(step, situation) or find_sensitive_edit(
        before, after, situation.related.get(kinds.SERVICE.resource, ())
    ):
        return f"the plan reverts an edit of {step.target} that involves {category}, which may be deliberate"
    if _list_programs(before) != _list_programs(after) or (policy is not None and policy.spec.revert_harmful_edits):
        return None
    return (
        f"the plan reverts an edit of {step.target}, which may be deliberate "
        "(spec.revertHarmfulEdits in the policy allows that when the harm was measured)"
    )


def _leads_nowhere(step: Step, situation: Situation, before: Object, after: Object) -> bool:
    """Return True for an invalid edit: a Service without backends, or only addresses that no Service offers."""
    if step.target.kind == kinds.SERVICE.kind:
        return may_be_invalid(step, situation)
    if not all(_ADDRESS_FIELD.search(operation.path) for operation in step.operations):
        return False
    pairs = zip(all_containers(pod_spec(before)), all_containers(pod_spec(after)), strict=False)
    changes = [change for old, new in pairs for change in diff_container_settings(old, new)]
    services = situation.related.get(kinds.SERVICE.resource, ())
    return bool(changes) and all(change.is_dangling(services) for change in changes)


def _find_sensitive_target(step: Step, situation: Situation) -> str | None:
    target = situation.target
    if step.target.kind in SCALED and fields.integer(target, "spec", "replicas") == 0:
        return "scaling to zero"
    if step.target.kind == kinds.SERVICE.kind:
        selectors = [decode(operation.value) for operation in step.operations if operation.path == "/spec/selector"]
        backends = list_pods(target, situation.related)
        if is_database_service(target) or any(switches_data(selector, backends) for selector in selectors):
            return "a database address"
    return None


def _read_versions(step: Step, situation: Situation) -> tuple[Object, Object]:
    """Return the settings that the step restores and the current ones."""
    if (restored := find_restored_revision(step, situation)) is not None:
        current = fields.mapping(situation.target, "spec", "template")
        return _read_template(get_template(restored), situation), _read_template(current, situation)
    before: Object = {}
    after: Object = {}
    for operation in step.operations:
        key, new = operation.path.removeprefix("/data/"), read(situation.target, operation.path)
        old = withheld.resolve(decode(operation.value), new)
        before[key], after[key] = (None if value is ABSENT else value for value in (old, new))
    return before, after


def _read_template(template: Object, situation: Situation) -> Object:
    """Return a pod template's settings, with the data of the ConfigMaps that only some revisions read."""
    spec = pod_spec(template)
    switched = (situation.switched_config.get(name, {}) for kind, name in read_by(spec) if kind == kinds.CONFIG_MAP)
    data = {key: value for config in switched for key, value in config.items()}
    return {"spec": spec, "annotations": fields.strings(template, "metadata", "annotations"), "data": data}


def _list_programs(settings: Object) -> list[tuple[str, str]]:
    """Return each container's image and executable."""
    return [(fields.text(c, "image"), fields.text(c, "command", 0)) for c in all_containers(pod_spec(settings))]
