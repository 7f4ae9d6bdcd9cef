"""The transparency dashboard: diagnoses, votes, dissent, guard refusals and actions."""

from generators.dashboards.panel import Dashboard, Panel, Row, Target, Unit
from generators.dashboards.promql import grown, most, or_zero, quantile, recent
from incident_commander._adapters.telemetry.instruments import consensus, incidents

_TOP = 'rank="Top"'
_OTHER = 'rank="Other"'
_DECIDED = 'decision=~"Approved|Rejected"'
_APPROVAL_LATENCY_P90 = quantile(0.9, incidents.APPROVAL_DURATION, (), _DECIDED, "$__range")
_ANY_IS_RED = ((None, "green"), (1, "red"))


def _build_table_panel(title: str, description: str, expr: str) -> Panel:
    return Panel(title, description, Unit.SHORT, [Target(or_zero(expr), instant=True)], "table", decimals=0)


TRANSPARENCY = Dashboard(
    uid="incident-commander-transparency",
    title="Incident Commander / Transparency",
    description=(
        "Hypotheses, votes, dissent, suspicion, guard refusals and approvals: why the operator did or did not act."
    ),
    rows=(
        Row(
            "Diagnosis",
            (
                Panel(
                    "Likeliest causes",
                    "Diagnoses by top hypothesis.",
                    Unit.SHORT,
                    [
                        Target(
                            or_zero(f"topk(15, {grown(consensus.HYPOTHESES, ('cause',), _TOP)} > 0)"),
                            "{{cause}}",
                            instant=True,
                        )
                    ],
                    "bargauge",
                    decimals=0,
                    thresholds=((None, "blue"),),
                ),
                Panel(
                    "Alternatives considered",
                    "Hypotheses that ranked below the top one.",
                    Unit.SHORT,
                    [
                        Target(
                            or_zero(f"topk(15, {grown(consensus.HYPOTHESES, ('cause',), _OTHER)} > 0)"),
                            "{{cause}}",
                            instant=True,
                        )
                    ],
                    "bargauge",
                    width=6,
                    decimals=0,
                    thresholds=((None, "blue"),),
                ),
                Panel(
                    "Gaps in the evidence",
                    "Logs, metrics and objects that could not be read. Gaps lower the confidence of a diagnosis.",
                    Unit.SHORT,
                    [Target(recent(consensus.DIAGNOSIS_GAPS), "gaps")],
                    width=6,
                    stack=True,
                ),
            ),
        ),
        Row(
            "Statements and votes",
            (
                Panel(
                    "Statements by agent",
                    "Signed statements published. Agents do not republish unchanged statements.",
                    Unit.SHORT,
                    [Target(or_zero(recent(consensus.STATEMENTS, ("role", "type"))), "{{role}}: {{type}}")],
                    stack=True,
                ),
                _build_table_panel(
                    "Votes by agent, with reason",
                    "All votes in the selected range, with the reasons for rejections and abstentions.",
                    grown(consensus.VOTES, ("role", "decision", "reason")),
                ),
                Panel(
                    "Rounds by decision",
                    "Certified: a quorum approved. Stale: the target changed meanwhile. Expired: no quorum in time.",
                    Unit.SHORT,
                    [Target(recent(consensus.ROUND_DURATION, ("decision",), end="_count"), "{{decision}}")],
                    stack=True,
                ),
                Panel(
                    "Dissent and silence",
                    "Votes against what their round decided, and members that did not vote in time.",
                    Unit.SHORT,
                    [Target(recent(consensus.DISSENTS, ("role", "decision")), "{{role}}: {{decision}}")],
                    stack=True,
                ),
            ),
        ),
        Row(
            "Agent trust",
            (
                Panel(
                    "Voters",
                    "Counting: members of the next round. Able: running and not quarantined. Needed: the quorum. No "
                    "decision is possible while Able is below Needed.",
                    Unit.SHORT,
                    [Target(most(consensus.CONSENSUS_MEMBERS, ("state",)), "{{state}}")],
                    width=8,
                ),
                Panel(
                    "Suspicion",
                    "Total rounds in which an agent's statement was missing, late or invalid. A suspected agent can "
                    "still vote.",
                    Unit.SHORT,
                    [Target(most(consensus.AGENT_SUSPICION, ("agent",)), "{{agent}}")],
                    width=8,
                ),
                Panel(
                    "In quarantine",
                    "Yes: the agent signed false or conflicting statements, and its votes are ignored. The proof is "
                    "in its Agent resource.",
                    Unit.YES_NO,
                    [Target(most(consensus.AGENT_QUARANTINED, ("agent",)), "{{agent}}", instant=True)],
                    "stat",
                    8,
                    decimals=0,
                    thresholds=_ANY_IS_RED,
                ),
                Panel(
                    "Rejected statements",
                    "By agent and reason. BadSignature: possible forgery. Silent: the agent did not vote.",
                    Unit.SHORT,
                    [Target(recent(consensus.STATEMENTS_REFUSED, ("role", "reason")), "{{role}}: {{reason}}")],
                    stack=True,
                ),
                Panel(
                    "Signing key expiry",
                    "Time until each agent's last valid key expires. Rotate keys before then.",
                    Unit.SECONDS,
                    [
                        Target(
                            f"{most(consensus.AGENT_KEY_EXPIRY, ('agent',))} - time()",
                            "{{agent}}",
                            instant=True,
                        )
                    ],
                    "bargauge",
                    decimals=1,
                    thresholds=((None, "red"), (86400, "orange"), (14 * 86400, "green")),
                    lowest=None,
                ),
            ),
        ),
        Row(
            "Guards, approvals and notifications",
            (
                _build_table_panel(
                    "Guard refusals",
                    "Plans that a guard did not allow. Waiting: the guard may allow it later, as after a freeze "
                    "window.",
                    grown(incidents.GUARD_REFUSALS, ("guard", "reason", "effect")),
                ),
                Panel(
                    "Circuit breaker tripped",
                    "Yes: fixes are stopped in the cluster, or in a namespace (incident-commander breaker status).",
                    Unit.YES_NO,
                    [
                        Target(most(incidents.CIRCUIT_BREAKER_STATE, (), 'state="Tripped"'), "cluster", instant=True),
                        Target(f"{most(incidents.NAMESPACE_BREAKERS, ())} > bool 0", "a namespace", instant=True),
                    ],
                    "stat",
                    4,
                    decimals=0,
                    thresholds=_ANY_IS_RED,
                ),
                Panel(
                    "Approvals",
                    "Asked: approval was requested. Expired: no decision in time, so the plan was not executed. "
                    "Overtaken: the problem resolved or the target was deleted first.",
                    Unit.SHORT,
                    [
                        Target(or_zero(grown(incidents.APPROVALS_REQUESTED)), "Asked", instant=True),
                        Target(
                            grown(incidents.APPROVAL_DURATION, ("decision",), end="_count"),
                            "{{decision}}",
                            instant=True,
                        ),
                    ],
                    "bargauge",
                    4,
                    decimals=0,
                    thresholds=((None, "blue"),),
                ),
                Panel(
                    "Approval latency (p90)",
                    "Time to approve or reject in the selected range; 0 if there were no decisions.",
                    Unit.SECONDS,
                    [
                        Target(
                            or_zero(f"({_APPROVAL_LATENCY_P90} >= 0)"),
                            instant=True,
                        )
                    ],
                    "stat",
                    4,
                    decimals=0,
                    thresholds=((None, "blue"),),
                ),
                Panel(
                    "Notifications",
                    "Failed: the destination did not accept the message. Dropped: delivery was abandoned. See the "
                    "Incidents for details.",
                    Unit.SHORT,
                    [Target(grown(incidents.NOTIFICATIONS, ("result",)), "{{result}}", instant=True)],
                    "bargauge",
                    4,
                    decimals=0,
                    thresholds=((None, "blue"),),
                ),
                Panel(
                    "Notification latency (p95)",
                    "Time to deliver a notification, by destination.",
                    Unit.SECONDS,
                    [Target(quantile(0.95, incidents.NOTIFICATION_DELAY, ("destination",)), "{{destination}}")],
                    "timeseries",
                    4,
                ),
                Panel(
                    "Undelivered notifications",
                    "By destination. Delivery falls back to another destination, and an Event on the Incident gives "
                    "the reason.",
                    Unit.SHORT,
                    [
                        Target(
                            or_zero(grown(incidents.NOTIFICATION_FAILURES, ("destination",))),
                            "{{destination}}",
                            instant=True,
                        )
                    ],
                    "bargauge",
                    4,
                    decimals=0,
                    thresholds=_ANY_IS_RED,
                ),
            ),
        ),
        Row(
            "Actions",
            (
                _build_table_panel(
                    "Steps by action and outcome",
                    "Steps that were applied, changed nothing, were refused or were undone.",
                    grown(incidents.STEPS, ("action", "outcome")),
                ),
                Panel(
                    "Verification results",
                    "Pass: healthy. Fail: undone. Inconclusive: escalated because data was missing.",
                    Unit.SHORT,
                    [Target(grown(incidents.VERIFICATION_RESULTS, ("result",)), "{{result}}", instant=True)],
                    "bargauge",
                    6,
                    decimals=0,
                    thresholds=((None, "blue"),),
                ),
                Panel(
                    "Undo results",
                    "Failed: the previous values were not restored, or could not be confirmed.",
                    Unit.SHORT,
                    [Target(grown(incidents.UNDO_RESULTS, ("result",)), "{{result}}", instant=True)],
                    "bargauge",
                    6,
                    decimals=0,
                    thresholds=((None, "blue"),),
                ),
            ),
        ),
    ),
)
