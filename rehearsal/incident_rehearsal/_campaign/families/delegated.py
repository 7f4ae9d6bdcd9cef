"""Faults that only the approver's own write fixes. They run by name, under a policy that lists their action."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import partial

from incident_commander.api import kinds
from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.families.family import Family
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._campaign.steps import Behave, Edit, ReplacePods, Step
from incident_rehearsal._campaign.workload import Workload, crash


@dataclass(frozen=True)
class _LabelNamespace(Step):
    """Add labels to the service's Namespace."""

    labels: Mapping[str, str]

    def apply(self, site: Site, roles: Mapping[str, Workload]) -> None:
        workload = roles[self.on]
        site.world.label(kinds.NAMESPACE, None, workload.spec.namespace, self.labels)
        workload.additions.add((kinds.NAMESPACE.kind, workload.spec.namespace))


_EMPTY_POOL = {"POOL_SIZE": "0"}
_NEW_CHECKSUM = {"spec": {"template": {"metadata": {"annotations": {"checksum/secret": "9f2c41d7"}}}}}
_family = partial(Family, deliberate=True, weight=0, is_rotated=False, replicas=2)

FAMILIES = (
    _family(
        "enforced-pod-security",
        (_LabelNamespace({"pod-security.kubernetes.io/enforce": "baseline"}), ReplacePods(at=30)),
        "revert-as-approver",
        (ActionName.REVERT_AS_APPROVER,),
        needs=("host-network",),
    ),
    _family(
        "helm-upgrade-with-wrong-secret",
        (
            Behave(crash("panic: the connection pool is empty"), settings=_EMPTY_POOL),
            Edit({"data": _EMPTY_POOL}, "Secret", manager="helm"),
            Edit(_NEW_CHECKSUM, manager="helm"),
        ),
        "rollback-helm-release",
        (ActionName.ROLLBACK_HELM_RELEASE,),
        needs=("helm", "env-secret", "recreate"),
    ),
)
