"""An invented month in Observe mode for the demo's scorecard. As after retention, only its records remain."""

import random
from collections.abc import Iterator
from datetime import datetime, timedelta

from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.records import Records
from incident_commander._reporting.scorecard.paging import Paging
from incident_commander._reporting.scorecard.score import FixResult, Score, ScoredFix
from incident_commander.api import kinds
from incident_commander.api.feedback import FeedbackVerdict
from incident_commander.api.incident import Outcome
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.system import build_policy
from incident_rehearsal._simulator.world import World

_MONTH = timedelta(days=30)
_ROLLBACK = (ActionName.ROLLBACK_ROLLOUT, "KubePodCrashLooping", "CrashAfterRollout")
_RESIZE = (ActionName.SET_RESOURCES, "ContainerOOMKilled", "MemoryLimitTooLow")
_RESTART = (ActionName.RESTART_ROLLOUT, "ContainerMemoryNearLimit", "MemoryLeak")
_FIXED_FORWARD = "Deployment/fares changed by Helm (containers[fares].image: fares:4.2.0 → fares:4.2.1)"
_GROUPS = (
    ("booking", "reservations", _ROLLBACK, 15, FixResult.SAME_CHANGE, ""),
    ("booking", "fares", _ROLLBACK, 10, FixResult.SAME_CHANGE, ""),
    ("booking", "fares", _ROLLBACK, 1, FixResult.DIFFERENT_CHANGE, _FIXED_FORWARD),
    ("booking", "fares", _ROLLBACK, 2, FixResult.UNKNOWN, ""),
    ("booking", "itineraries", _RESIZE, 4, FixResult.SAME_CHANGE, ""),
    ("media", "thumbnails", _RESTART, 2, FixResult.SAME_CHANGE, ""),
    ("media", "thumbnails", _RESTART, 3, FixResult.RECOVERED_UNAIDED, "no change was recorded before the recovery"),
    ("media", "transcoder", _RESTART, 1, FixResult.WRONG_DIAGNOSIS, ""),
)


async def import_observed_month(world: World) -> None:
    """Store the records, and the Observe policies of their namespaces."""
    for namespace in dict.fromkeys(group[0] for group in _GROUPS):
        policy = build_policy(Mode.OBSERVE, name=namespace, match={"namespaces": [namespace]})
        world.apply(kinds.REMEDIATION_POLICY, None, policy.to_json())
    writer = Records(world.cluster(), OPERATOR_NAMESPACE)
    for record in _iter_records(world.clock.now() - _MONTH):
        await writer.add(record)


def _iter_records(until: datetime) -> Iterator[Record]:
    rng = random.Random(0)
    for namespace, workload, (action, alert, cause), number, result, note in _GROUPS:
        for index in range(number):
            began, wait = until - _MONTH * rng.random(), rng.randrange(300, 2400)
            fix = ScoredFix(actions=(action,), result=result, seconds_saved=wait if result.agrees else 0, note=note)
            score = Score(fixes=[fix], verdict=FeedbackVerdict.RIGHT if result.agrees and index % 2 else None)
            if result is FixResult.WRONG_DIAGNOSIS:
                score = Score(fixes=[fix], verdict=FeedbackVerdict.WRONG, real_cause="a nightly import fills the cache")
            name = f"{workload}-{rng.getrandbits(40):010x}"
            yield Record(
                uid=name,
                namespace=namespace,
                name=name,
                team=namespace,
                target=f"Deployment/{workload}",
                alerts=[alert],
                cause=cause,
                mode=Mode.OBSERVE,
                outcome=Outcome.RECOMMENDED,
                why=Outcome.RECOMMENDED,
                human_involved=True,
                began=began,
                ended=began + timedelta(seconds=20),
                over=began + timedelta(seconds=wait + 120),
                score=score,
                paging=Paging.AVOIDABLE if action is ActionName.ROLLBACK_ROLLOUT else Paging.PAGED,
            )
