"""The alert about a regressed release, and when it resolves. Pure."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander._facts.metrics.requests.catalogue import Shape
from incident_commander._facts.metrics.requests.counts import Interval
from incident_commander._facts.metrics.requests.sources import RequestSignal, Source
from incident_commander._facts.releases.release import Release
from incident_commander._facts.releases.verdict import Analysis, Baseline, format_level
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._processes.scanner.detection.alerts import REVISION_LABEL, build_alert
from incident_commander._processes.scanner.detection.symptoms import Symptom
from incident_commander._processes.scanner.detection.workloads import Workload
from incident_commander.api.detection import DOUBT_LABEL, REQUEST_SIGNAL_LABEL, REQUEST_SOURCE_LABEL, DetectedFailure
from incident_commander.api.incident import Alert

_RECOVERED_FRACTION = 0.25
_MIN_RECOVERY_SECONDS = 60
_MIN_AFFECTED_REQUESTS = 20
"""A recovery needs enough requests that this many would otherwise have failed or been slow."""
_MIN_AFFECTED_PROBES = 3


@dataclass(slots=True)
class Regression:
    """An ongoing regression. Its alert holds everything that a restarted detector needs."""

    alert: Alert
    signal: RequestSignal
    before: float
    after: float
    is_sent: bool = False
    is_acknowledged: bool = False
    silence_id: str | None = None
    source: Source | None = None

    @property
    def key(self) -> tuple[str, datetime]:
        """The identity of the alert."""
        return self.alert.fingerprint, self.alert.starts_at

    @property
    def had_pods(self) -> bool:
        """Whether the workload had pods when it regressed. Otherwise their absence is the failure, not its end."""
        return "pods" in self.alert.annotations

    @classmethod
    def parse(cls, alert: Alert) -> Regression:
        """Read an alert. Raises ``ValueError`` if the detector cannot have sent it."""
        before, after = (float(alert.annotations.get(side, "")) for side in ("before", "after"))
        return cls(alert, RequestSignal(alert.labels.get(REQUEST_SIGNAL_LABEL, "")), before, after)

    def has_recovered(self, intervals: Sequence[Interval], now: datetime) -> bool:
        """Return True if the latest requests are back near the baseline. Missing data is no recovery."""
        since = now.timestamp() - _MIN_RECOVERY_SECONDS
        own = [i for i in intervals if i.pod.startswith(f"{self.alert.labels.get(REVISION_LABEL)}-")]
        if own and own[-1].end > intervals[-1].end - _MIN_RECOVERY_SECONDS:
            intervals = own  # Old pods would dilute the regression.
        is_errors, total, requests = self.signal is RequestSignal.ERRORS, 0.0, 0.0
        needed = _MIN_AFFECTED_PROBES if self.source and self.source.shape is Shape.PROBE else _MIN_AFFECTED_REQUESTS
        for interval in reversed(intervals):
            if interval.end <= since and requests * (self.after if is_errors else 1) >= needed:
                return total / requests <= self.before + _RECOVERED_FRACTION * (self.after - self.before)
            total += interval.failures if is_errors else interval.latency_seconds
            requests += interval.requests if is_errors else interval.timed
        return False


def build_regression(
    workload: Workload, release: Release, analysis: Analysis, cluster_labels: Mapping[str, str]
) -> Regression:
    """Build the alert for a verdict. It starts when the verdict was reached, so a restart builds the same one."""
    signal = analysis.signal or RequestSignal.ERRORS
    written = release.change.main_edit.object if release.change and release.path else build_target_ref(release.workload)
    changed = f" to {written.short_ref}" if analysis.caller or release.path else ""
    symptom = Symptom(
        DetectedFailure.REGRESSION,
        workload.object,
        f"after the change{changed} at {release.at:%H:%M}Z, {describe_analysis(analysis)}",
        pods=workload.pods,
        revision=release.replica_set or release.key,
    )
    labels = {**cluster_labels, REQUEST_SOURCE_LABEL: analysis.source, REQUEST_SIGNAL_LABEL: signal.value}
    labels |= {DOUBT_LABEL: analysis.doubt.value} if analysis.doubt else {}
    alert = build_alert(symptom, labels, analysis.decided_at or workload.now)
    sides = {"before": analysis.before, "after": analysis.after}
    levels = {name: f"{(side and side.get_level(signal)) or 0:.4g}" for name, side in sides.items()}
    return Regression.parse(alert.model_copy(update={"annotations": alert.annotations | levels}))


def describe_analysis(analysis: Analysis) -> str:
    """State the verdict's reason, followed by the traffic on both sides of the comparison."""
    names = ("Old pods", "New pods") if analysis.baseline is Baseline.OLD_PODS else ("Before", "After")
    sentences = [analysis.message]
    for name, side in zip(names, (analysis.before, analysis.after), strict=True):
        if side:
            latency = side.mean_latency_seconds
            mean = "" if latency is None else f", mean latency {format_level(RequestSignal.LATENCY, latency)}"
            sentences.append(f"{name}: {side.errors:,} of {side.requests:,} requests failed{mean}")
    return ". ".join(sentences)
