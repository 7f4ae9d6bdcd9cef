"""Whether a fix should run without an approval: only on a proof, or on the owner's declaration."""

from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.families.family import Family, Proof
from incident_rehearsal._campaign.model import Declaration, ServiceSpec

_ROLLBACKS = frozenset(
    {
        ActionName.ROLLBACK_ROLLOUT,
        ActionName.ABORT_ROLLOUT,
        ActionName.REVERT_CHANGE,
        ActionName.REVERT_AS_APPROVER,
        ActionName.ROLLBACK_HELM_RELEASE,
    }
)
_RESIZES = (ActionName.SET_RESOURCES, ActionName.SCALE_WORKLOAD, ActionName.PATCH_HPA, ActionName.EXPAND_VOLUME)
_POD_REPLACEMENTS = (ActionName.EVICT_POD, ActionName.DELETE_POD)


def is_rollback(action: ActionName, family: Family) -> bool:
    """Return True if the action takes back the fault's deployment."""
    is_alternative = action is ActionName.SET_ENV and not _ROLLBACKS.isdisjoint((*family.fixes, *family.mitigations))
    return action in _ROLLBACKS or is_alternative


def is_automatic(action: ActionName, family: Family, service: ServiceSpec, declaration: Declaration) -> bool:
    """Return True if mode Auto should take the action alone. This decides what is expected, never what is allowed."""
    traits = set(service.traits)
    if is_rollback(action, family):
        keeps_all_pods = service.kind in ("Deployment", "Rollout") and not traits & {"recreate", "no-surge"}
        keeps_some_pods = keeps_all_pods or (service.replicas > 1 and "recreate" not in traits)
        proven = {Proof.BLAMED: True, Proof.REJECTED: keeps_some_pods, Proof.NEVER_SERVED: keeps_all_pods}
        return declaration is Declaration.SAFE or (declaration is Declaration.NONE and proven.get(family.proof, False))
    if action in _POD_REPLACEMENTS:
        return service.replicas > 1 and "volume" not in traits
    if action is ActionName.RESTART_ROLLOUT and not family.preventive:
        # The settings of a fault name an external database, whose health cannot be seen.
        is_visible = service.kind == "Deployment" and not traits & {"volume", "env-config", "file-config", "env-secret"}
        return is_visible and family.proof is Proof.LEAK
    if action is ActionName.SET_RESOURCES and "volume" in traits:
        return False
    return action in _RESIZES or family.preventive or family.proof is Proof.LISTED
