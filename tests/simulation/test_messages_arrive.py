"""Messages to people arrive at least once, wherever the processes die; and nothing waits for them."""

import random
from collections import Counter
from datetime import timedelta
from typing import Any

import pytest

from incident_commander._core.ports import Notice, NullTelemetry
from incident_commander._processes.notifier.delivery import Delivery
from incident_commander._processes.notifier.policies import build_default_policy
from incident_commander._processes.notifier.schedule import Rules
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.meta import format_time
from incident_commander.api.policy import Mode
from incident_commander.errors import NotDelivered
from incident_rehearsal._simulator.engine import Engine
from incident_rehearsal._simulator.faults import Crash
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.run import COMPONENTS
from tests.unit.processes.coordinator.board import NOW, Board
from tests.unit.processes.notifier.story import ACTING, ASKED, ESCALATED, HEALED, OPENED, RESOLVED, incident
from tests.unit.processes.notifier.story import policy as notification

COORDINATOR = COMPONENTS + "coordinator"
FLOOD = 100


class Pager:
    """Takes messages; whoever sends one may die before it arrives, or right after."""

    def __init__(self, deaths: dict[int, bool] | None = None) -> None:
        self.deaths = deaths or {}
        """By the number of the call: whether the message arrived."""
        self.calls = 0
        self.got: list[str] = []

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        self.calls += 1
        arrives = self.deaths.get(self.calls)
        if arrives is not False:
            self.got.append(key)
        if arrives is not None:
            raise Crash
        return ""


def due(incident: Incident) -> list[str]:
    """Return the keys of requests to on-call and of rollbacks, and of the end of such an Incident."""
    found: list[str] = []
    for entry in incident.status.timeline:
        recommended = entry.outcome is Outcome.RECOMMENDED
        asks = entry.phase in (Phase.AWAITING_APPROVAL, Phase.ESCALATED) or recommended
        plan = incident.status.plan
        rolls_back = entry.phase is Phase.EXECUTING and plan is not None and plan.steps[0].restores_revision
        if asks or rolls_back or (found and entry.phase in (Phase.RESOLVED, Phase.CLOSED)):
            found.append(f"{incident.metadata.uid}/{entry.serial}")
    return found


@pytest.mark.parametrize("seed", range(24))
@pytest.mark.slow
async def test_a_message_arrives_wherever_its_sender_dies(seed: int) -> None:
    rng = random.Random(seed)
    scenario, mode = rng.choice(
        [("bad-image", Mode.OBSERVE), ("bad-image", Mode.APPROVE), ("unhelpful-fix", Mode.AUTO)]
    )
    pager = Pager({call: rng.random() < 0.5 for call in rng.sample(range(1, 4), k=rng.randint(0, 2))})
    world = World(seed)
    system = RehearsedSystem(world, policies=[build_policy(mode)], destinations={"pager": pager})
    for write in rng.sample(range(1, 10), k=3):
        world.faults.crash(COORDINATOR, at_write=write, after=rng.random() < 0.5)
    SCENARIOS[scenario].prepare(world)
    assert await system.engine.run(seconds=3 * 3600, until=system.settled)
    await system.engine.run(seconds=120)
    wanted = [key for incident in system.incidents() for key in due(incident)]
    got = Counter(pager.got)
    assert wanted, "something is for people"
    assert got.keys() == set(wanted)
    assert got.total() - len(wanted) <= len(system.engine.crashes), "again only where a crash left it open"


STORIES = (
    [ASKED],
    [ESCALATED],
    [ASKED, ACTING, RESOLVED],
    [OPENED, ASKED, ESCALATED],
    [ESCALATED, HEALED],
    [OPENED, ACTING, RESOLVED],
)


class Crowded(Pager):
    """Knows how many Incidents each message was about."""

    def __init__(self, rng: random.Random, trouble: float) -> None:
        super().__init__()
        self.rng, self.trouble = rng, trouble
        self.told = self.size = self.uncertain = 0

    def reborn(self, system: Engine, rules: Rules) -> Delivery:
        """Whoever sends is a new process, which cannot know what became of the last message."""
        self.uncertain += self.size
        clock, cluster = system.world.clock, system.world.cluster(COORDINATOR)
        return Delivery("chat", self, cluster=cluster, clock=clock, telemetry=NullTelemetry(), rules=lambda: rules)

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        self.size = int(notice.target.split()[0]) if notice.event == "Digest" else 1
        luck = self.rng.random()
        if luck < self.trouble:
            raise NotDelivered("busy", retry_after=2)
        self.told += self.size
        if luck > 1 - self.trouble:
            raise Crash
        return ""


