"""The API server's defaults (``pkg/apis/*/defaults.go``) for the fields that controllers and plans read."""

from collections.abc import Callable, Mapping
from typing import Any

from incident_commander._core.ports import Object

Spec = dict[str, Any]


def apply_defaults(resource: str, obj: Object) -> None:
    """Apply the defaults for a ``Kind.resource`` to an object, in place."""
    set_defaults = _DEFAULTS.get(resource)
    if set_defaults is not None:
        set_defaults(obj.setdefault("spec", {}))


def _set_missing(target: Spec, **values: Any) -> None:
    for key, value in values.items():
        target.setdefault(key, value)


def _default_deployment(spec: Spec) -> None:
    _set_missing(spec, replicas=1, strategy={}, revisionHistoryLimit=10, progressDeadlineSeconds=600)
    strategy = spec["strategy"]
    _set_missing(strategy, type="RollingUpdate")
    if strategy["type"] == "RollingUpdate":
        _set_missing(strategy, rollingUpdate={})
        _set_missing(strategy["rollingUpdate"], maxUnavailable="25%", maxSurge="25%")
    _default_template(spec)


def _default_replica_set(spec: Spec) -> None:
    _set_missing(spec, replicas=1)
    _default_template(spec)


def _default_stateful_set(spec: Spec) -> None:
    _set_missing(spec, replicas=1, podManagementPolicy="OrderedReady", revisionHistoryLimit=10, updateStrategy={})
    _set_missing(spec["updateStrategy"], type="RollingUpdate")
    if spec["updateStrategy"]["type"] == "RollingUpdate":
        _set_missing(spec["updateStrategy"], rollingUpdate={"partition": 0})
    _set_missing(spec, persistentVolumeClaimRetentionPolicy={"whenDeleted": "Retain", "whenScaled": "Retain"})
    _default_template(spec)


def _default_daemon_set(spec: Spec) -> None:
    _set_missing(spec, revisionHistoryLimit=10, updateStrategy={})
    _set_missing(spec["updateStrategy"], type="RollingUpdate")
    if spec["updateStrategy"]["type"] == "RollingUpdate":
        _set_missing(spec["updateStrategy"], rollingUpdate={"maxUnavailable": 1, "maxSurge": 0})
    _default_template(spec)


def _default_job(spec: Spec) -> None:
    _set_missing(spec, parallelism=1, completions=1, backoffLimit=6, suspend=False, completionMode="NonIndexed")
    _set_missing(spec, podReplacementPolicy="TerminatingOrFailed", manualSelector=False)
    if not spec["manualSelector"]:
        del spec["manualSelector"]
    _default_template(spec)


def _default_cron_job(spec: Spec) -> None:
    _set_missing(spec, concurrencyPolicy="Allow", suspend=False, successfulJobsHistoryLimit=3, failedJobsHistoryLimit=1)
    _default_template(spec.setdefault("jobTemplate", {}).setdefault("spec", {}))


def _default_service(spec: Spec) -> None:
    _set_missing(spec, type="ClusterIP", sessionAffinity="None", internalTrafficPolicy="Cluster")
    for port in spec.get("ports") or []:
        _set_missing(port, protocol="TCP", targetPort=port.get("port"))


def _default_autoscaler(spec: Spec) -> None:
    _set_missing(spec, minReplicas=1)


def _default_template(spec: Spec) -> None:
    template = spec.setdefault("template", {})
    template.setdefault("metadata", {})
    pod_spec_defaults(template.setdefault("spec", {}))


def pod_spec_defaults(spec: Spec) -> None:
    """Apply the defaults of a pod spec, in place."""
    _set_missing(
        spec,
        restartPolicy="Always",
        dnsPolicy="ClusterFirst",
        schedulerName="default-scheduler",
        securityContext={},
        terminationGracePeriodSeconds=30,
    )
    for container in (spec.get("initContainers") or []) + (spec.get("containers") or []):
        _default_container(container)


def _default_pod(spec: Spec) -> None:
    pod_spec_defaults(spec)
    _set_missing(
        spec, enableServiceLinks=True, preemptionPolicy="PreemptLowerPriority", priority=0, serviceAccountName="default"
    )
    for container in spec.get("containers") or []:
        resources = container["resources"]
        if resources.get("limits"):
            requests = resources.setdefault("requests", {})
            for key, value in resources["limits"].items():
                requests.setdefault(key, value)


def _default_container(container: Spec) -> None:
    image = str(container.get("image", ""))
    basename = image.rsplit("/", 1)[-1]
    is_latest = "@" not in basename and (":" not in basename or basename.endswith(":latest"))
    _set_missing(
        container,
        resources={},
        terminationMessagePath="/dev/termination-log",
        terminationMessagePolicy="File",
        imagePullPolicy="Always" if is_latest else "IfNotPresent",
    )
    for port in container.get("ports") or []:
        _set_missing(port, protocol="TCP")
    for probe in (container[key] for key in ("livenessProbe", "readinessProbe", "startupProbe") if container.get(key)):
        _set_missing(probe, timeoutSeconds=1, periodSeconds=10, successThreshold=1, failureThreshold=3)
        if "httpGet" in probe:
            _set_missing(probe["httpGet"], path="/", scheme="HTTP")


_DEFAULTS: Mapping[str, Callable[[Spec], None]] = {
    "pods": _default_pod,
    "services": _default_service,
    "deployments.apps": _default_deployment,
    "replicasets.apps": _default_replica_set,
    "statefulsets.apps": _default_stateful_set,
    "daemonsets.apps": _default_daemon_set,
    "jobs.batch": _default_job,
    "cronjobs.batch": _default_cron_job,
    "horizontalpodautoscalers.autoscaling": _default_autoscaler,
}
