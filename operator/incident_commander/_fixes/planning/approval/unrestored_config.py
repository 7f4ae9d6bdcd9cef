"""Recognise a rollback that would start the previous pods with the failing deployment's configuration. Pure."""

from incident_commander._fixes.planning.approval.derivation import Derivation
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
