"""A destination gets what it lacks: once when all goes well, later when it does not."""

import asyncio
from datetime import timedelta

import pytest

from incident_commander._core.ports import Notice, NullTelemetry, Object
from incident_commander._processes.notifier.backoff import FAILURE_THRESHOLD, MAX_MESSAGE_AGE
from incident_commander._processes.notifier.delivery import Delivery
from incident_commander._processes.notifier.policies import build_default_policy
from incident_commander._processes.notifier.schedule import Rules
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.meta import format_time
from incident_commander.api.notification_policy import NotificationPolicy
from incident_commander.api.policy import Mode
from incident_commander.errors import NotDelivered, Unavailable
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.world import World
from tests.unit.processes.coordinator.board import NOW, Board

COORDINATOR = service_account("coordinator")


class Pager:
    """Fails with ``problems`` in turn, then takes everything."""

    def __init__(self, *problems: NotDelivered) -> None:
        self.problems = list(problems)
        self.asked = 0
        self.got: list[str] = []

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        self.asked += 1
        if self.problems:
            raise self.problems.pop(0)
        self.got.append(f"{notice.name} {notice.event} {key.rpartition('/')[2]}")
        return ""


class Counted(NullTelemetry):
    def __init__(self) -> None:
        self.results: list[str] = []

    def notified(self, result: str) -> None:
        self.results.append(result)


class Stage:
    """Incidents in which a plan has just begun to wait for a person, and one destination."""

    def __init__(self, pager: Pager, *names: str, policies: tuple[NotificationPolicy, ...] = ()) -> None:
        self.policies = policies
        self.world = World(1)
        self.world.add_namespace("shop")
        self.pager = pager
        self.telemetry = Counted()
        board = Board(mode=Mode.APPROVE)
        board.voting()
        board.step(vote_envelopes=board.ballots(6), now=NOW + timedelta(seconds=1))
        self.began = self.world.clock.now()
        for name in names or ("web",):
            status = board.status.model_copy(update={"delivered": {"pager": 1, "lead": 1}}).to_json()
            status["timeline"] = [{**entry, "at": format_time(self.began)} for entry in status["timeline"]]
            made = self.world.apply(kinds.INCIDENT, "shop", {"metadata": {"name": name}, "spec": board.spec.to_json()})
            self.world.api.change_status(kinds.INCIDENT, made, status)
        self.restart()

    def restart(self) -> None:
        self.delivery = self.sender("pager")

    def sender(self, name: str) -> Delivery:
        return Delivery(
            name,
            self.pager,
            cluster=self.world.cluster(COORDINATOR),
            clock=self.world.clock,
            telemetry=self.telemetry,
            rules=lambda: Rules(self.policies, build_default_policy(["pager"])),
        )

    async def deliver(self, name: str = "web") -> list[float]:
        """Reconcile until nothing is left; the pauses in between."""
        pauses: list[float] = []
        while (pause := await self.delivery.reconcile("shop", name)) is not None:
            pauses.append(round(pause))
            self.world.clock.advance(pause)
        return pauses

    def stored(self, name: str = "web") -> Object:
        return self.world.api.store.get(kinds.INCIDENT, "shop", name)

    def incident(self, name: str = "web") -> Incident:
        return Incident.model_validate(self.stored(name))

    def delivered(self, name: str = "web") -> int:
        return self.incident(name).status.delivered["pager"]


async def test_a_message_is_sent_once_and_that_is_stored() -> None:
    stage = Stage(Pager())
    assert await stage.deliver() == []
    (message,) = stage.pager.got
    assert message == f"web ApprovalRequired {stage.delivered()}"
    stage.restart()
    await stage.deliver()
    assert (stage.pager.asked, stage.telemetry.results) == (1, ["Sent"])


async def test_a_receiver_that_is_busy_or_broken_for_a_moment_is_asked_again() -> None:
    stage = Stage(Pager(*[NotDelivered("busy")] * (FAILURE_THRESHOLD - 1)))
    assert await stage.deliver() == [1, 2]
    assert stage.telemetry.results == ["Sent"], "that is no trouble"


async def test_one_that_stays_broken_counts_and_gets_everything_when_it_is_back() -> None:
    stage = Stage(Pager(*[NotDelivered("down")] * 10), "web", "db")
    pauses = await stage.deliver()
    assert pauses == sorted(pauses)
    assert pauses[-1] == 60, "it is asked ever less often, and never given up for long"
    await stage.deliver("db")
    assert [message.split()[0] for message in stage.pager.got] == ["web", "db"]
    assert stage.telemetry.results == ["Failed"] * (10 - FAILURE_THRESHOLD + 1) + ["Sent"] * 2


async def test_who_asks_to_be_left_alone_is_left_alone_by_every_message() -> None:
    stage = Stage(Pager(NotDelivered("slow down", retry_after=90)), "web", "db")
    assert await stage.delivery.reconcile("shop", "web") == 90
    assert await stage.delivery.reconcile("shop", "db") == 90
    assert stage.pager.asked == 1


