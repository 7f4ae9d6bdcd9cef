"""Who is ready, and fails his callers, says why in his own log; sometimes he names who is in his way."""

from __future__ import annotations

import re

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.reasons.reason import Reason
from incident_agents.diagnosis.symptoms.failure_rate import failing
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.evidence import fields
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.logs.heads import level_in
from incident_commander.evidence.logs.levels import Level

_LONGEST = 220
"""Characters of what he says."""


def callee_words(case: Case, finding: Finding) -> Reason | None:
    """The error that he logs most; a Job that it names, and that is running, is blamed."""
    callee = case.by_ref.get(str(finding.object)) if finding.cause is Cause.DEPENDENCY_DOWN else None
    fails = failing(case, callee) if callee is not None and callee.ready else None
    cited = next((one for one in fails.said if level_in(one.value) >= Level.ERROR), None) if fails else None
    if callee is None or cited is None:
        return None
    words = f"{callee.name} says: {gist(cited.value, _LONGEST)}"
    jobs = (w for w in case.workloads if w.kind in ("Job", "CronJob") and w.namespace == callee.namespace)
    job = next((w for w in jobs if w.ready and _names(cited.value, w)), None)
    if job is None:
        return Reason(words, (cited,), sure=False)
    remedy = f"Let {job.short} finish, or stop it if its work can be done again later: {callee.name} waits for it."
    return Reason(words, (cited,), remedy, job)


def _names(line: str, job: Workload) -> bool:
    """By a pod's name, or by its own where that is no word of the language."""
    own = "-" in job.name and re.search(rf"(?<![\w-]){re.escape(job.name)}(?![\w-])", line) is not None
    return own or any(fields.name(pod) in line for pod in job.ready)
