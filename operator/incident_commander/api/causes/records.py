"""One record for each cause: all that is known of it. To add one see "A new cause" in docs/developing.md."""

from __future__ import annotations

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Self


@dataclass(frozen=True, slots=True)
class Advice:
    """What people read when no plan fits or helps. ``make generate`` writes ``runbooks/escalate-NAME.yaml`` from it."""

    name: str
    reason: str
    """Why this is for people to decide."""
    message: str
    """What is wrong and what to do, with references such as ``${facts.pod}`` and ``${object.name}``."""
    who: str = ""
    """Who can do it, with references; empty: whoever owns the object of the hypothesis."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Record:
    """What is known of one cause. Other causes are named by their values, separated by spaces."""

    name: str = field(kw_only=False)
    meaning: str = field(kw_only=False)
    object: str = "top controller or Pod"
    """What a hypothesis is about, which is what is to be acted on."""
    facts: str = ""
    """Names of the facts that it may carry besides those of every workload (``facts.py``)."""
    values: Mapping[str, str] = field(default_factory=dict)
    """Of facts that are not clear by their names: what they may say."""
    explains: str = ""
    """Causes that are mere effects of it, on the same objects."""
    brought_by: str = ""
    """Parts of a pod template whose change can bring it, as the fact ``changed`` names them, or ``any``. A release that
    came right before is then taken back.
    """
    at_start: bool = False
    """Only pods that start feel it; those that run already do not."""
    before_calls: bool = False
    """It ends a program before it has called anybody."""
    at_callers: bool = False
    """An effect that goes up the calls: who calls what fails ends, does not answer, or is slow itself."""
    in_chains: bool = False
    """It can be an effect of the same cause elsewhere: who is waited for may wait for somebody himself."""
    by_words: bool = False
    """It rests on what somebody says: others have seen more."""
    inferred: bool = False
    """Concluded from who is slow or fails: when one place explains all of it, no other is needed."""
    used_up: bool = False
    """Something is used up that was enough before: what changed last at its user may be why."""
    next_steps: tuple[str, ...] = ()
    """What to do, with references as in the advice. Shown is the first whose facts are known, else the advice."""
    advice: Advice
    avoid: str = ""
    """What people may try, and makes it worse or does not help, with references. Left out where one is not known."""
    avoid_unless: tuple[str, ...] = ()
    """With these, that is told beside a remedy of its own as well, unless the remedy has one of the words."""
    without_alert: str = ""
    """Why no alert of the chart's ``rules/workloads.yaml`` names it in ``causes``; empty: one does."""


# Causes that are effects of many others.
_NOT_ANSWERING = "AppNotAnswering ProbeMisconfigured"
_SCALING = "HPAAtMaximum HPACannotScale"
_ENDS = f"CrashLoop JobFailed CronJobFailing {_SCALING} {_NOT_ANSWERING}"
_UNREACHED = "DependencySlow DependencyDown AppNotAnswering CrashLoop"
_OF_NODES = "DependencyDown UnschedulableTaint CrashLoop AppNotAnswering"
_OF_DEAD_NODES = f"{_OF_NODES} NodeCordoned VolumeMountFailed"  # nobody detaches their volumes
# Of a store that answers, though not as it should: it was reached, so its address is right.
_OF_STORES = f"{_ENDS} CrashAfterRollout DependencyDown DependencyAddressWrong"
# What a revision brings that is not wanted any more.
_OF_REVISIONS = (
    f"{_ENDS} ImageNotFound ImagePullUnauthorized ConfigMissing BadCommand CrashAfterRollout VolumeMountFailed "
    "MemoryLimitTooLow"
)

_OF_SERVICES = "ServiceSelectsNothing GatewayMisrouted"

# What does not help against several causes.
_NO_NEW_PODS = "deleting pods that still run: new ones are refused"
_NO_ROOM = "deleting pods that still run: new ones find no node either"
_SAME_IMAGE = "a restart: new pods ask for the same image"
_LOST_NODE = "deleting its pods by force: they may still run there, and write"
_FULL_NODE = "higher limits: the node has no more to give"

# Who mends what does not belong to a workload.
_PLATFORM = "whoever runs the cluster"
_STORE = "whoever runs ${facts.dependency}"

