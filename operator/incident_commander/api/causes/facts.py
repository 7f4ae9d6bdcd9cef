"""The facts of a hypothesis, which runbooks refer to as ``${facts.NAME}``.

All values are text of at most 256 characters; quantities are written as Kubernetes writes them. A fact that could not
be observed is absent, and a runbook step that needs it is not a candidate.
"""

from __future__ import annotations

from collections.abc import Mapping

from incident_commander.api.causes.records import Cause

COMMON: Mapping[str, str] = {
    "controller": "`Kind/name` of the top controller; absent for a bare Pod",
    "container": "the container in question",
    "pod": "one pod that shows the symptom",
    "currentRevision": "of a Deployment `deployment.kubernetes.io/revision`; of a StatefulSet or DaemonSet that "
    "of its newest ControllerRevision",
    "previousRevision": "the latest before it that is another program, not the same one before a restart",
    "previousHealthy": "`true`, `false` or `unknown`: whether the previous revision has served",
    "servedRevision": "the newest earlier revision of another program that is known to have served; only where the "
    "newest one can have brought the trouble",
    "migrated": "what was logged or noted of a migration of data that came with the newest revision",
    "outside": "what its program says of a trouble that nothing in the cluster mends, as an unpaid account",
    "changedConfigMap": "a ConfigMap that its pods read and that somebody edited right before the trouble",
    "configError": "parse or validation errors in the log of a failing pod, after a ConfigMap edit or in a CronJob",
    "upgradedRelease": "the Helm release whose upgrade changed both the pod template and `changedConfigMap`",
    "configReadAtStart": "`true` or `false`: pods read it only when they start, as environment or `subPath`; "
    "or they were replaced since the edit, and run on",
    "changedSinceStart": "a ConfigMap, Secret or Service, as `Kind/name`, changed after all of its pods had read it; "
    "or that a store has read anew since, and which refuses their login",
    "recentRollout": "`true` or `false`: the newest revision is younger than an hour, or became so before the symptom "
    "began by less than that; a mere restart does not count",
    "failureOnset": "`BeforeChange`, `AfterShortRun` (healthy for a minute) or `AfterLongRun` (five minutes), relative "
    "to the workload's last release or config edit; absent if that change never ran healthily",
    "failingSince": "when a healthy workload began to fail; only if the cause may lie outside its namespace",
    "failureMode": "`Exiting`, `Unready` or `AlertOnly`; set together with `failingSince`",
    "rolloutAgeSeconds": "age of the newest revision",
    "otherReplicasHealthy": "`true` or `false`: at least one other pod of the workload is ready",
    "readyReplicas": "pods that are ready",
    "desiredReplicas": "pods that are wanted",
    "lasting": "what makes the newest revision work, where going back to an earlier one helps at once",
    "avoid": "what makes it worse here, or does not help, where that is more than what usually does",
}
"""What any hypothesis about a workload or one of its pods may carry."""

OF_SEVERAL: Mapping[str, str] = {
    "changed": "what the newest revision changed in the container, of: image, command, args, env, config, resources, "
    "probes, ports, volumes, placement, network, other",
    "suggestedMemoryLimit": "twice the limit and at least 1.5 times the observed peak, rounded up to a whole MiB",
    "remedy": "what a person does about it, where more is known than what usually helps against the cause",
}
"""Facts of several causes that are not clear by their names."""

KNOWN: Mapping[Cause, frozenset[str]] = {cause: frozenset((*COMMON, *cause.record.facts.split())) for cause in Cause}
"""All that a hypothesis of each cause may carry."""
