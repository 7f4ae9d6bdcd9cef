"""Find a ConfigMap that a revert wrongly leaves as it is, or takes from another workload. Pure."""

from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.config_state import relies_on_edit
from incident_commander._facts.workloads.dependants import find_dependants
from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander._fixes.planning.deployments import list_unwritten, reverts_deployment
from incident_commander.api import kinds


def explain_unrestored_config(derivation: Derivation) -> str | None:
    """Name the ConfigMaps that stay as the deployment left them, unless the previous pods all still serve."""
    plan = derivation.plan
    unwritten = (write.target for write in list_unwritten(plan, derivation.hypothesis))
    left = [target.short_ref for target in unwritten if target.kind == kinds.CONFIG_MAP.kind]
    replaces_pods = any(step.changes_pod_template for step in plan.steps)
    if not (left and replaces_pods and reverts_deployment(plan, derivation.hypothesis)):
        return None
    if derivation.has_all_old_pods():
        return None
    return f"the restored pods would load {', '.join(left)}, which changed too and is not reverted"


def explain_relying_reader(write: Write) -> str | None:
    """Name a workload outside the plan that may rely on the ConfigMap edit."""
    plan, step, config_map = write.plan, write.step, write.before
    if not write.reverts_harm or step.target.kind != kinds.CONFIG_MAP.kind or config_map is None:
        return None
    covered = {str(plan.object), *(str(other.target) for other in plan.steps)}
    old, new = fields.strings(write.after, "data"), fields.strings(config_map, "data")
    keys = [key for key in old | new if old.get(key) != new.get(key)]
    for reader in find_dependants(config_map, write.situation.related):
        name, times = reference(reader.workload), (state.since for state in write.states[1:] if state.since)
        if name not in covered and any(relies_on_edit(reader, config_map, keys, at, plan.issued_at) for at in times):
            return f"{name} may rely on the current {step.target}"
    return None
