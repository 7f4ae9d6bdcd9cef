"""Scanner and prediction metrics."""

from incident_commander._adapters.telemetry.instruments.instrument import Source, counter, gauge
from incident_commander._facts.forecasting.result import Status

SCANNER_SERIES = gauge(
    "scanner_series",
    Source.SCANNER,
    "Scanned series by their latest forecast. Warning: exhaustion is expected within the horizon. Watch: growing, "
    "but later or less certain.",
    status=tuple(s.value for s in Status),
)
SCANNER_RUNWAY = gauge(
    "scanner_runway_seconds",
    Source.SCANNER,
    "Time left for each resource's most urgent warning. The earliest and latest estimates bound its 80% interval.",
    resource="a built-in resource or the name of a user-defined series",
    estimate=("earliest", "expected", "latest"),
)
SCANNER_QUERIES = counter("scanner_queries_total", Source.SCANNER, "Queries charged to the scanner's budget.")
SCANNER_ERRORS = gauge("scanner_errors", Source.SCANNER, "Query and submission problems in the latest scan.")
PREDICTIONS = gauge(
    "scanner_predictions",
    Source.COORDINATOR,
    "Retained predicted Incidents, by what followed. Passed: the risk ended without an outage or a fix.",
    result=("Open", "Outage", "Passed", "Prevented"),
)
