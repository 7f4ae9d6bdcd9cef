"""The facts of a hypothesis, which runbooks refer to as ``${facts.NAME}``.

All values are text of at most 256 characters; quantities are written as Kubernetes writes them. A fact that could not
be observed is absent, and a runbook step that needs it is not a candidate.
"""

from __future__ import annotations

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
    "outside": "the application's error about a problem outside the cluster, such as an unpaid account",
    "changedConfigMap": "a ConfigMap that the pods read and that was edited just before the failure",
    "configError": "parse or validation errors in the log of a failing pod, after a ConfigMap edit or in a CronJob",
    "upgradedRelease": "the Helm release whose upgrade changed both the pod template and `changedConfigMap`",
    "configReadAtStart": (
        "`true` or `false`: pods read the ConfigMap only at startup (environment or `subPath`), or were replaced "
        "after the edit and are still running"
    ),
    "changedSinceStart": (
        "a ConfigMap, Secret or Service (`Kind/name`) that changed after all pods read it, or that a database has "
        "since reloaded so that it rejects their login"
    ),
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
    "lasting": "the permanent fix for the latest revision, if a rollback is the immediate fix",
    "avoid": "actions that are harmful or useless in this case, beyond the usual ones for the cause",
}
"""Facts available on any hypothesis about a workload or pod."""

SHARED_FACTS: Mapping[str, str] = {
    "changed": "what the newest revision changed in the container, of: image, command, args, env, config, resources, "
    "probes, ports, volumes, placement, network, other",
    "suggestedMemoryLimit": "twice the limit and at least 1.5 times the observed peak, rounded up to a whole MiB",
    "unreachableHost": "a host other than a Service to which the pods log connection errors while none is ready",
    "remedy": "a manual fix that is more specific than the default advice for the cause",
}
"""Descriptions of facts that several causes share."""

KNOWN: Mapping[Cause, frozenset[str]] = {cause: frozenset((*COMMON, *cause.record.facts.split())) for cause in Cause}
"""The fact names allowed for each cause."""
