"""Custom resources as their controllers write them, in small situations around one Deployment."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import timedelta
from typing import Any

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.api.statement import Diagnosis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    NS,
    ago,
    crash_looping,
    deployment,
    event,
    evidence,
    meta,
    pending,
    pod,
    replica_set,
    waiting,
)


def resource(api_version: str, kind: str, name: str, **parts: Any) -> Object:
    """``parts``: spec, status, and fields of the metadata."""
    spec, status = parts.pop("spec", {}), parts.pop("status", {})
    return {
        "apiVersion": api_version,
        "kind": kind,
        "metadata": meta(name, age=86400 * 20, **parts),
        "spec": spec,
        "status": status,
    }


def says(
    type_: str, status: str, reason: str, message: str = "", *, minutes: float = 30, **more: Any
) -> dict[str, Any]:
    """A condition."""
    since = ago(minutes=minutes)
    return {
        "type": type_,
        "status": status,
        "reason": reason,
        "message": message,
        "lastTransitionTime": since,
    } | more


def web(*statuses: dict[str, Any], replicas: int = 1, **labels: str) -> list[Object]:
    """A Deployment with its pod. ``statuses``: of its container; none: it is well."""
    made = deployment(replicas=replicas, ready=0 if statuses else replicas)
    made["metadata"]["labels"] = {key.replace("__", "/").replace("_", "."): value for key, value in labels.items()}
    of = replica_set(made, "5d8f", replicas=replicas, ready=0 if statuses else replicas)
    return [made, of, *([pod(of, "x2x2x", *statuses, phase="Pending" if statuses else "Running")] if replicas else [])]


def mounting(secret: str, *statuses: dict[str, Any]) -> list[Object]:
    """The same, with a Secret as its environment."""
    made = web(*statuses)
    for obj in made:
        spec = obj["spec"] if obj["kind"] == "Pod" else obj["spec"]["template"]["spec"]
        spec["containers"][0]["envFrom"] = [{"secretRef": {"name": secret}}]
    return made


@dataclass(frozen=True)
class Situation:
    """``finds``: the object of the first hypothesis; empty: nothing is wrong. ``says`` and ``does``: parts of texts."""

    title: str
    objects: Sequence[Object]
    finds: str = ""
    says: str = ""
    does: str = ""
    alert: dict[str, str] = field(default_factory=dict)

    def diagnosed(self) -> Diagnosis:
        labels = {"namespace": NS, **self.alert}
        start = NOW - timedelta(minutes=20)
        alerts = (
            [Alert(fingerprint="f", status=AlertStatus.FIRING, labels=labels, starts_at=start)] if self.alert else []
        )
        found = evidence(None, *self.objects)
        return diagnose(replace(found, alerts=alerts), None, NOW)


def _unplaced() -> list[Object]:
    """Karpenter, and a Deployment whose pod no node has room for."""
    made = deployment(replicas=1, ready=0)
    of = replica_set(made, "5d8f", replicas=1, ready=0)
    adds = deployment("karpenter", replicas=1)
    adds_of = replica_set(adds, "7c9d", replicas=1, ready=1)
    return [
        made,
        of,
        pending(of, "x2x2x", "0/1 nodes are available: 1 Insufficient cpu."),
        adds,
        adds_of,
        pod(adds_of, "y"),
    ]


MISSING = waiting("CreateContainerConfigError", 'secret "web-db" not found')
DNS = 'Get "https://vault.vault:8200/v1/sys": dial tcp: lookup vault.vault on 10.96.0.10:53: no such host'

TROUBLES = [
    Situation(
        "Flux: a source that cannot be cloned holds up who applies it",
        [
            *web(kustomize_toolkit_fluxcd_io__name="apps"),
            resource(
                "source.toolkit.fluxcd.io/v1",
                "GitRepository",
                "fleet",
                status={
                    "conditions": [
                        says(
                            "Ready",
                            "False",
                            "GitOperationFailed",
                            "failed to checkout and determine revision: unable to clone 'ssh://git@git.example/fleet': "
                            "ssh: handshake failed: knownhosts: key mismatch",
                        )
                    ]
                },
            ),
            resource(
                "kustomize.toolkit.fluxcd.io/v1",
                "Kustomization",
                "apps",
                spec={"sourceRef": {"kind": "GitRepository", "name": "fleet"}, "path": "./apps"},
                status={
                    "conditions": [says("Ready", "False", "ArtifactFailed", "Source artifact not found, retrying")]
                },
            ),
        ],
        "GitRepository/shop/fleet",
        "key mismatch",
        "flux reconcile source git fleet",
        {"alertname": "FluxNotReady", "exported_namespace": NS, "name": "apps", "kind": "Kustomization"},
    ),
    Situation(
        "Argo CD: a manifest that the API server refuses",
        [
            *web(),
            resource(
                "argoproj.io/v1alpha1",
                "Application",
                "web",
                spec={"syncPolicy": {"automated": {}}},
                status={
                    "sync": {"status": "OutOfSync"},
                    "health": {"status": "Healthy"},
                    "operationState": {
                        "phase": "Failed",
                        "message": 'one or more objects failed to apply, reason: Deployment.apps "web" is invalid: '
                        "spec.selector: Invalid value: field is immutable",
                        "finishedAt": ago(minutes=20),
                    },
                    "resources": [{"group": "apps", "kind": "Deployment", "namespace": NS, "name": "web"}],
                },
            ),
        ],
        "Application/shop/web",
        "immutable",
        "--cascade=orphan",
        {"alertname": "ArgoCdAppOutOfSync", "name": "web", "sync_status": "OutOfSync"},
    ),
    Situation(
        "External Secrets: the store is denied, so the Secret of a Deployment is never made",
        [
            *mounting("web-db", MISSING),
            resource(
                "external-secrets.io/v1",
                "ExternalSecret",
                "web-db",
                spec={"target": {"name": "web-db"}, "secretStoreRef": {"kind": "SecretStore", "name": "vault"}},
                status={
                    "conditions": [
                        says(
                            "Ready",
                            "False",
                            "SecretSyncedError",
                            "could not get secret data from provider: cannot read secret data from Vault: "
                            "Code: 403. Errors: * permission denied",
                        )
                    ]
                },
            ),
        ],
        "ExternalSecret/shop/web-db",
        "permission denied",
        "credentials",
    ),
    Situation(
        "External Secrets: the store behind it is the cause",
        [
            *mounting("web-db", MISSING),
            resource(
                "external-secrets.io/v1",
                "SecretStore",
                "vault",
                status={"conditions": [says("Ready", "False", "InvalidProviderConfig", f"unable to log in: {DNS}")]},
            ),
            resource(
                "external-secrets.io/v1",
                "ExternalSecret",
                "web-db",
                spec={"target": {"name": "web-db"}, "secretStoreRef": {"kind": "SecretStore", "name": "vault"}},
                status={
                    "conditions": [says("Ready", "False", "SecretSyncedError", 'SecretStore "vault" is not ready')]
                },
            ),
        ],
        "SecretStore/shop/vault",
        "no such host",
    ),
    Situation(
        "Sealed Secrets: sealed for another cluster",
        [
            *mounting("web-db", MISSING),
            resource(
                "bitnami.com/v1alpha1",
                "SealedSecret",
                "web-db",
                spec={"template": {"metadata": {"name": "web-db"}}},
                status={"conditions": [says("Synced", "False", "", "no key could decrypt secret (password)")]},
            ),
        ],
        "SealedSecret/shop/web-db",
        "no key could decrypt",
        "kubeseal",
    ),
    Situation(
        "KEDA: the trigger cannot be asked",
        [
            *web(),
            resource(
                "keda.sh/v1alpha1",
                "ScaledObject",
                "web",
                spec={
                    "scaleTargetRef": {"name": "web"},
                    "triggers": [{"type": "kafka", "metadata": {"topic": "orders"}}],
                },
                status={
                    "conditions": [
                        says(
                            "Ready",
                            "False",
                            "ScaledObjectCheckFailed",
                            "Failed to ensure HPA is correctly created: "
                            "error getting scaler: error parsing kafka metadata: no consumer group given",
                        ),
                        says("Active", "Unknown", "ScaledObjectCheckFailed", "ScaledObject check failed"),
                    ]
                },
            ),
        ],
        "ScaledObject/shop/web",
        "no consumer group",
        "kubectl describe scaledobject",
        {"alertname": "KafkaLagHigh", "topic": "orders"},
    ),
    Situation(
        "Strimzi: a field that the operator refuses",
        [
            *web(crash_looping()),
            resource(
                "kafka.strimzi.io/v1beta2",
                "KafkaConnector",
                "orders-sink",
                status={
                    "conditions": [
                        says(
                            "NotReady",
                            "True",
                            "ConnectRestException",
                            "PUT /connectors/orders-sink/config "
                            "returned 400 (Bad Request): Connector configuration is invalid",
                        )
                    ]
                },
            ),
        ],
        "KafkaConnector/shop/orders-sink",
        "configuration is invalid",
        "strimzi.io/restart",
        {"alertname": "KafkaConnectorNotReady", "name": "orders-sink"},
    ),
    Situation(
        "Crossplane: the cloud refuses the database that a Deployment waits for",
        [
            *mounting("web-db", MISSING),
            resource(
                "rds.aws.upbound.io/v1beta1",
                "Instance",
                "web-db",
                spec={"writeConnectionSecretToRef": {"name": "web-db", "namespace": NS}},
                status={
                    "conditions": [
                        says(
                            "Synced",
                            "False",
                            "ReconcileError",
                            "create failed: async create failed: failed to create the "
                            "resource: creating RDS DB Instance: InvalidParameterCombination: Cannot find version 15.2",
                        ),
                        says("Ready", "False", "Creating"),
                    ]
                },
            ),
        ],
        "Instance/shop/web-db",
        "Cannot find version 15.2",
    ),
    Situation(
        "Knative: a revision whose image does not exist",
        [
            resource(
                "serving.knative.dev/v1",
                "Service",
                "thumbs",
                status={
                    "conditions": [
                        says(
                            "ConfigurationsReady",
                            "False",
                            "RevisionFailed",
                            'Revision "thumbs-00004" failed with message: '
                            'Unable to fetch image "registry.example/thumbs:4": manifest unknown.',
                        ),
                        says(
                            "Ready",
                            "False",
                            "RevisionFailed",
                            'Revision "thumbs-00004" failed with message: Unable to '
                            'fetch image "registry.example/thumbs:4": manifest unknown.',
                        ),
                    ]
                },
            ),
            *web(),
        ],
        "Service/shop/thumbs",
        "manifest unknown",
        "kn service describe",
    ),
    Situation(
        "Velero: last night's backup failed, and the one before did not",
        [
            *web(),
            *(
                resource(
                    "velero.io/v1",
                    "Backup",
                    f"nightly-2026030{day}010000",
                    status=status,
                    creationTimestamp=ago(hours=age),
                )
                for day, age, status in (
                    (2, 35, {"phase": "Completed"}),
                    (
                        3,
                        11,
                        {
                            "phase": "FailedValidation",
                            "validationErrors": [
                                "backup can't be created because "
                                "BackupStorageLocation default is in Unavailable status."
                            ],
                        },
                    ),
                )
            ),
        ],
        "Backup/shop/nightly-20260303010000",
        "Unavailable status",
        "velero backup describe",
        {"alertname": "VeleroBackupFailed", "name": "nightly-20260303010000"},
    ),
    Situation(
        "Longhorn: no disk takes another replica",
        [
            *web(),
            resource(
                "longhorn.io/v1beta2",
                "Volume",
                "pvc-77",
                status={
                    "state": "attached",
                    "robustness": "degraded",
                    "conditions": [
                        says(
                            "Scheduled",
                            "False",
                            "ReplicaSchedulingFailure",
                            "insufficient storage; precheck new replica failed",
                        )
                    ],
                },
            ),
        ],
        "Volume/shop/pvc-77",
        "insufficient storage",
        alert={"alertname": "LonghornVolumeStatusWarning", "volume": "pvc-77"},
    ),
    Situation(
        "Rook: a full OSD",
        [
            *web(),
            resource(
                "ceph.rook.io/v1",
                "CephCluster",
                "rook",
                status={
                    "phase": "Ready",
                    "ceph": {
                        "health": "HEALTH_ERR",
                        "details": {"OSD_FULL": {"message": "1 full osd(s)", "severity": "ERR"}},
                    },
                },
            ),
        ],
        "CephCluster/shop/rook",
        "HEALTH_ERR",
        "Add disks",
        {"alertname": "CephHealthError", "name": "rook"},
    ),
    Situation(
        "Flagger: a canary that got no traffic",
        [
            *web(),
            resource(
                "flagger.app/v1beta1",
                "Canary",
                "web",
                spec={"targetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}},
                status={
                    "phase": "Failed",
                    "lastTransitionTime": ago(minutes=20),
                    "conditions": [
                        says(
                            "Promoted",
                            "False",
                            "Failed",
                            "Canary analysis failed: no values found for metric request-success-rate",
                        )
                    ],
                },
            ),
        ],
        "Canary/shop/web",
        "no values found",
        "traffic",
    ),
    Situation(
        "Karpenter: no instance of that type is to be had",
        [
            *web(),
            resource(
                "karpenter.sh/v1",
                "NodeClaim",
                "default-7xk2p",
                status={
                    "conditions": [
                        says(
                            "Launched",
                            "False",
                            "LaunchFailed",
                            "creating instance, insufficient capacity, "
                            "with fleet error(s), UnfulfillableCapacity: no capacity in eu-west-1a",
                        )
                    ]
                },
            ),
        ],
        "NodeClaim/shop/default-7xk2p",
        "no capacity",
    ),
    Situation(
        "cert-manager: the challenge is answered by somebody else",
        [
            *web(),
            (
                certificate := resource(
                    "cert-manager.io/v1",
                    "Certificate",
                    "web-tls",
                    spec={"secretName": "web-tls", "dnsNames": ["web.example"]},
                    status={
                        "conditions": [
                            says("Ready", "False", "DoesNotExist", "Issuing certificate as Secret does not exist"),
                            says("Issuing", "True", "DoesNotExist", "Issuing certificate as Secret does not exist"),
                        ]
                    },
                )
            ),
            resource(
                "acme.cert-manager.io/v1",
                "Challenge",
                "web-tls-1-22-33",
                owner=certificate,
                status={
                    "state": "pending",
                    "reason": "Waiting for HTTP-01 challenge propagation: wrong status code '404', expected '200'",
                },
            ),
        ],
        "Certificate/shop/web-tls",
        "wrong status code '404'",
        ".well-known/acme-challenge",
        {"alertname": "CertManagerCertNotReady", "name": "web-tls"},
    ),
    Situation(
        "RabbitMQ: the operator cannot reconcile",
        [
            *web(),
            resource(
                "rabbitmq.com/v1beta1",
                "RabbitmqCluster",
                "bus",
                status={
                    "conditions": [
                        says("AllReplicasReady", "True", "AllPodsAreReady"),
                        says(
                            "ReconcileSuccess",
                            "False",
                            "Error",
                            'StatefulSet.apps "bus-server" is invalid: '
                            "spec: Forbidden: updates to volumeClaimTemplates are forbidden",
                        ),
                    ]
                },
            ),
        ],
        "RabbitmqCluster/shop/bus",
        "volumeClaimTemplates",
    ),
    Situation(
        "Tekton: a pipeline that was refused",
        [
            *web(),
            resource(
                "tekton.dev/v1",
                "PipelineRun",
                "release-k7x2p",
                status={
                    "conditions": [
                        says(
                            "Succeeded",
                            "False",
                            "CouldntGetTask",
                            "Pipeline shop/release can't be Run; it "
                            'contains Tasks that don\'t exist: task "scan" not found',
                        )
                    ]
                },
            ),
        ],
        "PipelineRun/shop/release-k7x2p",
        "scan",
        "tkn pipelinerun logs",
    ),
    Situation(
        "Load balancer controller: it says it only in events",
        [
            *web(),
            (
                binding := resource(
                    "elbv2.k8s.aws/v1beta1",
                    "TargetGroupBinding",
                    "k8s-web",
                    spec={"serviceRef": {"name": "web", "port": 80}},
                )
            ),
            event(binding, "FailedReconcile", "TargetGroupNotFound: One or more target groups not found"),
        ],
        "TargetGroupBinding/shop/k8s-web",
        "target groups not found",
        alert={"alertname": "NoTargets", "targetgroupbinding": "k8s-web"},
    ),
]
TROUBLES += [
    Situation(
        "Flux: who depends on another of its kind waits for that",
        [
            *web(),
            resource(
                "kustomize.toolkit.fluxcd.io/v1",
                "Kustomization",
                "infra",
                status={
                    "conditions": [
                        says("Ready", "False", "BuildFailed", "kustomize build failed: open missing.yaml: no such file")
                    ]
                },
            ),
            resource(
                "kustomize.toolkit.fluxcd.io/v1",
                "Kustomization",
                "apps",
                spec={"dependsOn": [{"name": "infra"}]},
                status={
                    "conditions": [says("Ready", "False", "DependencyNotReady", "dependency 'shop/infra' is not ready")]
                },
            ),
        ],
        "Kustomization/shop/infra",
        "missing.yaml",
        alert={"alertname": "FluxNotReady", "name": "apps"},
    ),
    Situation(
        "Flux: a release that timed out because its pods crash is an effect",
        [
            *web(crash_looping(), helm_toolkit_fluxcd_io__name="web"),
            resource(
                "helm.toolkit.fluxcd.io/v2",
                "HelmRelease",
                "web",
                status={
                    "conditions": [
                        says(
                            "Ready",
                            "False",
                            "UpgradeFailed",
                            "Helm upgrade failed for shop/web: context deadline exceeded",
                        )
                    ]
                },
            ),
        ],
        "Deployment/shop/web",
        "keeps exiting",
        alert={"alertname": "FluxNotReady", "name": "web"},
    ),
]

PAUSES = [
    Situation(
        "Flux: a suspended release",
        [
            *web(),
            resource(
                "helm.toolkit.fluxcd.io/v2",
                "HelmRelease",
                "web",
                spec={"suspend": True},
                managedFields=[
                    {
                        "manager": "flux",
                        "operation": "Update",
                        "time": ago(days=9),
                        "fieldsV1": {"f:spec": {"f:suspend": {}}},
                    }
                ],
                status={"conditions": [says("Ready", "True", "UpgradeSucceeded")]},
            ),
        ],
        "HelmRelease/shop/web",
        f"by flux since {ago(days=9)}",
        "flux resume helmrelease web -n shop",
        {"alertname": "FluxSuspended", "name": "web", "exported_namespace": NS},
    ),
    Situation(
        "KEDA: paused at no replicas, and its queue grows",
        [
            *web(replicas=0),
            resource(
                "keda.sh/v1alpha1",
                "ScaledObject",
                "web",
                annotations={"autoscaling.keda.sh/paused-replicas": "0"},
                spec={"scaleTargetRef": {"name": "web"}, "triggers": [{"metadata": {"queueName": "orders"}}]},
                status={"conditions": [says("Paused", "True", "ScaledObjectPaused", "ScaledObject is paused")]},
            ),
        ],
        "ScaledObject/shop/web",
        "paused-replicas: 0",
        "autoscaling.keda.sh/paused-replicas-",
        {"alertname": "QueueGrows", "queue": "orders"},
    ),
    Situation(
        "Strimzi: reconciliation paused",
        [
            *web(),
            resource(
                "kafka.strimzi.io/v1beta2",
                "Kafka",
                "events",
                annotations={"strimzi.io/pause-reconciliation": "true"},
                status={"conditions": [says("ReconciliationPaused", "True", "")]},
            ),
        ],
        "Kafka/shop/events",
        "pause-reconciliation",
        "strimzi.io/pause-reconciliation-",
        {"alertname": "KafkaCertificateExpires", "kafka": "events"},
    ),
    Situation(
        "CloudNativePG: hibernated, and the application asks for it",
        [
            *web(),
            resource(
                "postgresql.cnpg.io/v1",
                "Cluster",
                "orders-db",
                annotations={"cnpg.io/hibernation": "on"},
                status={
                    "conditions": [says("cnpg.io/hibernation", "True", "Hibernated", "Cluster has been hibernated")]
                },
            ),
        ],
        "Cluster/shop/orders-db",
        "hibernation",
        "cnpg.io/hibernation-",
        {"alertname": "PostgresDown", "name": "orders-db"},
    ),
    Situation(
        "Argo CD: nobody has synced",
        [
            *web(),
            resource(
                "argoproj.io/v1alpha1",
                "Application",
                "web",
                spec={"syncPolicy": {}},
                status={"sync": {"status": "OutOfSync"}, "health": {"status": "Healthy"}},
            ),
        ],
        "Application/shop/web",
        "automated sync disabled",
        "argocd app sync web",
        {"alertname": "ArgoCdAppOutOfSync", "name": "web"},
    ),
    Situation(
        "Velero: a schedule that was paused",
        [*web(), resource("velero.io/v1", "Schedule", "nightly", spec={"paused": True}, status={"phase": "Enabled"})],
        "Schedule/shop/nightly",
        "spec.paused",
        "velero schedule unpause nightly",
        {"alertname": "VeleroNoRecentBackup", "schedule": "nightly"},
    ),
]

TROUBLES += [
    Situation(
        "Contour: the errors stand one below the other in a condition that names none",
        [
            *web(),
            resource(
                "projectcontour.io/v1",
                "HTTPProxy",
                "entrance",
                status={
                    "currentStatus": "invalid",
                    "conditions": [
                        says(
                            "Valid",
                            "False",
                            "ErrorPresent",
                            "At least one error present, see Errors for details",
                            errors=[
                                {
                                    "type": "VirtualHostError",
                                    "message": 'fqdn "shop.example.org" is used in multiple HTTPProxies: shop/old',
                                }
                            ],
                        )
                    ],
                },
            ),
        ],
        "HTTPProxy/shop/entrance",
        "multiple HTTPProxies",
        "Keep the FQDN in one",
        alert={"httpproxy": "entrance"},
    ),
    Situation(
        "an API that another server answers for is away",
        [
            *web(),
            resource(
                "apiregistration.k8s.io/v1",
                "APIService",
                "v1beta1.custom.metrics.k8s.io",
                spec={"service": {"name": "prometheus-adapter", "namespace": "monitoring"}},
                status={
                    "conditions": [
                        says(
                            "Available",
                            "False",
                            "FailedDiscoveryCheck",
                            "failing or missing response from https://10.96.7.7:443/apis/custom.metrics.k8s.io/v1beta1:"
                            " dial tcp 10.96.7.7:443: i/o timeout",
                        )
                    ]
                },
            ),
        ],
        "APIService/shop/v1beta1.custom.metrics.k8s.io",
        "10.96.7.7:443",
        "kubectl get apiservices",
        alert={"name": "v1beta1.custom.metrics.k8s.io"},
    ),
    Situation(
        "OpenShift: an operator waits for the pool that its message names",
        [
            *web(),
            resource(
                "config.openshift.io/v1",
                "ClusterOperator",
                "machine-config",
                status={
                    "conditions": [
                        says("Degraded", "True", "Failed", "required MachineConfigPool worker is not ready, retrying")
                    ]
                },
            ),
            resource(
                "machineconfiguration.openshift.io/v1",
                "MachineConfigPool",
                "worker",
                status={
                    "conditions": [
                        says(
                            "NodeDegraded",
                            "True",
                            "1 nodes are reporting degraded status on sync",
                            'Node node-a is reporting: "unexpected on-disk state validating against rendered-worker-1"',
                        )
                    ]
                },
            ),
        ],
        "MachineConfigPool/shop/worker",
        "unexpected on-disk state",
        "machine-config-daemon-force",
        alert={"name": "machine-config"},
    ),
    Situation(
        "Argo CD: a release waits for a hook that does not end, and is not paused",
        [
            *web(),
            resource(
                "argoproj.io/v1alpha1",
                "Application",
                "shop",
                status={
                    "sync": {"status": "OutOfSync"},
                    "operationState": {
                        "phase": "Running",
                        "message": "waiting for completion of hook batch/Job/web-migrate",
                        "startedAt": ago(minutes=90),
                    },
                },
            ),
        ],
        "Application/shop/shop",
        "waiting for completion of hook batch/Job/web-migrate",
        "kubectl logs job/NAME",
        alert={"name": "shop"},
    ),
    Situation(
        "Argo CD: the object that was not applied says more than the release",
        [
            *web(),
            resource(
                "argoproj.io/v1alpha1",
                "Application",
                "shop",
                spec={"syncPolicy": {"automated": {}}},
                status={
                    "operationState": {
                        "phase": "Failed",
                        "message": "one or more synchronization tasks are not valid (retried 5 times).",
                        "syncResult": {
                            "resources": [
                                {
                                    "kind": "Certificate",
                                    "status": "SyncFailed",
                                    "message": "The Kubernetes API could not find cert-manager.io/Certificate for "
                                    'requested resource shop/web. Make sure the "Certificate" CRD is installed on the '
                                    "destination cluster.",
                                }
                            ]
                        },
                    },
                },
            ),
        ],
        "Application/shop/shop",
        "could not find cert-manager.io/Certificate",
        "The CRD for Certificate must be applied before",
        alert={"name": "shop"},
    ),
    Situation(
        "Karpenter: pods find no node, as its class finds no subnet",
        [
            *_unplaced(),
            resource(
                "karpenter.k8s.aws/v1",
                "EC2NodeClass",
                "default",
                status={
                    "conditions": [
                        says("SubnetsReady", "False", "SubnetsNotFound", "SubnetSelector did not match any Subnets")
                    ]
                },
            ),
        ],
        "EC2NodeClass/shop/default",
        "did not match any Subnets",
        "karpenter.sh/discovery",
    ),
]

QUIET = [
    Situation(
        "what has just been created is being worked on",
        [
            *web(),
            resource(
                "cert-manager.io/v1",
                "Certificate",
                "web-tls",
                status={
                    "conditions": [
                        says(
                            "Ready", "False", "DoesNotExist", "Issuing certificate as Secret does not exist", minutes=2
                        )
                    ]
                },
            ),
        ],
    ),
    Situation(
        "conditions that are false when all is well",
        [
            *web(),
            resource(
                "keda.sh/v1alpha1",
                "ScaledObject",
                "web",
                status={
                    "conditions": [
                        says("Ready", "True", "ScaledObjectReady"),
                        says(
                            "Active",
                            "False",
                            "ScalerNotActive",
                            "Scaling is not performed because triggers are not active",
                        ),
                        says("Fallback", "False", "NoFallbackFound", "No fallbacks are active on this scaled object"),
                    ]
                },
            ),
            resource(
                "karpenter.sh/v1",
                "NodeClaim",
                "default-2",
                status={"conditions": [says("Ready", "True", "Ready"), says("Drifted", "False", "NotDrifted")]},
            ),
        ],
    ),
    Situation(
        "a failure of a generation before",
        [
            *web(),
            resource(
                "helm.toolkit.fluxcd.io/v2",
                "HelmRelease",
                "web",
                generation=4,
                status={
                    "observedGeneration": 3,
                    "conditions": [says("Ready", "False", "UpgradeFailed", "Helm upgrade failed: timed out")],
                },
            ),
        ],
    ),
    Situation(
        "what has been broken for weeks, and nobody misses",
        [
            *web(),
            resource(
                "source.toolkit.fluxcd.io/v1",
                "HelmRepository",
                "old-charts",
                status={
                    "conditions": [
                        says("Ready", "False", "Failed", "failed to fetch index: 404 Not Found", minutes=40000)
                    ]
                },
            ),
        ],
    ),
    Situation(
        "a run that failed, and was followed by a good one",
        [
            *web(),
            *(
                resource(
                    "velero.io/v1",
                    "Backup",
                    f"nightly-2026030{day}010000",
                    status={"phase": phase},
                    creationTimestamp=ago(hours=age),
                )
                for day, age, phase in ((2, 35, "PartiallyFailed"), (3, 11, "Completed"))
            ),
        ],
    ),
    Situation(
        "a suspended release that nobody waits for",
        [*web(), resource("helm.toolkit.fluxcd.io/v2", "HelmRelease", "web", spec={"suspend": True})],
    ),
    Situation(
        "a database that is being set up",
        [
            *web(),
            resource(
                "postgresql.cnpg.io/v1", "Cluster", "db", status={"phase": "Setting up primary", "readyInstances": 0}
            ),
            resource("postgresql.cnpg.io/v1", "Cluster", "db2", status={"phase": "Cluster in healthy state"}),
        ],
    ),
    Situation(
        "a canary in the middle of its steps",
        [
            *web(),
            resource(
                "argoproj.io/v1alpha1",
                "Rollout",
                "api",
                status={
                    "phase": "Paused",
                    "message": "CanaryPauseStep",
                    "conditions": [
                        says("Healthy", "False", "RolloutHealthy", "Rollout is not healthy", minutes=5),
                        says("Paused", "True", "RolloutPaused", "Rollout is paused", minutes=5),
                    ],
                },
            ),
        ],
    ),
]
