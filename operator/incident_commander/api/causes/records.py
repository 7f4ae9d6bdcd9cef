"""The definition of every cause. To add one, see docs/developing.md."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Literal, Self

from incident_commander.api.causes.impact import Impact
from incident_commander.api.causes.instruction import Instruction
from incident_commander.api.phrases import split_camel_case


@dataclass(frozen=True, slots=True)
class Advice:
    """Escalation advice for when no plan applies or helps.

    ``make generate`` writes ``runbooks/escalate-NAME.yaml``.
    """

    name: str
    reason: str
    """Why the cause needs manual action."""
    message: str
    """One sentence on the problem, then the next step. May use references such as ``${facts.pod}``."""
    owner: str = ""
    """The responsible party, with references. Defaults to the owner of the hypothesis' object."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Record:
    """The definition of a cause. Lists of other causes are space-separated names."""

    name: str = field(kw_only=False)
    meaning: str = field(kw_only=False)
    object: str = "top controller or Pod"
    """The kind of object that a hypothesis names and a fix acts on."""
    facts: str = ""
    """Names of the cause's facts, in addition to the common ones in ``facts.py``."""
    values: Mapping[str, str] = field(default_factory=dict)
    """Fact descriptions that are specific to this cause."""
    explains: str = ""
    """Causes that are symptoms of this one when found on the same objects."""
    produces: Impact = Impact.ANY
    """The kinds of failure that must be present, in its objects or their callers, for it to be their cause."""
    brought_by: str = ""
    """Pod template changes that can introduce this cause: values of the fact ``changed``, or ``any``.

    A recent rollout with such a change is rolled back.
    """
    resource: str = ""
    """The exhausted resource that reports plot with its limit: ``cpu``, or a name in the forecasting catalogue."""
    performance: bool = False
    """Degrades ready pods, so localisation can overrule it."""
    startup_only: bool = False
    """Affects only starting pods, not running ones."""
    blocks_connections: bool = False
    """Outranks the connection errors that the workload logs as a result."""
    before_calls: bool = False
    """Terminates the process before it calls any dependency."""
    at_callers: bool = False
    """Can be a symptom of a failing dependency, whose callers crash, hang or slow down."""
    in_chains: bool = False
    """Can be a symptom of the same cause further down the dependency chain."""
    by_words: bool = False
    """Based only on message text, so findings with direct evidence take precedence."""
    inferred: bool = False
    """Inferred from latency or error patterns. One location that explains all symptoms is sufficient."""
    used_up: bool = False
    """A previously sufficient resource is exhausted, so the consumer's latest change is a suspect."""
    effect: Literal["restarts", "slowdown", "stall", "failed_writes"] | None = None
    """How the cause affects users while pods are ready. Escalations state it if no symptom was measured."""
    next_steps: tuple[str, ...] = ()
    """Next-step templates. The first whose facts are all known is shown, falling back to the advice."""
    target_facts: tuple[tuple[str, str], ...] = ()
    """The facts that name the object ``next_steps`` change, each with the prefix that makes it ``Kind/name``."""
    advice: Advice
    avoid: str = ""
    """Template for a tempting action that is harmful or useless. Omitted if a referenced fact is unknown."""
    avoid_unless: tuple[str, ...] = ()
    """If set, ``avoid`` is also shown with a specific remedy, unless the remedy contains one of these strings."""
    without_alert: str = ""
    """Why no alert in the chart's ``rules/workloads.yaml`` lists this cause. Empty if one does."""


# Causes that are effects of many others.
_PROBE_SYMPTOMS = "AppNotAnswering ProbeMisconfigured"
_SCALING = "HPAAtMaximum HPACannotScale"
_WORKLOAD_SYMPTOMS = f"CrashLoop JobFailed CronJobFailing {_SCALING} {_PROBE_SYMPTOMS}"
_CALLER_SYMPTOMS = "DependencySlow DependencyDown AppNotAnswering CrashLoop"
_NODE_SYMPTOMS = "DependencyDown UnschedulableTaint CrashLoop AppNotAnswering"
_DEAD_NODE_SYMPTOMS = f"{_NODE_SYMPTOMS} NodeCordoned VolumeMountFailed"  # volumes stay attached to a dead node
# Symptoms of a data store that returns errors. It was reachable, so its address is correct.
_DATABASE_SYMPTOMS = f"{_WORKLOAD_SYMPTOMS} CrashAfterRollout DependencyDown DependencyAddressWrong"
# Symptoms of an obsolete revision.
_REVISION_SYMPTOMS = (
    f"{_WORKLOAD_SYMPTOMS} ImageNotFound ImagePullUnauthorized ConfigMissing BadCommand CrashAfterRollout "
    "VolumeMountFailed "
    "MemoryLimitTooLow"
)

_SERVICE_SYMPTOMS = "ServiceSelectsNothing GatewayMisrouted"

# Shared warnings about actions to avoid.
_NO_NEW_PODS = "deleting running pods: their replacements would be rejected"
_NO_CAPACITY = "deleting running pods: their replacements could not be scheduled"
_SAME_IMAGE = "a restart: new pods pull the same image"
_LOST_NODE = "force-deleting the node's pods: they may still be running and writing data"
_FULL_NODE = "higher limits: the node has no spare capacity"

# Responsible parties for causes outside the workload.
_PLATFORM = "the cluster administrators"
_DEPENDENCY_OWNERS = "the owners of ${facts.dependency}"

# Shared advice and escalation reasons.
_CAPACITY_REASON = "Cluster capacity and workload placement require a manual decision."
_JOB_REASON = "Only a Job's owners can judge whether it is safe to rerun."
_SERVICE_REASON = "The Service and its pods do not match, and their owners must decide which to change."
_ADMISSION = Advice(
    "admission",
    "Admission rules are never changed automatically.",
    Instruction.for_problem(
        "The API server rejects pods of ${object.kind} ${object.name}; the error is in the evidence.",
        "Create the missing object, or make the pod template comply",
        "kubectl describe replicaset -n ${object.namespace}",
    ),
    owner=_PLATFORM,
)
_AUTOSCALER = Advice(
    "autoscaler",
    "A broken autoscaler or blocked drain must be fixed by its owner.",
    Instruction.for_problem(
        "${object.kind} ${object.name} is blocking scaling or eviction; see the evidence.",
        "Check its status",
        "kubectl describe -n ${object.namespace} ${object.kind} ${object.name}",
    ),
)
_CRASH = Advice(
    "crash",
    "The application crashes, and a rollback does not apply or did not help.",
    Instruction.for_problem(
        "Container ${facts.container} of ${object.kind} ${object.name} keeps exiting (code ${facts.exitCode}).",
        "Read the crash log",
        "kubectl logs -n ${object.namespace} ${facts.pod} -c ${facts.container} --previous",
    ),
)
_DATABASE = Advice(
    "database",
    "Data is never modified automatically.",
    Instruction.for_problem(
        "${object.kind} ${object.name}: the problem is in ${facts.dependency}.",
        "Contact the data store's owners; its error is in the evidence.",
    ),
    owner=_DEPENDENCY_OWNERS,
)
_FORBIDDEN = Advice(
    "forbidden",
    "Permissions are never granted automatically.",
    Instruction.for_problem(
        "${object.kind} ${object.name}: access is denied; see the evidence.",
        "If access is intended, grant the permission, renew the certificate or update the policy.",
    ),
)
_IMAGE = Advice(
    "image",
    "No earlier revision is known to work, or a rollback did not help. The registry, credentials or image name need "
    "a manual fix.",
    Instruction.for_problem(
        "Image ${facts.image} of ${object.kind} ${object.name} cannot be pulled.",
        "Check that name and tag exist, that imagePullSecrets are valid, and that the registry is reachable from the "
        "nodes.",
    ),
)
_MEMORY = Advice(
    "memory",
    "The required memory exceeds the policy's limit, or a restart did not contain a leak.",
    Instruction.for_problem(
        "Container ${facts.container} of ${object.kind} ${object.name} runs out of memory (limit "
        "${facts.memoryLimit}).",
        "Check for a memory leak; if there is none, raise the limit that it reached.",
    ),
)
_NODE_COMPONENT = Advice(
    "node-component",
    "Node and control plane services must be restarted by a cluster administrator.",
    Instruction.for_problem(
        "A component on node ${object.name} is failing: ${facts.reason}.",
        "On the node, check the kubelet, the container runtime and the static pods with systemctl status and "
        "journalctl.",
    ),
    owner=_PLATFORM,
)
_ROUTING = Advice(
    "routing",
    "Addresses, DNS names and routes must be corrected by their owners.",
    Instruction.for_problem(
        "Requests are misrouted because of ${object.kind} ${object.name}.",
        "Correct the address, the route or the name that the evidence cites.",
    ),
)
_SATURATION = Advice(
    "saturation",
    "The source of the load, latency or packet loss needs manual investigation.",
    Instruction.for_problem(
        "${object.kind} ${object.name} is slow or saturated; the evidence shows which metrics changed first and by how"
        " much.",
        "Find the source of the load or the underlying fault.",
    ),
)
_UNHEALTHY_NODE = Advice(
    "sick-node",
    "Repairing a node requires a cluster administrator.",
    Instruction.for_problem(
        "Node ${object.name} is unhealthy: ${facts.reason}.",
        "Check its kubelet and host",
        "kubectl describe node ${object.name}",
    ),
    owner=_PLATFORM,
)
_START_UP = Advice(
    "start-up",
    "Volumes, sandboxes and ports are set up by the platform.",
    Instruction.for_problem(
        "${object.kind} ${object.name} cannot start or use its volumes (container ${facts.container}).",
        "Check the events",
        "kubectl describe pod -n ${object.namespace} ${facts.pod}",
    ),
    owner=_PLATFORM,
)


