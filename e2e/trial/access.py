"""Connections from this machine to the trial's API server and Services."""

import asyncio
import os
import re
import tempfile
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field
from pathlib import Path

from e2e.harness.api import Api, deployment
from e2e.harness.commands import run
from e2e.harness.monitoring import Monitoring
from e2e.harness.processes import Program
from e2e.harness.waiting import Failure, NotYet, wait_for
from e2e.trial.installation import MONITORING_NAMESPACE
from e2e.trial.progress import Progress
from incident_commander.api.names import OPERATOR_NAMESPACE


@dataclass(frozen=True)
class Access:
    """An API client, and port forwards that last as long as ``stack``."""

    api: Api
    stack: AsyncExitStack
    private: Path
    progress: Progress
    forwards: list[Program] = field(default_factory=list)

    async def forward(self, service: str, namespace: str = MONITORING_NAMESPACE, port: str = "http") -> str:
        """Forward a free loopback port to a Service and return its URL."""
        command = ["kubectl", "port-forward", f"--namespace={namespace}", f"service/{service}", f":{port}"]
        environment = {"KUBECONFIG": os.environ["KUBECONFIG"]}
        program = Program(f"the port forward to {service}", command, environment, self.private / f"{service}.log")
        self.stack.push_async_callback(program.end)
        await program.start()
        self.forwards.append(program)

        async def read_url() -> str:
            program.check()
            if match := re.search(r"Forwarding from (127\.0\.0\.1:\d+) ", program.log.read_text()):
                return f"http://{match[1]}"
            raise NotYet("not listening")

        return await wait_for(program.name, read_url, seconds=60, say=self.progress, every=0.2)

    async def forward_monitoring(self) -> Monitoring:
        async def reload(_folder: Path) -> None:
            raise Failure("the trial's monitoring configuration is fixed; run this scenario with `make e2e`")

        return Monitoring(self.private, reload, await self.forward("prometheus"), await self.forward("alertmanager"))

    async def serve_web_interfaces(self) -> None:
        """Print the URLs and a console token, and forward until interrupted."""
        urls = {"Console": await self.forward("console", OPERATOR_NAMESPACE, "web")}
        for name in ("grafana", "prometheus", "alertmanager"):
            if await self.api.find(deployment(MONITORING_NAMESPACE, name)):
                urls[name.title()] = await self.forward(name)
        token = await run("kubectl", "create", "token", "on-call", "-n", MONITORING_NAMESPACE, "--duration=8h")
        lines = ["", *(f"{name:14}{url}" for name, url in urls.items())]
        lines += ["", "Log in to the console with this token:", token.out.strip(), "", "Press Ctrl-C to stop."]
        self.progress.console.print("\n".join(lines), soft_wrap=True)
        while True:
            await asyncio.sleep(1)
            for program in self.forwards:
                program.check()


@asynccontextmanager
async def connect(progress: Progress) -> AsyncIterator[Access]:
    """Connect to the cluster in KUBECONFIG, allowing time for a restarted node."""

    async def poll() -> None:
        ready = await run("kubectl", "get", "--raw=/readyz", "--request-timeout=10s", check=False)
        if ready.code:
            raise NotYet(
                f"{ready.said[-300:]}. If its node is stopped, run `make try`; if the cluster is gone, delete out/try"
            )

    async with progress.step("Connecting to the cluster", transient=True):
        await wait_for("the API server", poll, seconds=60, say=progress, every=2)
    async with AsyncExitStack() as stack:
        private = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="trial-")))
        yield Access(await stack.enter_async_context(Api(private)), stack, private, progress)
