"""Detect a poison message: an unchanged worker crashes on the same redelivered item after every start."""

import re

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.reasons.reason import Reason
from incident_agents._diagnosis.symptoms.callees import is_unchanged
from incident_agents._diagnosis.symptoms.exit_reason import exit_reason
from incident_commander._facts.kube import pods
from incident_commander._facts.logs.failures import match_failure
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

_ITEM = re.compile(
    r"(?<![\w./-])(?P<what>job|message|task|event|record|order|item|offset|delivery)[ _]?(?:id)?[\"':=# ]{1,4}"
    r"(?P<id>\d{1,20}|[0-9a-f]{8}-[0-9a-f-]{27})\b(?! of |[/.]\w)",
    re.IGNORECASE,
)
_COUNTER_VALUES = ("0", "1")
"""These are more likely the start of a counter than an item's ID."""
_MAX_LOG_LINES, _MIN_RESTARTS = 80, 2
"""A worker that crashes immediately leaves a short log."""


def explain_poison_message(case: Case, finding: Finding) -> Reason | None:
    """Return a reason if a crash-looping worker's short logs name exactly one item and no remote failure."""
    workload = case.by_ref.get(str(finding.object)) if finding.cause is Cause.CRASH_LOOP else None
    if workload is None or workload.kind not in ("Deployment", "StatefulSet") or not is_unchanged(workload):
        return None
    for pod in case.list_unhealthy_pods(workload):
        container = pods.container(pod, finding.facts.get("container", ""))
        if container is None or container.init or container.restarts < _MIN_RESTARTS:
            continue
        reason = exit_reason(case, pod, container.name, _MAX_LOG_LINES)
        if reason is not None and reason.error is not None and not reason.error.everyday:
            continue  # a known error explains the crash
        lines = [(log, line) for log in case.logs(pod, container.name) for line in log.lines]
        if len(lines) > _MAX_LOG_LINES or any(
            (failure := match_failure(line)) and failure.kind.remote for _, line in lines
        ):
            continue
        items = [(log, line, match) for log, line in lines if (match := _ITEM.search(line)) is not None]
        if len({match["id"] for _, _, match in items}) == 1 and items[0][2]["id"] not in _COUNTER_VALUES:
            log, line, match = items[-1]
            item = f"{match['what'].lower()} {match['id']}"
            remedy = (
                f"If it crashes on {item} at every start, save a copy and skip it or move it to a dead-letter queue. "
                "Then add input validation to the application."
            )
            return Reason(
                f"{item} is the first item that the worker processes",
                (citing.cite_log(log, line),),
                remedy,
                confirmed=False,
            )
    return None
