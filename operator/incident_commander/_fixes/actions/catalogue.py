"""The complete set of actions. It cannot be extended at run time."""

from collections.abc import Mapping
from types import MappingProxyType
from typing import Final

from incident_commander._fixes.actions.abort_rollout import AbortRollout
from incident_commander._fixes.actions.action import Action
from incident_commander._fixes.actions.cordon_node import CordonNode
from incident_commander._fixes.actions.delegated.helm import RollbackHelmRelease
from incident_commander._fixes.actions.delegated.revert import RevertAsApprover
from incident_commander._fixes.actions.delete_job import DeleteJob
from incident_commander._fixes.actions.delete_pod import DeletePod
from incident_commander._fixes.actions.drain_node import DrainNode
from incident_commander._fixes.actions.escalate import Escalate
from incident_commander._fixes.actions.evict_pod import EvictPod
from incident_commander._fixes.actions.expand_volume import ExpandVolume
from incident_commander._fixes.actions.gitops_proposal import GitOpsProposal
from incident_commander._fixes.actions.isolate_pod import IsolatePod
from incident_commander._fixes.actions.limit_traffic import LimitTraffic
from incident_commander._fixes.actions.patch.action import PatchObject
from incident_commander._fixes.actions.patch_hpa import PatchHPA
from incident_commander._fixes.actions.restart_rollout import RestartRollout
from incident_commander._fixes.actions.revert_change import RevertChange
from incident_commander._fixes.actions.rollback_rollout import RollbackRollout
from incident_commander._fixes.actions.run_job import RunJob
from incident_commander._fixes.actions.scale_workload import ScaleWorkload
from incident_commander._fixes.actions.set_env import SetEnv
from incident_commander._fixes.actions.set_field import SetField
from incident_commander._fixes.actions.set_resources import SetResources
from incident_commander._fixes.actions.suspend_cron_job import SuspendCronJob
from incident_commander._fixes.actions.suspend_job import SuspendJob
from incident_commander._fixes.actions.uncordon_node import UncordonNode
from incident_commander.api.plan import ActionName

_ALL: tuple[Action, ...] = (
    RestartRollout(),
    RollbackRollout(),
    ScaleWorkload(),
    SetResources(),
    PatchHPA(),
    DeletePod(),
    CordonNode(),
    UncordonNode(),
    SuspendCronJob(),
    SuspendJob(),
    AbortRollout(),
    EvictPod(),
    DrainNode(),
    IsolatePod(),
    SetEnv(),
    ExpandVolume(),
    DeleteJob(),
    RunJob(),
    LimitTraffic(),
    RevertChange(),
    SetField(),
    PatchObject(),
    Escalate(),
    RevertAsApprover(),
    RollbackHelmRelease(),
)

_BY_NAME: dict[ActionName, Action] = {action.name: action for action in _ALL}
CATALOGUE: Final[Mapping[ActionName, Action]] = MappingProxyType(
    {**_BY_NAME, ActionName.GITOPS_PROPOSAL: GitOpsProposal(_BY_NAME)}
)
"""Every action by its name."""
