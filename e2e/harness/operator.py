"""Runs the operator as nine local processes with separate identities. ``harness.chart`` runs it as pods."""

import asyncio
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from types import MappingProxyType
from typing import Protocol

import aiohttp

from e2e.harness.identities import Identities
from e2e.harness.install import Installation
from e2e.harness.processes import Program
from e2e.harness.waiting import NotYet, Teller, wait_for
from incident_commander.api.names import OPERATOR_NAMESPACE, ROLES
from tests.ports import free_port

PROGRAMS = Path(sys.executable).parent
_READY_SECONDS = 90
"""Allows for nine interpreters starting concurrently on two cores."""
_TIMEOUT = aiohttp.ClientTimeout(total=5)


class Operator(Protocol):
    """A running operator, as local processes or pods."""

    @property
    def gateway(self) -> str:
        """URL of the gateway, as Alertmanager reaches it."""
        ...

    @property
    def scraped(self) -> Sequence[str]:
        """Static scrape targets for Prometheus. Pods are discovered instead."""
        ...

    @property
    def in_pods(self) -> bool:
        """True if the operator runs in pods and therefore has kubelet metrics."""
        ...

    async def start(self, say: Teller) -> None:
        """Start stopped components and wait until all are ready."""
        ...

    async def kill(self, say: Teller) -> None:
        """Kill all components with SIGKILL."""
        ...

    async def end(self) -> None:
        """Stop all components."""
        ...

    async def alive(self) -> None:
        """Raise ``Failure`` if a component exited unexpectedly."""
        ...

    async def tails(self, lines: int) -> Mapping[str, str]:
        """Return the last lines of each component's log."""
        ...


@dataclass(frozen=True)
class Processes:
    """The local processes and their health addresses, by component."""

    programs: Mapping[str, Program]
    addresses: Mapping[str, str]

    @property
    def gateway(self) -> str:
        """URL of the gateway."""
        return f"http://{self.addresses['gateway']}"

    @property
    def scraped(self) -> Sequence[str]:
        """The address of every process."""
        return list(self.addresses.values())

    @property
    def in_pods(self) -> bool:
        """Always False."""
        return False

    async def start(self, say: Teller) -> None:
        """Start all processes and wait until they are ready."""
        await asyncio.gather(*(program.start() for program in self.programs.values()))
        say(f"started {len(self.programs)} processes: {', '.join(self.programs)}")
        await wait_for("the operator to be ready", self._ready, seconds=_READY_SECONDS, say=say)
        say("the operator is ready")

    async def kill(self, say: Teller) -> None:
        """Kill all processes with SIGKILL."""
        await asyncio.gather(*(program.kill() for program in self.programs.values()))
        say(f"killed {len(self.programs)} processes")

    async def end(self) -> None:
        """Stop all processes."""
        await asyncio.gather(*(program.end() for program in self.programs.values()))

    async def alive(self) -> None:
        """Raise ``Failure`` with the log tail if a process exited unexpectedly."""
        for program in self.programs.values():
            program.check()

    async def tails(self, lines: int) -> Mapping[str, str]:
        """Return the last lines of each component's log."""
        return {name: program.tail(lines) for name, program in self.programs.items()}

    async def _ready(self) -> None:
        await self.alive()
        async with aiohttp.ClientSession(timeout=_TIMEOUT) as session:
            answers = await asyncio.gather(*(_readyz(session, address) for address in self.addresses.values()))
        waiting = [f"{name} ({said})" for name, said in zip(self.addresses, answers, strict=True) if said]
        if waiting:
            raise NotYet(", ".join(waiting))


async def _readyz(session: aiohttp.ClientSession, address: str) -> str:
    """Return why a process is not ready, or an empty string."""
    try:
        async with session.get(f"http://{address}/readyz") as answer:
            return "" if answer.status == 200 else (await answer.text()).strip()[:60]
    except aiohttp.ClientError, TimeoutError:
        return "no response"


async def operator(
    identities: Identities,
    installation: Installation,
    logs: Path,
    prometheus: str,
    notifications: Mapping[str, str] = MappingProxyType({}),
) -> Processes:
    """Make an identity for each process; nothing is started yet. ``notifications``: settings of the coordinator."""
    components = ["gateway", "coordinator", "executor", *(f"agent-{role}" for role in ROLES)]
    addresses = {name: f"127.0.0.1:{free_port()}" for name in components}
    kubeconfigs = await asyncio.gather(*(identities.service_account(OPERATOR_NAMESPACE, name) for name in components))
    programs = {}
    for name, kubeconfig in zip(components, kubeconfigs, strict=True):
        environment = {
            "INCIDENT_COMMANDER_KUBECONFIG": str(kubeconfig),
            "INCIDENT_COMMANDER_NAMESPACE": OPERATOR_NAMESPACE,
            "INCIDENT_COMMANDER_PROMETHEUS_URL": prometheus,
            "INCIDENT_COMMANDER_DISABLED_ACTIONS": "",
            "INCIDENT_COMMANDER_GATEWAY_BIND" if name == "gateway" else "INCIDENT_COMMANDER_HEALTH_BIND": addresses[
                name
            ],
        }
        if name == "coordinator":
            environment |= notifications
        command = [str(PROGRAMS / "incident-commander"), name]
        if name.startswith("agent-"):
            role = name.removeprefix("agent-")
            command = [str(PROGRAMS / "incident-commander"), "agent", role]
            environment["INCIDENT_COMMANDER_KEY_FILE"] = str(installation.keys[role])
        programs[name] = Program(name, command, environment, logs / f"{name}.log")
    return Processes(programs, addresses)
