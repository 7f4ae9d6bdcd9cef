"""Alerting and recording rules, and the evaluation of alerts."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from functools import lru_cache

from incident_commander._core.consensus.canonical import compute_digest
from incident_commander._facts.promql.syntax import Node, parse
from incident_rehearsal._simulator.prometheus.evaluator import Evaluator, Sample

_PLACEHOLDER = re.compile(r"\{\{\s*(?:\$labels\.(\w+)|\$value( \| humanizePercentage)?)\s*\}\}")


@dataclass(frozen=True, slots=True)
class Rule:
    """An alerting rule. ``for_seconds`` is Prometheus' ``for``."""

    alert: str
    expression: str
    for_seconds: float = 60.0
    severity: str = "warning"
    summary: str = ""
    runbook_url: str = ""


@dataclass(frozen=True, slots=True)
class RecordingRule:
    """A rule that stores its result as the metric ``record``."""

    record: str
    expression: str


@dataclass(frozen=True, slots=True)
class ActiveAlert:
    """An alert of a rule. ``fired_at`` is None while it is pending, and ``resolved_at`` until it resolves."""

    labels: Mapping[str, str]
    annotations: Mapping[str, str]
    pending_since: datetime
    fired_at: datetime | None = None
    resolved_at: datetime | None = None
    value: float = 0.0
    expression: str = ""
    """The rule's PromQL expression."""

    @property
    def fingerprint(self) -> str:
        """A hash of the labels. Prometheus uses FNV-1a, but only equality matters here."""
        return _hash_labels(tuple(self.labels.items())).removeprefix("sha256:")[:16]


@dataclass(slots=True)
class RuleState:
    """A rule with the instances that are pending or firing."""

    rule: Rule
    tree: Node
    active: dict[str, ActiveAlert] = field(default_factory=dict)

    @classmethod
    def of(cls, rule: Rule) -> RuleState:
        """Parse the expression. Raises ``PromQLError``."""
        return cls(rule, parse(rule.expression))

    def evaluate(self, evaluator: Evaluator, now: datetime) -> list[ActiveAlert]:
        """Evaluate the rule and return the newly resolved alerts."""
        active: dict[str, ActiveAlert] = {}
        for sample in evaluator.vector(self.tree, now.timestamp()):
            labels = self._build_labels(sample)
            key = _hash_labels(tuple(labels.items()))
            since = self.active[key].pending_since if key in self.active else now
            fired = self.active[key].fired_at if key in self.active else None
            if fired is None and (now - since).total_seconds() >= self.rule.for_seconds:
                fired = now
            notes = {"summary": _render_template(self.rule.summary, sample)}
            if self.rule.runbook_url:
                notes["runbook_url"] = self.rule.runbook_url
            active[key] = ActiveAlert(labels, notes, since, fired, None, sample.value, self.rule.expression)
        resolved = [alert for key, alert in self.active.items() if key not in active and alert.fired_at is not None]
        self.active = active
        return [replace(alert, resolved_at=now) for alert in resolved]

    def _build_labels(self, sample: Sample) -> dict[str, str]:
        labels = {key: value for key, value in sample.labels.items() if key != "__name__"}
        return labels | {"alertname": self.rule.alert, "severity": self.rule.severity}


@lru_cache(maxsize=1024)
def _hash_labels(labels: tuple[tuple[str, str], ...]) -> str:
    return compute_digest(dict(labels))


def _render_template(template: str, sample: Sample) -> str:
    def substitute(match: re.Match[str]) -> str:
        if match[1]:
            return sample.labels.get(match[1], "")
        return f"{sample.value * 100:.4g}%" if match[2] else f"{sample.value:.4g}"

    return _PLACEHOLDER.sub(substitute, template)


