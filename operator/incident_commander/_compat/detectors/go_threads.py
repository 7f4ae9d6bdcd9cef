"""Detection of Go processes whose GOMAXPROCS is far above their CPU limit.

With one thread per node core, the CPU quota is used up early in each period. The runtime respects the limit since Go
1.25 (release notes, "Container-aware GOMAXPROCS"), unless GOMAXPROCS is set or go.mod specifies an older version (``go
doc runtime.GOMAXPROCS``).
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from decimal import Decimal
from math import ceil

from incident_agents._diagnosis.case import Case
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.statement import Citation

_LOGGED_GOMAXPROCS = re.compile(r"gomaxprocs\W{1,3}(\d{1,4})\b")
_VERSION = re.compile(r"\bgo1\.(\d{1,3})\b")
_GO_MARKER = re.compile(rf"{_VERSION.pattern}|\w\.go:\d")
_CONTAINER_AWARE_MINOR_VERSION = 25
_MIN_THREADS_PER_CORE = 4
"""Threads per core of the CPU limit. Below this, the limit itself is the problem."""


@dataclass(frozen=True, slots=True)
class Threads:
    """An excessive GOMAXPROCS value. ``description`` is appended to the summary."""

    description: str
    remedy: str
    citation: Citation


def find_excess_threads(case: Case, pod: Object, container: pods.Container, limit: Decimal) -> Threads | None:
    """Return advice if the container runs Go with far more threads than its CPU limit allows, otherwise None."""
    gomaxprocs = _find_gomaxprocs(case, pod, container)
    if gomaxprocs is None or gomaxprocs[0] < _MIN_THREADS_PER_CORE * ceil(limit):
        return None
    _, description, cited = gomaxprocs
    remedy = (
        f"Set GOMAXPROCS={ceil(limit)} in the env of container {container.name}; without it, Go respects the limit "
        "only if go.mod specifies 1.25 or later. If throttling continues, raise the CPU limit."
    )
    return Threads(f"; {description}", remedy, cited)


def _find_gomaxprocs(case: Case, pod: Object, container: pods.Container) -> tuple[int, str, Citation] | None:
    """Return GOMAXPROCS, a description and a citation, from the log, the environment or the node's core count."""
    logs = [log for log in case.logs(pod, container.name) if not log.previous]
    entries = [
        (log, entry) for log in logs for entry in case.listen(log).iter_containing(("gomaxprocs", "go1.", ".go:"))
    ]
    for log, remark in reversed(entries):
        if (match := _LOGGED_GOMAXPROCS.search(remark.low)) is not None:
            return (
                int(match[1]),
                f"Go runs {match[1]} threads in parallel (GOMAXPROCS)",
                citing.cite_log(log, remark.line),
            )
    for n, variable in enumerate(fields.items(container.spec, "env")):
        if variable.get("name") == "GOMAXPROCS":
            value, cited = fields.text(variable, "value"), citing.cite_object(pod, f"{container.spec_path}.env[{n}]")
            number = re.fullmatch(r"[0-9]{1,4}", value)
            return (int(value), f"Go runs {value} threads in parallel (GOMAXPROCS)", cited) if number else None
    go_citation = next(
        (citing.cite_log(log, entry.line) for log, entry in entries if _GO_MARKER.search(entry.low)), None
    )
    if go_citation is None or any(
        int(minor) >= _CONTAINER_AWARE_MINOR_VERSION for _, entry in entries for minor in _VERSION.findall(entry.low)
    ):
        return None
    node = case.find(kinds.NODE, "", fields.text(pod, "spec", "nodeName"))
    cores = int(fields.quantity(node, "status", "capacity", "cpu") or 0)
    return cores, f"Go before 1.25 runs a thread for each of its node's {cores} cores (GOMAXPROCS)", go_citation