class Cause(enum.StrEnum):
    """Category of a hypothesis. Runbooks match on it."""

    record: Record
    _value_: str

    def __new__(cls, record: Any) -> Self:  # noqa: D102 - ``Cause("CrashLoop")`` looks a member up and does not come here
        member = str.__new__(cls, record.name)
        member._value_ = record.name
        member.record = record
        return member

    @property
    def label(self) -> str:
        """The name as words for the middle of a sentence, such as ``dependency down``."""
        words = split_camel_case(self.value)
        return words if words[:2].isupper() else words[0].lower() + words[1:]

    # Admission: the API server refuses an object before it is stored.
    QUOTA_EXCEEDED = Record(
        "QuotaExceeded",
        "Creating the object would exceed a ResourceQuota.",
        object="the ResourceQuota, or the top controller",
        facts="quota resource requested used hard remedy",
        values={"resource": "the resource name in the quota, such as `limits.cpu`, `pods` or `count/services`"},
        explains=f"{_WORKLOAD_SYMPTOMS} UnschedulableVolume DependencyDown DNSResolutionFailure DependencyAddressWrong",
        startup_only=True,
        brought_by="any",
        advice=Advice(
            "quota",
            "Quotas are never changed automatically.",
            Instruction.for_problem(
                "ResourceQuota ${facts.quota} in ${incident.namespace} is exhausted: ${facts.resource} used "
                "${facts.used} of ${facts.hard}, ${facts.requested} more requested.",
                "Raise the quota, or reduce usage.",
            ),
            owner="the quota administrators of namespace ${object.namespace}",
        ),
        avoid=_NO_NEW_PODS,
    )
    SERVICE_ACCOUNT_MISSING = Record(
        "ServiceAccountMissing",
        "The ServiceAccount that the pod template names does not exist.",
        object="top controller",
        facts="serviceAccount",
        explains=f"{_WORKLOAD_SYMPTOMS} DependencyDown",
        startup_only=True,
        next_steps=(
            Instruction("Create it", "kubectl create serviceaccount ${facts.serviceAccount} -n ${object.namespace}"),
        ),
        brought_by="any",
        produces=Impact.PODS,
        advice=_ADMISSION,
        avoid=_NO_NEW_PODS,
    )
    POD_SECURITY_REFUSED = Record(
        "PodSecurityRefused",
        "Pod Security admission or a policy engine rejects the pod template.",
        object="top controller",
        facts="policy violation remedy",
        explains=f"{_WORKLOAD_SYMPTOMS} BadCommand CrashAfterRollout",
        startup_only=True,
        brought_by="any",
        next_steps=(
            "Change the pod template's securityContext and volumes to meet ${facts.policy}; or agree on a different "
            "Pod Security level for the namespace.",
        ),
        produces=Impact.PODS,
        advice=_ADMISSION,
        avoid=_NO_NEW_PODS,
    )
    ADMISSION_REFUSED = Record(
        "AdmissionRefused",
        "A webhook, policy or LimitRange rejects the object, or the webhook is unavailable.",
        object="top controller, or the failing webhook's workload or configuration",
        facts="webhook reason remedy",
        explains=(
            f"{_WORKLOAD_SYMPTOMS} {_NODE_SYMPTOMS} NetworkPluginDown KubeProxyDown NodeNotReady "
            "DNSResolutionFailure RolloutStuck"
        ),
        startup_only=True,
        brought_by="any",
        advice=_ADMISSION,
        avoid=_NO_NEW_PODS,
        avoid_unless=("delete", "restart"),
    )
    NAMESPACE_TERMINATING = Record(
        "NamespaceTerminating",
        "The namespace is being deleted, so nothing can be created in it.",
        object="the Namespace",
        facts="reason remedy",
        explains=_WORKLOAD_SYMPTOMS,
        advice=_ADMISSION,
        avoid="removing its finalizers manually: the resources that they clean up would be orphaned",
    )

    # Scheduling: the pod is stored, no node is found.
    UNSCHEDULABLE_RESOURCES = Record(
        "UnschedulableResources",
        "No node has as much free CPU, memory or other resources as the pod requests.",
        facts="resource requested reason remedy",
        explains=_WORKLOAD_SYMPTOMS,
        startup_only=True,
        brought_by="resources",
        produces=Impact.PODS,
        advice=Advice(
            "no-room",
            _CAPACITY_REASON,
            Instruction.for_problem(
                "No node has capacity for the pods of ${object.kind} ${object.name}: ${facts.requested} of "
                "${facts.resource} requested.",
                "Add nodes, or lower the request.",
            ),
            owner=_PLATFORM,
        ),
        avoid=_NO_CAPACITY,
    )
    UNSCHEDULABLE_TAINT = Record(
        "UnschedulableTaint",
        "Every node with capacity has a taint that the pod does not tolerate.",
        facts="taint reason remedy",
        explains=_WORKLOAD_SYMPTOMS,
        startup_only=True,
        brought_by="placement",
        produces=Impact.PODS,
        advice=Advice(
            "taint",
            _CAPACITY_REASON,
            Instruction.for_problem(
                "Every node with capacity excludes the pods of ${object.kind} ${object.name} (taint ${facts.taint}).",
                "Add nodes, or a toleration if the taint reserves healthy nodes for such pods.",
            ),
            owner=_PLATFORM,
        ),
        avoid=_NO_CAPACITY,
    )
    UNSCHEDULABLE_AFFINITY = Record(
        "UnschedulableAffinity",
        "Node selector, node affinity, pod (anti-)affinity or spread constraints leave no node.",
        facts="constraint reason remedy",
        values={
            "constraint": "the pod field that excludes the nodes: `nodeSelector`, `nodeAffinity`, "
            "`podAffinity`, `podAntiAffinity`, `topologySpreadConstraints` or `hostPort`"
        },
        explains=_WORKLOAD_SYMPTOMS,
        startup_only=True,
        brought_by="placement ports",
        produces=Impact.PODS,
        advice=Advice(
            "affinity",
            _CAPACITY_REASON,
            Instruction.for_problem(
                "No node satisfies ${facts.constraint} of ${object.kind} ${object.name}.",
                "Relax it, or label or add nodes.",
            ),
        ),
        avoid=_NO_CAPACITY,
    )
    UNSCHEDULABLE_VOLUME = Record(
        "UnschedulableVolume",
        "No node that may run the pod can attach its volume, or its claim has none yet.",
        facts="claim reason remedy",
        explains=_WORKLOAD_SYMPTOMS,
        startup_only=True,
        brought_by="volumes",
        produces=Impact.PODS,
        advice=Advice(
            "unschedulable-volume",
            _CAPACITY_REASON,
            Instruction.for_problem(
                "Pods of ${object.kind} ${object.name} are waiting for claim ${facts.claim}.",
                "Check the claim, and create it if it is missing",
                "kubectl describe pvc -n ${object.namespace} ${facts.claim}",
            ),
            owner=_PLATFORM,
        ),
        avoid="deleting the claim: its data may be lost",
    )
    VOLUME_CLAIM_PENDING = Record(
        "VolumeClaimPending",
        "A PersistentVolumeClaim cannot be bound to a volume.",
        object="the PersistentVolumeClaim",
        facts="claim storageClass reason volume dependent remedy",
        values={
            "reason": "`SelectorMismatch`, `StorageClassMismatch`, `AccessModeMismatch`, `CapacityMismatch`"
            " or `VolumeModeMismatch` (the volume does not match the claim in that field); "
            "`VolumeOccupied` (bound to another claim), `VolumeReleased` (its previous claim was "
            "deleted), `VolumeMissing`, `StorageClassMissing`, `NoDefaultClass` (no default "
            "StorageClass), or the Event's reason"
        },
        explains="UnschedulableVolume",
        effect="stall",
        advice=Advice(
            "pending-claim",
            "StorageClasses and provisioners are managed by cluster administrators.",
            Instruction.for_problem(
                "PersistentVolumeClaim ${object.name} gets no volume from storage class ${facts.storageClass}: "
                "${facts.reason}.",
                "Check the StorageClass and its provisioner.",
            ),
            owner=_PLATFORM,
        ),
        avoid="replacing its pods: they wait for the same claim",
        by_words=True,
    )
    NODE_CORDONED = Record(
        "NodeCordoned",
        "Pods are pending because the node that could run them is cordoned.",
        object="the Node",
        facts="node dependent",
        produces=Impact.PODS,
        advice=Advice(
            "cordoned-node",
            "The node may have been cordoned on purpose.",
            Instruction.for_problem(
                "Pods are pending because node ${object.name} is cordoned.",
                "Confirm that the cordon is no longer needed, then run",
                "kubectl uncordon ${object.name}",
            ),
            owner=_PLATFORM,
        ),
        avoid="draining the node: its remaining pods would become pending too",
    )

    # Start-up: the pod has a node, its containers do not start.
    IMAGE_NOT_FOUND = Record(
        "ImageNotFound",
        "The registry has no image of this name and tag.",
        facts="image previousImage reason remedy",
        explains=_WORKLOAD_SYMPTOMS,
        startup_only=True,
        next_steps=("Push ${facts.image}, or correct its name.",),
        brought_by="any",
        produces=Impact.PODS,
        advice=_IMAGE,
        avoid=_SAME_IMAGE,
    )
    IMAGE_PULL_UNAUTHORIZED = Record(
        "ImagePullUnauthorized",
        "The registry or a node policy denies the image pull.",
        facts="image previousImage reason remedy",
        explains=_WORKLOAD_SYMPTOMS,
        startup_only=True,
        next_steps=("Correct the imagePullSecrets of ${object.kind} ${object.name}.",),
        brought_by="any",
        produces=Impact.PODS,
        advice=_IMAGE,
        avoid=_SAME_IMAGE,
    )
    IMAGE_REGISTRY_UNREACHABLE = Record(
        "ImageRegistryUnreachable",
        "The node cannot reach the registry, or is rate-limited.",
        facts="image previousImage problem reason remedy",
        values={"problem": "why the pull fails: `DNS`, `TLS`, `RateLimit` or `Network`"},
        explains=_WORKLOAD_SYMPTOMS,
        startup_only=True,
        brought_by="any",
        produces=Impact.PODS,
        advice=_IMAGE,
        avoid="replacing its pods: they pull from the same registry",
    )
    CONFIG_MISSING = Record(
        "ConfigMissing",
        "A referenced ConfigMap, Secret or key does not exist, or the application is missing a setting.",
        facts="configMap secret key remedy",
        explains=f"{_WORKLOAD_SYMPTOMS} CrashAfterRollout",
        startup_only=True,
        before_calls=True,
        target_facts=(("configMap", "ConfigMap/"), ("secret", "Secret/")),
        next_steps=(
            "Add ${facts.key} to ConfigMap ${facts.configMap}, or correct the name that ${object.name} references.",
            "Create ConfigMap ${facts.configMap}, or correct the reference.",
            "Add ${facts.key} to Secret ${facts.secret}, or correct the name that ${object.name} references.",
            "Create Secret ${facts.secret}, or correct the reference.",
        ),
        brought_by="any",
        advice=Advice(
            "missing-config",
            "The content of a missing ConfigMap or Secret cannot be inferred.",
            Instruction.for_problem(
                "${object.kind} ${object.name} lacks a setting, or a ConfigMap, a Secret or a key that it refers to.",
                "Create it, or correct the reference",
                "kubectl describe pod -n ${object.namespace} ${facts.pod}",
            ),
        ),
        avoid="a restart: new pods need the same configuration",
        by_words=True,
    )
    VOLUME_MOUNT_FAILED = Record(
        "VolumeMountFailed",
        "A volume cannot be attached or mounted.",
        facts="volume claim reason remedy",
        explains=f"{_WORKLOAD_SYMPTOMS} BadCommand CrashAfterRollout",
        startup_only=True,
        brought_by="any",
        advice=_START_UP,
        avoid="deleting pods by force: two nodes may then write to the volume",
    )
    POD_SANDBOX_FAILED = Record(
        "PodSandboxFailed",
        "The network or the sandbox of the pod cannot be set up (CNI, runtime class, IP addresses used up).",
        facts="node reason problem remedy",
        explains=_WORKLOAD_SYMPTOMS,
        produces=Impact.PODS,
        advice=_START_UP,
        avoid="debugging the application: it has not started yet",
    )
    BAD_COMMAND = Record(
        "BadCommand",
        "The container's command cannot be started (exit 126 or 127, or the runtime refuses it).",
        facts="exitCode changed remedy",
        explains=f"{_WORKLOAD_SYMPTOMS} CrashAfterRollout",
        startup_only=True,
        before_calls=True,
        brought_by="any",
        produces=Impact.PODS,
        advice=_CRASH,
        avoid="a restart: the same command fails again",
    )

    # Running: containers exit or misbehave.
    CRASH_AFTER_ROLLOUT = Record(
        "CrashAfterRollout",
        "Containers of the latest revision exit or return errors, unlike those of the previous revision.",
        object="top controller",
        facts="exitCode changed remedy",
        explains=f"{_WORKLOAD_SYMPTOMS} NetworkLatency CPUSaturated DependencySlow",
        startup_only=True,
        brought_by="any",
        advice=_CRASH,
        avoid="a restart: the same revision fails again",
    )
    CRASH_LOOP = Record(
        "CrashLoop",
        "Containers keep exiting and no rollout explains it.",
        facts="exitCode remedy damagedFiles",
        values={
            "damagedFiles": (
                "the emptyDir directory that is locked, full or corrupt while the Deployment's other pods are "
                "healthy; `none` if the log shows no such problem"
            )
        },
        explains=f"{_PROBE_SYMPTOMS} {_SCALING}",
        at_callers=True,
        effect="restarts",
        produces=Impact.PODS,
        advice=_CRASH,
        avoid="a rollback: no rollout explains it",
        by_words=True,
    )
    CONFIGURATION_CHANGED = Record(
        "ConfigurationChanged",
        "Pods or their requests have been failing since an edit to a ConfigMap or Secret that they read.",
        object="top controller",
        facts="changedBy changedKeys remedy",
        explains=f"{_WORKLOAD_SYMPTOMS} BadCommand MemoryLimitTooLow",
        target_facts=(("changedConfigMap", "ConfigMap/"),),
        next_steps=("Review what ${facts.changedBy} changed in ConfigMap ${facts.changedConfigMap}, and revert it.",),
        advice=Advice(
            "changed-configuration",
            "An automatic revert needs the last applied configuration, or matching entries in both change journals.",
            Instruction.for_problem(
                "${object.kind} ${object.name} has been failing since ${facts.changedBy} edited ConfigMap "
                "${facts.changedConfigMap} (${facts.changedKeys}).",
                "Correct that edit, also in its source, and restart the pods.",
            ),
        ),
        avoid="a rollback of the workload: every revision reads the edited configuration",
        avoid_unless=("roll it back", "rollout undo"),
        without_alert="covered by the alerts on crashing and unready pods",
    )
    HARMFUL_CHANGE = Record(
        "HarmfulChange",
        "A workload that was healthy began to fail after a change on its path took effect.",
        object="top controller, or the edited Service or route",
        facts=(
            "measuredHarm editedObjects releasedWorkloads restartedWorkloads inexactRevert changedBy remedy doubt "
            "revertResult remoteService changeSet failingWorkloads approverReverts helmRollbacks "
            "lastWorkingState failureLink suspectedChange revertCommand revertEffects unusualEdit nextRemedy "
            "restartedDatastore"
        ),
        explains=(
            "CrashAfterRollout ConfigurationChanged ReplicasChanged ApplicationError AppNotAnswering DependencyDown "
            "DependencySlow NetworkLatency CPUThrottled CPUSaturated HPAAtMaximum GatewayMisrouted "
            "DatabaseConnectionsExhausted CacheMemoryExhausted MessageQueueBacklog ResourceLimitReached"
        ),
        advice=Advice(
            "harmful-change",
            "The change cannot be reverted automatically.",
            Instruction.for_problem(
                "${object.kind} ${object.name} got worse after a change by ${facts.changedBy}.",
                "Correct its source too.",
            ),
        ),
        avoid="a restart alone: new pods run with the same change",
        without_alert="its pods are ready: only an alert on the application's errors or latency shows it",
    )
    ROLLOUT_STUCK = Record(
        "RolloutStuck",
        "A rollout is blocked by a pod of another revision, is paused, or has exceeded its deadline.",
        object="top controller",
        facts="reason remedy",
        values={
            "reason": "`PodOfOldRevision` (a StatefulSet is blocked until a pod of an old revision is "
            "deleted), `Paused`, `ReplacedByHand` (the OnDelete strategy or a partition prevents "
            "pod replacement), `ProgressDeadlineExceeded`, or `ReadinessGatesNotReady` (the "
            "containers are ready, but a readiness gate is not)"
        },
        explains=_REVISION_SYMPTOMS,
        brought_by="any",
        effect="stall",
        advice=Advice(
            "rollout",
            "A blocked rollout needs manual action.",
            Instruction.for_problem(
                "The rollout of ${object.kind} ${object.name} is stuck (${facts.reason}).",
                "If it waits for a pod of an older revision, delete that pod so that the rollout can continue.",
            ),
        ),
        avoid="a restart: the new rollout would be blocked too",
    )
    WORK_IN_PROGRESS = Record(
        "WorkInProgress",
        "A container is making progress on startup work, such as a migration, recovery or data copy.",
        explains=f"{_WORKLOAD_SYMPTOMS} RolloutStuck MemoryLimitTooLow DependencyDown DependencySlow",
        at_callers=True,
        advice=Advice(
            "work-in-progress",
            "Interrupting startup work would restart it or leave it incomplete.",
            Instruction.for_problem(
                "Container ${facts.container} of ${object.kind} ${object.name} is making progress on startup work.",
                "Let it finish, and follow its log",
                "kubectl logs -n ${object.namespace} ${facts.pod} -c ${facts.container} -f",
            ),
        ),
        avoid="a restart, a rollback or deleting its pod: the work would start over or be left incomplete",
        without_alert="alerts can show that a pod is not ready, but not that it is making progress",
    )
    MEMORY_LIMIT_TOO_LOW = Record(
        "MemoryLimitTooLow",
        "Containers are killed at their memory limit; they need more.",
        resource="memory",
        object="top controller or Pod, or the VerticalPodAutoscaler that sets its limit",
        facts="memoryLimit suggestedMemoryLimit peakMemory remedy",
        # Constant garbage collection near the limit consumes CPU and adds latency.
        explains=f"{_WORKLOAD_SYMPTOMS} CPUSaturated CPUThrottled NetworkLatency CrashAfterRollout",
        used_up=True,
        next_steps=(
            Instruction(
                "Raise its memory limit",
                "kubectl set resources ${object.kind}/${object.name} -n ${object.namespace} -c ${facts.container} "
                "--limits=memory=${facts.suggestedMemoryLimit}",
            ),
            "Raise its memory limit, or find what consumes the memory.",
        ),
        brought_by="image resources env config command args",
        effect="restarts",
        advice=_MEMORY,
        avoid="a restart alone: the container would need the same amount of memory",
    )
    MEMORY_LEAK = Record(
        "MemoryLeak",
        "Memory usage grows until the container is killed.",
        resource="memory",
        facts="memoryLimit suggestedMemoryLimit peakMemory growthPerHour remedy",
        explains=f"{_WORKLOAD_SYMPTOMS} MemoryLimitTooLow CPUSaturated NetworkLatency",
        used_up=True,
        next_steps=(
            Instruction(
                "Restart it as a temporary fix, then find the leak",
                "kubectl rollout restart ${object.kind}/${object.name} -n ${object.namespace}",
            ),
        ),
        brought_by="image env config command args",
        effect="restarts",
        advice=_MEMORY,
        avoid="a higher limit alone: it only delays the next OOM kill",
    )
    PROBE_MISCONFIGURED = Record(
        "ProbeMisconfigured",
        "The probe has the wrong endpoint or timing; the application itself works.",
        facts="probe port problem remedy",
        values={
            "problem": "the probe setting that is wrong: `Port`, `Path`, `Timing` or `Protocol` (an HTTP "
            "probe on a gRPC or HTTPS port)"
        },
        explains="CrashLoop CrashAfterRollout AppNotAnswering",
        startup_only=True,
        next_steps=("Correct the ${facts.probe} probe of container ${facts.container}.",),
        brought_by="any",
        produces=Impact.PODS,
        advice=Advice(
            "probe",
            "Correcting a probe requires knowledge of the application.",
            Instruction.for_problem(
                "The ${facts.probe} probe of container ${facts.container} of ${object.kind} ${object.name} is wrong "
                "(${facts.problem}, port ${facts.port}), but the application works.",
                "Correct the probe.",
            ),
        ),
        avoid="adding memory or debugging the application: it is working",
    )
    REPLICA_DEGRADED = Record(
        "ReplicaDegraded",
        "One ready pod serves errors or responds slowly, while its identical peers do not.",
        facts="remedy",
        advice=Advice(
            "degraded-replica",
            "Replacing the pod was not possible or did not help.",
            Instruction.for_problem(
                "Pod ${facts.pod} of ${object.kind} ${object.name} serves worse than its peers.",
                "Check its log and node.",
            ),
        ),
        avoid="a rollback: the other pods run the same revision and serve normally",
        without_alert="the pod is ready: only an alert on the application's errors or latency shows it",
    )
    APP_NOT_ANSWERING = Record(
        "AppNotAnswering",
        "The probe is correct, but the application does not respond.",
        facts="probe port remedy unreachableHost selfReported",
        explains=_SCALING,
        at_callers=True,
        next_steps=(
            Instruction(
                "Check the log for what is blocking the application",
                "kubectl logs -n ${object.namespace} ${facts.pod} -c ${facts.container}",
            ),
        ),
        effect="stall",
        advice=Advice(
            "not-answering",
            "Replacing pods was not possible or did not help, so the application needs investigation.",
            Instruction.for_problem(
                "Container ${facts.container} of ${object.kind} ${object.name} is not responding on port "
                "${facts.port}.",
                "Find what blocks it; a silent log points to a deadlock",
                "kubectl logs -n ${object.namespace} ${facts.pod} -c ${facts.container}",
            ),
        ),
        brought_by="any",
        avoid="relaxing the probe: requests would be sent to unresponsive pods",
        by_words=True,
    )
    APPLICATION_ERROR = Record(
        "ApplicationError",
        "The application is running but logs an error that prevents it from working.",
        object="top controller or Pod, or the custom resource that causes the error",
        facts="remedy",
        explains=f"{_WORKLOAD_SYMPTOMS} DependencyDown DependencySlow MessageQueueBacklog",
        brought_by="command args env config",
        advice=Advice(
            "application-error",
            "Application errors must be fixed by the application's owners.",
            Instruction.for_problem(
                "${object.kind} ${object.name} is running but reports errors.", "Fix the error cited in the evidence."
            ),
        ),
        avoid="a restart alone: new pods would hit the same error",
        without_alert="its pods may be ready: only its own metrics, or those of its callers, show it",
        by_words=True,
    )
    PORT_CONFLICT = Record(
        "PortConflict",
        "Two containers of a pod, or two pods on a host network, bind the same port.",
        facts="port otherContainer remedy",
        explains=f"{_WORKLOAD_SYMPTOMS} CrashAfterRollout ServiceWrongPort DependencyDown",
        startup_only=True,
        before_calls=True,
        next_steps=(
            "Give container ${facts.container} or ${facts.otherContainer} another port than ${facts.port}: they share "
            "the pod's network.",
            "Give container ${facts.container} or ${facts.otherContainer} another port: they share the pod's network.",
        ),
        brought_by="any",
        advice=_START_UP,
        avoid="a restart: the port conflict would recur",
    )
    VOLUME_PERMISSION_DENIED = Record(
        "VolumePermissionDenied",
        "The process lacks permissions on a volume, or writes to a read-only root file system.",
        facts="path claim remedy",
        explains=f"{_WORKLOAD_SYMPTOMS} CrashAfterRollout BadCommand DatabaseReadOnly",
        startup_only=True,
        before_calls=True,
        next_steps=("Let the container write to ${facts.path}: mount a volume there, or correct its owner (fsGroup).",),
        brought_by="any",
        advice=_START_UP,
        avoid="running it as root or privileged to get around this",
    )
    VOLUME_FULL = Record(
        "VolumeFull",
        "A volume has no space or no inodes left.",
        resource="volume",
        object="the PersistentVolumeClaim",
        facts="claim usedBy usedPercent capacity storageClass expandable remedy",
        # A database with a full disk rejects writes.
        explains=f"{_WORKLOAD_SYMPTOMS} CrashAfterRollout DependencyDown DependencySlow DatabaseReadOnly",
        used_up=True,
        next_steps=(
            Instruction(
                "Free space, or expand the claim (spec.resources.requests.storage)",
                "kubectl edit pvc ${object.name} -n ${object.namespace}",
            ),
        ),
        effect="failed_writes",
        advice=Advice(
            "volume-full",
            "Data is never deleted, and a volume grows only as far as a policy allows (spec.limits.maxVolume).",
            Instruction.for_problem(
                "PersistentVolumeClaim ${object.name} is ${facts.usedPercent} % full (${facts.capacity}).",
                "Free space, or expand it (storage class ${facts.storageClass}, expandable: ${facts.expandable}).",
            ),
        ),
        avoid="deleting database files manually, especially the write-ahead log",
    )
    RESOURCE_LIMIT_REACHED = Record(
        "ResourceLimitReached",
        "A limit other than CPU or memory was reached: open files, threads, connections, local storage or a gateway "
        "limit.",
        object="top controller or Pod, the Node, or the Ingress",
        facts="resource limit remedy damagedFiles",
        values={
            "resource": "the limit that was reached: `openFiles`, `fileWatches`, `memoryMaps`, `connections`,"
            " `threads`, `ephemeralStorage`, `emptyDir`, `headerLength`, `bodySize`, "
            "`requestRate` or `answerTime` (a proxy's response timeout)"
        },
        explains=f"{_WORKLOAD_SYMPTOMS} CrashAfterRollout DependencyDown DependencySlow NetworkLatency",
        without_alert="covered by the alerts on failing and evicted pods",
        used_up=True,
        brought_by="any",
        advice=Advice(
            "limit",
            "The owners must determine whether the limit is too low or the resource is leaking.",
            Instruction.for_problem(
                "${object.kind} ${object.name} has reached a limit (${facts.resource}).",
                "Check for a leak (descriptors, threads, files on local storage), or raise the limit.",
            ),
        ),
        avoid="more memory or CPU: a different limit was reached",
    )
    RBAC_FORBIDDEN = Record(
        "RBACForbidden",
        "The workload's ServiceAccount lacks an RBAC permission that it needs.",
        facts="serviceAccount verb resource remedy",
        explains=f"{_WORKLOAD_SYMPTOMS} CrashAfterRollout DNSResolutionFailure",
        next_steps=(
            "If the access is intended, add a Role that lets ServiceAccount ${facts.serviceAccount} ${facts.verb} "
            "${facts.resource}.",
        ),
        brought_by="any",
        advice=_FORBIDDEN,
        avoid="granting cluster-admin: only one permission is missing",
    )
    SCALED_TO_ZERO = Record(
        "ScaledToZero",
        "A workload that others depend on was scaled to zero replicas.",
        object="top controller",
        facts="missedBy plannedWork",
        explains=f"{_CALLER_SYMPTOMS} {_WORKLOAD_SYMPTOMS} ServiceSelectsNothing",
        advice=Advice(
            "scaled-to-zero",
            "The workload may have been scaled to zero on purpose.",
            Instruction.for_problem(
                "${object.kind} ${object.name} is scaled to zero.",
                "Scale it up if it is needed",
                "kubectl scale -n ${object.namespace} ${object.kind}/${object.name} --replicas=1",
            ),
        ),
        avoid="a restart of its callers: there are no pods to serve them",
    )
    REPLICAS_CHANGED = Record(
        "ReplicasChanged",
        "Recent scaling left too few pods, or added so many that other clients cannot get a connection.",
        object="top controller",
        facts="replicasBefore missedBy plannedWork",
        explains="AppNotAnswering DependencyDown DependencySlow DatabaseConnectionsExhausted",
        without_alert="the scaled workload is ready; alerts fire for the affected workloads",
        advice=Advice(
            "replicas-changed",
            "The replica count may have been changed on purpose.",
            Instruction.for_problem(
                "${facts.missedBy} has been failing since ${object.kind} ${object.name} was scaled.",
                "Unless that is needed, scale it back",
                "kubectl scale -n ${object.namespace} ${object.kind}/${object.name} --replicas=${facts.replicasBefore}",
            ),
        ),
        avoid="a restart of ${facts.missedBy}: the replica count would not change",
    )
    REMOVED_BY_CONTROLLER = Record(
        "RemovedByController",
        "Another controller deleted the workload or repeatedly evicts its pods.",
        object="top controller, which may not exist any more",
        facts="remover reason remedy",
        values={"remover": "the controller named in Events or logs, such as a janitor, descheduler or node autoscaler"},
        explains=f"{_CALLER_SYMPTOMS} {_WORKLOAD_SYMPTOMS} ServiceSelectsNothing GatewayMisrouted DisruptionBlocked",
        without_alert="its pods are replaced and ready, or there is nothing left to measure",
        target_facts=(("remover", ""),),
        next_steps=(
            "Change the matching rule of ${facts.remover}, or exclude ${object.name} from it; then redeploy "
            "anything that was deleted.",
        ),
        advice=Advice(
            "removed",
            "The rule that removed the workload may be intentional.",
            Instruction.for_problem(
                "${object.kind} ${object.name} was removed by ${facts.remover} (${facts.reason}).",
                "Exclude it from that controller's rule, and redeploy anything that was deleted.",
            ),
        ),
        avoid="only redeploying it: the same rule would remove it again",
    )
    TARGET_GONE = Record(
        "TargetGone",
        "The object named in the alert no longer exists.",
        object="the target",
        facts="found",
        without_alert="a deletion is not an outage in itself; affected workloads have their own alerts",
        advice=Advice(
            "target-gone",
            "A missing object cannot be remediated. Its owners must decide whether it should exist.",
            Instruction.for_problem(
                "${object.kind} ${object.name} ${facts.found}.",
                "If it should be there, deploy it again; if not, correct the alert or request that names it.",
            ),
        ),
    )

    # Routing: pods run, requests do not reach them.
    SERVICE_SELECTS_NOTHING = Record(
        "ServiceSelectsNothing",
        "No pod matches the Service's selector.",
        object="the Service",
        facts="service selector remedy",
        explains=f"{_CALLER_SYMPTOMS} ServiceWrongPort",
        advice=Advice(
            "service-selector",
            _SERVICE_REASON,
            Instruction.for_problem(
                "Service ${object.name} selects no pod (${facts.selector}).",
                "Correct its selector, or the labels of the pods.",
            ),
        ),
        avoid="a restart of the pods: their labels would not change",
    )
    SERVICE_WRONG_PORT = Record(
        "ServiceWrongPort",
        "The Service's target port is not the one on which its pods listen.",
        object="the Service",
        facts="service port targetPort containerPorts remedy",
        # A different server on that port may reject the credentials.
        explains=f"{_CALLER_SYMPTOMS} DatabaseCredentialsInvalid",
        without_alert="the Service has endpoints; only its callers' errors show it",
        advice=Advice(
            "service-port",
            _SERVICE_REASON,
            Instruction.for_problem(
                "Service ${object.name} sends port ${facts.port} to ${facts.targetPort}, but the containers listen on "
                "${facts.containerPorts}.",
                "Correct targetPort, or the containers.",
            ),
        ),
        avoid="a restart of the pods: they would listen on the same ports",
    )
    SERVICE_PROTOCOL_MISMATCH = Record(
        "ServiceProtocolMismatch",
        "The Service port and its backend use different transport protocols.",
        object="the Service",
        facts="service port protocol remedy",
        explains=f"{_CALLER_SYMPTOMS} ServiceWrongPort",
        without_alert="the Service has endpoints; only its callers' errors show it",
        target_facts=(("service", "Service/"),),
        next_steps=(
            "Correct the protocol of port ${facts.port} of Service ${facts.service}: it is ${facts.protocol}.",
        ),
        advice=_ROUTING,
        avoid="a restart of the pods: the Service would not change",
    )
    DEPENDENCY_ADDRESS_WRONG = Record(
        "DependencyAddressWrong",
        "The caller is configured with the wrong host or port for a service or database.",
        object="the caller's top controller or Pod",
        facts="variable address expected problem protocol linkedPort remedy",
        values={
            "problem": "the part of the address that is wrong: `Host`, `Port` or `Service` (it points to a "
            "different Service than the variable's name suggests)",
            "linkedPort": "the port number that `variable` should contain, if Kubernetes injects a service link"
            " (`tcp://IP:PORT`) of the same name",
        },
        explains=f"{_CALLER_SYMPTOMS} {_WORKLOAD_SYMPTOMS} CrashAfterRollout ServiceWrongPort DatabaseReadOnly",
        next_steps=(
            "Correct ${facts.variable}: it is ${facts.address}, but ${facts.expected} is expected.",
            "Correct the address ${facts.address}: ${facts.expected} is expected.",
        ),
        brought_by="command args env config",
        advice=_ROUTING,
        avoid="a restart of the dependency: the requests never reach it",
    )
    GATEWAY_MISROUTED = Record(
        "GatewayMisrouted",
        "An Ingress, a Route or the configuration of a gateway sends requests to the wrong backend.",
        object="the Ingress, the Route, or the gateway's top controller",
        facts="route backend expected remedy",
        explains=_CALLER_SYMPTOMS,
        without_alert="requests fail: only the gateway's or the mesh's own metrics show it, and those differ",
        next_steps=(
            "Send ${facts.route} to ${facts.expected} instead of ${facts.backend}.",
            "Correct the backend for ${facts.route}, currently ${facts.backend}. If that backend was deleted, "
            "restore it.",
            "Correct the route in its configuration: ${facts.expected} instead of ${facts.backend}.",
        ),
        advice=_ROUTING,
        avoid="a restart of the backends: the requests go elsewhere",
    )
    DNS_RESOLUTION_FAILURE = Record(
        "DNSResolutionFailure",
        "A hostname that the application uses does not resolve.",
        object="the caller's top controller or Pod, or the cluster DNS workload or Service",
        facts="host reason remedy",
        blocks_connections=True,
        explains=f"{_CALLER_SYMPTOMS} {_WORKLOAD_SYMPTOMS} CrashAfterRollout",
        brought_by="command args env config network",
        advice=_ROUTING,
        avoid="a restart of the callers: new pods query the same DNS servers",
    )
    TLS_CERTIFICATE_INVALID = Record(
        "TLSCertificateInvalid",
        "A certificate is expired, not yet valid, for another hostname or from an untrusted CA.",
        object="top controller or Pod, or the Ingress",
        facts="host problem remedy",
        values={
            "problem": "`Expired`, `Name` (hostname mismatch), `Authority` (untrusted CA) or `Missing` (the "
            "certificate's Secret does not exist)"
        },
        explains=f"{_CALLER_SYMPTOMS} {_WORKLOAD_SYMPTOMS} NetworkLatency PacketLoss",
        next_steps=("Renew or replace the certificate of ${facts.host}, or correct the clients' trusted CAs.",),
        brought_by="command args env config volumes",
        advice=_FORBIDDEN,
        avoid="disabling certificate verification",
        avoid_unless=("insecure", "verif"),
        by_words=True,
    )
    NETWORK_POLICY_BLOCKS = Record(
        "NetworkPolicyBlocks",
        "A NetworkPolicy, or a rule of the mesh, does not allow a connection that is needed.",
        object="the NetworkPolicy, or the PeerAuthentication",
        facts="networkPolicy direction dependency dependent remedy",
        blocks_connections=True,
        explains=f"{_CALLER_SYMPTOMS} {_WORKLOAD_SYMPTOMS} CrashAfterRollout DNSResolutionFailure ControlPlaneDown",
        target_facts=(("networkPolicy", "NetworkPolicy/"),),
        next_steps=("If the traffic is intended, allow ${facts.dependent} in NetworkPolicy ${facts.networkPolicy}.",),
        advice=_FORBIDDEN,
        avoid="deleting the policy: all other traffic would be allowed too",
    )
    DEPENDENCY_DOWN = Record(
        "DependencyDown",
        "A dependency of the workload is unavailable.",
        object="the dependency's workload or Service; absent if neither is known",
        facts="dependency dependent externalHost reason remedy",
        values={
            "reason": "how calls fail: `TimedOut`, `RateLimited`, `CircuitBreakerOpen`, `ServerErrors`, "
            "`NotReached` (no connection) or `NameNotResolved` (DNS); set for external hosts and "
            "circuit breaker errors"
        },
        explains=f"{_WORKLOAD_SYMPTOMS} CrashAfterRollout CPUThrottled NetworkLatency",
        in_chains=True,
        next_steps=(
            "Check the status page of ${facts.externalHost} or contact its owner, because it is outside the cluster.",
            "Fix ${facts.dependency} first; ${facts.dependent} depends on it.",
        ),
        advice=Advice(
            "dependency",
            "The cause is in a dependency, which has its own Incident.",
            Instruction.for_problem(
                "${facts.dependent} gets errors or no response from ${facts.dependency}.",
                "Fix ${facts.dependency} first; restarting ${facts.dependent} would not help.",
            ),
            owner=_DEPENDENCY_OWNERS,
        ),
        avoid="a restart of ${facts.dependent}: it waits for ${facts.dependency}",
    )
    FAULT_INJECTED = Record(
        "FaultInjected",
        "A mesh or a chaos tool delays or aborts requests on purpose.",
        object="the rule, or the top controller",
        facts="rule fault",
        explains=f"{_CALLER_SYMPTOMS} {_PROBE_SYMPTOMS} NetworkLatency PacketLoss",
        without_alert="the resulting latency and errors appear only in the application's own metrics",
        next_steps=("Delete the fault injection rule, unless a test is in progress.",),
        advice=_ROUTING,
        avoid="a restart or more replicas: the rule also applies to new pods",
    )

    # Databases, caches, queues.
    DATABASE_CONNECTIONS_EXHAUSTED = Record(
        "DatabaseConnectionsExhausted",
        "All connections of a database, or of a caller's pool, are in use.",
        resource="postgresql-connections",
        object=(
            "the database's workload if known, otherwise the caller's; or the client that enlarged its pool or "
            "holds the most connections"
        ),
        facts="dependency dependent leaks ownPool remedy",
        values={
            "leaks": "`true` if one caller holds most connections in open transactions",
            "ownPool": "`true` if only one caller has exhausted its own pool",
        },
        explains=f"{_DATABASE_SYMPTOMS} NetworkLatency",
        in_chains=True,
        next_steps=(
            "Find the client that holds the connections (pg_stat_activity, SHOW PROCESSLIST) and reduce its usage: "
            "a smaller pool, fewer replicas, or a pooler such as PgBouncer.",
        ),
        brought_by="command args env config",
        advice=_DATABASE,
        avoid="more replicas of its callers: each opens more connections",
    )
    DATABASE_CREDENTIALS_INVALID = Record(
        "DatabaseCredentialsInvalid",
        "A database, a cache or a message broker refuses the user or the password.",
        object="the caller's top controller or Pod",
        facts="dependency user remedy",
        explains=_DATABASE_SYMPTOMS,
        target_facts=(("dependency", ""),),
        next_steps=(
            "Correct the password of ${facts.user}, in ${facts.dependency} or in the configuration that "
            "${object.name} reads.",
            "Correct the password, in ${facts.dependency} or in the Secret that ${object.name} reads, unless the "
            "error names a rule that does not admit this client.",
        ),
        brought_by="command args env config",
        advice=_DATABASE,
        avoid="deleting the database's volume to reset the password",
    )
    DATABASE_READ_ONLY = Record(
        "DatabaseReadOnly",
        "The database refuses writes.",
        object="the database's workload if known, otherwise the caller's",
        facts="dependency dependent remedy",
        explains=_DATABASE_SYMPTOMS,
        next_steps=("Write to the primary. If this is the primary, check for a full disk or an unfinished failover.",),
        advice=_DATABASE,
        avoid="a restart of its callers: the database itself rejects writes",
    )
    DATABASE_LOCK_CONTENTION = Record(
        "DatabaseLockContention",
        "Queries are blocked by locks that other sessions hold.",
        object="the database's workload if known, otherwise the caller's",
        facts="dependency dependent remedy",
        # Clients retry requests that time out.
        explains=f"{_DATABASE_SYMPTOMS} DependencySlow NetworkLatency TrafficSurge",
        next_steps=(
            "Find the session that holds the lock (PostgreSQL: pg_blocking_pids, MySQL: SHOW ENGINE INNODB STATUS), "
            "and terminate only that session.",
        ),
        advice=_DATABASE,
        avoid="killing the database: it would be unavailable during crash recovery",
    )
    REPLICATION_LAG = Record(
        "ReplicationLag",
        "A replica is far behind its primary.",
        object="the database's workload if known, otherwise the caller's",
        facts="dependency dependent",
        explains="DependencySlow NetworkLatency",
        next_steps=(
            "Read from the primary meanwhile, and see what slows the replica: its disk, its CPU, or a long query.",
        ),
        advice=_DATABASE,
        avoid="promoting the replica: unreplicated writes would be lost",
    )
    CACHE_MEMORY_EXHAUSTED = Record(
        "CacheMemoryExhausted",
        "The cache has reached its memory limit, and refuses writes or evicts what is needed.",
        object="the cache's workload if known, otherwise the caller's",
        facts="dependency dependent remedy",
        explains=f"{_DATABASE_SYMPTOMS} NetworkLatency PacketLoss CPUSaturated CPUThrottled",
        next_steps=(
            "Find the largest keys (redis-cli --bigkeys), and give them a time to live (TTL), or raise maxmemory.",
        ),
        advice=_DATABASE,
        avoid="flushing the cache: every request would then hit the backend",
    )
    MESSAGE_QUEUE_BACKLOG = Record(
        "MessageQueueBacklog",
        "Messages are published faster than they are consumed.",
        object="the consumer or its HPA if consumption is measured; otherwise the broker's workload if known",
        facts="dependency dependent missingReplicas suggestedReplicas suggestedMaxReplicas remedy",
        values={
            "missingReplicas": "how many more replicas a healthy worker needs to keep up with demand",
            "suggestedReplicas": "the replica count that would keep up with demand, at most four times the current one",
        },
        explains="NetworkLatency PacketLoss DependencySlow",
        used_up=True,
        next_steps=("Add consumers, and investigate why the existing ones are slow.",),
        advice=_DATABASE,
        avoid="purging the queue: its messages are lost",
    )
    CONSUMER_STALLED = Record(
        "ConsumerStalled",
        "A worker's pods are ready, but have stopped consuming their queue without a change.",
        facts="remedy",
        advice=Advice(
            "stalled-consumer",
            "A restart was not possible or did not help.",
            Instruction.for_problem(
                "${object.kind} ${object.name} has stopped consuming its queue.",
                "Find what blocks it, such as a dependency or one message that always fails",
                "kubectl logs -n ${object.namespace} ${facts.pod}",
            ),
        ),
        avoid="purging the queue: its messages are lost",
        without_alert="the pods are ready: only the broker's metrics show it",
    )

    # Performance: everything runs, but is slow.
    CPU_THROTTLED = Record(
        "CPUThrottled",
        "The kernel throttles a container at its CPU limit.",
        performance=True,
        resource="cpu",
        object="top controller or Pod, or the VerticalPodAutoscaler that sets its limit",
        facts="cpuLimit suggestedCPULimit throttledRatio replicas suggestedReplicas remedy",
        values={
            "suggestedCPULimit": "the current limit times 1.5; times 2 if over 50% of CFS periods were throttled, or "
            "times 3 if over 80%",
            "suggestedReplicas": (
                "the replica count times the same factor; only for a Deployment without an autoscaler whose "
                "replicas are all ready and throttled"
            ),
        },
        explains=f"{_PROBE_SYMPTOMS} DependencySlow CPUSaturated NetworkLatency",
        used_up=True,
        next_steps=(
            Instruction(
                "Raise its CPU limit",
                "kubectl set resources ${object.kind}/${object.name} -n ${object.namespace} -c ${facts.container} "
                "--limits=cpu=${facts.suggestedCPULimit}",
            ),
            "Raise its CPU limit, or remove the limit.",
        ),
        brought_by="resources",
        effect="slowdown",
        advice=Advice(
            "cpu",
            "The required CPU exceeds the policy's limit, or a higher limit did not help.",
            Instruction.for_problem(
                "Container ${facts.container} of ${object.kind} ${object.name} is throttled (limit ${facts.cpuLimit}, "
                "throttled ${facts.throttledRatio}).",
                "Raise its CPU limit, add replicas or reduce the load. Automatic increases stop at the policy's "
                "limits.maxCPU.",
            ),
        ),
        avoid="a restart: the limit would not change",
    )
    CPU_SATURATED = Record(
        "CPUSaturated",
        "A workload or a node uses all the CPU that it has.",
        performance=True,
        resource="cpu",
        object="top controller or Pod, or the Node",
        facts="node usage baseline",
        explains=f"{_PROBE_SYMPTOMS} DependencySlow NetworkLatency",
        used_up=True,
        effect="slowdown",
        advice=_SATURATION,
        avoid="a restart under load: the other replicas would receive its traffic",
    )
    DISK_SATURATED = Record(
        "DiskSaturated",
        "A disk is busy all the time, and requests wait for it.",
        object="top controller or Pod, or the Node",
        facts="node usage baseline remedy",
        explains=f"{_PROBE_SYMPTOMS} DependencySlow ReplicationLag NetworkLatency",
        used_up=True,
        effect="slowdown",
        advice=_SATURATION,
    )
    NETWORK_LATENCY = Record(
        "NetworkLatency",
        "Packets of a workload, or of a whole node, are delayed.",
        performance=True,
        object="top controller or Pod, or the Node",
        facts="node latency baseline remedy",
        explains="DependencySlow",
        at_callers=True,
        inferred=True,
        advice=_SATURATION,
    )
    PACKET_LOSS = Record(
        "PacketLoss",
        "Packets of a workload, or of a whole node, get lost.",
        object="top controller or Pod, or the Node",
        facts="node loss baseline remedy",
        explains="DependencySlow NetworkLatency",
        inferred=True,
        advice=_SATURATION,
    )
    TRAFFIC_SURGE = Record(
        "TrafficSurge",
        "The request rate exceeds the workload's capacity.",
        performance=True,
        facts="rate baseline client clientNamespace clientLabel",
        values={
            "client": "the workload that causes the surge, if the access log identifies it clearly",
            "clientLabel": "a label that selects all of the client's pods and no others",
        },
        explains=f"{_PROBE_SYMPTOMS} DependencySlow CPUSaturated CPUThrottled HPAAtMaximum NetworkLatency "
        f"MessageQueueBacklog",
        at_callers=True,
        target_facts=(("client", ""),),
        next_steps=("Slow ${facts.client} down, or scale ${object.kind} ${object.name}.",),
        advice=_SATURATION,
        avoid="a restart under load: the other replicas would receive its traffic",
    )
    DEPENDENCY_SLOW = Record(
        "DependencySlow",
        "A dependency of the workload has high latency.",
        object="the dependency's workload or Service; absent if neither is known",
        facts="dependency dependent latency baseline reason remedy",
        values={"reason": "the same values as for DependencyDown, or SlowQueries for a database"},
        explains="NetworkLatency AppNotAnswering",
        at_callers=True,
        in_chains=True,
        without_alert="latency is in the application's own metrics, whose names we cannot know",
        effect="slowdown",
        advice=_SATURATION,
        avoid="more replicas of ${facts.dependent}: they would add load on ${facts.dependency}",
    )
    HPA_AT_MAXIMUM = Record(
        "HPAAtMaximum",
        "The autoscaler needs more replicas than its maxReplicas allows.",
        resource="hpa",
        object="the HPA",
        facts="hpa currentReplicas maxReplicas suggestedMaxReplicas remedy",
        values={
            "suggestedMaxReplicas": "one replica more than the autoscaler's metrics require, or a 10% increase if they "
            "are unavailable"
        },
        explains=f"{_PROBE_SYMPTOMS} DependencySlow CPUThrottled",
        next_steps=(
            Instruction(
                "Raise maxReplicas from ${facts.maxReplicas}, or find out where the load comes from",
                "kubectl edit hpa ${facts.hpa} -n ${object.namespace}",
            ),
        ),
        advice=Advice(
            "hpa-maximum",
            "The required replica count exceeds the policy's limit, or more replicas did not help.",
            Instruction.for_problem(
                "HPA ${facts.hpa} is at its maximum of ${facts.maxReplicas} replicas and wants more.",
                "Raise it beyond the bound of the policy (limits.maxReplicas), or find out where the load comes from.",
            ),
        ),
        avoid="scaling manually: the autoscaler would revert it",
    )
    HPA_CANNOT_SCALE = Record(
        "HPACannotScale",
        "The autoscaler has no metrics, or may not scale its target.",
        object="the HPA, or the VerticalPodAutoscaler",
        facts="hpa vpa reason remedy",
        explains="CPUSaturated CPUThrottled",
        advice=_AUTOSCALER,
    )

    # Batch and disruption.
    JOB_FAILED = Record(
        "JobFailed",
        "A Job has failed permanently.",
        object="the Job",
        facts="job failure exitCode remedy",
        # A custom resource may depend on a Job, for example to restore a database.
        explains="CustomResourceFailed DependencyDown ServiceSelectsNothing",
        at_callers=True,
        next_steps=(
            Instruction(
                "Read its log; the Job is not retried automatically",
                "kubectl logs job/${object.name} -n ${object.namespace}",
            ),
        ),
        advice=Advice(
            "job",
            _JOB_REASON,
            Instruction.for_problem(
                "Job ${object.name} failed: ${facts.failure}.", "Read the log of its last pod; the Job is not retried."
            ),
        ),
    )
    CRON_JOB_FAILING = Record(
        "CronJobFailing",
        "A CronJob's last Jobs have failed.",
        object="the CronJob",
        facts="cronJob job failures failure remedy",
        explains="UnschedulableResources NodePressure CPUSaturated",
        at_callers=True,
        next_steps=(
            Instruction("Read the log of its last Job", "kubectl logs job/${facts.job} -n ${object.namespace}"),
        ),
        advice=Advice(
            "cron-job",
            _JOB_REASON,
            Instruction.for_problem(
                "Job ${facts.job} failed (${facts.failure}); read its log.",
                "The next run starts on schedule. If a rerun is safe",
                "kubectl create job -n ${object.namespace} --from=cronjob/${object.name} NAME",
            ),
        ),
    )
    DISRUPTION_BLOCKED = Record(
        "DisruptionBlocked",
        "A PodDisruptionBudget allows no eviction, so a drain or an upgrade is blocked.",
        object="the PodDisruptionBudget",
        facts="podDisruptionBudget movableDeployment remedy",
        advice=_AUTOSCALER,
        avoid="deleting the pods manually: that bypasses the PodDisruptionBudget",
    )

    # Infrastructure.
    NODE_NOT_READY = Record(
        "NodeNotReady",
        "The node does not report, or reports that it is not ready.",
        object="the Node",
        facts="node reason remedy",
        explains=_DEAD_NODE_SYMPTOMS,
        next_steps=(
            Instruction(
                "If its machine is off, start the node again or have it replaced; if it runs, restart its kubelet",
                "kubectl describe node ${object.name}",
            ),
        ),
        advice=_UNHEALTHY_NODE,
        avoid=_LOST_NODE,
        avoid_unless=("force",),
    )
    NODE_PRESSURE = Record(
        "NodePressure",
        "The node is short of memory, disk space or process IDs.",
        object="the Node",
        facts="node condition reason remedy",
        explains=f"{_NODE_SYMPTOMS} NodeNotReady",
        advice=_UNHEALTHY_NODE,
        avoid=_FULL_NODE,
    )
    NODE_FAULTY = Record(
        "NodeFaulty",
        "The kernel, a driver or the hardware of the node reports a fault.",
        object="the Node",
        facts="node reason remedy",
        explains=f"{_DEAD_NODE_SYMPTOMS} {_CALLER_SYMPTOMS} NodeNotReady NetworkLatency PacketLoss DiskSaturated "
        "DNSResolutionFailure",
        advice=_UNHEALTHY_NODE,
        avoid="a restart of its pods on the same node",
        without_alert="visible only in the kernel log, or as a node condition if node-problem-detector is installed",
    )
    KUBELET_DOWN = Record(
        "KubeletDown",
        "The node's kubelet is stopped or unresponsive.",
        object="the Node",
        facts="node reason remedy",
        explains=f"{_DEAD_NODE_SYMPTOMS} NodeNotReady PodSandboxFailed",
        advice=_NODE_COMPONENT,
        avoid=_LOST_NODE,
    )
    CONTAINER_RUNTIME_DOWN = Record(
        "ContainerRuntimeDown",
        "The node's container runtime is unresponsive.",
        object="the Node",
        facts="node reason remedy",
        explains=f"{_NODE_SYMPTOMS} NodeNotReady NodeCordoned PodSandboxFailed",
        advice=_NODE_COMPONENT,
        avoid=_LOST_NODE,
    )
    KUBE_PROXY_DOWN = Record(
        "KubeProxyDown",
        "kube-proxy does not run or does not work, so Services are not routed on the node.",
        object="the Node",
        facts="node reason remedy",
        explains=f"{_CALLER_SYMPTOMS} DNSResolutionFailure DependencyAddressWrong",
        advice=_NODE_COMPONENT,
        avoid="a restart of the workloads: their traffic still depends on kube-proxy",
    )
    NETWORK_PLUGIN_DOWN = Record(
        "NetworkPluginDown",
        "The network plugin (CNI) of the node does not work.",
        object="the Node",
        facts="node reason remedy",
        explains=f"{_NODE_SYMPTOMS} NodeNotReady PodSandboxFailed",
        advice=_NODE_COMPONENT,
        avoid="a restart of the workloads: new pods get no network at all",
    )
    NODE_CLOCK_SKEWED = Record(
        "NodeClockSkewed",
        "The node's clock is wrong.",
        object="the Node",
        facts="node reason remedy",
        explains=(
            f"{_DEAD_NODE_SYMPTOMS} {_WORKLOAD_SYMPTOMS} NodeNotReady KubeletDown TLSCertificateInvalid "
            "NetworkPluginDown"
        ),
        advice=_NODE_COMPONENT,
    )
    SCHEDULER_DOWN = Record(
        "SchedulerDown",
        "The scheduler is not running, so pods stay pending without a reason.",
        object="the Node of the control plane",
        facts="node reason remedy",
        explains=_WORKLOAD_SYMPTOMS,
        produces=Impact.PODS,
        advice=_NODE_COMPONENT,
        avoid="deleting running pods: their replacements would not be scheduled",
    )
    CONTROL_PLANE_DOWN = Record(
        "ControlPlaneDown",
        "The API server, etcd or the controller manager does not work.",
        object="the Node of the control plane",
        facts="node component reason remedy",
        explains=_WORKLOAD_SYMPTOMS,
        advice=_NODE_COMPONENT,
        avoid="deleting running pods: they might not be replaced",
    )
    # Custom resources.
    CUSTOM_RESOURCE_FAILED = Record(
        "CustomResourceFailed",
        "A custom resource that others depend on reports a failed or stuck status.",
        object="the custom resource",
        facts="reason remedy",
        explains=f"{_REVISION_SYMPTOMS} {_CALLER_SYMPTOMS} {_SERVICE_SYMPTOMS} RolloutStuck "
        "TLSCertificateInvalid ScaledToZero VolumeClaimPending UnschedulableVolume DatabaseCredentialsInvalid",
        in_chains=True,
        next_steps=(
            Instruction(
                "Check its status and events", "kubectl describe ${object.kind} ${object.name} -n ${object.namespace}"
            ),
            Instruction("Check its status and events", "kubectl describe ${object.kind} ${object.name}"),
        ),
        without_alert="each tool has metrics of its own about what it reconciles",
        advice=Advice(
            "custom-resource",
            "Resources managed by another controller must be fixed through that controller.",
            Instruction.for_problem(
                "${object.kind} ${object.name} reports: ${facts.reason}.",
                "Fix that error so that its controller can continue; direct edits to the objects it manages would be "
                "reverted.",
            ),
        ),
        avoid="editing the objects that its controller manages: the edits would be reverted",
        by_words=True,
    )
    RECONCILIATION_PAUSED = Record(
        "ReconciliationPaused",
        "A paused custom resource or CronJob, or a scheduling gate, is blocking other workloads.",
        object="the custom resource, CronJob or workload",
        facts="reason remedy",
        explains=(
            f"{_CALLER_SYMPTOMS} {_WORKLOAD_SYMPTOMS} {_SERVICE_SYMPTOMS} ScaledToZero MessageQueueBacklog RolloutStuck"
        ),
        without_alert="each tool has metrics of its own about what is paused",
        advice=Advice(
            "paused",
            "The resource may have been paused on purpose.",
            Instruction.for_problem(
                "${object.kind} ${object.name} is paused (${facts.reason}).",
                "Confirm that the pause is no longer needed, and resume it.",
            ),
        ),
        avoid="making its changes manually: they would be reverted when it resumes",
    )
    EXHAUSTION_PREDICTED = Record(
        "ExhaustionPredicted",
        "A resource is forecast to reach its limit or to expire.",
        object="the target",
        facts=(
            "resource forecast nextStep obstacle suggestedPercent suggestedMaxReplicas growingRelease suspectedChange "
            "changedBy editedObjects releasedWorkloads restartedWorkloads inexactRevert revertCommand revertEffects "
            "remedy shortOfTime"
        ),
        values={
            "forecast": "the metric, the estimated time until exhaustion, and the range of that estimate",
            "obstacle": "why no preventive change is appropriate now, apart from reverting `growingRelease`",
            "shortOfTime": "set if time is so short that `prevention: Approve` offers a restart despite the obstacle",
            "growingRelease": "the comparison with the previous revision, if only the current release grows",
        },
        without_alert="found by forecasting",
        advice=Advice(
            "predicted-exhaustion",
            "Acting on a forecast needs spec.prevention in the policy and a change that buys enough time.",
            Instruction.for_problem("Forecast: ${facts.forecast}.", "${facts.nextStep}."),
        ),
    )
    UNKNOWN = Record(
        "Unknown",
        "No cause was identified.",
        object="the target",
        facts="remedy",
        without_alert="nothing to look for",
        advice=Advice(
            "unknown",
            "An unknown cause is escalated rather than guessed.",
            Instruction.for_problem(
                "No cause was identified for ${object.kind} ${object.name}.",
                "Review the checks and missing evidence in status.hypotheses and status.gaps of Incident "
                "${incident.name}.",
            ),
        ),
    )