def format_timestamp(moment: datetime) -> str:
    """Format a time as RFC 3339 with milliseconds, like Alertmanager."""
    return moment.astimezone(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def group_key(labels: Mapping[str, str]) -> str:
    """Build Alertmanager's group key."""
    pairs = ", ".join(f'{key}="{value}"' for key, value in sorted(labels.items()))
    return f"{{}}:{{{pairs}}}"


DEFAULT_RULES: tuple[Rule, ...] = (
    Rule(
        "KubePodCrashLooping",
        'max_over_time(kube_pod_container_status_waiting_reason{reason="CrashLoopBackOff"}[2m]) >= 1',
        60.0,
        "critical",
        "{{ $labels.namespace }}/{{ $labels.pod }} ({{ $labels.container }}) is in waiting state CrashLoopBackOff",
    ),
    Rule(
        "KubeDeploymentReplicasMismatch",
        "kube_deployment_spec_replicas > kube_deployment_status_replicas_available",
        120.0,
        "warning",
        "{{ $labels.namespace }}/{{ $labels.deployment }} has had unavailable replicas for 2 minutes",
    ),
    Rule(
        "DeploymentCreatesNoPods",
        'kube_deployment_status_condition{condition="ReplicaFailure",status="true"} == 1',
        60.0,
        "critical",
        "{{ $labels.namespace }}/{{ $labels.deployment }} cannot create its pods",
    ),
    Rule(
        "KubeContainerWaiting",
        "sum by (namespace, pod, container) "
        '(kube_pod_container_status_waiting_reason{reason!~"CrashLoopBackOff|ContainerCreating"}) > 0',
        90.0,
        "warning",
        "{{ $labels.namespace }}/{{ $labels.pod }} ({{ $labels.container }}) has been waiting for more than a minute",
    ),
    Rule(
        "ContainerOOMKilled",
        'kube_pod_container_status_last_terminated_reason{reason="OOMKilled"} == 1 and on (namespace, pod, container) '
        "increase(kube_pod_container_status_restarts_total[5m]) > 0",
        30.0,
        "critical",
        "{{ $labels.namespace }}/{{ $labels.pod }} ({{ $labels.container }}) was OOM-killed",
    ),
    Rule(
        "ContainerMemoryNearLimit",
        "max by (namespace, pod, container) (container_memory_working_set_bytes) / max by (namespace, pod, container) "
        '(kube_pod_container_resource_limits{resource="memory"}) > 0.9',
        30.0,
        "warning",
        "{{ $labels.namespace }}/{{ $labels.pod }} ({{ $labels.container }}) uses {{ $value | humanizePercentage }} "
        "of its memory limit",
    ),
    Rule(
        "CPUThrottlingHigh",
        "sum by (namespace, pod, container) (increase(container_cpu_cfs_throttled_periods_total[5m])) / "
        "sum by (namespace, pod, container) (increase(container_cpu_cfs_periods_total[5m])) > 0.25",
        120.0,
        "info",
        "{{ $labels.namespace }}/{{ $labels.pod }} ({{ $labels.container }}) is throttled "
        "{{ $value | humanizePercentage }} of the time",
    ),
    Rule("KubeJobFailed", 'kube_job_failed{condition="true"} > 0', 60.0, "warning", "{{ $labels.job_name }} failed"),
    Rule(
        "KubePodNotScheduled",
        'kube_pod_status_phase{phase="Pending"} == 1 and on (namespace, pod) kube_pod_info{node=""} == 1',
        120.0,
        "warning",
        "{{ $labels.namespace }}/{{ $labels.pod }} cannot be scheduled",
    ),
    Rule(
        "KubeHpaMaxedOut",
        "kube_horizontalpodautoscaler_status_current_replicas == kube_horizontalpodautoscaler_spec_max_replicas",
        120.0,
        "warning",
        "{{ $labels.namespace }}/{{ $labels.horizontalpodautoscaler }} is at its maximum",
    ),
    Rule(
        "KubeNodeNotReady",
        'kube_node_status_condition{condition="Ready",status="true"} == 0',
        60.0,
        "critical",
        "{{ $labels.node }} is not ready",
    ),
    Rule(
        "KubeNodePressure",
        'kube_node_status_condition{condition=~"MemoryPressure|DiskPressure|PIDPressure",status="true"} == 1',
        60.0,
        "warning",
        "{{ $labels.node }} is under {{ $labels.condition }}",
    ),
    Rule(
        "DrainWaits",
        "kube_poddisruptionbudget_status_pod_disruptions_allowed == 0 "
        "and on (namespace) (kube_pod_info and on (node) kube_node_spec_unschedulable == 1)",
        180.0,
        "warning",
        "{{ $labels.namespace }}/{{ $labels.poddisruptionbudget }} blocks evictions from a cordoned node",
    ),
)
"""Rules modelled on kubernetes-mixin and the local test cluster, with shorter ``for`` durations."""
