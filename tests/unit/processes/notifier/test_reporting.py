"""The report comes once, after the end of the story, where the story was told."""

import pytest

from incident_commander._core.ports import File, Notice
from incident_commander._processes.notifier.policies import build_default_policy
from incident_commander._processes.notifier.reporting import Reporting, report_interest
from incident_commander._processes.notifier.schedule import Rules
from incident_commander.api import kinds
from incident_commander.api.impact import Impact
from incident_commander.api.incident import DestinationStatus, Incident
from incident_commander.api.notification_policy import NotificationPolicy
from incident_commander.errors import NotDelivered
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.world import World
from tests.unit.processes.notifier.story import ASKED, ESCALATED, RESOLVED, Happening, incident, policy


class Chat:
    """Fails with ``problems`` in turn, then takes everything."""

    def __init__(self, *problems: NotDelivered) -> None:
        self.problems = list(problems)
        self.got: list[tuple[str, str, str]] = []

    async def attach(self, file: File, notice: Notice, key: str, thread: str) -> None:
        if self.problems:
            raise self.problems.pop(0)
        self.got.append((file.name, key, thread))


class Stage:
    """An Incident that is over, of which a chat was told in a thread."""

    def __init__(
        self,
        *problems: NotDelivered,
        end: Happening = RESOLVED,
        behind: bool = False,
        policies: list[NotificationPolicy],
    ) -> None:
        self.world, self.chat = World(1), Chat(*problems)
        self.world.add_namespace("shop")
        now = self.world.clock.now()
        told = incident((now, ASKED), (now, end), delivered=1 if behind else 2)
        status = {
            "phase": end[0],
            "outcome": end[1],
            "finished_at": now,
            "impact": Impact(since=now, until=now),
            "told": {"chat": DestinationStatus(at=now, thread="C1:1")},
        }
        over = told.model_copy(update={"status": told.status.model_copy(update=status)})
        made = self.world.apply(kinds.INCIDENT, "shop", {"metadata": {"name": "web"}, "spec": over.spec.to_json()})
        self.world.api.change_status(kinds.INCIDENT, made, over.status.to_json())
        self.reporting = Reporting(
            "chat",
            self.chat,
            cluster=self.world.cluster(service_account("coordinator")),
            clock=self.world.clock,
            rules=lambda: Rules(tuple(policies), build_default_policy(["chat"])),
            write=self._write,
        )

    async def _write(self, about: Incident) -> File:
        return File(f"{about.metadata.name}.pdf", "application/pdf", b"%PDF", "")

    async def look(self) -> float | None:
        return await self.reporting.reconcile("shop", "web")

    @property
    def due(self) -> object:
        return report_interest("chat")(next(iter(self.world.api.store.scan(kinds.INCIDENT))))


@pytest.mark.parametrize("end", [RESOLVED, ESCALATED])
async def test_it_comes_once_into_the_thread(end: Happening) -> None:
    stage = Stage(end=end, policies=[])
    assert stage.due
    assert await stage.look() is None
    ((name, key, thread),) = stage.chat.got
    assert (name, key.rpartition("/")[2], thread) == ("web.pdf", "report", "C1:1")
    assert not stage.due
    await stage.look()
    assert len(stage.chat.got) == 1


async def test_the_end_of_the_story_comes_first() -> None:
    stage = Stage(behind=True, policies=[policy(notify=[{"destination": "chat", "events": ["Ended"]}])])
    assert await stage.look()
    assert stage.chat.got == []


async def test_a_policy_can_do_without() -> None:
    stage = Stage(policies=[policy(notify=[{"destination": "chat", "report": False}])])
    assert await stage.look() is None
    assert stage.chat.got == []


async def test_one_that_is_busy_gets_it_later_and_one_that_refuses_is_left_alone() -> None:
    stage = Stage(NotDelivered("busy", retry_after=30), policies=[])
    assert await stage.look() == 30
    stage.world.clock.advance(30)
    assert await stage.look() is None
    assert len(stage.chat.got) == 1
    refused = Stage(NotDelivered("missing_scope", final=True), policies=[])
    assert await refused.look() is None
    assert not refused.due
