"""The executive dashboard: Incident counts, outcomes, recovery time and estimated savings."""

from generators.dashboards.models import MODEL_COSTS
from generators.dashboards.panel import Dashboard, Panel, Row, Target, Text, Unit, Variable
from generators.dashboards.promql import grown, most, or_zero, quantile, recent
from incident_commander._adapters.telemetry.instruments import incidents

_FIXED = 'outcome=~"Remediated|Prevented"'
_SELFHEALED = 'outcome="SelfHealed"'
_RECOMMENDED = 'outcome="Recommended"'
_FAILED = 'result="Failed"'
_NEEDS_MANUAL_ACTION = 'outcome=~"Escalated|Inconclusive|RolledBack|Expired|Rejected"'
_COUNT = grown(incidents.RECOVERY_DURATION, (), _FIXED, end="_count")
_SECONDS = grown(incidents.RECOVERY_DURATION, (), _FIXED, end="_sum")
_MINUTES_SAVED = f"({_COUNT}) * $baseline_minutes - ({_SECONDS}) / 60"
_RED_ABOVE_ZERO = ((None, "green"), (1, "red"))

_ASSUMPTIONS = """\
**Minutes and money saved depend on two values that you set at the top of this page.** *Manual recovery minutes* is
how long your team takes from an alert to recovery without Incident Commander; *cost per minute* is what a minute of
such an outage costs you. Neither is measured here.

Each verified fix (`Remediated`, `Prevented`) saves the manual recovery time
minus the actual recovery time. Self-healed, recommended and escalated Incidents save nothing. A
fix that took longer than manual recovery reduces the total.
"""


def _build_stat_panel(
    title: str, description: str, expr: str, unit: Unit = Unit.SHORT, *, red: bool = False, width: int = 4
) -> Panel:
    thresholds = _RED_ABOVE_ZERO if red else ((None, "blue"),)
    return Panel(
        title, description, unit, [Target(expr, instant=True)], "stat", width, 4, decimals=0, thresholds=thresholds
    )


