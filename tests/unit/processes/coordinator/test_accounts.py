"""What an ended Incident cost is written once, when it is over, with a record that outlasts it."""

from datetime import datetime, timedelta

import pytest

from incident_commander import errors
from incident_commander._core.ports import Query, Series
from incident_commander._processes.coordinator.accounts import MAX_RECOVERY_WAIT, ImpactRecorder, accounts_interest
from incident_commander._reporting.history.records import format_month, read_records
from incident_commander._reporting.history.statistics import Standing, score_runbooks
from incident_commander.api import kinds
from incident_commander.api.incident import (
    AlertStatus,
    CheckResult,
    Incident,
    Outcome,
    Phase,
    StepOutcome,
    TimelineEntry,
    UndoRequest,
    Verification,
)
from incident_commander.api.meta import ObjectMeta
from incident_commander.api.service_profile import Cost, ServiceProfile, ServiceProfileSpec
from tests.unit.cli.stage import PLAN, FakeCluster, applied, incident
from tests.unit.core.consensus.council import NOW

OPS = "incident-commander"
ENDED = NOW + timedelta(minutes=5)


class Clock:
    def __init__(self, now: datetime) -> None:
        self.at = now

    def now(self) -> datetime:
        return self.at

    async def sleep(self, seconds: float) -> None:
        self.at += timedelta(seconds=seconds)


class Half:
    """A Prometheus in which half of the requests fail."""

    async def query(self, query: Query, at: datetime) -> list[Series]:
        return []

    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        if query.name != "request_error_ratio":
            return []
        times = range(int(start.timestamp()), int(end.timestamp()) + 1, step_seconds)
        points = [(float(at), 0.5 * (at >= NOW.timestamp())) for at in times]
        others = Series({"namespace": "shop", "pod": "db-0"}, [(at, 1.0) for at, _ in points])
        return [Series({"namespace": "shop", "pod": "web-5d4f8c7b9-x2x2x"}, points), others]


class Gone(Half):
    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        raise errors.MetricsUnavailable("no answer")


def over(at: datetime | None = ENDED, outcome: Outcome = Outcome.REMEDIATED) -> Incident:
    """Ended; its alert was resolved then, or goes on."""
    of = incident(Phase.RESOLVED if at else Phase.ESCALATED, outcome=outcome, finished_at=ENDED)
    state = {"status": AlertStatus.RESOLVED, "ends_at": at} if at is not None else {}
    alert = of.spec.alerts[0].model_copy(update=state)
    return of.model_copy(update={"spec": of.spec.model_copy(update={"alerts": [alert]})})


def stored(cluster: FakeCluster) -> Incident:
    return Incident.model_validate(cluster.objects[(kinds.INCIDENT.resource, "shop", "web-crash")])


async def test_with_a_profile_it_is_told_in_money_and_kept_as_a_record() -> None:
    spec = ServiceProfileSpec(team="shop", cost=Cost(per_minute="100", currency="EUR"))
    profile = ServiceProfile(metadata=ObjectMeta(name="web", namespace="shop"), spec=spec)
    cluster = FakeCluster(over().to_json(), profile.to_json())
    accounts = ImpactRecorder(cluster, Half(), Clock(ENDED), OPS)
    assert await accounts.reconcile("shop", "web-crash") is None
    impact = stored(cluster).status.impact
    assert impact is not None
    assert impact.money is not None
    assert float(impact.money.value) == pytest.approx(250, rel=0.06)
    assert accounts_interest(cluster.objects[(kinds.INCIDENT.resource, "shop", "web-crash")]) is None
    [record], incomplete = await read_records(cluster, OPS, [format_month(ENDED)])
    assert (record.team, record.outcome, record.money) == ("shop", "Remediated", impact.money.value)
    assert (record.cause, record.says) == ("CrashAfterRollout", "the newest revision exits")
    assert incomplete == []


