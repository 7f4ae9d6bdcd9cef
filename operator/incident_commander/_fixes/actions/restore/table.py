"""For each kind: who may revert a change, which fields can be restored, and what a revert can break."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field, replace

from incident_commander.api.names import GROUP

OWNERSHIP_PREFIXES = (f"{GROUP}/", "meta.helm.sh/", "argocd.argoproj.io/", "kustomize.toolkit.fluxcd.io/")
"""Labels and annotations with these prefixes say how an object is managed, and are never restored."""
SYSTEM_NAMESPACES = frozenset({"kube-system", "kube-public", "kube-node-lease"})
"""Recorded versions are never restored here. Other fixes need a policy and a chart value that name the namespace."""


class ChangeType(enum.StrEnum):
    """The net effect of one or more changes. An object that was deleted and created again is edited."""

    EDITED = "Edited"
    CREATED = "Created"
    DELETED = "Deleted"


class Reverter(enum.StrEnum):
    """The identity that may revert a change. Users can also revert everything that the executor can."""

    EXECUTOR = "Executor"
    APPROVED_EXECUTOR = "ApprovedExecutor"
    """The executor, with the chart value ``executor.revertObjects`` and an approver who could make the write."""
    USER = "User"
    NOBODY = "Nobody"


class Method(enum.StrEnum):
    """The write that reverts a change."""

    PATCH = "Patch"
    CREATE = "Create"
    DELETE = "Delete"
    SCALE_TO_ZERO = "ScaleToZero"
    SUSPEND = "Suspend"


@dataclass(frozen=True, slots=True)
class KindRules:
    """How changes to one kind are reverted. All paths are JSON Pointers."""

    edited: Reverter = Reverter.USER
    created: Reverter = Reverter.USER
    deleted: Reverter = Reverter.USER
    paths: tuple[str, ...] = ("/spec",)
    """The fields that the executor may restore. Labels are left out, because they select its policy.

    Admission holds every patch of the executor to these paths, so run ``make generate manifests`` after a change.
    """
    immutable: tuple[str, ...] = ()
    assigned: tuple[str, ...] = ()
    """Fields that the API server allocates again, unless the manifest set them."""
    removal: Method = Method.DELETE
    """The write that reverts a creation."""
    hazards: Mapping[Method, str] = field(default_factory=dict)


_EXECUTOR, _APPROVED = Reverter.EXECUTOR, Reverter.APPROVED_EXECUTOR
_ANNOTATED = ("/spec", "/metadata/annotations")
_STOPS = "its pods stop, and their clients fail"
_WORKLOAD = KindRules(
    _EXECUTOR,
    _APPROVED,
    immutable=("/spec/selector",),
    removal=Method.SCALE_TO_ZERO,
    hazards={Method.SCALE_TO_ZERO: _STOPS, Method.DELETE: _STOPS},
)
_APPLICATION = KindRules(_EXECUTOR, _APPROVED, _APPROVED)
_ROUTE = replace(
    _APPLICATION,
    paths=_ANNOTATED,
    hazards={
        Method.CREATE: "it exposes its backends again, and may have been deleted to stop a breach",
        Method.DELETE: "its hosts and paths are no longer served, unless another route covers them",
    },
)
_RESTRICTION = KindRules(_APPROVED, _APPROVED, _APPROVED)
_LATE_PODS = "pods that it refused can take up to 17 minutes to appear, unless their workload is updated"
_LIMIT = replace(
    _RESTRICTION,
    hazards={
        Method.PATCH: _LATE_PODS,
        Method.CREATE: "it applies only to new pods, so the next rollout may be refused",
        Method.DELETE: f"the namespace loses these limits; {_LATE_PODS}",
    },
)
_REVOKED = "it may grant access that was revoked on purpose"
_ACCESS = KindRules(
    immutable=("/roleRef",),
    hazards={
        Method.PATCH: _REVOKED,
        Method.CREATE: _REVOKED,
        Method.DELETE: "creating it again requires every permission that it grants",
    },
)
_BLOCKS_WRITES = "if its backend is missing or its caBundle is outdated, it can block every matching write"
_WEBHOOK = KindRules(
    hazards={
        Method.PATCH: f"{_BLOCKS_WRITES}; {_LATE_PODS}",
        Method.CREATE: _BLOCKS_WRITES,
        Method.DELETE: f"its checks end in every namespace, and mutated pods stay as they are; {_LATE_PODS}",
    }
)
_NEVER = KindRules(Reverter.NOBODY, Reverter.NOBODY, Reverter.NOBODY)

RULES: Mapping[str, KindRules] = {
    "Deployment": _WORKLOAD,
    "StatefulSet": replace(
        _WORKLOAD,
        immutable=("/spec/selector", "/spec/serviceName", "/spec/podManagementPolicy", "/spec/volumeClaimTemplates"),
    ),
    "DaemonSet": replace(_WORKLOAD, created=Reverter.USER, removal=Method.DELETE),
    "CronJob": KindRules(
        _EXECUTOR, _APPROVED, removal=Method.SUSPEND, hazards={Method.SUSPEND: "Jobs that have started keep running"}
    ),
    "Job": KindRules(
        immutable=("/spec/selector", "/spec/template"),
        removal=Method.SUSPEND,
        hazards={Method.SUSPEND: "its pods are terminated", Method.CREATE: "it runs again"},
    ),
    "ConfigMap": replace(
        _APPLICATION,
        paths=("/data",),
        hazards={
            Method.PATCH: "variables and subPath mounts change only when a container restarts",
            Method.CREATE: "waiting pods can take two minutes to mount it",
            Method.DELETE: "new pods that require it cannot start",
        },
    ),
    "Service": replace(
        _APPLICATION,
        paths=_ANNOTATED,
        assigned=("/spec/clusterIP", "/spec/clusterIPs", "/spec/healthCheckNodePort"),
        hazards={
            Method.DELETE: "its addresses and endpoints are released, and an undo does not bring them back",
        },
    ),
    "Ingress": _ROUTE,
    "HTTPRoute": _ROUTE,
    "HorizontalPodAutoscaler": replace(
        _APPLICATION,
        paths=("/spec/minReplicas", "/spec/maxReplicas", "/spec/metrics", "/spec/behavior"),
        hazards={
            Method.CREATE: "it overrides the workload's current replica count",
            Method.DELETE: "the workload keeps its current replica count",
        },
    ),
    "NetworkPolicy": replace(
        _RESTRICTION,
        hazards={
            Method.PATCH: "it may allow traffic that was blocked on purpose",
            Method.CREATE: "pods that no other policy selects lose all traffic that it does not allow",
            Method.DELETE: "pods that no other policy selects are open to all traffic, and others lose what it allowed",
        },
    ),
    "ResourceQuota": replace(_LIMIT, immutable=("/spec/scopes",)),
    "LimitRange": _LIMIT,
    **dict.fromkeys(("Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding"), _ACCESS),
    "ServiceAccount": KindRules(hazards={Method.CREATE: "running pods need a restart to get valid tokens"}),
    **dict.fromkeys(("ValidatingWebhookConfiguration", "MutatingWebhookConfiguration"), _WEBHOOK),
    "PriorityClass": KindRules(
        immutable=("/value", "/preemptionPolicy"), hazards={Method.DELETE: "new pods that name it are refused"}
    ),
    # Deleting one of these deletes everything in it, and creating it brings none of that back.
    **dict.fromkeys(("Namespace", "Node", "CustomResourceDefinition"), replace(_NEVER, edited=Reverter.USER)),
    **dict.fromkeys(("Secret", "PersistentVolume", "PersistentVolumeClaim"), _NEVER),
}
EXECUTOR_KINDS = frozenset(kind for kind, rules in RULES.items() if rules.edited in (_EXECUTOR, _APPROVED))


def get_rules(kind: str) -> KindRules:
    """Return the rules of a kind. Only users revert a kind that is not listed."""
    return RULES.get(kind, KindRules())


def find_reverter(kind: str, namespace: str | None, change: ChangeType) -> Reverter:
    """Return the identity that may revert a change to an object."""
    rules = get_rules(kind)
    reverter = {ChangeType.CREATED: rules.created, ChangeType.DELETED: rules.deleted}.get(change, rules.edited)
    is_shared = not namespace or namespace in SYSTEM_NAMESPACES
    return Reverter.USER if is_shared and reverter is not Reverter.NOBODY else reverter
