"""A worker that nobody changed ends at its first piece of work, each time: it is given the same one again."""

from __future__ import annotations

import re

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.reasons.reason import Reason
from incident_agents.diagnosis.symptoms.callees import is_unchanged
from incident_agents.diagnosis.symptoms.exit_reason import exit_reason
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, pods
from incident_commander.evidence.logs.failures import failure_in

_ITEM = re.compile(
    r"(?<![\w./-])(?P<what>job|message|task|event|record|order|item|offset|delivery)[ _]?(?:id)?[\"':=# ]{1,4}"
    r"(?P<id>\d{1,20}|[0-9a-f]{8}-[0-9a-f-]{27})\b(?! of |[/.]\w)",
    re.IGNORECASE,
)
_COUNTED = ("0", "1")
"""Where a program counts its own work, it begins with these."""
_SHORT, _AGAIN = 80, 2
"""Lines of a run that ended at once; restarts."""


def poison_message(case: Case, finding: Finding) -> Reason | None:
    """Its short logs name one piece of work alone, and nothing that failed elsewhere."""
    workload = case.by_ref.get(str(finding.object)) if finding.cause is Cause.CRASH_LOOP else None
    if workload is None or workload.kind not in ("Deployment", "StatefulSet") or not is_unchanged(workload):
        return None
    for pod in case.sick_of(workload):
        container = pods.container(pod, finding.facts.get("container", ""))
        if container is None or container.init or container.restarts < _AGAIN:
            continue
        why = exit_reason(case, pod, container.name, _SHORT)
        if why is not None and why.error is not None and not why.error.everyday:
            continue  # it has said what ends it
        said = [(log, line) for log in case.logs(pod, container.name) for line in log.lines]
        if len(said) > _SHORT or any((one := failure_in(line)) and one.kind.remote for _, line in said):
            continue
        named = [(log, line, found) for log, line in said if (found := _ITEM.search(line)) is not None]
        if len({found["id"] for _, _, found in named}) == 1 and named[0][2]["id"] not in _COUNTED:
            log, line, found = named[-1]
            item = f"{found['what'].lower()} {found['id']}"
            remedy = (
                f"If each start ends at {item}, move that to a dead-letter queue or skip it, and keep a copy; then "
                "have the program validate such input."
            )
            return Reason(f"{item} is the first work that it takes up", (citing.of_log(log, line),), remedy, sure=False)
    return None