async def test_a_record_is_corrected_when_a_person_takes_back_what_had_helped() -> None:
    """It stays in the month in which the Incident was mended, and what that cost stays as it was."""
    mended = over()
    first = TimelineEntry(at=ENDED, actor="coordinator", reason="Remediated", outcome=Outcome.REMEDIATED)
    proven = Verification(attempt_id=applied().attempts[0].id, result=CheckResult.PASS)
    status = {"execution": applied(), "verification": proven, "timeline": [*mended.status.timeline, first]}
    mended = mended.model_copy(update={"status": mended.status.model_copy(update=status)})
    cluster, clock = FakeCluster(mended.to_json()), Clock(ENDED)
    accounts = ImpactRecorder(cluster, Half(), clock, OPS)
    await accounts.reconcile("shop", "web-crash")
    ([record], _), impact = await read_records(cluster, OPS, [format_month(ENDED)]), stored(cluster).status.impact
    assert (record.tried[0].helped, record.undone) == (True, False)

    clock.at += timedelta(days=40)
    undone = stored(cluster)
    status = {
        "phase": Phase.CLOSED,
        "outcome": Outcome.ROLLED_BACK,
        "finished_at": clock.at,
        "execution": applied(StepOutcome.UNDONE),
    }
    asked = {"undo": UndoRequest(plan_digest=PLAN.digest, requester="ann", reason="we want the new release")}
    undone = undone.model_copy(
        update={"status": undone.status.model_copy(update=status), "spec": undone.spec.model_copy(update=asked)}
    )
    before = accounts_interest(stored(cluster).to_json())
    cluster.put(kinds.INCIDENT, undone.to_json())
    assert accounts_interest(undone.to_json()) != before
    await accounts.reconcile("shop", "web-crash")
    [record], _ = await read_records(cluster, OPS, [format_month(ENDED)])
    assert (record.tried[0].helped, record.tried[0].taken_back, record.undone) == (None, True, True)
    assert (record.outcome, record.reason, record.over) == ("RolledBack", "we want the new release", ENDED)
    assert stored(cluster).status.impact == impact
    assert (await read_records(cluster, OPS, [format_month(clock.at)]))[0] == []
    assert score_runbooks([record]) == [Standing("roll-back", undone=1)]


async def test_what_people_were_left_with_is_waited_for_and_not_for_ever() -> None:
    cluster, clock = FakeCluster(over(None, Outcome.ESCALATED).to_json()), Clock(ENDED)
    accounts = ImpactRecorder(cluster, None, clock, OPS)
    assert await accounts.reconcile("shop", "web-crash") == MAX_RECOVERY_WAIT.total_seconds()
    clock.at += MAX_RECOVERY_WAIT
    assert await accounts.reconcile("shop", "web-crash") is None
    impact = stored(cluster).status.impact
    assert impact is not None
    assert impact.minutes is not None
    assert impact.minutes.value == "66.0"  # it was created a minute before its alert


async def test_without_prometheus_or_the_right_to_keep_records_there_are_the_minutes_of_the_alert() -> None:
    cluster = FakeCluster(over().to_json())
    cluster.refuse = {(verb, "configmaps"): errors.Forbidden("no") for verb in ("get", "create")}
    await ImpactRecorder(cluster, Gone(), Clock(ENDED), OPS).reconcile("shop", "web-crash")
    impact = stored(cluster).status.impact
    assert impact is not None
    assert impact.minutes is not None
    assert impact.minutes.source == "alert"
    assert "Prometheus: no answer" in impact.unknown


@pytest.mark.parametrize("late", [timedelta(days=2), timedelta(days=400)])
async def test_what_ended_before_this_release_is_left_alone(late: timedelta) -> None:
    cluster = FakeCluster(over().to_json())
    accounts = ImpactRecorder(cluster, Half(), Clock(ENDED + late), OPS)
    assert await accounts.reconcile("shop", "web-crash") is None
    assert cluster.patches == []
    assert accounts.interest(over().to_json()) is None
    assert ImpactRecorder(cluster, Half(), Clock(ENDED), OPS).interest(over().to_json()) is not None
