"""Circumstances of a fault in which one guard or one user decides whether the fix may run."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any

from incident_commander.api.plan import ActionName
from incident_commander.api.policy import GitOps, Mode
from incident_rehearsal._simulator.clock import EPOCH
from incident_rehearsal._simulator.objects import kube_time


@dataclass(frozen=True, slots=True)
class Situation:
    """Traits of the faulty service, settings of the generated policy and a user's activity."""

    traits: tuple[str, ...] = ()
    mode: Mode = Mode.AUTO
    policy: Mapping[str, Any] = field(default_factory=dict)
    activity: str = ""
    delay_seconds: tuple[int, int] = (-100, -100)
    """The range of the activity's start, relative to the fault."""
    disables_actions: bool = False
    only_with: ActionName | None = None
    """A fix that the fault must have."""
    weight: float = 1.0


_RESTART = ActionName.RESTART_ROLLOUT
_FREEZE = {"name": "sale", "from": kube_time(EPOCH), "until": kube_time(EPOCH + timedelta(days=1))}
SITUATIONS: Mapping[str, Situation] = {
    "unattended": Situation(weight=22),
    "inline-secret": Situation(("inline-secret",), weight=13),
    "attended": Situation(activity="approve", weight=15),
    "approved": Situation(mode=Mode.APPROVE, activity="approve", weight=4),
    "rejected": Situation(mode=Mode.APPROVE, activity="reject"),
    "unapproved": Situation(mode=Mode.APPROVE),
    "observe": Situation(mode=Mode.OBSERVE),
    "frozen": Situation(policy={"freezeWindows": [_FREEZE]}),
    "action-not-allowed": Situation(policy={"actions": [ActionName.ESCALATE]}),
    "action-disabled": Situation(disables_actions=True),
    "prevention-off": Situation(policy={"prevention": Mode.OBSERVE}, activity="approve", weight=25),
    "low-maximum": Situation(
        policy={"limits": {"maxMemory": "256Mi", "maxCPU": "200m"}}, only_with=ActionName.SET_RESOURCES, weight=5
    ),
    **{trait: Situation((trait,)) for trait in ("opted-out", "unmanaged", "observed", "operator-part", "gitops")},
    **{activity: Situation(activity=activity) for activity in ("claim", "late-claim", "undo", "trip-breaker")},
    **{
        activity: Situation(activity=activity, delay_seconds=(60, 130))
        for activity in ("report", "report-from-other-namespace", "annotate")
    },
    "staged-config": Situation(("env-config",), activity="stage-config", only_with=_RESTART, weight=5),
    "overwritten-tag": Situation(("always-pull",), activity="overwrite-tag", only_with=_RESTART, weight=5),
    "protected": Situation(("protected",), only_with=_RESTART, weight=5),
    "prevention-rejected": Situation(policy={"prevention": Mode.APPROVE}, activity="reject", weight=5),
    **{
        f"{name}-{activity}": Situation(
            ("gitops",),
            policy={"gitOps": mode},
            activity=activity,
            delay_seconds=delay,
            weight=weight,
            only_with=ActionName.ROLLBACK_ROLLOUT if activity == "fix" else None,
        )
        for name, mode in (("pull-request", GitOps.PULL_REQUEST), ("mitigate", GitOps.MITIGATE))
        for activity, delay, weight in (("merge", (-100, -100), 2), ("close", (-100, -100), 0.5), ("fix", (80, 600), 1))
    },
    "fixed-manually": Situation(
        activity="fix", delay_seconds=(80, 160), only_with=ActionName.ROLLBACK_ROLLOUT, weight=4
    ),
}
