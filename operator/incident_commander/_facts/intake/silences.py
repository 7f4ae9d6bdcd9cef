"""Match Alertmanager silences against the detector's alerts. Pure.

Users write silences for their own rules, whose labels differ. A doubtful silence therefore applies: Alertmanager still
delivers the rule's alert if the silence does not cover it.
"""

import re
from collections.abc import Collection, Mapping, Sequence

import re2

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander.api.detection import DetectedFailure, is_regression
from incident_commander.api.incident import Alert

_OBJECT_LABELS = ("deployment", "statefulset", "daemonset", "rollout", "job_name", "cronjob", "persistentvolumeclaim")
_CLUSTER_LABELS = ("cluster", "prometheus")
_EXPORTER = "kube-state-metrics"
_RULES = (
    "KubePodCrashLooping KubePodNotReady KubeContainerWaiting KubeDeploymentReplicasMismatch "
    "KubeDeploymentRolloutStuck KubeStatefulSetReplicasMismatch KubeStatefulSetUpdateNotRolledOut "
    "KubeDaemonSetRolloutStuck ContainerCrashLooping ContainerImagePullFailing ContainerConfigMissing "
    "ContainerCannotStart ContainerOOMKilled PodNotReady DeploymentCreatesNoPods DeploymentReplicasMissing "
    "DeploymentRolloutStuck StatefulSetReplicasMissing DaemonSetPodsMissing ServiceWithoutEndpoints"
)
"""The rules of kubernetes-mixin and the chart that report the same failures."""
_CUSTOM_RULE = re.compile(r"crash|restart|oom|imagepull|replicas|rollout|endpoints|pod.*(ready|health)", re.IGNORECASE)
_REQUEST_RULE = re.compile(r"error|fail|5xx|success|availab|latenc|slo|duration|response|burn", re.IGNORECASE)
_QUEUE_RULE = re.compile(r"queue|backlog|lag|consum|message|worker", re.IGNORECASE)
_OPTIONS = re2.Options()
_OPTIONS.log_errors = False


def is_silenced(alert: Alert, silences: Sequence[Object], *, strict: bool = False) -> bool:
    """Return True if an active silence covers a detected alert."""
    return find_silence(alert, silences, strict=strict) is not None


def find_silence(alert: Alert, silences: Sequence[Object], *, strict: bool = False) -> str | None:
    """Return the ID of an active silence that covers a detected alert, or a rule's alert for the same failure.

    ``strict`` excludes doubtful silences, which must never pause a page.
    """
    values: dict[str, Collection[str]] = {
        **dict.fromkeys(_OBJECT_LABELS, ("",)),
        **{label: alert.annotations.get(f"{label}s", "").split(" ") for label in ("pod", "container", "node")},
        **{label: (value,) for label, value in alert.labels.items()},
        "alertname": (alert.name,) if is_regression(alert) else (alert.name, *_RULES.split()),
        "severity": ("warning", "critical"),
    }
    active = (s for s in silences if fields.text(s, "status", "state") == "active")
    covers = _matches_all if strict else _applies
    return min((fields.text(s, "id") for s in active if covers(fields.items(s, "matchers"), values)), default=None)


def _matches_all(matchers: Sequence[Object], values: Mapping[str, Collection[str]]) -> bool:
    return all(any(_matches(m, value) for value in values.get(fields.text(m, "name"), ("",))) for m in matchers)


def _applies(matchers: Sequence[Object], values: Mapping[str, Collection[str]]) -> bool:
    """Return True if no matcher rules the failure out. Unknown labels need a matcher that selects the failure."""
    is_selected, has_unknown = False, False
    names = [name for label in ("namespace", *_OBJECT_LABELS) for name in values.get(label, ())]
    similar = _REQUEST_RULE if DetectedFailure.REGRESSION in values["alertname"] else _CUSTOM_RULE
    similar = _QUEUE_RULE if DetectedFailure.BACKLOG in values["alertname"] else similar
    for matcher in matchers:
        label, pattern = fields.text(matcher, "name"), fields.text(matcher, "value")
        is_match = any(_matches(matcher, value) for value in values.get(label, names))
        is_selected |= is_match and not _matches(matcher, "")
        if label not in values or _EXPORTER in pattern:
            has_unknown |= not _matches(matcher, "")
            is_selected |= label in _CLUSTER_LABELS or _EXPORTER in pattern
        elif label == "alertname" and similar.search(pattern) and pattern not in list(DetectedFailure):
            has_unknown |= not is_match
        elif not is_match:
            return False
    return is_selected or not has_unknown


def _matches(matcher: Object, value: str) -> bool:
    """Evaluate a matcher like Alertmanager: regular expressions are anchored, and ``isEqual`` defaults to true."""
    pattern = fields.text(matcher, "value")
    try:
        is_equal = bool(re2.fullmatch(pattern, value, _OPTIONS)) if matcher.get("isRegex") else pattern == value
    except re2.error:
        return True
    return is_equal == (matcher.get("isEqual") is not False)
