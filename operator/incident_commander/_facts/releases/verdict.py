"""The result of a release analysis."""

import enum
from dataclasses import dataclass
from datetime import datetime

from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander.api.detection import AlertDoubt

SIGNAL_NAMES = {RequestSignal.ERRORS: "the error ratio", RequestSignal.LATENCY: "mean latency"}


class Verdict(enum.StrEnum):
    """The outcome. Only ``PENDING`` changes with time."""

    PENDING = "Pending"
    GOOD = "Good"
    REGRESSED = "Regressed"
    NOT_JUDGED = "NotJudged"
    REVERTED = "Reverted"
    """The operator has taken back a part of the deployment."""


class Reason(enum.StrEnum):
    """Why a release has its verdict, or is still pending."""

    NO_REGRESSION = "NoRegression"
    ERRORS_INCREASED = "ErrorsIncreased"
    LATENCY_INCREASED = "LatencyIncreased"
    REQUESTS_REJECTED = "RequestsRejected"
    CONSUMPTION_FELL = "ConsumptionFell"
    OBSERVING = "Observing"
    NO_RELEASE = "NoRelease"
    NO_METRICS = "NoMetrics"
    NO_BASELINE = "NoBaseline"
    MISSING_DATA = "MissingData"
    UNRELIABLE_METRICS = "UnreliableMetrics"
    CLIENT_ERRORS_INCREASED = "ClientErrorsIncreased"
    LOW_TRAFFIC = "LowTraffic"
    ROLLOUT_INCOMPLETE = "RolloutIncomplete"
    SUPERSEDED = "Superseded"
    OLD_PODS_DEGRADED = "OldPodsDegraded"
    DEPENDENCY_DEGRADED = "DependencyDegraded"
    INCONCLUSIVE = "Inconclusive"
    TIMEOUT = "Timeout"
    INCIDENT = "Incident"
    RECORDED = "RecordedByOperator"


class Baseline(enum.StrEnum):
    """The traffic that ``Analysis.before`` describes."""

    OLD_PODS = "OldPods"
    TIME_BEFORE = "TimeBefore"


@dataclass(frozen=True, slots=True)
class Summary:
    """The traffic on one side of a comparison."""

    seconds: int
    requests: int
    errors: int
    mean_latency_seconds: float | None

    @property
    def error_ratio(self) -> float:
        """The fraction of requests that failed."""
        return self.errors / max(self.requests, 1)

    def get_level(self, signal: RequestSignal) -> float | None:
        """Return the error ratio or the mean latency."""
        return self.error_ratio if signal is RequestSignal.ERRORS else self.mean_latency_seconds


@dataclass(frozen=True, slots=True)
class Analysis:
    """A verdict and its measurements. A side without requests is None."""

    verdict: Verdict
    reason: Reason
    message: str
    source: str = ""
    signal: RequestSignal | None = None
    baseline: Baseline = Baseline.TIME_BEFORE
    before: Summary | None = None
    after: Summary | None = None
    decided_at: datetime | None = None
    caller: str = ""
    """The calling workload, as Kind/name with any other namespace, if the source and the measurements are its own."""
    doubt: AlertDoubt | None = None
    """Set on a finding: why it decides no verdict."""
    findings: tuple[Analysis, ...] = ()
    """The first degradation of each kind that the detector reports although it decides no verdict."""
    incident: str = ""
    """The name of the Incident that the verdict comes from."""

    @property
    def is_reportable(self) -> bool:
        """Whether it shows a regression, or has a finding."""
        return self.verdict is Verdict.REGRESSED or bool(self.findings)


def format_level(signal: RequestSignal, level: float | None) -> str:
    """Format an error ratio, or a latency in seconds."""
    if level is None:
        return "-"
    if signal is RequestSignal.ERRORS:
        return f"{level:.1%}"
    return f"{level:.2f} s" if level >= 1 else f"{level * 1000:.{0 if level >= 0.01 else 1}f} ms"
