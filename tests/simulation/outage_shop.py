"""A simulated workload whose outages a test starts and ends."""

from incident_commander._core.ports import Notice
from incident_commander.api import kinds
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Exit
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

CRASH = Exit(1, ("FATAL: cannot open /data/index: permission denied",))


class Shop:
    """One Deployment that crashes while ``failing`` is set, and a destination that records its notices."""

    def __init__(self, mode: Mode = Mode.AUTO) -> None:
        self.failing = False
        self.notices: list[Notice] = []
        self.world = World(3)
        self.system = RehearsedSystem(self.world, policies=[build_policy(mode)], destinations={"pager": self})
        self.world.add_namespace("shop", managed=True, rollback="safe")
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
