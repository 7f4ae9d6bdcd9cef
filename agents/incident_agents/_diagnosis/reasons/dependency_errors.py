"""Explain a dependency that is ready but fails requests, using its own log."""

import re

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.reasons.reason import Reason
from incident_agents._diagnosis.symptoms.failure_rate import measure_failures
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.errors import get_severity
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.levels import Level
from incident_commander.api.causes import Cause

_MAX_QUOTE_LENGTH = 220


def explain_dependency_error(case: Case, finding: Finding) -> Reason | None:
    """Return the dependency's most frequent error. If it names a running Job, attribute the failure to that Job."""
    callee = case.by_ref.get(str(finding.object)) if finding.cause is Cause.DEPENDENCY_DOWN else None
    failures = measure_failures(case, callee) if callee is not None and callee.ready else None
    citation = (
        next((line for line in failures.citations if get_severity(line.value) >= Level.ERROR), None)
        if failures
        else None
    )
    if callee is None or citation is None:
        return None
    summary = f"{callee.name} reports: {extract_message(citation.value, _MAX_QUOTE_LENGTH)}"
    jobs = (w for w in case.workloads if w.kind in ("Job", "CronJob") and w.namespace == callee.namespace)
    job = next((w for w in jobs if w.ready and _mentions_job(citation.value, w)), None)
    if job is None:
        return Reason(summary, (citation,), confirmed=False)
    remedy = f"Let {job.short_ref} finish, or stop it if it can be rerun later. It is blocking {callee.name}."
    return Reason(summary, (citation,), remedy, job)


def _mentions_job(line: str, job: Workload) -> bool:
    """Return True if the line names one of the Job's pods, or the Job if its name is hyphenated (not a plain word)."""
    has_job_name = "-" in job.name and re.search(rf"(?<![\w-]){re.escape(job.name)}(?![\w-])", line) is not None
    return has_job_name or any(fields.name(pod) in line for pod in job.ready)
