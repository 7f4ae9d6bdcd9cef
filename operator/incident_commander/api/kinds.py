"""The resource kinds that the project reads or writes, and how their URLs are made."""

import re
from dataclasses import dataclass
from functools import lru_cache, partial
from typing import Any

from incident_commander.api.names import DNS_LABEL, GROUP, VERSION


@dataclass(frozen=True, slots=True)
class Kind:
    """One resource type of the API server.

    ``plural`` is the URL segment; ``group`` is empty for the core group.
    """

    group: str
    version: str
    plural: str
    kind: str
    namespaced: bool = True

    @property
    def api_version(self) -> str:
        """``group/version``, or only the version for the core group."""
        return f"{self.group}/{self.version}" if self.group else self.version

    @property
    def resource(self) -> str:
        """``plural.group``, as kubectl prints it; also the file name in an incident bundle."""
        return f"{self.plural}.{self.group}" if self.group else self.plural

    def body(self, /, **parts: Any) -> dict[str, Any]:
        """Build an object of this kind with the given top-level fields."""
        return {"apiVersion": self.api_version, "kind": self.kind, **parts}

    def path(self, namespace: str | None = None, name: str | None = None, subresource: str | None = None) -> str:
        """Return the URL path. Without a namespace, a namespaced kind is addressed across all namespaces."""
        parts = ["/api" if not self.group else f"/apis/{self.group}", self.version]
        if self.namespaced and namespace is not None:
            parts += ["namespaces", namespace]
        parts.append(self.plural)
        if name is not None:
            parts.append(name)
            if subresource is not None:
                parts.append(subresource)
        return "/".join(parts)


_cluster_scoped = partial(Kind, namespaced=False)

POD = Kind("", "v1", "pods", "Pod")
SERVICE = Kind("", "v1", "services", "Service")
CONFIG_MAP = Kind("", "v1", "configmaps", "ConfigMap")
SECRET = Kind("", "v1", "secrets", "Secret")
SERVICE_ACCOUNT = Kind("", "v1", "serviceaccounts", "ServiceAccount")
EVENT = Kind("", "v1", "events", "Event")
NAMESPACE = _cluster_scoped("", "v1", "namespaces", "Namespace")
NODE = _cluster_scoped("", "v1", "nodes", "Node")
PERSISTENT_VOLUME = _cluster_scoped("", "v1", "persistentvolumes", "PersistentVolume")
PERSISTENT_VOLUME_CLAIM = Kind("", "v1", "persistentvolumeclaims", "PersistentVolumeClaim")
RESOURCE_QUOTA = Kind("", "v1", "resourcequotas", "ResourceQuota")
LIMIT_RANGE = Kind("", "v1", "limitranges", "LimitRange")
DEPLOYMENT = Kind("apps", "v1", "deployments", "Deployment")
REPLICA_SET = Kind("apps", "v1", "replicasets", "ReplicaSet")
STATEFUL_SET = Kind("apps", "v1", "statefulsets", "StatefulSet")
DAEMON_SET = Kind("apps", "v1", "daemonsets", "DaemonSet")
CONTROLLER_REVISION = Kind("apps", "v1", "controllerrevisions", "ControllerRevision")
JOB = Kind("batch", "v1", "jobs", "Job")
CRON_JOB = Kind("batch", "v1", "cronjobs", "CronJob")
HORIZONTAL_POD_AUTOSCALER = Kind("autoscaling", "v2", "horizontalpodautoscalers", "HorizontalPodAutoscaler")
POD_DISRUPTION_BUDGET = Kind("policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget")
ENDPOINTS = Kind("", "v1", "endpoints", "Endpoints")
ENDPOINT_SLICE = Kind("discovery.k8s.io", "v1", "endpointslices", "EndpointSlice")
INGRESS = Kind("networking.k8s.io", "v1", "ingresses", "Ingress")
INGRESS_CLASS = _cluster_scoped("networking.k8s.io", "v1", "ingressclasses", "IngressClass")
NETWORK_POLICY = Kind("networking.k8s.io", "v1", "networkpolicies", "NetworkPolicy")
STORAGE_CLASS = _cluster_scoped("storage.k8s.io", "v1", "storageclasses", "StorageClass")
PRIORITY_CLASS = _cluster_scoped("scheduling.k8s.io", "v1", "priorityclasses", "PriorityClass")
VOLUME_ATTACHMENT = _cluster_scoped("storage.k8s.io", "v1", "volumeattachments", "VolumeAttachment")
ROLE = Kind("rbac.authorization.k8s.io", "v1", "roles", "Role")
ROLE_BINDING = Kind("rbac.authorization.k8s.io", "v1", "rolebindings", "RoleBinding")
CLUSTER_ROLE = _cluster_scoped("rbac.authorization.k8s.io", "v1", "clusterroles", "ClusterRole")
CLUSTER_ROLE_BINDING = _cluster_scoped("rbac.authorization.k8s.io", "v1", "clusterrolebindings", "ClusterRoleBinding")
VALIDATING_WEBHOOK = _cluster_scoped(
    "admissionregistration.k8s.io", "v1", "validatingwebhookconfigurations", "ValidatingWebhookConfiguration"
)
MUTATING_WEBHOOK = _cluster_scoped(
    "admissionregistration.k8s.io", "v1", "mutatingwebhookconfigurations", "MutatingWebhookConfiguration"
)
API_SERVICE = _cluster_scoped("apiregistration.k8s.io", "v1", "apiservices", "APIService")
VERTICAL_POD_AUTOSCALER = Kind("autoscaling.k8s.io", "v1", "verticalpodautoscalers", "VerticalPodAutoscaler")
HTTP_ROUTE = Kind("gateway.networking.k8s.io", "v1", "httproutes", "HTTPRoute")
LEASE = Kind("coordination.k8s.io", "v1", "leases", "Lease")
TOKEN_REVIEW = _cluster_scoped("authentication.k8s.io", "v1", "tokenreviews", "TokenReview")
SUBJECT_ACCESS_REVIEW = _cluster_scoped("authorization.k8s.io", "v1", "subjectaccessreviews", "SubjectAccessReview")
SELF_SUBJECT_ACCESS_REVIEW = _cluster_scoped(
    "authorization.k8s.io", "v1", "selfsubjectaccessreviews", "SelfSubjectAccessReview"
)
SELF_SUBJECT_REVIEW = _cluster_scoped("authentication.k8s.io", "v1", "selfsubjectreviews", "SelfSubjectReview")
CUSTOM_RESOURCE_DEFINITION = _cluster_scoped(
    "apiextensions.k8s.io", "v1", "customresourcedefinitions", "CustomResourceDefinition"
)
VALIDATING_ADMISSION_POLICY_BINDING = _cluster_scoped(
    "admissionregistration.k8s.io", "v1", "validatingadmissionpolicybindings", "ValidatingAdmissionPolicyBinding"
)

