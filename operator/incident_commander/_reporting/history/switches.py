"""The switches that were off, and delayed or blocked an Incident's fix. Pure.

Modes Observe and Approve are not among them: the scorecard judges those by the results of the fixes.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal

from incident_commander._reporting.formatting.story import began_at
from incident_commander._reporting.history.current import describe_correction, list_rejected_plans
from incident_commander._reporting.reports.verdicts import has_changes
from incident_commander.api.incident import Incident, Outcome
from incident_commander.api.names import LABEL_MANAGED
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import RejectedPlan

SwitchEffect = Literal["Blocked", "Delayed"]
SwitchPlace = Literal["Chart", "Policy", "Label"]


@dataclass(frozen=True, slots=True)
class Switch:
    """A setting, with the value that would have helped. Scores store the name, so never reword it."""

    place: SwitchPlace
    name: str

    @property
    def key(self) -> str:
        """The setting without its value."""
        return re.split("[=:]", self.name)[0]


@dataclass(frozen=True, slots=True)
class Obstacle:
    """The switches that had to be on together, and the consequence of their being off."""

    switches: tuple[Switch, ...]
    effect: SwitchEffect
    consequence: str


_REFUSAL_SWITCHES: dict[str, Switch] = {
    "NotOptedIn": Switch("Label", f"{LABEL_MANAGED}=true"),
    "PreventionDisabled": Switch("Policy", "spec.prevention: Approve"),
}
_CHART_VALUE = re.compile(r"\b(?:actions\.\w+|fixProposals\.enabled|executor\.revertObjects)=true")
_PLACES: dict[SwitchPlace, str] = {
    "Chart": "the chart value `{}`",
    "Policy": "`{}` in the RemediationPolicy",
    "Label": "the label `{}`",
}


def list_obstacles(incident: Incident) -> list[Obstacle]:
    """Return what switches cost the Incident, in the order in which it happened."""
    if describe_correction(incident):
        return []  # A fix for the wrong cause would not have helped.
    obstacles = (_find_late_detection(incident), _find_refusal(incident))
    return [obstacle for obstacle in obstacles if obstacle is not None]


def describe_obstacle(obstacle: Obstacle) -> str:
    """State the consequence, and the settings to change."""
    settings = " and ".join(_PLACES[switch.place].format(switch.name) for switch in obstacle.switches)
    return f"{obstacle.consequence}; to change that, set {settings}"


def _has_fix(incident: Incident) -> bool:
    plan = incident.status.plan
    return has_changes(incident) or (plan is not None and not plan.only_asks)


def _find_late_detection(incident: Incident) -> Obstacle | None:
    """Return the wait for an alert rule, if a fix could have followed the detection."""
    status, late, alerted_at = incident.status, incident.status.late_detection, began_at(incident)
    if late is None or alerted_at is None or not _has_fix(incident) or status.outcome is Outcome.RECOMMENDED:
        return None
    switches = (
        *(Switch("Chart", f"{value}=true") for value in late.chart_values),
        *([Switch("Policy", f"spec.{late.policy_setting}")] if late.policy_setting else []),
    )
    minutes = round((alerted_at - late.changed_at).total_seconds() / 60)
    return Obstacle(switches, "Delayed", f"detection was off, so the harmful change waited {minutes} min for an alert")


def _find_refusal(incident: Incident) -> Obstacle | None:
    """Return the switches that ruled out the best fix that fitted, unless another fix took its place."""
    if _has_fix(incident):
        return None
    for rejected in list_rejected_plans(incident):
        if switches := tuple(_iter_refusal_switches(incident, rejected)):
            return Obstacle(switches, "Blocked", f"a switch that is off blocked Runbook {rejected.runbook}")
    return None


def _iter_refusal_switches(incident: Incident, rejected: RejectedPlan) -> Iterator[Switch]:
    yield from (Switch("Policy", f"spec.actions: [..., {action}]") for action in rejected.missing_actions or ())
    # Any other ActionDisabled is reported before the planner knows whether the Runbook fits.
    if rejected.reason == Reason.ACTION_DISABLED and rejected.message.startswith("step "):
        yield from (Switch("Chart", name) for name in _CHART_VALUE.findall(rejected.message))
    if rejected.reason in _REFUSAL_SWITCHES and incident.status.mode != Mode.OBSERVE:
        yield _REFUSAL_SWITCHES[rejected.reason]
