"""Release analysis metrics."""

from incident_commander._adapters.telemetry.instruments.instrument import Source, counter, gauge

VERDICTS = ("Good", "Regressed", "NotJudged")
_SIDES = ("before", "after")

RELEASES = counter("releases_total", Source.DETECTOR, "Releases that reached a verdict.", verdict=VERDICTS)
RELEASE_ERRORS = gauge(
    "release_error_ratio",
    Source.DETECTOR,
    "Error ratio before and after the latest release with each verdict.",
    verdict=VERDICTS,
    side=_SIDES,
)
RELEASE_LATENCY = gauge(
    "release_latency_seconds",
    Source.DETECTOR,
    "Mean latency before and after the latest release with each verdict.",
    verdict=VERDICTS,
    side=_SIDES,
)
