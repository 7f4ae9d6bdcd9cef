"""Calls to the addresses that a workload logs."""

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from functools import partial
from itertools import accumulate

from incident_commander._core.ports import Object
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log, reference
from incident_commander._facts.workloads.calls import ADDRESS, MAX_LINE, MAX_LINES, parse_service_host
from incident_commander._facts.workloads.graph.edges import Edge, EdgeSource
from incident_commander._facts.workloads.graph.inventory import Inventory, Services
from incident_commander.api import kinds


def find_logged_calls(inventory: Inventory, logs: Sequence[Log]) -> Iterator[Edge]:
    """Yield one call for each workload and each Service whose address it logs."""
    uncited: dict[str, dict[tuple[str, str], Object]] = {}
    for log in logs:
        if (pod := inventory.topology.find(kinds.POD, log.namespace, log.pod)) is not None:
            caller = reference(inventory.topology.top(pod))
            remaining = uncited.setdefault(caller, dict(inventory.services))
            for line, key in _find_logged_services(log, remaining):
                cite = partial(citing.cite_log, log, line)
                yield from inventory.iter_calls(caller, remaining.pop(key), EdgeSource.LOGS, cite)


def _find_logged_services(log: Log, services: Services) -> list[tuple[str, tuple[str, str]]]:
    """Return the first log line that contains each Service's address, with the Service's key.

    Searches the joined text, which is much faster than searching each line since most names do not occur.
    """
    lines = log.lines[-MAX_LINES:]
    low = [line[:MAX_LINE].lower() for line in lines]
    text = "\n".join(low)
    offsets: dict[tuple[str, str], int] = {}
    for name in {name for _, name in services}:
        wanted = {key for key in services if key[1] == name} if name in text else set()
        at = text.find(name) if wanted else -1
        while at >= 0 and wanted:
            match = ADDRESS.match(text, at)
            if match is not None and match[1] == name:
                key = parse_service_host(name + match[2], log.namespace)
                if key in wanted:
                    wanted.remove(key)
                    offsets[key] = at
            at = text.find(name, at + 1)
    line_starts = [0, *accumulate(len(line) + 1 for line in low)]
    return [
        (lines[bisect_right(line_starts, at) - 1], key) for key, at in sorted(offsets.items(), key=lambda pair: pair[1])
    ]