EXECUTIVE = Dashboard(
    uid="incident-commander-executive",
    title="Incident Commander / Executive",
    description="Incidents, outcomes, time to verified recovery, and what was saved under your own assumptions.",
    since="now-30d",
    variables=(
        Variable(
            "baseline_minutes", "Manual recovery minutes", "30", "Your assumption: time from alert to manual recovery."
        ),
        Variable("cost_per_minute", "Cost per minute", "100", "Your assumption: what a minute of outage costs."),
        Variable("currency", "Currency", "USD", "Currency of the cost."),
    ),
    rows=(
        Row(
            "Summary",
            (
                _build_stat_panel(
                    "Incidents",
                    "Finished Incidents, with any outcome.",
                    or_zero(f"({grown(incidents.INCIDENTS_ENDED)})"),
                ),
                _build_stat_panel(
                    "Fixed and verified",
                    "A plan was executed, and the workload, alert and policy checks passed afterwards.",
                    or_zero(f"({grown(incidents.INCIDENTS_ENDED, (), _FIXED)})"),
                ),
                _build_stat_panel(
                    "Self-healed",
                    "The alert resolved and the workload was measured healthy before anything was done.",
                    or_zero(f"({grown(incidents.INCIDENTS_ENDED, (), _SELFHEALED)})"),
                ),
                _build_stat_panel(
                    "Recommended only",
                    "Mode Observe, or owned by GitOps: the plan was shown and nothing was changed.",
                    or_zero(f"({grown(incidents.INCIDENTS_ENDED, (), _RECOMMENDED)})"),
                ),
                _build_stat_panel(
                    "Needed manual action",
                    "Escalated, inconclusive, undone, expired or rejected.",
                    or_zero(f"({grown(incidents.INCIDENTS_ENDED, (), _NEEDS_MANUAL_ACTION)})"),
                ),
                _build_stat_panel(
                    "Undo failed",
                    "Unsuccessful changes whose undo failed or could not be confirmed. Should be 0.",
                    or_zero(f"({grown(incidents.UNDO_RESULTS, (), _FAILED)})"),
                    red=True,
                ),
            ),
        ),
        Row(
            "Time to verified recovery",
            (
                Panel(
                    "Typical (p50)",
                    "Median time from the first alert to verified recovery in the selected range, estimated from a "
                    "histogram.",
                    Unit.SECONDS,
                    [Target(quantile(0.5, incidents.RECOVERY_DURATION, (), _FIXED, "$__range"), instant=True)],
                    "stat",
                    4,
                    8,
                    decimals=0,
                    thresholds=((None, "blue"),),
                ),
                Panel(
                    "Slow (p90)",
                    "90th percentile of the time to verified recovery in the selected range.",
                    Unit.SECONDS,
                    [Target(quantile(0.9, incidents.RECOVERY_DURATION, (), _FIXED, "$__range"), instant=True)],
                    "stat",
                    4,
                    8,
                    decimals=0,
                    thresholds=((None, "blue"),),
                ),
                Panel(
                    "From firing to verified recovery",
                    "p50 and p90 for verified fixes, in one-hour windows. Gaps are hours without a fix.",
                    Unit.SECONDS,
                    [
                        Target(quantile(0.5, incidents.RECOVERY_DURATION, (), _FIXED, "1h"), "p50"),
                        Target(quantile(0.9, incidents.RECOVERY_DURATION, (), _FIXED, "1h"), "p90"),
                    ],
                    width=16,
                ),
            ),
        ),
        Row(
            "Incident impact",
            (
                Panel(
                    "User impact duration",
                    "Based on failed requests and ready pods, or on the alert's duration if neither is available.",
                    Unit.MINUTES,
                    [Target(or_zero(f"({grown(incidents.IMPACT_MINUTES)})"), instant=True)],
                    "stat",
                    8,
                    4,
                    decimals=0,
                    thresholds=((None, "blue"),),
                ),
                Panel(
                    "Estimated cost",
                    "Based on the targets' ServiceProfiles. Excludes Incidents without one.",
                    Unit.WHOLE,
                    [Target(or_zero(f"({grown(incidents.IMPACT_COST, ('currency',))})"), "{{currency}}", instant=True)],
                    "stat",
                    16,
                    4,
                    decimals=0,
                    thresholds=((None, "blue"),),
                ),
            ),
        ),
        MODEL_COSTS,
        Row(
            "Estimated savings",
            (
                Text("Assumptions", _ASSUMPTIONS, width=14, height=6),
                Panel(
                    "Minutes saved",
                    "Verified fixes x manual recovery minutes, minus the actual recovery time. See the assumptions.",
                    Unit.MINUTES,
                    [Target(or_zero(f"({_MINUTES_SAVED})"), instant=True)],
                    "stat",
                    5,
                    6,
                    decimals=0,
                    thresholds=((None, "red"), (0, "green")),
                    lowest=None,
                ),
                Panel(
                    "Money saved ($currency)",
                    "Minutes saved x cost per minute, in the selected currency. See the assumptions.",
                    Unit.WHOLE,
                    [Target(or_zero(f"(({_MINUTES_SAVED}) * $cost_per_minute)"), instant=True)],
                    "stat",
                    5,
                    6,
                    decimals=0,
                    thresholds=((None, "red"), (0, "green")),
                    lowest=None,
                ),
            ),
        ),
        Row(
            "Trend",
            (
                Panel(
                    "Incidents by outcome",
                    "Finished Incidents per interval.",
                    Unit.SHORT,
                    [Target(recent(incidents.INCIDENTS_ENDED, ("outcome",)), "{{outcome}}")],
                    stack=True,
                    interval="1h",
                ),
                Panel(
                    "Incidents by severity",
                    "New Incidents per interval.",
                    Unit.SHORT,
                    [Target(recent(incidents.INCIDENTS_OPENED, ("severity",)), "{{severity}}")],
                    stack=True,
                    interval="1h",
                ),
                Panel(
                    "Most frequent causes",
                    "The ten most frequently diagnosed causes of finished Incidents.",
                    Unit.SHORT,
                    [
                        Target(
                            or_zero(f"topk(10, {grown(incidents.INCIDENT_CAUSES, ('cause',))} > 0)"),
                            "{{cause}}",
                            instant=True,
                        )
                    ],
                    "bargauge",
                    decimals=0,
                    thresholds=((None, "blue"),),
                ),
                Panel(
                    "Open now",
                    "Incidents in progress or awaiting approval.",
                    Unit.SHORT,
                    [Target(most(incidents.OPEN_INCIDENTS, ("phase",)), "{{phase}}")],
                    stack=True,
                ),
            ),
        ),
    ),
)
