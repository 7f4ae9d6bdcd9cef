"""Check with the user's own reads whether a workload's GitOps reconciler could be paused."""

from incident_commander._cli.checks.facts import Facts
from incident_commander._cli.checks.inputs import find_env_value
from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.ownership import OwnershipKind, get_ownership
from incident_commander._fixes.gitops.parents import find_parent
from incident_commander._fixes.gitops.pause import explain_obstacle, has_manual_sync
from incident_commander._fixes.gitops.source import find_reconciler
from incident_commander.api import kinds
from incident_commander.errors import Forbidden, Refusal
from incident_commander.settings import PREFIX


async def explain_unpausable(cluster: Cluster, facts: Facts, workload: Object) -> str:
    """Return why a fix would not be patched into the cluster, or an empty string."""
    if (owner := get_ownership(workload)).kind is not OwnershipKind.GITOPS:
        return ""
    argo_namespace = find_env_value(facts.list_objects(kinds.DEPLOYMENT), f"{PREFIX}GITOPS_ARGO_NAMESPACE") or "argocd"
    try:
        if (reconciler := await find_reconciler(cluster, workload, argo_namespace)) is None:
            return f"{owner} is not in this cluster, or you may not read it; a fix is patched only if it can be paused"
        parent = await find_parent(cluster, reconciler, argo_namespace)
    except (Refusal, Forbidden) as error:
        return f"{owner} may not be pausable: {error}"
    obstacle = "" if has_manual_sync(reconciler) else explain_obstacle(reconciler, parent)
    return obstacle and f"a fix must go through git, because {reference(reconciler)} cannot be paused: {obstacle}"
