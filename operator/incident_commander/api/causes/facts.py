"""The facts of a hypothesis, which runbooks refer to as ``${facts.NAME}``.

All values are text of at most 256 characters; quantities are written as Kubernetes writes them. A fact that could not
be observed is absent, and a runbook step that needs it is not a candidate.
"""

from collections.abc import Mapping

from incident_commander.api.causes.records import Cause

COMMON: Mapping[str, str] = {
    "controller": "`Kind/name` of the top controller; absent for a bare Pod",
    "container": "the affected container",
    "pod": "one pod that shows the symptom",
    "currentRevision": (
        "a Deployment's `deployment.kubernetes.io/revision`, or the revision of a StatefulSet's or DaemonSet's "
        "latest ControllerRevision"
    ),
    "previousRevision": "the latest earlier revision that differs by more than a restart",
    "previousHealthy": "`true`, `false` or `unknown`: whether the previous revision was healthy",
    "servedRevision": (
        "the latest earlier revision that differs by more than a restart and was healthy; set only if the current "
        "revision may have caused the failure"
    ),
    "migrated": "evidence that the latest revision ran a data migration",
    "migrationUnknown": "why a data migration by the latest revision cannot be ruled out",
    "firstLogLost": "equal to `migrationUnknown` if the only doubt is that the log of the first start is unavailable",
    "outside": "the application's error about a problem outside the cluster, such as an unpaid account",
    "changedConfigMap": "a ConfigMap that the pods read and that was edited just before the failure",
    "configError": "parse or validation errors in the log of a failing pod, after a change or in a CronJob",
    "dependenciesHealthy": "for a leak, `true`; absent if a dependency is unknown or unhealthy",
    "upgradedRelease": "the Helm release whose upgrade changed both the pod template and `changedConfigMap`",
    "configReadAtStart": (
        "`true` or `false`: pods read the ConfigMap only at startup (environment or `subPath`), or were replaced "
        "after the edit and are still running"
    ),
    "changedSinceStart": (
        "a ConfigMap, Secret or Service (`Kind/name`) that changed after all pods read it, or that a database has "
        "since reloaded so that it rejects their login"
    ),
    "staleConfigError": "an error that points to `changedSinceStart`; absent if pods with that configuration work",
    "recentRollout": (
        "`true` or `false`: the latest revision was rolled out within the last hour, or within the hour before the "
        "symptom began; restarts are ignored"
    ),
    "failureOnset": "`BeforeChange`, `AfterShortRun` (healthy for a minute) or `AfterLongRun` (five minutes), relative "
    "to the workload's last release or config edit; absent if that change never ran healthily",
    "noLongerStarts": "`true` if a change with the onset `AfterShortRun` now exits within 30 seconds of each start",
    "failingSince": "when a healthy workload began to fail; only if the cause may lie outside its namespace",
    "failureMode": "`Exiting`, `Unready` or `AlertOnly`; set together with `failingSince`",
    "rolloutAgeSeconds": "age of the newest revision",
    "otherReplicasHealthy": "`true` or `false`: at least one other pod of the workload is ready",
    "readyReplicas": "number of ready pods",
    "desiredReplicas": "desired number of pods",
    "unusualEdit": "`true` if no policy lets the operator revert the edit without approval",
    "queue": "the worker's queue, if the failure shows only in its backlog and consumption",
    "unproven": "why any fix for this hypothesis needs approval",
    "requestHarm": "`Down`, `Serious`, `Mild` or `Ended`: the harm that the latest samples of the alert's series show",
    "changeFit": (
        "for an unproven change that nothing else rivals: `Fitting` if it came with the failure, or "
        "`Refusals` if it may refuse requests on purpose"
    ),
    "lasting": "the permanent fix for the latest revision, if a rollback is the immediate fix",
    "avoid": "actions that are harmful or useless in this case, beyond the usual ones for the cause",
}
"""Facts available on any hypothesis about a workload or pod."""