async def test_a_refusal_is_final_and_the_next_message_is_sent() -> None:
    stage = Stage(Pager(NotDelivered("no such channel", final=True)), "web", "db")
    assert await stage.deliver() + await stage.deliver("db") == []
    assert (len(stage.pager.got), stage.telemetry.results) == (1, ["Failed", "Sent"])


async def test_what_nobody_takes_for_too_long_is_given_up() -> None:
    stage = Stage(Pager(*[NotDelivered("down")] * 1000))
    await stage.deliver()
    assert stage.telemetry.results[-1] == "Dropped"
    assert 50 < stage.pager.asked < 80
    assert stage.world.clock.now() - stage.began < MAX_MESSAGE_AGE + timedelta(minutes=2)


@pytest.mark.parametrize("after", [False, True])
async def test_what_was_sent_and_could_not_be_stored_is_stored_later_and_not_sent_again(after: bool) -> None:
    stage = Stage(Pager())
    stage.world.faults.inject(lambda: Unavailable("connection reset"), writes=True, after=after)
    with pytest.raises(Unavailable):
        await stage.deliver()
    await stage.deliver()
    assert (stage.pager.asked, stage.delivered()) == (1, int(stage.pager.got[0].split()[-1]))


async def test_a_destination_goes_on_where_it_answered_that_the_story_is() -> None:
    class Chat(Pager):
        async def send(self, notice: Notice, key: str, thread: str = "") -> str:
            await super().send(notice, key, thread)
            self.got.append(thread)
            return "1700.42"

    stage = Stage(Chat())
    await stage.deliver()
    assert stage.incident().status.told["pager"].thread == "1700.42"
    stage.world.api.change_status(
        kinds.INCIDENT, stage.stored(), stage.stored()["status"] | {"delivered": {"pager": 1}}
    )
    stage.restart()
    await stage.deliver()
    assert stage.pager.got[1::2] == ["", "1700.42"]


async def test_of_many_at_once_some_go_alone_and_the_others_together_though_all_are_worked_on_at_once() -> None:
    class Slow(Pager):
        async def send(self, notice: Notice, key: str, thread: str = "") -> str:
            for _ in range(50):
                await asyncio.sleep(0)
            self.got.append(notice.target if notice.event == "Digest" else notice.name)
            return ""

    spec = {"notify": [{"destination": "pager"}], "digest": {"moreThan": 5, "within": "1m"}}
    crowded = NotificationPolicy.model_validate({"metadata": {"name": "shop"}, "spec": spec})
    names = [f"web-{number}" for number in range(30)]
    stage = Stage(Slow(), *names, policies=(crowded,))

    async def look() -> None:
        await asyncio.gather(*(stage.delivery.reconcile("shop", name) for name in names))

    await look()
    assert len(stage.pager.got) == 5
    stage.world.clock.advance(60)
    await look()
    await look()
    assert stage.pager.got[5:] == ["25 Incidents"]


async def test_what_a_destination_does_not_take_another_one_is_told_and_the_incident_says_so() -> None:
    on_call = NotificationPolicy.model_validate(
        {
            "metadata": {"name": "shop"},
            "spec": {
                "notify": [{"destination": "pager"}],
                "escalation": [{"after": "2h", "destinations": ["lead"]}],
            },
        }
    )
    stage = Stage(Pager(NotDelivered("no such channel", final=True)), policies=(on_call,))
    await stage.deliver()
    assert stage.incident().status.told["pager"].missed == stage.delivered()
    (event,) = stage.world.api.store.scan(kinds.EVENT)
    assert event["reason"] == "MessageNotDelivered"
    assert event["message"] == "delivery to destination pager failed: no such channel"
    assert stage.delivery.problem == "no such channel"
    stage.pager.got.clear()
    lead = stage.sender("lead")
    await lead.reconcile("shop", "web")
    assert [message.split()[:2] for message in stage.pager.got] == [["web", "ApprovalRequired"]]


async def test_a_clock_that_is_put_back_while_a_message_is_sent_lets_nobody_hear_it_again() -> None:
    class Corrected(Pager):
        async def send(self, notice: Notice, key: str, thread: str = "") -> str:
            stage.world.clock._now -= timedelta(seconds=0 if self.got else 2)
            return await super().send(notice, key, thread)

    step = {"after": "5m", "destinations": ["pager"]}
    spec = {"metadata": {"name": "shop"}, "spec": {"notify": [{"destination": "lead"}], "escalation": [step]}}
    stage = Stage(Corrected(), policies=(NotificationPolicy.model_validate(spec),))
    await stage.deliver()
    assert len(stage.pager.got) == 1


async def test_an_incident_that_was_deleted_meanwhile_is_nobodys_trouble() -> None:
    stage = Stage(Pager())
    assert await stage.delivery.reconcile("shop", "gone") is None
