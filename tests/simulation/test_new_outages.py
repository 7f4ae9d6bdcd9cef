"""After a recovery, a new revision is a new outage and the same fault is a flap."""

from __future__ import annotations

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.policy import Mode
from incident_commander.ports import Notice
from incident_rehearsal.behaviour import Behaviour, Context, Exit
from incident_rehearsal.scenarios.scenario import Service
from incident_rehearsal.system import RehearsedSystem, policy
from incident_rehearsal.world import World

CRASH = Exit(1, ("FATAL: cannot open /data/index: permission denied",))


class Shop:
    """One Deployment that crashes while ``failing`` is set, and a destination that records its notices."""

    def __init__(self, mode: Mode = Mode.AUTO) -> None:
        self.failing = False
        self.notices: list[Notice] = []
        self.world = World(3)
        self.system = RehearsedSystem(self.world, policies=[policy(mode)], destinations={"pager": self})
        self.world.add_namespace("shop", managed=True)
        self.world.add_node("node-1")
        self.web = Service(self.world, "shop", "web", self._behave, ("1.0", "1.1"), 2)
        self.web.deploy()

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        self.notices.append(notice)
        return ""

    async def run(self, seconds: float) -> None:
        await self.system.engine.run(seconds=seconds)

    def pages(self) -> list[Notice]:
        return [notice for notice in self.notices if notice.event == "Escalated"]

    def image_tag(self) -> str:
        template = self.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]["template"]
        return str(template["spec"]["containers"][0]["image"].rpartition(":")[2])

    def replace_pods(self) -> None:
        for pod in list(self.world.api.store.scan(kinds.POD, "shop")):
            self.world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])

    def _behave(self, context: Context) -> Behaviour:
        if self.failing:
            return Behaviour(start_lines=("starting",), exit_after=1.0, exit=CRASH)
        return Behaviour(start_lines=("starting",), failing=lambda: CRASH if self.failing else None)


@pytest.mark.parametrize("recovers", [True, False])
async def test_the_same_fault_in_replacement_pods_is_one_page(recovers: bool) -> None:
    shop = Shop()
    await shop.run(600)
    for _ in range(3):
        shop.failing = True
        await shop.run(240)
        shop.failing = not recovers
        shop.replace_pods()
        await shop.run(360)
    assert len(shop.system.incidents()) == 1
    assert [notice.event for notice in shop.notices] == ["Escalated"]


@pytest.mark.parametrize("healthy_seconds", [90, 360])
async def test_a_bad_release_after_a_manual_fix_is_a_new_incident(healthy_seconds: int) -> None:
    shop = Shop()
    await shop.run(600)
    shop.failing = True
    await shop.run(150)
    (first,) = shop.system.incidents()
    assert first.status.phase is Phase.ESCALATED
    shop.failing = False
    shop.web.roll_out(tag="1.1")
    await shop.run(healthy_seconds)
    shop.web.roll_out(tag="missing")
    await shop.run(900)
    (second,) = (incident for incident in shop.system.incidents() if incident.key != first.key)
    assert second.status.outcome is Outcome.REMEDIATED, second.status.message
    assert shop.image_tag() == "1.1"


async def test_a_second_bad_release_with_the_same_cause_gets_its_own_recommendation() -> None:
    shop = Shop(Mode.OBSERVE)
    await shop.run(600)
    for tag in ("missing", "1.1", "also-missing"):
        shop.web.roll_out(tag=tag)
        await shop.run(360)
    assert len({notice.uid for notice in shop.notices if notice.event == "Recommended"}) == 2
