"""Export release verdicts to Prometheus."""

import math

from prometheus_client import CollectorRegistry

from incident_commander._adapters.telemetry.instruments import releases
from incident_commander._facts.metrics.requests.sources import RequestSignal
from incident_commander._facts.releases.verdict import Analysis


class ReleaseMetrics:
    """Counts verdicts, and retains the measurements of the latest ones."""

    def __init__(self, registry: CollectorRegistry) -> None:
        self._verdicts = releases.RELEASES.make(registry)
        releases.RELEASES.begin(self._verdicts)
        self._gauges = {
            RequestSignal.ERRORS: releases.RELEASE_ERRORS.make(registry),
            RequestSignal.LATENCY: releases.RELEASE_LATENCY.make(registry),
        }

    def record(self, analysis: Analysis) -> None:
        """Count a verdict and export its measurements."""
        self._verdicts.labels(analysis.verdict).inc()
        for signal, gauge in self._gauges.items():
            for side, summary in (("before", analysis.before), ("after", analysis.after)):
                level = summary.get_level(signal) if summary else None
                gauge.labels(analysis.verdict, side).set(math.nan if level is None else level)
