"""Build the coordinator's destinations so that a misconfigured one fails only its own deliveries."""

from dataclasses import dataclass, replace
from typing import cast

from incident_commander._adapters.telemetry.tracing import trace_call
from incident_commander._core.ports import Destination, File, Notice, TakesFiles
from incident_commander._core.ports.pager import SharesPages
from incident_commander._processes.runtime.destinations import MAX_DESTINATIONS, read_destinations
from incident_commander._processes.runtime.drivers import Configured, is_valid_name
from incident_commander.errors import ConfigurationError, NotDelivered
from incident_commander.settings import Settings


def build_senders(settings: Settings) -> tuple[dict[str, Destination], dict[str, str]]:
    """Return all destinations, including unusable ones, and the configuration errors by destination name."""
    entries, problems = read_destinations(settings)
    cluster = ", ".join(f"{name}={value}" for name, value in settings.cluster_labels.items())
    senders: dict[str, Destination] = {}
    for name, entry in entries.items():
        try:
            destination = entry.driver.make(entry.options)
            sender = (_FileSender if isinstance(destination, TakesFiles) else _Sender)(entry, destination, cluster)
            senders[name] = sender
            sender.validate()
        except (ConfigurationError, NotDelivered) as error:
            problems[name] = f"destination {name}: {error}"
    for name, problem in problems.items():
        if is_valid_name(name) and len(senders) < MAX_DESTINATIONS:
            senders.setdefault(name, _Malformed(problem))
    return senders, problems


def is_chat(sender: Destination) -> bool:
    """Return True for a destination in which a progress report pages no one."""
    return isinstance(sender, _Sender) and sender.entry.driver.name.startswith(("slack", "teams"))


def is_pager(sender: Destination) -> bool:
    """Return True for a destination at which the Incidents of one outage can share a page."""
    return isinstance(sender, _Sender) and isinstance(sender.destination, SharesPages)


@dataclass(slots=True)
class _Sender:
    """Adds the cluster labels to each message, and repeats a failed validation: a Secret can be fixed at any time."""

    entry: Configured[Destination]
    destination: Destination
    cluster: str
    is_valid: bool = False

    def validate(self) -> None:
        """Check the destination's options until they pass once. Raises ``NotDelivered`` if they are invalid."""
        if not self.is_valid:
            try:
                self.entry.driver.check(self.entry.options)
            except ConfigurationError as error:
                raise NotDelivered(str(error)) from error
            self.is_valid = True

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        with trace_call(f"notify {self.entry.driver.name}", {"notification.event": notice.event}):
            self.validate()
            return await self.destination.send(replace(notice, cluster=self.cluster), key, thread)


class _FileSender(_Sender):
    async def attach(self, file: File, notice: Notice, key: str, thread: str) -> None:
        with trace_call(f"attach {self.entry.driver.name}", {"notification.event": notice.event}):
            self.validate()
            await cast("TakesFiles", self.destination).attach(file, replace(notice, cluster=self.cluster), key, thread)


@dataclass(frozen=True, slots=True)
class _Malformed:
    """Fails every delivery, so that policies which name this destination use their fallback."""

    problem: str

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        raise NotDelivered(self.problem)