SHARED_FACTS: Mapping[str, str] = {
    "address": "the address that the caller is configured with",
    "approverReverts": "the objects and change IDs that only an approver may revert, for RevertAsApprover",
    "backend": "the backend that the route currently uses",
    "baseline": "the value of `usage`, `latency`, `loss` or `rate` before it changed",
    "capacity": "the size of the volume",
    "changed": "the parts of the pod template that the latest revision changed: image, command, args, env, config, "
    "resources, probes, ports, volumes, placement, network or other",
    "changeSet": "the deployment that the change came with, such as a Helm release and the time of its upgrade",
    "changedBy": "the client (field manager) that made the edit",
    "changedKeys": "the keys that were edited",
    "claim": "the name of the PersistentVolumeClaim",
    "clientNamespace": "the namespace of the workload that causes the surge",
    "component": "the failing control plane component, such as etcd",
    "condition": "the node condition, such as `MemoryPressure`",
    "configMap": "the name of the referenced ConfigMap",
    "containerPorts": "the ports of the containers behind the Service",
    "cpuLimit": "the container's CPU limit",
    "cronJob": "the name of the CronJob",
    "currentReplicas": "the autoscaler's current replica count",
    "damagedFiles": "the emptyDir directory whose files cause the failure",
    "dependency": "the service, database or host that is called",
    "dependent": "the affected workload, which needs the object at fault",
    "direction": "the blocked direction: `Ingress` or `Egress`",
    "doubt": "why the change is not proven to be at fault",
    "editedObjects": "the objects whose last edit belongs to the change, as space-separated `Kind/name`",
    "exitCode": "the container's exit code",
    "expandable": "`true` or `false`: the StorageClass allows volume expansion",
    "expected": "the address or backend that appears to be correct",
    "externalHost": "the called host, if it is outside the cluster",
    "failure": "why the Job failed",
    "failingWorkloads": "the workloads that began to fail with the deployment, each as `Kind/name`",
    "failureLink": "what ties the change to the failure, apart from timing",
    "failures": "the number of failed or missed runs",
    "fault": "the type of injected fault",
    "found": "a phrase that describes what happened to the missing object",
    "growthPerHour": "the increase in memory usage per hour",
    "hard": "the quota's limit for the resource",
    "host": "the hostname that fails to resolve, or whose certificate is invalid",
    "helmRollbacks": "the workloads (`Kind/name/REVISION`) of a Helm upgrade that only `helm rollback` restores",
    "hpa": "the name of the HorizontalPodAutoscaler",
    "image": "the image that cannot be pulled",
    "inexactRevert": "how the state after a revert would differ from the state before the change",
    "job": "the name of the Job",
    "key": "the missing key or setting",
    "lastWorkingState": "`true` if the fix is offered whatever cause the other hypotheses name",
    "latency": "the observed latency",
    "limit": "the value of the limit that was reached",
    "loss": "the observed value of the metric that indicates packet loss",
    "maxReplicas": "the autoscaler's `spec.maxReplicas`",
    "measuredHarm": "`true` if the symptom's series, and not only the alert's timing, singles out the change",
    "memoryLimit": "the container's memory limit",
    "missedBy": "a workload that is affected by the scaling",
    "movableDeployment": "a Deployment that blocks the drain, and that a rolling restart can move off the node",
    "networkPolicy": "the name of the NetworkPolicy",
    "nextStep": "the recommended manual action",
    "nextRemedy": "how to revert the next most likely change, if reverting this one does not help",
    "node": "the name of the Node",
    "otherContainer": "the other container that binds the port",
    "path": "the file or directory that cannot be accessed",
    "peakMemory": "the highest observed memory usage",
    "plannedWork": "a sign of maintenance in the namespace: another workload scaled to zero, or a new Job or bare Pod",
    "podDisruptionBudget": "the name of the PodDisruptionBudget",
    "policy": "the Pod Security level or other rule that rejects the pod",
    "port": "the port of the probe, container or Service",
    "previousImage": "the image of the previous revision",
    "probe": "which probe fails: liveness, readiness or startup",
    "problem": "a short code for the type of failure",
    "protocol": "the protocol of the Service port or dependency",
    "quota": "the name of the ResourceQuota",
    "rate": "the observed request rate",
    "reason": "the reason code or error message behind the diagnosis",
    "releasedWorkloads": "the workloads that the change released, as `Kind/name/REVISION` with the earlier revision",
    "remoteService": "the Service, as `namespace/name`, to whose owners the alert is forwarded",
    "remedy": "a manual fix that is more specific than the default advice for the cause",
    "replicas": "the workload's replica count",
    "replicasBefore": "the replica count before the scaling",
    "requested": "the requested amount of the resource",
    "resource": "the resource that is insufficient or, for RBACForbidden, the API resource that is denied",
    "restartedDatastore": "a datastore that a revert restarts, so that a recovery does not confirm the cause",
    "restartedWorkloads": "the workloads (`Kind/name`) whose pods started with a ConfigMap in `editedObjects`",
    "revertCommand": "the `kubectl incident revert` command that previews and reverts the change",
    "revertResult": "`Unchanged` or `Lasting` (it may have left damage), if reverting the change did not help",
    "revertEffects": "what `revertCommand` does to each object, as in `creates ConfigMap/a, restores Deployment/b`",
    "route": "the route whose requests go to the wrong backend",
    "rule": "the rule that injects the fault",
    "secret": "the name of the referenced Secret",
    "selector": "the Service's label selector",
    "selfReported": "`true` if no pod is ready, and the application answers its probe with an error status",
    "service": "the name of the Service",
    "serviceAccount": "the name of the ServiceAccount",
    "storageClass": "the name of the StorageClass",
    "suggestedMaxReplicas": "the proposed `spec.maxReplicas` for the autoscaler",
    "suggestedMemoryLimit": "twice the limit and at least 1.5 times the observed peak, rounded up to a whole MiB",
    "suggestedPercent": "the proposed increase in volume size, in percent",
    "suspectedChange": "the first object of the change, with its revision or change ID",
    "taint": "the taint that the pod does not tolerate",
    "targetPort": "the Service's `targetPort`",
    "throttledRatio": "the fraction of CFS periods that were throttled, from 0 to 1",
    "unreachableHost": "a host other than a Service to which the pods log connection errors while none is ready",
    "usage": "the observed CPU or disk usage",
    "used": "the amount of the quota that is in use",
    "usedBy": "where the volume is mounted",
    "usedPercent": "how full the volume is, in percent",
    "user": "the user name whose login is rejected",
    "variable": "the environment variable or setting that holds the address",
    "verb": "the API verb that is denied",
    "violation": "the pod settings that violate the policy",
    "volume": "the name of the volume",
    "vpa": "the name of the VerticalPodAutoscaler",
    "webhook": "the name of the admission webhook",
}
"""General descriptions of the facts that causes declare. ``Record.values`` adds details for a single cause."""

KNOWN: Mapping[Cause, frozenset[str]] = {cause: frozenset((*COMMON, *cause.record.facts.split())) for cause in Cause}
"""The fact names allowed for each cause."""
