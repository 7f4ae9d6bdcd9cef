"""PostgreSQL connection slots, with the metrics of postgres_exporter."""

from collections import Counter
from collections.abc import Iterator, Sequence

from incident_rehearsal._simulator.dataplane.network import Network, Process
from incident_rehearsal._simulator.prometheus.tsdb import Scraped

_TOO_MANY_CLIENTS = "FATAL:  sorry, too many clients already"


class Databases:
    """The sessions of all database servers. Leaked sessions keep their slots; the others compete for the rest."""

    def __init__(self, network: Network) -> None:
        self._network = network
        self._leaked: dict[tuple[Process, Process], float] = {}
        """Leaked sessions by client and server."""
        self._sessions: dict[Process, Counter[tuple[str, str]]] = {}
        """Each server's sessions by application name and state."""

    def advance(self, processes: Sequence[Process], seconds: float, timestamp: str) -> set[Process]:
        """Allocate sessions for one interval and return the clients that could not connect."""
        self._sessions = {server: Counter() for server in processes if server.container.behaviour.max_connections}
        self._leaked = {pair: count for pair, count in self._leaked.items() if all(end in processes for end in pair)}
        connections = [
            (client, usage, next(iter(self._network.find_endpoints(client, usage.service)), None))
            for client in processes
            if (usage := client.container.behaviour.database) is not None
        ]
        for client, usage, server in connections:
            if server is not None and server in self._sessions:
                self._leak(client, server, usage.leaked_per_second * seconds)
        refused = set()
        for client, usage, server in connections:
            if error := self._connect(client, server, usage.sessions, timestamp, seconds):
                refused.add(client)
                message = f'connection to server at "{usage.service}", port 5432 failed: {error}'
                client.container.write_log(
                    f"{timestamp} ERROR psycopg.OperationalError: {message}", lasts_seconds=seconds
                )
        return refused

    def scrape(self) -> Iterator[Scraped]:
        """Yield each server's connection limit and session counts."""
        for server, sessions in self._sessions.items():
            yield "pg_settings_max_connections", server.metric_labels, float(server.container.behaviour.max_connections)
            for (application, state), count in sessions.items():
                labels = {"usename": application, "application_name": application, "state": state}
                yield "pg_stat_activity_count", server.metric_labels | labels, float(count)

    def _leak(self, client: Process, server: Process, sessions: float) -> None:
        """Leak more of a client's sessions, up to the server's limit, and count them as idle in transaction."""
        held = sum(count for (_, other), count in self._leaked.items() if other is server)
        free = server.container.behaviour.max_connections - held
        total = self._leaked[client, server] = self._leaked.get((client, server), 0.0) + min(sessions, free)
        self._sessions[server][client.container.name, "idle in transaction"] += int(total)

    def _connect(self, client: Process, server: Process | None, sessions: int, timestamp: str, seconds: float) -> str:
        """Open sessions and return the error, or an empty string on success."""
        if server is None or server not in self._sessions:
            return "Connection refused"
        if self._sessions[server].total() + sessions > server.container.behaviour.max_connections:
            server.container.write_log(f"{timestamp} {_TOO_MANY_CLIENTS}", lasts_seconds=seconds)
            return _TOO_MANY_CLIENTS
        self._sessions[server][client.container.name, "active"] += sessions
        return ""
