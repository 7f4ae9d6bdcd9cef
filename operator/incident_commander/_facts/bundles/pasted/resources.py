"""Resolution of resource names such as ``po`` and ``deployments.apps`` to kinds.

Common custom resources are listed here, because kubectl tables show neither kind nor group.
"""

from functools import cache, lru_cache

from incident_commander._core.ports.recording import UNNAMED
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

_SHORT = {
    "po": kinds.POD,
    "no": kinds.NODE,
    "ns": kinds.NAMESPACE,
    "deploy": kinds.DEPLOYMENT,
    "rs": kinds.REPLICA_SET,
    "sts": kinds.STATEFUL_SET,
    "ds": kinds.DAEMON_SET,
    "cj": kinds.CRON_JOB,
    "cm": kinds.CONFIG_MAP,
    "sa": kinds.SERVICE_ACCOUNT,
    "svc": kinds.SERVICE,
    "ep": kinds.ENDPOINTS,
    "pvc": kinds.PERSISTENT_VOLUME_CLAIM,
    "pv": kinds.PERSISTENT_VOLUME,
    "sc": kinds.STORAGE_CLASS,
    "hpa": kinds.HORIZONTAL_POD_AUTOSCALER,
    "vpa": kinds.VERTICAL_POD_AUTOSCALER,
    "pdb": kinds.POD_DISRUPTION_BUDGET,
    "pc": kinds.PRIORITY_CLASS,
    "ing": kinds.INGRESS,
    "netpol": kinds.NETWORK_POLICY,
    "quota": kinds.RESOURCE_QUOTA,
    "limits": kinds.LIMIT_RANGE,
    "crd": kinds.CUSTOM_RESOURCE_DEFINITION,
    "ev": kinds.EVENT,
}
"""Short names from ``kubectl api-resources``."""
_CUSTOM = {
    "acme.cert-manager.io": "Challenge Order",
    "argoproj.io": "Application:app ApplicationSet:appset AppProject:appproj Rollout:ro Workflow:wf CronWorkflow:cwf "
    "AnalysisRun:ar",
    "autoscaling.k8s.io": "VerticalPodAutoscaler",
    "bitnami.com": "SealedSecret",
    "cert-manager.io": "Certificate:cert CertificateRequest:cr Issuer *ClusterIssuer",
    "cilium.io": "CiliumNetworkPolicy:cnp *CiliumNode:cn CiliumEndpoint:cep",
    "cluster.x-k8s.io": "Machine:ma MachineDeployment:md MachineSet:ms MachineHealthCheck:mhc",
    "elasticsearch.k8s.elastic.co": "Elasticsearch:es",
    "external-secrets.io": "ExternalSecret:es SecretStore:ss *ClusterSecretStore:css PushSecret",
    "flagger.app": "Canary",
    "gateway.networking.k8s.io": "Gateway:gtw *GatewayClass:gc HTTPRoute GRPCRoute TLSRoute TCPRoute ReferenceGrant",
    "helm.toolkit.fluxcd.io": "HelmRelease:hr",
    "image.toolkit.fluxcd.io": "ImageRepository ImagePolicy ImageUpdateAutomation",
    "k3s.cattle.io": "Addon",
    "kafka.strimzi.io": "Kafka:k KafkaTopic:kt KafkaUser:ku KafkaConnect:kc KafkaConnector:kctr",
    "karpenter.k8s.aws": "*EC2NodeClass",
    "karpenter.sh": "*NodePool *NodeClaim *Provisioner",
    "keda.sh": "ScaledObject:so ScaledJob:sj TriggerAuthentication:ta *ClusterTriggerAuthentication:cta",
    "kustomize.toolkit.fluxcd.io": "Kustomization:ks",
    "longhorn.io": "Volume:lhv Engine:lhe Replica:lhr Node:lhn",
    "metallb.io": "IPAddressPool L2Advertisement BGPAdvertisement BGPPeer",
    "monitoring.coreos.com": "Prometheus:prom Alertmanager:am ServiceMonitor:smon PodMonitor:pmon PrometheusRule",
    "networking.gke.io": "ManagedCertificate:mcrt",
    "networking.istio.io": "VirtualService:vs DestinationRule:dr ServiceEntry:se Sidecar EnvoyFilter",
    "postgresql.cnpg.io": "Cluster Backup Pooler ScheduledBackup",
    "security.istio.io": "PeerAuthentication:pa AuthorizationPolicy:ap RequestAuthentication:ra",
    "serving.knative.dev": "Service:ksvc Revision:rev Route Configuration",
    "snapshot.storage.k8s.io": "VolumeSnapshot:vs *VolumeSnapshotClass *VolumeSnapshotContent",
    "source.toolkit.fluxcd.io": "GitRepository:gitrepo HelmRepository:helmrepo HelmChart:hc OCIRepository Bucket",
    "tekton.dev": "PipelineRun:pr TaskRun:tr Pipeline Task",
    "traefik.io": "IngressRoute IngressRouteTCP Middleware",
    "velero.io": "Backup Restore Schedule BackupStorageLocation:bsl",
    "ceph.rook.io": "CephCluster CephBlockPool CephFilesystem CephObjectStore",
    "elbv2.k8s.aws": "TargetGroupBinding",
}
"""``Kind:shortname`` entries by API group. ``*`` marks cluster scope. The first entry wins on a name clash."""


@cache
def _index_custom_kinds() -> dict[str, Kind]:
    by_name: dict[str, Kind] = {}
    for group, listed in _CUSTOM.items():
        for entry in listed.split():
            name, _, short = entry.removeprefix("*").partition(":")
            plural = f"{name.lower()}s" if name.endswith(("ay", "ey")) else ""  # the guess would be "gatewaies"
            kind = kinds.find_kind(f"{group}/v1", name) or kinds.custom_kind(
                f"{group}/v1", name, plural, namespaced=not entry.startswith("*")
            )
            if kind is None:
                continue
            for word in (f"{kind.plural}.{group}", f"{name.lower()}.{group}", kind.plural, name.lower(), short):
                by_name.setdefault(word, kind)
    return by_name


@lru_cache(1024)
def find_kind(word: str) -> Kind | None:
    """Return the known kind for a resource name, or None."""
    wanted = word.lower()
    known = (
        kind
        for kind in kinds.ALL
        if wanted in (kind.kind.lower(), f"{kind.kind.lower()}.{kind.group}", kind.plural, kind.resource)
    )
    return _SHORT.get(wanted) or next(known, None) or (_index_custom_kinds().get(wanted) if wanted else None)


_PLURALS = (("ies", "y"), ("sses", "ss"), ("xes", "x"), ("s", ""))
_NO_CUSTOM = frozenset(("", "all", "componentstatuses", "componentstatus", "cs", "csidrivers", "csinodes", "csr"))
"""Names that must not be treated as custom resources."""


@lru_cache(1024)
def resolve_kind(word: str) -> Kind | None:
    """Return the kind for a resource name, guessing unknown ones such as ``widgets.example.org``."""
    kind = find_kind(word)
    if kind is not None or word.lower() in _NO_CUSTOM or not word.replace("-", "").replace(".", "").isalnum():
        return kind
    plural, _, group = word.lower().partition(".")
    singular = next((plural[: -len(end)] + short for end, short in _PLURALS if plural.endswith(end)), plural)
    return kinds.custom_kind(f"{group or UNNAMED}/v1", singular.capitalize())
