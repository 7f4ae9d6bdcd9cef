"""Counts an incident's mutating requests in the API server's audit log."""

import json
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from e2e.harness.grants import Right, asked
from incident_commander.api.delegation import HELM_RUNNER
from incident_commander.api.names import FIELD_MANAGER_HANDOVER

_MUTATING = frozenset({"create", "update", "patch", "delete", "deletecollection"})
_RECORDS = ("incidents", "events", "fixproposals", "changequeries")
_POD_NAME = "authentication.kubernetes.io/pod-name"


@dataclass(frozen=True)
class Write:
    """One mutating request that the API server carried out or refused."""

    user: str
    verb: str
    resource: str
    namespace: str
    name: str
    dry_run: bool
    status: int
    handover: bool = False
    """The request only returned field ownership."""
    received_at: str = ""
    pod: str = ""
    """The pod that the request's ServiceAccount token is bound to."""
    impersonator: str = ""

    @property
    def what(self) -> str:
        """The user, verb and resource."""
        return f"{self.user.rsplit(':', 1)[-1]} {self.verb} {self.resource}"


@dataclass(frozen=True)
class Cost:
    """The requests about one incident."""

    stored: tuple[Write, ...]
    dry_runs: tuple[Write, ...]
    refused: tuple[Write, ...]

    def to_workloads(self) -> list[Write]:
        """Return stored writes, excluding the operator's own records and ownership handovers."""
        return [w for w in self.stored if not w.handover and not w.resource.startswith(_RECORDS)]

    def counted(self) -> list[tuple[str, int]]:
        """Count stored writes by user, verb and resource, most frequent first."""
        return Counter(w.what for w in self.stored).most_common()


class AuditLog:
    """The audit log entries written after this object is created."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._start = path.stat().st_size

    def rights(self, accounts_of: str) -> Iterator[tuple[Right, bool]]:
        """Yield each permission that the operator's ServiceAccounts used, and whether RBAC allowed it."""
        return asked(self._path, self._start, accounts_of)

    def cost(
        self, namespace: str, incidents: Sequence[str], accounts_of: str, *, home: str = "", nodes: Sequence[str] = ()
    ) -> Cost:
        """Collect writes to the Incidents and their Events, and the operator's writes to the namespace and nodes.

        ``home`` is the Incidents' namespace, if it differs from ``namespace``.
        """
        stored, dry_runs, refused = [], [], []
        operator = f"system:serviceaccount:{accounts_of}:"
        home = home or namespace
        for write in self.iter_writes([namespace, *incidents, *nodes]):
            about = write.resource.startswith("incidents") and write.name in incidents
            about |= write.resource == "events" and any(write.name.startswith(f"{name}.") for name in incidents)
            beside = write.namespace == namespace or (write.resource == "nodes" and write.name in nodes)
            is_operators = write.user.startswith(operator) or write.impersonator == operator + HELM_RUNNER
            if not (about and write.namespace == home) and not (beside and is_operators):
                continue
            if write.dry_run:
                dry_runs.append(write)
            elif write.status >= 400:
                refused.append(write)
            else:
                stored.append(write)
        return Cost(tuple(stored), tuple(dry_runs), tuple(refused))

    def iter_writes(self, named: Sequence[str]) -> Iterator[Write]:
        """Yield the writes whose log line contains one of the names. Other lines are not parsed."""
        words = [word.encode() for word in named]
        with self._path.open("rb") as log:
            log.seek(self._start)
            for line in log:
                if not any(word in line for word in words) or not line.endswith(b"\n"):
                    continue
                event: dict[str, Any] = json.loads(line)
                target = event.get("objectRef") or {}
                if event["verb"] not in _MUTATING:
                    continue
                part = f"/{target['subresource']}" if target.get("subresource") else ""
                yield Write(
                    user=(event.get("impersonatedUser") or event["user"]).get("username", ""),  # Empty after a 401.
                    verb=event["verb"],
                    resource=target.get("resource", "") + part,
                    namespace=target.get("namespace", ""),
                    name=target.get("name", ""),
                    dry_run="dryRun=" in event["requestURI"],
                    status=(event.get("responseStatus") or {}).get("code", 0),
                    handover=f"fieldManager={FIELD_MANAGER_HANDOVER}" in event["requestURI"],
                    received_at=event.get("requestReceivedTimestamp", ""),
                    pod=next(iter(event["user"].get("extra", {}).get(_POD_NAME, ())), ""),
                    impersonator=event["user"].get("username", "") if event.get("impersonatedUser") else "",
                )
