"""A container is not ready yet but logs progress on a migration or recovery."""

from collections.abc import Iterator

from incident_agents._diagnosis.case import Case, probe_kills
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.symptoms.progress import find_progress_line
from incident_commander._facts.kube import pods
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="long-running startup tasks",
    causes={Cause.WORK_IN_PROGRESS},
    needs=Needs(logs=True),
)

_CRASH_LOOP_RESTARTS = 3
"""A container that was interrupted this many times is not expected to finish."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for the first container of each workload that logs progress."""
    seen = set()
    for workload, pod in case.unhealthy_pods:
        if pods.was_oom_killed(pod) or any(
            probe_kills(case, pod, candidate.name) for candidate in pods.containers(pod)
        ):
            continue  # it will be killed again before it finishes
        for container in pods.containers(pod):
            if (
                workload.ref in seen
                or not container.running
                or container.ready
                or container.restarts >= _CRASH_LOOP_RESTARTS
            ):
                continue
            log = next((log for log in case.logs(pod, container.name) if not log.previous), None)
            if log is None or not (line := find_progress_line(log.lines)):
                continue
            seen.add(workload.ref)
            yield build_workload_finding(
                Cause.WORK_IN_PROGRESS,
                workload,
                [pod],
                container.name,
                confidence=estimate(Basis.REPORTED),
                summary=(
                    f"container {container.name} is still starting and is making progress: {extract_message(line, 200)}"
                ),
                evidence=[
                    citing.cite_log(log, line),
                    citing.cite_object(pod, f"{container.path}.state.running.startedAt"),
                ],
            )
