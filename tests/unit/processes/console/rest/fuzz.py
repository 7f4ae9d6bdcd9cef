"""Run schemathesis against the REST API on the simulator (`make test-api`). Arguments are its command line."""

import asyncio
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from starlette.requests import HTTPConnection

from incident_commander._processes.console.rest.app import create_app
from incident_commander._processes.console.rest.backend import Backend, Caller
from incident_commander._processes.console.rest.limits import ApiLimits
from incident_commander._processes.console.rest.server import build_server, open_listener
from incident_commander._processes.runtime.log_setup import configure
from incident_commander._reporting.views.summary import build_summary
from incident_commander.api.policy import Mode
from incident_commander.log_level import LogLevel
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.unit.processes.console.rest.harness import Identity


class TokenIdentity(Identity):
    async def authenticate(self, connection: HTTPConnection) -> Caller:
        return Caller(self.name if connection.headers.get("authorization") == "Bearer test" else "", self.cluster)


async def main() -> int:
    configure(LogLevel.ERROR)
    world = World(3)
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)])
    SCENARIOS["crashing-release"].prepare(world)
    await system.engine.run(seconds=3600, until=lambda: any(item.status.outcome for item in system.incidents()))
    summary = build_summary(system.incidents()[0])
    identity = TokenIdentity(world.cluster("ann"), namespaces=[summary.namespace], summaries=[summary])
    limits = ApiLimits(reads_per_minute=10**6, writes_per_minute=10**6)
    server = build_server(create_app(Backend(identity, identity, world.clock.now, world.metrics(), limits=limits)))
    with open_listener("127.0.0.1", 0) as listener, TemporaryDirectory() as directory:
        url = f"http://127.0.0.1:{listener.getsockname()[1]}/openapi.json"
        serving = asyncio.create_task(server.serve([listener]))
        config = f"""
            headers.Authorization = "Bearer test"
            [parameters]
            "path.namespace" = "{summary.namespace}"
            "path.name" = "{summary.name}"
        """
        await asyncio.to_thread(Path(directory, "schemathesis.toml").write_text, config)
        process = await asyncio.create_subprocess_exec(*sys.argv[1:], url, cwd=directory)
        code = await process.wait()
        server.should_exit = True
        await serving
    return code


if __name__ == "__main__":
    sys.exit(asyncio.run(main()))