# Advice, or its reason, that several causes share.
_WHY_ROOM = "Room in the cluster, and where a workload may run, are decisions of people."
_WHY_JOBS = "Running a Job twice can do harm that only its owners can judge."
_WHY_SERVICES = "The Service and its pods do not fit together; which of the two is right, people know."
_ADMISSION = Advice(
    "admission",
    "What may run in a namespace is agreed between people.",
    "The API server refuses pods of ${object.kind} ${object.name}; its words stand in the evidence. "
    "Create what is missing, or change the template to what is allowed: kubectl describe replicaset -n "
    "${object.namespace}",
    who=_PLATFORM,
)
_AUTOSCALER = Advice(
    "autoscaler",
    "An autoscaler or a drain that cannot work needs its owner.",
    "${object.kind} ${object.name} cannot do its work; the evidence says why. Look at it: kubectl "
    "describe -n ${object.namespace} ${object.kind} ${object.name}",
)
_CRASH = Advice(
    "crash",
    "The application exits by itself and no rollback explains or mends it.",
    "Container ${facts.container} of ${object.kind} ${object.name} keeps exiting (code "
    "${facts.exitCode}). Read its last words: kubectl logs -n ${object.namespace} ${facts.pod} -c "
    "${facts.container} --previous",
)
_DATABASE = Advice(
    "database",
    "Data is never touched by a machine.",
    "${object.kind} ${object.name}: the trouble lies with the data store ${facts.dependency}. Ask "
    "whoever runs it; its own words stand in the evidence.",
    who=_STORE,
)
_FORBIDDEN = Advice(
    "forbidden",
    "Rights are granted by people.",
    "${object.kind} ${object.name}: access is refused, and the evidence says by what. Grant the right, "
    "renew the certificate or open the policy, if that is what you want.",
)
_IMAGE = Advice(
    "image",
    "No earlier revision can be shown to work, or going back did not help; the registry, its credentials"
    " or the name are for people.",
    "Image ${facts.image} of ${object.kind} ${object.name} cannot be pulled. Check that name and tag "
    "exist, that imagePullSecrets are valid, and that the registry answers from the nodes.",
)
_MEMORY = Advice(
    "memory",
    "Beyond the bounds of the policy, or a leak that a restart did not contain.",
    "Container ${facts.container} of ${object.kind} ${object.name} runs out of memory (limit "
    "${facts.memoryLimit}). Find what grows; where nothing does, "
    "raise the limit.",
)
_NODE_COMPONENT = Advice(
    "node-component",
    "Services of a node or of the control plane are restarted by those who run the machines.",
    "A component on node ${object.name} does not work: ${facts.reason}. Log in and look: systemctl "
    "status and journalctl of kubelet, the container runtime, or the static pods.",
    who=_PLATFORM,
)
_ROUTING = Advice(
    "routing",
    "Addresses, names and routes are the configuration of their owners.",
    "Requests do not arrive where they should, because of ${object.kind} ${object.name}. Correct the "
    "address, the route or the name that the evidence cites.",
)
_SATURATION = Advice(
    "saturation",
    "Where load, delay or loss come from is for people to decide.",
    "${object.kind} ${object.name} is slow or saturated; the evidence shows which series moved first and"
    " how far. Find the load or the fault behind it.",
)
_SICK_NODE = Advice(
    "sick-node",
    "Nodes are machines; beyond cordoning, people decide.",
    "Node ${object.name} is sick: ${facts.reason}. Look at its kubelet and machine: kubectl describe "
    "node ${object.name}",
    who=_PLATFORM,
)
_START_UP = Advice(
    "start-up",
    "Volumes, sandboxes and ports are set up by the platform.",
    "${object.kind} ${object.name} cannot start or use what it mounts (container ${facts.container}). "
    "Look at the events: kubectl describe pod -n ${object.namespace} ${facts.pod}",
    who=_PLATFORM,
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

    # Admission: the API server refuses an object before it is stored.
    QUOTA_EXCEEDED = Record(
        "QuotaExceeded",
        "A ResourceQuota has no room for what is to be created.",
        object="the ResourceQuota, or the top controller",
        facts="quota resource requested used hard remedy",
        values={"resource": "as in the quota: limits.cpu, pods, count/services, ..."},
        explains=f"{_ENDS} UnschedulableVolume DependencyDown DNSResolutionFailure DependencyAddressWrong",
        at_start=True,
        brought_by="any",
        advice=Advice(
            "quota",
            "Quotas are agreements between people.",
            "ResourceQuota ${facts.quota} in ${incident.namespace} has no room: ${facts.resource} used "
            "${facts.used} of ${facts.hard}, ${facts.requested} more requested. Raise the quota, or free some.",
            who="whoever sets the quotas of namespace ${object.namespace}",
        ),
        avoid=_NO_NEW_PODS,
    )
    SERVICE_ACCOUNT_MISSING = Record(
        "ServiceAccountMissing",
        "The ServiceAccount that the pod template names does not exist.",
        object="top controller",
        facts="serviceAccount",
        explains=f"{_ENDS} DependencyDown",
        at_start=True,
        next_steps=("Create it: kubectl create serviceaccount ${facts.serviceAccount} -n ${object.namespace}",),
        brought_by="any",
        advice=_ADMISSION,
        avoid=_NO_NEW_PODS,
    )
    POD_SECURITY_REFUSED = Record(
        "PodSecurityRefused",
        "Pod Security admission (or a policy engine) forbids what the pod template asks for.",
        object="top controller",
        facts="policy violation remedy",
        explains=f"{_ENDS} BadCommand CrashAfterRollout",
        at_start=True,
        brought_by="any",
        next_steps=(
            "Change the securityContext and the volumes of its template as the refusal says, so that it meets "
            "${facts.policy}; or agree on another level for the namespace.",
        ),
        advice=_ADMISSION,
        avoid=_NO_NEW_PODS,
    )
    ADMISSION_REFUSED = Record(
        "AdmissionRefused",
        "A webhook, a policy or a LimitRange refuses the object, or the webhook does not answer.",
        object="top controller; of a webhook that fails, its workload or its configuration",
        facts="webhook reason remedy",
        explains=f"{_ENDS} {_OF_NODES} NetworkPluginDown KubeProxyDown NodeNotReady DNSResolutionFailure RolloutStuck",
        at_start=True,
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
        explains=_ENDS,
        advice=_ADMISSION,
        avoid="taking its finalizers away by hand: what they clean up stays behind",
    )

    # Scheduling: the pod is stored, no node is found.
    UNSCHEDULABLE_RESOURCES = Record(
        "UnschedulableResources",
        "No node has as much free CPU, memory or other resources as the pod requests.",
        facts="resource requested reason remedy",
        explains=_ENDS,
        at_start=True,
        brought_by="resources",
        advice=Advice(
            "no-room",
            _WHY_ROOM,
            "No node has room for the pods of ${object.kind} ${object.name}: ${facts.requested} of "
            "${facts.resource} requested. Add nodes, or lower the request.",
            who=_PLATFORM,
        ),
        avoid=_NO_ROOM,
    )
    UNSCHEDULABLE_TAINT = Record(
        "UnschedulableTaint",
        "Every node with room has a taint that the pod does not tolerate.",
        facts="taint reason remedy",
        explains=_ENDS,
        at_start=True,
        brought_by="placement",
        advice=Advice(
            "taint",
            _WHY_ROOM,
            "Every node with room repels the pods of ${object.kind} ${object.name} (taint ${facts.taint}). "
            "Tolerate it, remove it, or add nodes.",
            who=_PLATFORM,
        ),
        avoid=_NO_ROOM,
    )
    UNSCHEDULABLE_AFFINITY = Record(
        "UnschedulableAffinity",
        "Node selector, node affinity, pod (anti-)affinity or spread constraints leave no node.",
        facts="constraint reason remedy",
        values={
            "constraint": "nodeSelector, nodeAffinity, podAffinity, podAntiAffinity, "
            "topologySpreadConstraints, hostPort"
        },
        explains=_ENDS,
        at_start=True,
        brought_by="placement ports",
        advice=Advice(
            "affinity",
            _WHY_ROOM,
            "No node satisfies ${facts.constraint} of ${object.kind} ${object.name}. Loosen it, or label or add nodes.",
        ),
        avoid=_NO_ROOM,
    )
    UNSCHEDULABLE_VOLUME = Record(
        "UnschedulableVolume",
        "No node that may run the pod can attach its volume, or its claim has none yet.",
        facts="claim reason remedy",
        explains=_ENDS,
        at_start=True,
        brought_by="volumes",
        advice=Advice(
            "unschedulable-volume",
            _WHY_ROOM,
            "Pods of ${object.kind} ${object.name} wait for claim ${facts.claim}, whose volume no node with room"
            " can attach. Look at it: kubectl describe pvc -n ${object.namespace} ${facts.claim}",
            who=_PLATFORM,
        ),
        avoid="deleting the claim: its data may go with it",
    )
    VOLUME_CLAIM_PENDING = Record(
        "VolumeClaimPending",
        "A PersistentVolumeClaim gets no volume.",
        object="the claim",
        facts="claim storageClass reason volume dependent remedy",
        values={
            "reason": "SelectorMismatch, StorageClassMismatch, AccessModeMismatch, CapacityMismatch, "
            "VolumeModeMismatch, VolumeOccupied, VolumeReleased, StorageClassMissing, NoDefaultClass, VolumeMissing, "
            "or the event's own reason"
        },
        explains="UnschedulableVolume",
        advice=Advice(
            "pending-claim",
            "Storage classes and their provisioners are set up by people.",
            "PersistentVolumeClaim ${object.name} gets no volume from storage class ${facts.storageClass}: "
            "${facts.reason}. Look at the class and its provisioner.",
            who=_PLATFORM,
        ),
        avoid="replacing its pods: they wait for the same claim",
        by_words=True,
    )
    NODE_CORDONED = Record(
        "NodeCordoned",
        "Pods wait because the node that could take them is cordoned.",
        object="the Node",
        facts="node dependent",
        advice=Advice(
            "cordoned-node",
            "Somebody cordoned the node for a reason that only people know.",
            "Pods wait while node ${object.name} is cordoned. Ask whoever cordoned it, then: kubectl uncordon "
            "${object.name}",
            who=_PLATFORM,
        ),
        avoid="draining it as well: what still runs there would wait too",
    )

    # Start-up: the pod has a node, its containers do not start.
    IMAGE_NOT_FOUND = Record(
        "ImageNotFound",
        "The registry has no image of this name and tag.",
        facts="image previousImage reason remedy",
        explains=_ENDS,
        at_start=True,
        next_steps=("Push ${facts.image}, or correct its name.",),
        brought_by="any",
        advice=_IMAGE,
        avoid=_SAME_IMAGE,
    )
    IMAGE_PULL_UNAUTHORIZED = Record(
        "ImagePullUnauthorized",
        "The registry, or a policy of the node, does not let it pull the image.",
        facts="image previousImage reason remedy",
        explains=_ENDS,
        at_start=True,
        next_steps=("Correct the imagePullSecrets of ${object.kind} ${object.name}.",),
        brought_by="any",
        advice=_IMAGE,
        avoid=_SAME_IMAGE,
    )
    IMAGE_REGISTRY_UNREACHABLE = Record(
        "ImageRegistryUnreachable",
        "The node cannot reach the registry, or is refused for too many requests.",
        facts="image previousImage problem reason remedy",
        values={"problem": "DNS, TLS, RateLimit, Network"},
        explains=_ENDS,
        at_start=True,
        brought_by="any",
        advice=_IMAGE,
        avoid="replacing its pods: each new attempt asks the same registry",
    )
    CONFIG_MISSING = Record(
        "ConfigMissing",
        "A ConfigMap, a Secret or a key of one that the pod refers to does not exist, or its program lacks a setting.",
        facts="configMap secret key remedy",
        explains=f"{_ENDS} CrashAfterRollout",
        at_start=True,
        before_calls=True,
        next_steps=(
            "Add ${facts.key} to ConfigMap ${facts.configMap}, or correct the name that ${object.name} asks for.",
            "Create ConfigMap ${facts.configMap}, or correct the reference.",
            "Add ${facts.key} to Secret ${facts.secret}, or correct the name that ${object.name} asks for.",
            "Create Secret ${facts.secret}, or correct the reference.",
        ),
        brought_by="any",
        advice=Advice(
            "missing-config",
            "What a ConfigMap or Secret should hold is not for a machine to guess.",
            "${object.kind} ${object.name} lacks a setting, or a ConfigMap, a Secret or a key that it refers to."
            " Create it, or correct the reference: kubectl describe pod -n ${object.namespace} ${facts.pod}",
        ),
        avoid="a restart: new pods ask for the same",
        by_words=True,
    )
    VOLUME_MOUNT_FAILED = Record(
        "VolumeMountFailed",
        "A volume cannot be attached or mounted.",
        facts="volume claim reason remedy",
        explains=f"{_ENDS} BadCommand CrashAfterRollout",
        at_start=True,
        brought_by="any",
        advice=_START_UP,
        avoid="deleting pods by force: two nodes may then write to the volume",
    )
    POD_SANDBOX_FAILED = Record(
        "PodSandboxFailed",
        "The network or the sandbox of the pod cannot be set up (CNI, runtime class, IP addresses used up).",
        facts="node reason problem remedy",
        explains=_ENDS,
        advice=_START_UP,
        avoid="a search in the program: it has not even started",
    )
    BAD_COMMAND = Record(
        "BadCommand",
        "The container's command cannot be started (exit 126 or 127, or the runtime refuses it).",
        facts="exitCode changed remedy",
        explains=f"{_ENDS} CrashAfterRollout",
        at_start=True,
        before_calls=True,
        brought_by="any",
        advice=_CRASH,
        avoid="a restart: the same command fails again",
    )

    # Running: containers exit or misbehave.
    CRASH_AFTER_ROLLOUT = Record(
        "CrashAfterRollout",
        "The containers of the newest revision exit, or answer requests with errors; those before did not.",
        object="top controller",
        facts="exitCode changed remedy",
        explains=f"{_ENDS} NetworkLatency CPUSaturated DependencySlow",
        at_start=True,
        brought_by="any",
        advice=_CRASH,
        avoid="a restart: the same revision fails again",
    )
    CRASH_LOOP = Record(
        "CrashLoop",
        "Containers keep exiting and no rollout explains it.",
        facts="exitCode remedy damagedFiles",
        values={
            "damagedFiles": "the folder of an emptyDir with a lock, without room, or with damaged files while other "
            "pods of the Deployment are well; `none` where its log does not tell of any"
        },
        explains=f"{_NOT_ANSWERING} {_SCALING}",
        at_callers=True,
        advice=_CRASH,
        avoid="a rollback: no rollout explains it",
        by_words=True,
    )
    CONFIGURATION_CHANGED = Record(
        "ConfigurationChanged",
        "Its pods or their requests fail since somebody edited a ConfigMap or a Secret that they read.",
        object="top controller",
        facts="changedBy changedKeys remedy",
        explains=f"{_ENDS} BadCommand MemoryLimitTooLow",
        next_steps=("Look at what ${facts.changedBy} changed in ConfigMap ${facts.changedConfigMap}, and revert it.",),
        advice=Advice(
            "changed-configuration",
            "Only what was applied before, or what two journals remember, can be brought back by a machine.",
            "${object.kind} ${object.name} fails since ${facts.changedBy} edited ConfigMap ${facts.changedConfigMap} "
            "(${facts.changedKeys}). Apply it again from where it is kept, and restart the pods.",
        ),
        avoid="a rollback of the workload: every revision reads what was edited",
        avoid_unless=("roll it back", "rollout undo"),
        without_alert="its pods crash or do not get ready: alerts about those find it",
    )
    ROLLOUT_STUCK = Record(
        "RolloutStuck",
        "A rollout cannot go on by itself: it waits for a pod of another revision, or is paused, or was given up.",
        object="top controller",
        facts="reason remedy",
        values={
            "reason": "PodOfOldRevision (of a StatefulSet, which waits for it until it is deleted), Paused, "
            "ReplacedByHand (OnDelete, or a partition), ProgressDeadlineExceeded, ReadinessGatesNotReady (all but the "
            "gate is ready)"
        },
        explains=_OF_REVISIONS,
        brought_by="any",
        advice=Advice(
            "rollout",
            "A rollout that waits for something that does not come is taken further by people.",
            "The rollout of ${object.kind} ${object.name} is stuck (${facts.reason}). If it waits for a pod of "
            "an older revision, delete that pod, and its controller goes on.",
        ),
        avoid="a restart: one more rollout waits as well",
    )
    WORK_IN_PROGRESS = Record(
        "WorkInProgress",
        "A container gets on with what it does before it serves: a migration, a recovery, a copy of data.",
        explains=f"{_ENDS} RolloutStuck MemoryLimitTooLow DependencyDown DependencySlow",
        at_callers=True,
        advice=Advice(
            "work-in-progress",
            "Who ends it in the middle has it begin anew, or leaves half of its work.",
            "Container ${facts.container} of ${object.kind} ${object.name} is still at work, and gets on. Let it "
            "finish, and watch it: kubectl logs -n ${object.namespace} ${facts.pod} -c ${facts.container} -f",
        ),
        avoid="a restart, a rollback or deleting its pod: it begins anew, or leaves half of its work",
        without_alert="an alert tells that it does not serve yet, and not that it gets on",
    )
    MEMORY_LIMIT_TOO_LOW = Record(
        "MemoryLimitTooLow",
        "Containers are killed at their memory limit; they need more.",
        object="top controller or Pod, or the VerticalPodAutoscaler that sets its limit",
        facts="memoryLimit suggestedMemoryLimit peakMemory remedy",
        # Who has little room frees memory all the time, which takes processors and lets others wait.
        explains=f"{_ENDS} CPUSaturated CPUThrottled NetworkLatency CrashAfterRollout",
        used_up=True,
        next_steps=(
            "Raise its memory limit: kubectl set resources ${object.kind}/${object.name} -n ${object.namespace} "
            "-c ${facts.container} --limits=memory=${facts.suggestedMemoryLimit}",
            "Raise its memory limit, or find what uses so much.",
        ),
        brought_by="image resources env config command args",
        advice=_MEMORY,
        avoid="a restart alone: it needs as much again",
    )
    MEMORY_LEAK = Record(
        "MemoryLeak",
        "The use of memory grows until the container is killed.",
        facts="memoryLimit suggestedMemoryLimit peakMemory growthPerHour remedy",
        explains=f"{_ENDS} MemoryLimitTooLow CPUSaturated NetworkLatency",
        used_up=True,
        next_steps=(
            "Restart it to gain time, then find what grows, and limit it: kubectl rollout restart "
            "${object.kind}/${object.name} -n ${object.namespace}",
        ),
        brought_by="image env config command args",
        advice=_MEMORY,
        avoid="a higher limit alone: it is reached later, that is all",
    )
    PROBE_MISCONFIGURED = Record(
        "ProbeMisconfigured",
        "The probe asks the wrong thing, or too impatiently; the application itself works.",
        facts="probe port problem remedy",
        values={"problem": "Port, Timing, Protocol (HTTP to gRPC, HTTP to HTTPS), Path"},
        explains="CrashLoop CrashAfterRollout AppNotAnswering",
        at_start=True,
        next_steps=("Correct the ${facts.probe} probe of container ${facts.container}.",),
        brought_by="any",
        advice=Advice(
            "probe",
            "What the probe should ask needs knowledge of the application.",
            "The ${facts.probe} probe of container ${facts.container} of ${object.kind} ${object.name} is wrong "
            "(${facts.problem}, port ${facts.port}), the application works. Correct the probe.",
        ),
        avoid="more memory, or a search in the program: it works",
    )
    APP_NOT_ANSWERING = Record(
        "AppNotAnswering",
        "The probe is right; the application does not answer.",
        facts="probe port remedy",
        explains=_SCALING,
        at_callers=True,
        next_steps=(
            "See what it waits for, and mend that: kubectl logs -n ${object.namespace} ${facts.pod} -c "
            "${facts.container}",
        ),
        advice=Advice(
            "not-answering",
            "Replacing pods was not possible or did not help; what the application waits for is in the application.",
            "Container ${facts.container} of ${object.kind} ${object.name} runs and does not answer on port "
            "${facts.port}. See what it waits for; a silent log points to a deadlock: kubectl logs -n "
            "${object.namespace} ${facts.pod} -c ${facts.container}",
        ),
        brought_by="any",
        avoid="a laxer probe: requests would go to who does not answer",
        by_words=True,
    )
    APPLICATION_ERROR = Record(
        "ApplicationError",
        "The application runs, and says itself what keeps it from its work.",
        object="top controller or Pod, or the custom resource that disturbs it",
        facts="remedy",
        explains=f"{_ENDS} DependencyDown DependencySlow MessageQueueBacklog",
        brought_by="command args env config",
        advice=Advice(
            "application-error",
            "What an application needs is known to those who run it.",
            "${object.kind} ${object.name} runs, but does not do its work; its own words stand in the evidence. Mend "
            "what they name.",
        ),
        avoid="a restart alone: new pods say the same",
        without_alert="its pods may be ready: only its own metrics, or those of its callers, show it",
        by_words=True,
    )
    PORT_CONFLICT = Record(
        "PortConflict",
        "Two containers of a pod, or two pods on a host network, want the same port.",
        facts="port otherContainer remedy",
        explains=f"{_ENDS} CrashAfterRollout ServiceWrongPort DependencyDown",
        at_start=True,
        before_calls=True,
        next_steps=(
            "Give container ${facts.container} or ${facts.otherContainer} another port than ${facts.port}: they share "
            "the pod's network.",
            "Give container ${facts.container} or ${facts.otherContainer} another port: they share the pod's network.",
        ),
        brought_by="any",
        advice=_START_UP,
        avoid="a restart: both want the port again",
    )
    VOLUME_PERMISSION_DENIED = Record(
        "VolumePermissionDenied",
        "The process may not read or write a volume that is mounted, or its root file system, which is read-only.",
        facts="path claim remedy",
        explains=f"{_ENDS} CrashAfterRollout BadCommand DatabaseReadOnly",
        at_start=True,
        before_calls=True,
        next_steps=("Let the container write to ${facts.path}: mount a volume there, or correct its owner (fsGroup).",),
        brought_by="any",
        advice=_START_UP,
        avoid="running it as root or privileged to get around this",
    )
    VOLUME_FULL = Record(
        "VolumeFull",
        "A volume has no space or no inodes left.",
        object="the claim",
        facts="claim usedBy usedPercent capacity storageClass expandable remedy",
        # A store that cannot write its files takes no writes.
        explains=f"{_ENDS} CrashAfterRollout DependencyDown DependencySlow DatabaseReadOnly",
        used_up=True,
        next_steps=(
            "Free space, or expand the claim (spec.resources.requests.storage): kubectl edit pvc ${object.name} -n "
            "${object.namespace}",
        ),
        advice=Advice(
            "volume-full",
            "Data is never deleted, and a volume grows only as far as a policy allows (spec.limits.maxVolume).",
            "PersistentVolumeClaim ${object.name} is ${facts.usedPercent} % full (${facts.capacity}). Free "
            "space, or expand it (storage class ${facts.storageClass}, expandable: ${facts.expandable}).",
        ),
        avoid="deleting files of a database by hand, its write-ahead log above all",
    )
    RESOURCE_LIMIT_REACHED = Record(
        "ResourceLimitReached",
        "Another limit than those of CPU and memory: open files, threads, connections, local storage, a gateway's own.",
        object="top controller or Pod, the Node, or the Ingress",
        facts="resource limit remedy damagedFiles",
        values={
            "resource": "openFiles, fileWatches, memoryMaps, connections, threads, ephemeralStorage, emptyDir, "
            "headerLength, bodySize, answerTime, requestRate, idleTime"
        },
        explains=f"{_ENDS} CrashAfterRollout DependencyDown DependencySlow NetworkLatency",
        without_alert="its pods fail, or are evicted and replaced: alerts about those find it",
        used_up=True,
        brought_by="any",
        advice=Advice(
            "limit",
            "Whether a limit is too low, or what it limits is never given back, is for people to decide.",
            "${object.kind} ${object.name} has reached a limit (${facts.resource}). Find what is not given back "
            "(descriptors, threads, files on local storage), or raise the limit.",
        ),
        avoid="more memory or CPU: this limit is another one",
    )
    RBAC_FORBIDDEN = Record(
        "RBACForbidden",
        "The workload asks the API server for what its ServiceAccount may not do.",
        facts="serviceAccount verb resource remedy",
        explains=f"{_ENDS} CrashAfterRollout DNSResolutionFailure",
        next_steps=(
            "If it should, let ServiceAccount ${facts.serviceAccount} ${facts.verb} ${facts.resource} by a Role.",
        ),
        brought_by="any",
        advice=_FORBIDDEN,
        avoid="making it cluster-admin: it lacks a single right",
    )
    SCALED_TO_ZERO = Record(
        "ScaledToZero",
        "A workload that others call has no replicas, because somebody asked for none.",
        object="top controller",
        facts="missedBy plannedWork",
        explains=f"{_UNREACHED} {_ENDS} ServiceSelectsNothing",
        advice=Advice(
            "scaled-to-zero",
            "Somebody asked for no replicas; only people know whether they still want that.",
            "${object.kind} ${object.name} is scaled to zero. Scale it up if it is wanted: "
            "kubectl scale -n ${object.namespace} ${object.kind}/${object.name} --replicas=1",
        ),
        avoid="a restart of its callers: nobody is there to answer them",
    )
    REPLICAS_CHANGED = Record(
        "ReplicasChanged",
        "Somebody scaled it right before: too few pods are left, or so many that others get no connection.",
        object="top controller",
        facts="replicasBefore missedBy plannedWork",
        explains="AppNotAnswering DependencyDown DependencySlow DatabaseConnectionsExhausted",
        without_alert="its pods are ready: those who suffer have the alerts",
        advice=Advice(
            "replicas-changed",
            "Somebody asked for that many replicas; only people know whether they still want that.",
            "${facts.missedBy} fails since ${object.kind} ${object.name} was scaled. Unless that is needed, scale it "
            "back: kubectl scale -n ${object.namespace} ${object.kind}/${object.name} "
            "--replicas=${facts.replicasBefore}",
        ),
        avoid="a restart of ${facts.missedBy}: the number of pods stays",
    )
    REMOVED_BY_CONTROLLER = Record(
        "RemovedByController",
        "Another controller has deleted it, or evicts its pods again and again, as its own rules say.",
        object="top controller, which may not exist any more",
        facts="remover reason remedy",
        values={
            "remover": "who did it, as its events or logs name it: a janitor, a descheduler, an autoscaler of nodes"
        },
        explains=f"{_UNREACHED} {_ENDS} ServiceSelectsNothing GatewayMisrouted DisruptionBlocked",
        without_alert="its pods are replaced and ready, or there is nothing left to measure",
        next_steps=(
            "Change the rule of ${facts.remover} that takes it, or take ${object.name} out of that rule; then deploy "
            "again what is gone.",
        ),
        advice=Advice(
            "removed",
            "Somebody wrote the rule by which it was removed; only people know whether it was meant for this.",
            "${object.kind} ${object.name} was removed by ${facts.remover} (${facts.reason}). Take it out of that "
            "rule, and deploy again what is gone.",
        ),
        avoid="only deploying it again: the same rule takes it once more",
    )
    TARGET_GONE = Record(
        "TargetGone",
        "What the alert names does not exist any more.",
        object="the target",
        facts="found",
        without_alert="what is deleted is no outage by itself; whoever misses it has an alert of their own",
        advice=Advice(
            "target-gone",
            "What does not exist cannot be mended; people know whether it should be there, and under which name.",
            "${object.kind} ${object.name} ${facts.found}. If it should be there, deploy it again; if not, "
            "correct the alert or request that names it.",
        ),
    )

    # Routing: pods run, requests do not reach them.
    SERVICE_SELECTS_NOTHING = Record(
        "ServiceSelectsNothing",
        "No pod has the labels that the Service's selector asks for.",
        object="the Service",
        facts="service selector remedy",
        explains=f"{_UNREACHED} ServiceWrongPort",
        advice=Advice(
            "service-selector",
            _WHY_SERVICES,
            "Service ${object.name} selects no pod (${facts.selector}). Correct its selector, or the labels of "
            "the pods.",
        ),
        avoid="a restart of the pods: their labels stay as they are",
    )
    SERVICE_WRONG_PORT = Record(
        "ServiceWrongPort",
        "The Service's target port is not the one on which its pods listen.",
        object="the Service",
        facts="service port targetPort containerPorts remedy",
        # Whoever answers at another port may know nobody.
        explains=f"{_UNREACHED} DatabaseCredentialsInvalid",
        without_alert="the Service has endpoints; only its callers' errors show it",
        advice=Advice(
            "service-port",
            _WHY_SERVICES,
            "Service ${object.name} sends port ${facts.port} to ${facts.targetPort}, but the containers listen "
            "on ${facts.containerPorts}. Correct targetPort, or the containers.",
        ),
        avoid="a restart of the pods: they listen where they did",
    )
    SERVICE_PROTOCOL_MISMATCH = Record(
        "ServiceProtocolMismatch",
        "The Service's port has another transport protocol than the server behind it.",
        object="the Service",
        facts="service port protocol remedy",
        explains=f"{_UNREACHED} ServiceWrongPort",
        without_alert="the Service has endpoints; only its callers' errors show it",
        next_steps=(
            "Correct the protocol of port ${facts.port} of Service ${facts.service}: it is ${facts.protocol}.",
        ),
        advice=_ROUTING,
        avoid="a restart of the pods: the Service stays as it is",
    )
    DEPENDENCY_ADDRESS_WRONG = Record(
        "DependencyAddressWrong",
        "The configuration of the caller holds a wrong host or port of a service or a database.",
        object="the caller's top controller or Pod",
        facts="variable address expected problem protocol linkedPort remedy",
        values={
            "problem": "Host, Port, Service (another one than the variable is named after)",
            "linkedPort": "the number that `variable` is to hold, where Kubernetes sets it for a new Service",
        },
        explains=f"{_UNREACHED} {_ENDS} CrashAfterRollout ServiceWrongPort DatabaseReadOnly",
        next_steps=(
            "Correct ${facts.variable}: it says ${facts.address}, where ${facts.expected} is expected.",
            "Correct the address ${facts.address}: ${facts.expected} is expected.",
        ),
        brought_by="command args env config",
        advice=_ROUTING,
        avoid="a restart of whom it should call: no request arrives there",
    )
    GATEWAY_MISROUTED = Record(
        "GatewayMisrouted",
        "An Ingress, a Route or the configuration of a gateway sends requests to the wrong backend.",
        object="the Ingress, the Route, or the gateway's top controller",
        facts="route backend expected remedy",
        explains=_UNREACHED,
        without_alert="requests fail: only the gateway's or the mesh's own metrics show it, and those differ",
        next_steps=(
            "Send ${facts.route} to ${facts.expected} instead of ${facts.backend}.",
            "Correct where ${facts.route} leads: it is ${facts.backend}. If that was there before, restore it.",
            "Correct the route in its configuration: ${facts.expected} instead of ${facts.backend}.",
        ),
        advice=_ROUTING,
        avoid="a restart of the backends: the requests go elsewhere",
    )
    DNS_RESOLUTION_FAILURE = Record(
        "DNSResolutionFailure",
        "A name that a program asks for does not resolve.",
        object="the caller's top controller or Pod, or that of the cluster's DNS, else its Service",
        facts="host reason remedy",
        explains=f"{_UNREACHED} {_ENDS} CrashAfterRollout",
        brought_by="command args env config network",
        advice=_ROUTING,
        avoid="a restart of the callers: new pods ask the same servers",
    )
    TLS_CERTIFICATE_INVALID = Record(
        "TLSCertificateInvalid",
        "A certificate has expired, is not valid yet, is for another name, or of an authority that is not trusted.",
        object="top controller or Pod, or the Ingress",
        facts="host problem remedy",
        values={"problem": "Expired, Name, Authority, Missing (its Secret)"},
        explains=f"{_UNREACHED} {_ENDS} NetworkLatency PacketLoss",
        next_steps=("Renew or replace the certificate of ${facts.host}, or correct what its callers trust.",),
        brought_by="command args env config volumes",
        advice=_FORBIDDEN,
        avoid="switching off the check of certificates",
        avoid_unless=("insecure", "verif"),
        by_words=True,
    )
    NETWORK_POLICY_BLOCKS = Record(
        "NetworkPolicyBlocks",
        "A NetworkPolicy, or a rule of the mesh, does not allow a connection that is needed.",
        object="the NetworkPolicy, or the PeerAuthentication",
        facts="networkPolicy direction dependency dependent remedy",
        explains=f"{_UNREACHED} {_ENDS} CrashAfterRollout DNSResolutionFailure ControlPlaneDown",
        next_steps=("If it should pass, let ${facts.dependent} through in NetworkPolicy ${facts.networkPolicy}.",),
        advice=_FORBIDDEN,
        avoid="deleting the policy: everything else would pass too",
    )
    DEPENDENCY_DOWN = Record(
        "DependencyDown",
        "Something that the workload calls does not answer.",
        object="the dependency: its workload, else its Service; else none",
        facts="dependency dependent reason remedy",
        values={
            "reason": "TimedOut, RateLimited, CircuitBreakerOpen, ServerErrors, NotReached, NameNotResolved;"
            " of a host outside of the cluster, or where a circuit breaker speaks"
        },
        explains=f"{_ENDS} CrashAfterRollout CPUThrottled NetworkLatency",
        in_chains=True,
        next_steps=("Mend ${facts.dependency} first; ${facts.dependent} waits for it.",),
        advice=Advice(
            "dependency",
            "The cause is elsewhere; an Incident of its own is about that object.",
            "${facts.dependent} gets no answer from ${facts.dependency}, or errors. Mend ${facts.dependency} "
            "first; restarting ${facts.dependent} would not help.",
            who=_STORE,
        ),
        avoid="a restart of ${facts.dependent}: it waits for ${facts.dependency}",
    )
    FAULT_INJECTED = Record(
        "FaultInjected",
        "A mesh or a chaos tool delays or aborts requests on purpose.",
        object="the rule, or the top controller",
        facts="rule fault",
        explains=f"{_UNREACHED} {_NOT_ANSWERING} NetworkLatency PacketLoss",
        without_alert="shows as latency or errors, of which only the application's own metrics show",
        next_steps=("Delete the rule that injects them, unless somebody is testing.",),
        advice=_ROUTING,
        avoid="a restart or more replicas: the rule is for them too",
    )

    # Databases, caches, queues.
    DATABASE_CONNECTIONS_EXHAUSTED = Record(
        "DatabaseConnectionsExhausted",
        "All connections of a database, or of a caller's pool, are in use.",
        object="the database's workload, else the caller's; or who raised his pool, or holds most",
        facts="dependency dependent leaks ownPool remedy",
        values={
            "leaks": "`true` where one caller keeps most of them in transactions that it does not end",
            "ownPool": "`true` where one caller alone has none left, of its own pool",
        },
        explains=f"{_OF_STORES} NetworkLatency",
        in_chains=True,
        next_steps=(
            "See who holds them (pg_stat_activity, SHOW PROCESSLIST), and have that caller keep fewer: a smaller pool, "
            "fewer replicas, or a pooler such as PgBouncer.",
        ),
        brought_by="command args env config",
        advice=_DATABASE,
        avoid="more replicas of its callers: each wants connections of its own",
    )
    DATABASE_CREDENTIALS_INVALID = Record(
        "DatabaseCredentialsInvalid",
        "A database, a cache or a message broker refuses the user or the password.",
        object="the caller's top controller or Pod",
        facts="dependency user remedy",
        explains=_OF_STORES,
        next_steps=(
            "Correct the password of ${facts.user}, in ${facts.dependency} or where ${object.name} has it from.",
            "Correct the password, in ${facts.dependency} or in the Secret that ${object.name} reads: one of them was "
            "changed without the other.",
        ),
        brought_by="command args env config",
        advice=_DATABASE,
        avoid="deleting the database's volume so that it takes the new password",
    )
    DATABASE_READ_ONLY = Record(
        "DatabaseReadOnly",
        "The database refuses writes.",
        object="the database's workload, else the caller's",
        facts="dependency dependent remedy",
        explains=_OF_STORES,
        next_steps=(
            "Write to the primary. If this is the primary, see what it waits for: a full disk, or a failover that has "
            "not ended.",
        ),
        advice=_DATABASE,
        avoid="a restart of its callers: the store itself refuses",
    )
    DATABASE_LOCK_CONTENTION = Record(
        "DatabaseLockContention",
        "Statements wait for locks that others hold.",
        object="the database's workload, else the caller's",
        facts="dependency dependent remedy",
        # Whose request was given up asks again.
        explains=f"{_OF_STORES} DependencySlow NetworkLatency TrafficSurge",
        next_steps=("See who holds the lock (pg_blocking_pids, SHOW ENGINE INNODB STATUS), and end that one session.",),
        advice=_DATABASE,
        avoid="killing the database: it serves nobody until all that was open is undone",
    )
    REPLICATION_LAG = Record(
        "ReplicationLag",
        "A replica is far behind its primary.",
        object="the database's workload, else the caller's",
        facts="dependency dependent",
        explains="DependencySlow NetworkLatency",
        next_steps=(
            "Read from the primary meanwhile, and see what slows the replica: its disk, its CPU, or a long query.",
        ),
        advice=_DATABASE,
        avoid="making the replica the primary: what it has not received is lost",
    )
    CACHE_MEMORY_EXHAUSTED = Record(
        "CacheMemoryExhausted",
        "The cache has reached its memory limit, and refuses writes or evicts what is needed.",
        object="the cache's workload, else the caller's",
        facts="dependency dependent remedy",
        explains=f"{_OF_STORES} NetworkLatency PacketLoss CPUSaturated CPUThrottled",
        next_steps=(
            "See which keys fill it (redis-cli --bigkeys), and give them a time to live (TTL), or raise maxmemory.",
        ),
        advice=_DATABASE,
        avoid="flushing all of it: every request then goes to what is behind the cache",
    )
    MESSAGE_QUEUE_BACKLOG = Record(
        "MessageQueueBacklog",
        "Messages are published faster than they are consumed.",
        object="the broker's workload, else the consumer's",
        facts="dependency dependent remedy",
        explains="NetworkLatency PacketLoss DependencySlow",
        used_up=True,
        next_steps=("Let more consumers run, and see why those that run are slow.",),
        advice=_DATABASE,
        avoid="purging the queue: its messages are lost",
    )

    # Performance: everything runs, but is slow.
    CPU_THROTTLED = Record(
        "CPUThrottled",
        "The kernel throttles a container at its CPU limit.",
        object="top controller or Pod, or the VerticalPodAutoscaler that sets its limit",
        facts="cpuLimit suggestedCPULimit throttledRatio replicas suggestedReplicas remedy",
        values={
            "suggestedCPULimit": "1.5 times the limit; twice where more than half of the periods were "
            "throttled, three times beyond 80 %",
            "suggestedReplicas": "as many times the replicas; of a Deployment without autoscaler, all of "
            "whose replicas are ready and throttled",
        },
        explains=f"{_NOT_ANSWERING} DependencySlow CPUSaturated NetworkLatency",
        used_up=True,
        next_steps=(
            "Raise its CPU limit: kubectl set resources ${object.kind}/${object.name} -n ${object.namespace} -c "
            "${facts.container} --limits=cpu=${facts.suggestedCPULimit}",
            "Raise its CPU limit, or leave it out.",
        ),
        brought_by="resources",
        advice=Advice(
            "cpu",
            "Beyond the bounds of the policy, or a higher limit did not help.",
            "Container ${facts.container} of ${object.kind} ${object.name} is throttled (limit "
            "${facts.cpuLimit}, throttled ${facts.throttledRatio}). More CPU needs a higher bound in the policy "
            "(limits.maxCPU), more replicas, or less work.",
        ),
        avoid="a restart: the limit stays",
    )
    CPU_SATURATED = Record(
        "CPUSaturated",
        "A workload or a node uses all the CPU that it has.",
        object="top controller or Pod, or the Node",
        facts="node usage baseline",
        explains=f"{_NOT_ANSWERING} DependencySlow NetworkLatency",
        used_up=True,
        advice=_SATURATION,
        avoid="a restart under load: the other replicas get its share",
    )
    DISK_SATURATED = Record(
        "DiskSaturated",
        "A disk is busy all the time, and requests wait for it.",
        object="top controller or Pod, or the Node",
        facts="node usage baseline remedy",
        explains=f"{_NOT_ANSWERING} DependencySlow ReplicationLag NetworkLatency",
        used_up=True,
        advice=_SATURATION,
    )
    NETWORK_LATENCY = Record(
        "NetworkLatency",
        "Packets of a workload, or of a whole node, are delayed.",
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
        "More requests come than can be served.",
        facts="rate baseline client clientNamespace clientLabel",
        values={
            "client": "the workload that floods, where the access log leaves no doubt who it is",
            "clientLabel": "a label that all of its pods have and no others have",
        },
        explains=f"{_NOT_ANSWERING} DependencySlow CPUSaturated CPUThrottled HPAAtMaximum NetworkLatency "
        f"MessageQueueBacklog",
        at_callers=True,
        next_steps=("Slow ${facts.client} down, or scale ${object.kind} ${object.name}.",),
        advice=_SATURATION,
        avoid="a restart under load: the other replicas get its share",
    )
    DEPENDENCY_SLOW = Record(
        "DependencySlow",
        "Something that the workload calls answers late.",
        object="the dependency: its workload, else its Service; else none",
        facts="dependency dependent latency baseline reason remedy",
        values={"reason": "as of DependencyDown; of a database: SlowQueries"},
        explains="NetworkLatency AppNotAnswering",
        at_callers=True,
        in_chains=True,
        without_alert="latency is in the application's own metrics, whose names we cannot know",
        advice=_SATURATION,
        avoid="more replicas of ${facts.dependent}: they ask ${facts.dependency} for even more",
    )
    HPA_AT_MAXIMUM = Record(
        "HPAAtMaximum",
        "The autoscaler wants more replicas than its maximum allows.",
        object="the HPA",
        facts="hpa currentReplicas maxReplicas suggestedMaxReplicas remedy",
        values={"suggestedMaxReplicas": "one more than its metrics ask for; where these are not known, a tenth more"},
        explains=f"{_NOT_ANSWERING} DependencySlow CPUThrottled",
        next_steps=(
            "Raise maxReplicas from ${facts.maxReplicas}, or find out where the load comes from: kubectl edit hpa "
            "${facts.hpa} -n ${object.namespace}",
        ),
        advice=Advice(
            "hpa-maximum",
            "Beyond the bounds of the policy, or more replicas did not help.",
            "HPA ${facts.hpa} is at its maximum of ${facts.maxReplicas} replicas and wants more. Raise it beyond"
            " the bound of the policy (limits.maxReplicas), or find out where the load comes from.",
        ),
        avoid="scaling by hand: the autoscaler takes it back",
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
        "A Job has given up.",
        object="the Job",
        facts="job failure exitCode remedy",
        # What a custom resource makes by a Job, as a database that is restored.
        explains="CustomResourceFailed DependencyDown ServiceSelectsNothing",
        at_callers=True,
        next_steps=(
            "Read its log; it is not run again by itself: kubectl logs job/${object.name} -n ${object.namespace}",
        ),
        advice=Advice(
            "job",
            _WHY_JOBS,
            "Job ${object.name} failed: ${facts.failure}. Read the log of its last pod; it is not run again by itself.",
        ),
    )
    CRON_JOB_FAILING = Record(
        "CronJobFailing",
        "A CronJob's last Jobs have failed.",
        object="the CronJob",
        facts="cronJob job failures failure remedy",
        explains="UnschedulableResources NodePressure CPUSaturated",
        at_callers=True,
        next_steps=("Read the log of its last Job: kubectl logs job/${facts.job} -n ${object.namespace}",),
        advice=Advice(
            "cron-job",
            _WHY_JOBS,
            "Job ${facts.job} failed (${facts.failure}); read its log. The next comes by schedule. If it may run "
            "twice: kubectl create job -n ${object.namespace} --from=cronjob/${object.name} NAME",
        ),
    )
    DISRUPTION_BLOCKED = Record(
        "DisruptionBlocked",
        "A PodDisruptionBudget allows no eviction, so a drain or an upgrade waits.",
        object="the PodDisruptionBudget",
        facts="podDisruptionBudget movableDeployment remedy",
        advice=_AUTOSCALER,
        avoid="deleting the pods by hand: that goes around what the budget protects",
    )

    # Infrastructure.
    NODE_NOT_READY = Record(
        "NodeNotReady",
        "The node does not report, or reports that it is not ready.",
        object="the Node",
        facts="node reason remedy",
        explains=_OF_DEAD_NODES,
        next_steps=(
            "If its machine is off, start the node again or have it replaced; if it runs, restart its kubelet: kubectl "
            "describe node ${object.name}",
        ),
        advice=_SICK_NODE,
        avoid=_LOST_NODE,
        avoid_unless=("force",),
    )
    NODE_PRESSURE = Record(
        "NodePressure",
        "The node is short of memory, disk space or process IDs.",
        object="the Node",
        facts="node condition reason remedy",
        explains=f"{_OF_NODES} NodeNotReady",
        advice=_SICK_NODE,
        avoid=_FULL_NODE,
    )
    NODE_FAULTY = Record(
        "NodeFaulty",
        "The kernel, a driver or the hardware of the node reports a fault.",
        object="the Node",
        facts="node reason remedy",
        explains=f"{_OF_DEAD_NODES} {_UNREACHED} NodeNotReady NetworkLatency PacketLoss DiskSaturated "
        "DNSResolutionFailure",
        advice=_SICK_NODE,
        avoid="a restart of its pods on the same node",
        without_alert="only the kernel's log tells; where node-problem-detector reads it, nodes have a condition of it",
    )
    KUBELET_DOWN = Record(
        "KubeletDown",
        "The kubelet of the node does not run or does not answer.",
        object="the Node",
        facts="node reason remedy",
        explains=f"{_OF_DEAD_NODES} NodeNotReady PodSandboxFailed",
        advice=_NODE_COMPONENT,
        avoid=_LOST_NODE,
    )
    CONTAINER_RUNTIME_DOWN = Record(
        "ContainerRuntimeDown",
        "The container runtime of the node does not answer.",
        object="the Node",
        facts="node reason remedy",
        explains=f"{_OF_NODES} NodeNotReady NodeCordoned PodSandboxFailed",
        advice=_NODE_COMPONENT,
        avoid=_LOST_NODE,
    )
    KUBE_PROXY_DOWN = Record(
        "KubeProxyDown",
        "kube-proxy does not run or does not work, so Services are not routed on the node.",
        object="the Node",
        facts="node reason remedy",
        explains=f"{_UNREACHED} DNSResolutionFailure DependencyAddressWrong",
        advice=_NODE_COMPONENT,
        avoid="a restart of the workloads: their calls take the same way",
    )
    NETWORK_PLUGIN_DOWN = Record(
        "NetworkPluginDown",
        "The network plugin (CNI) of the node does not work.",
        object="the Node",
        facts="node reason remedy",
        explains=f"{_OF_NODES} NodeNotReady PodSandboxFailed",
        advice=_NODE_COMPONENT,
        avoid="a restart of the workloads: new pods get no network at all",
    )
    NODE_CLOCK_SKEWED = Record(
        "NodeClockSkewed",
        "The node's clock is wrong.",
        object="the Node",
        facts="node reason remedy",
        explains=f"{_OF_DEAD_NODES} {_ENDS} NodeNotReady KubeletDown TLSCertificateInvalid NetworkPluginDown",
        advice=_NODE_COMPONENT,
    )
    SCHEDULER_DOWN = Record(
        "SchedulerDown",
        "The scheduler does not run: pods get no node, and no reason either.",
        object="the Node of the control plane",
        facts="node reason remedy",
        explains=_ENDS,
        advice=_NODE_COMPONENT,
        avoid="deleting pods that still run: new ones get no node",
    )
    CONTROL_PLANE_DOWN = Record(
        "ControlPlaneDown",
        "The API server, etcd or the controller manager does not work.",
        object="the Node of the control plane",
        facts="node component reason remedy",
        explains=_ENDS,
        advice=_NODE_COMPONENT,
        avoid="deleting pods that still run: nobody may replace them",
    )
    # Custom resources.
    CUSTOM_RESOURCE_FAILED = Record(
        "CustomResourceFailed",
        "A custom resource says in its status that it failed or is stuck, and others wait for it.",
        object="the custom resource",
        facts="reason remedy",
        explains=f"{_OF_REVISIONS} {_UNREACHED} {_OF_SERVICES} RolloutStuck TLSCertificateInvalid ScaledToZero "
        "VolumeClaimPending UnschedulableVolume DatabaseCredentialsInvalid",
        in_chains=True,
        next_steps=(
            "Read all that it says: kubectl describe ${object.kind} ${object.name} -n ${object.namespace}",
            "Read all that it says: kubectl describe ${object.kind} ${object.name}",
        ),
        without_alert="each tool has metrics of its own about what it reconciles",
        advice=Advice(
            "custom-resource",
            "What another controller looks after is mended there, by those who know it.",
            "${object.kind} ${object.name} says: ${facts.reason}. Mend that, and its controller goes on; what it made "
            "itself it would change back.",
        ),
        avoid="changing what its controller made: it is changed back",
        by_words=True,
    )
    RECONCILIATION_PAUSED = Record(
        "ReconciliationPaused",
        "Somebody paused a custom resource or a CronJob, or holds pods back by a scheduling gate, and others wait.",
        object="the custom resource, CronJob or workload",
        facts="reason remedy",
        explains=f"{_UNREACHED} {_ENDS} {_OF_SERVICES} ScaledToZero MessageQueueBacklog RolloutStuck",
        without_alert="each tool has metrics of its own about what is paused",
        advice=Advice(
            "paused",
            "Somebody paused it for a reason that only people know.",
            "${object.kind} ${object.name} is paused (${facts.reason}). Ask whoever did it whether that is over, and "
            "resume it.",
        ),
        avoid="doing by hand what it does: when it is resumed, it changes that back",
    )
    UNKNOWN = Record(
        "Unknown",
        "No cause could be shown.",
        object="the target",
        facts="remedy",
        without_alert="nothing to look for",
        advice=Advice(
            "unknown",
            "Better to say that it is not known than to guess.",
            "No cause could be shown for ${object.kind} ${object.name}. What was looked at, and what could not "
            "be read, stands in status.hypotheses and status.gaps of Incident ${incident.name}.",
        ),
    )
