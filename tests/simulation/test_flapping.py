"""An alert that comes and goes is one story: people hear of it once, and again when the cause is another one."""

from incident_commander._core.ports import Notice
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Exit
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

DENIED = "FATAL: cannot open /data/index: permission denied"
UNKNOWN_HOST = "FATAL: dial tcp: lookup ledger.partner.example: no such host"


class Pager:
    def __init__(self) -> None:
        self.got: list[str] = []

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        self.got.append(notice.event)
        return ""


async def test_it_is_diagnosed_each_time_and_told_once_for_each_cause() -> None:
    world, pager = World(3), Pager()
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)], destinations={"pager": pager})
    trouble = [""]

    def program(context: Context) -> Behaviour:
        if trouble[0]:
            return Behaviour(start_lines=("starting",), exit_after=1.0, exit=Exit(1, (trouble[0],)))
        return Behaviour(start_lines=("starting",), failing=lambda: Exit(1, (trouble[0],)) if trouble[0] else None)

    Service.generate(world, program).deploy()
    await system.engine.run(seconds=600)
    for words, told in ((DENIED, 1), (DENIED, 1), (UNKNOWN_HOST, 2)):
        trouble[0] = words
        await system.engine.run(seconds=240)
        trouble[0] = ""
        await system.engine.run(seconds=360)
        (incident,) = system.incidents()
        assert incident.status.phase is Phase.ESCALATED
        assert pager.got == ["Escalated"] * told, incident.status.message
    await system.engine.run(seconds=900)
    (incident,) = system.incidents()
    assert incident.status.outcome is Outcome.SELF_HEALED
    assert pager.got[2:] == ["Ended"]
