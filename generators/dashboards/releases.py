"""The release analysis row of the operations dashboard."""

from generators.dashboards.panel import Panel, Row, Target, Unit
from generators.dashboards.promql import most, recent
from incident_commander._adapters.telemetry.instruments import releases

RELEASES = Row(
    "Release analysis",
    (
        Panel(
            "Releases by verdict",
            "Each verdict is also an Event on the workload. Empty without prometheus.url.",
            Unit.SHORT,
            [Target(recent(releases.RELEASES, ("verdict",)), "{{verdict}}")],
            width=8,
            stack=True,
        ),
        *(
            Panel(
                f"{title} before and after",
                "The latest release with each verdict. Its Event names the workload.",
                unit,
                [Target(most(metric, ("verdict", "side")), "{{verdict}}: {{side}}")],
                width=8,
            )
            for title, unit, metric in (
                ("Error ratio", Unit.RATIO, releases.RELEASE_ERRORS),
                ("Mean latency", Unit.SECONDS, releases.RELEASE_LATENCY),
            )
        ),
    ),
)