@pytest.mark.parametrize(("trouble", "digest"), [(0.0, None), (0.04, None), (0.04, {"moreThan": 20, "within": "1m"})])
@pytest.mark.slow
async def test_of_thousands_of_messages_none_comes_twice_but_where_a_crash_left_it_open(
    trouble: float, digest: dict[str, Any] | None
) -> None:
    rng, world = random.Random(f"{trouble}{digest}"), World(7)
    pager, engine, wanted = Crowded(rng, trouble), Engine(world), 0
    rules = Rules((notification(notify=[{"destination": "chat"}], digest=digest),), build_default_policy([]))
    engine.add("notifier", lambda: pager.reborn(engine, rules))
    for wave in range(10):
        world.add_namespace(f"wave-{wave}")
        for number in range(40):
            story = incident(*((world.clock.now(), happening) for happening in rng.choice(STORIES)))
            body = {"metadata": {"name": f"web-{number}"}, "spec": story.spec.to_json()}
            made = world.apply(kinds.INCIDENT, f"wave-{wave}", body)
            world.api.change_status(kinds.INCIDENT, made, story.status.to_json())
            wanted += len(due(story)) if digest is None else bool(due(story))
        await engine.run(seconds=rng.choice([5, 45]))
    await engine.run(seconds=150)
    assert pager.told >= wanted > 250
    if digest is None:
        assert pager.told - wanted <= pager.uncertain
        assert trouble or pager.told == wanted
    behind = [one for one in world.api.store.scan(kinds.INCIDENT) if one["status"]["delivered"]["chat"] == 0]
    assert not behind


class Busy(Pager):
    """Takes nothing until everything else is over."""

    open = False

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        if not self.open:
            self.calls += 1
            raise NotDelivered("slow down", retry_after=30)
        return await super().send(notice, key)


def flood(system: RehearsedSystem) -> None:
    """Many Incidents have just ended, and their messages wait."""
    board = Board(mode=None)
    board.voting()
    board.step(vote_envelopes=board.ballots(6), now=NOW + timedelta(seconds=1))
    ended = board.status.model_copy(update={"delivered": {"pager": 0}}).to_json()
    ended["timeline"] = [{**entry, "at": format_time(system.world.clock.now())} for entry in ended["timeline"]]
    system.world.add_namespace("flood")
    for number in range(FLOOD):
        body = {"metadata": {"name": f"web-{number}"}, "spec": board.spec.to_json()}
        made = system.world.apply(kinds.INCIDENT, "flood", body)
        system.world.api.change_status(kinds.INCIDENT, made, ended)


async def seconds_to_fix(system: RehearsedSystem) -> float:
    """From the beginning until another Incident's workload is patched."""

    def patched() -> bool:
        return any(incident.status.execution.attempts for incident in system.incidents("store"))

    SCENARIOS["bad-image"].prepare(system.world)
    assert await system.engine.run(seconds=3600, until=patched)
    return system.world.clock.elapsed()


@pytest.mark.slow
async def test_a_flood_of_messages_that_nobody_takes_holds_up_no_fix() -> None:
    pagers = Pager(), Busy()
    systems = [
        RehearsedSystem(
            World(5), policies=[build_policy(Mode.AUTO, release_grace_seconds=0)], destinations={"pager": p}
        )
        for p in pagers
    ]
    for system in systems:
        # The simulator runs one reconcile at a time, so the monitor's polls would be counted as time to fix.
        system.engine.stop("problem-monitor")
        flood(system)
    taken, refused = [await seconds_to_fix(system) for system in systems]
    assert refused == pytest.approx(taken, abs=2)
    assert 0 < pagers[1].calls < 50, "one try at a time tells enough"
    pagers[1].open = True
    await systems[1].engine.run(seconds=120)
    assert len(pagers[1].got) == len(set(pagers[1].got)) == FLOOD + 1, "the rollback is reported too"
