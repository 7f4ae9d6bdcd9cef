"""The switches that were off, and blocked an Incident's fix. Pure.

Modes Observe and Approve are not among them: the scorecard judges those by the results of the fixes.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal

from incident_commander._reporting.history.current import describe_correction, list_rejected_plans
from incident_commander._reporting.reports.verdicts import has_changes
from incident_commander.api.incident import Incident
from incident_commander.api.names import LABEL_MANAGED
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import RejectedPlan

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

    @property
    def exists(self) -> bool:
        """Whether this release has the setting. A stored score may name one that was removed."""
        return self.key in _POLICY_FIELDS or self.place == "Label" or bool(_CHART_VALUE.fullmatch(self.name))


@dataclass(frozen=True, slots=True)
class Obstacle:
    """A Runbook that fitted, and the switches that had to be on together for it."""

    runbook: str
    switches: tuple[Switch, ...]


_REFUSAL_SWITCHES: dict[str, Switch] = {
    "NotOptedIn": Switch("Label", f"{LABEL_MANAGED}=true"),
    "PreventionDisabled": Switch("Policy", "spec.prevention: Approve"),
}
_POLICY_FIELDS = ("spec.actions", "spec.prevention", "spec.detection")
_CHART_VALUE = re.compile(r"\b(?:actions\.\w+|executor\.revertObjects)=true")
_PLACES: dict[SwitchPlace, str] = {
    "Chart": "the chart value `{}`",
    "Policy": "`{}` in the RemediationPolicy",
    "Label": "the label `{}`",
}


def find_obstacle(incident: Incident) -> Obstacle | None:
    """Return the switches that ruled out the best fix that fitted, unless another fix took its place."""
    if describe_correction(incident) or _has_fix(incident):
        return None  # A fix for the wrong cause would not have helped.
    for rejected in list_rejected_plans(incident):
        if switches := tuple(_iter_refusal_switches(incident, rejected)):
            return Obstacle(rejected.runbook, switches)
    return None


def describe_obstacle(obstacle: Obstacle) -> str:
    """State the consequence, and the settings to change."""
    settings = " and ".join(_PLACES[switch.place].format(switch.name) for switch in obstacle.switches)
    return f"a switch that is off blocked Runbook {obstacle.runbook}; to change that, set {settings}"


def _has_fix(incident: Incident) -> bool:
    plan = incident.status.plan
    return has_changes(incident) or (plan is not None and not plan.only_asks)


def _iter_refusal_switches(incident: Incident, rejected: RejectedPlan) -> Iterator[Switch]:
    yield from (Switch("Policy", f"spec.actions: [..., {action}]") for action in rejected.missing_actions or ())
    # Any other ActionDisabled is reported before the planner knows whether the Runbook fits.
    if rejected.reason == Reason.ACTION_DISABLED and rejected.message.startswith("step "):
        yield from (Switch("Chart", name) for name in _CHART_VALUE.findall(rejected.message))
    if rejected.reason in _REFUSAL_SWITCHES and incident.status.mode != Mode.OBSERVE:
        yield _REFUSAL_SWITCHES[rejected.reason]
