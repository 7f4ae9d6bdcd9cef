"""A container gets on with what it does before it serves: it counts towards the end of a migration, or a recovery."""

from __future__ import annotations

from collections.abc import Iterator

from incident_agents.diagnosis.case import Case, probe_kills
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_workload
from incident_agents.diagnosis.symptoms.progress import counting
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, pods
from incident_commander.evidence.logs.gist import gist

QUESTION = Question(
    topic="long work",
    causes={Cause.WORK_IN_PROGRESS},
    needs=Needs(logs=True),
)

_LOOPS = 3
"""Who was ended so often in the middle will not reach the end."""


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each workload, of the first container that does."""
    seen = set()
    for workload, pod in case.sick:
        if pods.killed_for_memory(pod) or any(probe_kills(case, pod, one.name) for one in pods.containers(pod)):
            continue  # the same will end it again
        for container in pods.containers(pod):
            if workload.ref in seen or not container.running or container.ready or container.restarts >= _LOOPS:
                continue
            log = next((log for log in case.logs(pod, container.name) if not log.previous), None)
            if log is None or not (line := counting(log.lines)):
                continue
            seen.add(workload.ref)
            yield of_workload(
                Cause.WORK_IN_PROGRESS,
                workload,
                [pod],
                container.name,
                confidence=88,
                summary=f"container {container.name} is still at work, and gets on: {gist(line, 200)}",
                evidence=[citing.of_log(log, line), citing.of_object(pod, f"{container.path}.state.running.startedAt")],
            )
