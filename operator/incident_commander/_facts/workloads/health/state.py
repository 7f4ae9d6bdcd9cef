"""The result of a workload health check, and helpers to read and format it."""

import re
from dataclasses import dataclass

from incident_commander._facts.kube.pods import ContainerProblem
from incident_commander.api.meta import TargetRef

_MAX_PROBLEMS = 3
_CONTAINER = re.compile(r"=\S+ pod=\S+\(\S+\)$")
"""The redundant suffix of the kubelet's "restarting failed container=web pod=web-1_shop(UID)"."""


@dataclass(frozen=True, slots=True)
class WorkloadHealth:
    """The result of a health check.

    ``healthy`` is None if unknown: not observed, or a Job that is running without failures.
    ``exists`` is None if the kind was not requested or not readable.
    ``failed`` means that waiting longer cannot help.
    ``restarts`` counts containers terminated since the requested time; None without a time or pod data.
    Replica counts are None for kinds that have none.
    """

    target: TargetRef
    exists: bool | None
    healthy: bool | None
    reason: str
    message: str
    failed: bool = False
    desired: int | None = None
    ready: int | None = None
    rollout_complete: bool | None = None
    restarts: int | None = None
    problems: tuple[ContainerProblem, ...] = ()


def describe(problems: tuple[ContainerProblem, ...]) -> str:
    """Summarise the first few container problems, grouping identical ones; empty if there are none."""
    by_problem: dict[str, list[str]] = {}
    for problem in problems:
        message = _CONTAINER.sub("", problem.message)[:120]
        text = f"{problem.reason} ({message})" if message else problem.reason
        by_problem.setdefault(text, []).append(f"{problem.pod}/{problem.container}")
    shown = [
        f"{names[0]}{f' and {len(names) - 1} more' if names[1:] else ''}: {text}" for text, names in by_problem.items()
    ]
    return "; ".join(shown[:_MAX_PROBLEMS]) + (
        f"; and {len(shown) - _MAX_PROBLEMS} more" if len(shown) > _MAX_PROBLEMS else ""
    )