INCIDENT = Kind(GROUP, VERSION, "incidents", "Incident")
REMEDIATION_POLICY = _cluster_scoped(GROUP, VERSION, "remediationpolicies", "RemediationPolicy")
NOTIFICATION_POLICY = _cluster_scoped(GROUP, VERSION, "notificationpolicies", "NotificationPolicy")
RUNBOOK = _cluster_scoped(GROUP, VERSION, "runbooks", "Runbook")
AGENT = _cluster_scoped(GROUP, VERSION, "agents", "Agent")
DIAGNOSIS_RULE = Kind(GROUP, VERSION, "diagnosisrules", "DiagnosisRule")
SERVICE_PROFILE = Kind(GROUP, VERSION, "serviceprofiles", "ServiceProfile")

ALL: tuple[Kind, ...] = tuple(value for value in list(globals().values()) if isinstance(value, Kind))

ROLLOUT = Kind("argoproj.io", "v1alpha1", "rollouts", "Rollout")
"""The only third-party workload that can be a target. It is not in ``ALL``, and is diagnosed as a custom resource."""
_KNOWN = (*ALL, ROLLOUT)
HELM_CLI_RELEASE = Kind("helm.sh", "v3", "releases", "Release")
"""A release in pasted output of ``helm``. No API server has this kind."""


@lru_cache(1024)
@lru_cache(1024)
def find_kind(api_version: str, kind: str) -> Kind | None:
    """Return the known kind with this API group and name, or None. The version is ignored."""
    group = api_version.split("/", 1)[0] if "/" in api_version else ""
    return next((k for k in _KNOWN if k.kind == kind and k.group == group), None)


_BUILT_IN = frozenset(
    {"apps", "autoscaling", "batch", "extensions", "policy"}
    | {
        f"{group}.k8s.io"
        for group in (
            *("admissionregistration", "apiextensions", "apiregistration", "authentication", "authorization"),
            *("certificates", "coordination", "discovery", "events", "flowcontrol.apiserver", "internal.apiserver"),
            *("networking", "node", "rbac.authorization", "resource", "scheduling", "storage", "storagemigration"),
            *("metrics", "custom.metrics", "external.metrics"),
        )
    }
)
"""Built-in API groups. Listed explicitly because some CRD groups also end in ``k8s.io``."""
_RESOURCE = re.compile(DNS_LABEL)


@lru_cache(1024)
def custom_kind(api_version: str, kind: str, plural: str = "", *, namespaced: bool = True) -> Kind | None:
    """Return the Kind of a third-party custom resource, or None for known, built-in or invalid kinds.

    An empty ``plural`` is the regular English plural of the kind.
    """
    group, _, version = api_version.partition("/")
    if not version or group in _BUILT_IN or group == GROUP or find_kind(api_version, kind) in ALL:
        return None
    name = kind.lower()
    plural = plural or re.sub("(?<![aeou])y$", "ie", name) + ("es" if name.endswith(("s", "x", "ch", "sh")) else "s")
    if not all(_RESOURCE.fullmatch(part) for part in (plural, version, *group.split("."))):
        return None
    return Kind(group, version, plural, kind, namespaced)


def find_kind_by_name(kind: str) -> Kind | None:
    """Return the known kind with this name, or None. Names are unique among known kinds."""
    return next((k for k in _KNOWN if k.kind == kind), None)
