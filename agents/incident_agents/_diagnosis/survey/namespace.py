"""Look beyond a healthy target, because the user who opened the Incident saw something fail. Pure."""

from dataclasses import replace
from datetime import datetime, timedelta

from incident_agents._diagnosis.engine import run_diagnosis
from incident_agents._diagnosis.failure.failure import find_failure
from incident_agents._diagnosis.verdict import CONFIDENCE, Verdict
from incident_commander._core.tables.cause.facts import Standing
from incident_commander._facts.changes.workload_changes import list_all_changes
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._reporting.reports.verdicts import is_manual
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.statement import Diagnosis

_RECENT = timedelta(hours=1)
_MAX_CHANGES, _MAX_CHANGE_LENGTH, _MAX_FINDING_LENGTH = 3, 130, 320
_CHECKED_KINDS = {"pods": (kinds.POD,), "Services": (kinds.SERVICE,), "routes": (kinds.INGRESS, kinds.HTTP_ROUTE)}


def survey_namespace(evidence: Evidence, incident: Incident, diagnosis: Diagnosis, now: datetime) -> Diagnosis:
    """Add other failures in the namespace, its recent changes and what was checked to a healthy verdict.

    Another object's failure is reported without a cause for this Incident, so that it starts no fix.
    """
    if not (is_manual(incident) and diagnosis.healthy and evidence.target and evidence.target.namespace):
        return diagnosis
    workup = run_diagnosis(replace(evidence, target=None), None, now)
    is_chronic = find_failure(workup.case).standing is Standing.CHRONIC
    workup.case.close()
    (own, *others), finding = diagnosis.hypotheses, workup.diagnosis.hypotheses[0]
    is_failing = workup.verdict is Verdict.CAUSE_FOUND or (workup.verdict is Verdict.UNKNOWN and not is_chronic)
    if is_failing:
        summary = f"{evidence.target} is healthy, but {finding.object or 'its namespace'} is not: {finding.summary}"
        facts = {name: value for name, value in finding.facts.items() if name == "remedy"}
        own = own.model_copy(
            update={
                "summary": summary,
                "confidence": CONFIDENCE[Verdict.UNKNOWN],
                "evidence": finding.evidence,
                "facts": facts,
            }
        )
    parts = (
        redact_and_truncate(own.summary, _MAX_FINDING_LENGTH),
        _describe_changes(evidence),
        _describe_checks(evidence),
    )
    own = own.model_copy(update={"summary": redact_and_truncate("; ".join(parts), 1000)})
    return diagnosis.model_copy(update={"hypotheses": [own, *others], "healthy": None if is_failing else True})


def _describe_changes(evidence: Evidence) -> str:
    changes = list_all_changes(evidence, _RECENT)
    if not changes:
        return "no change was recorded in the last hour"
    latest = reversed(changes[-_MAX_CHANGES:])
    listed = ", ".join(f"{redact_and_truncate(c.description, _MAX_CHANGE_LENGTH)} at {c.at:%H:%M}Z" for c in latest)
    more = f" and {len(changes) - _MAX_CHANGES} more" if len(changes) > _MAX_CHANGES else ""
    return f"changed in the last hour: {listed}{more}"


def _describe_checks(evidence: Evidence) -> str:
    counts = {
        name: sum(fields.namespace(obj) == evidence.namespace for kind in group for obj in evidence.list_objects(kind))
        for name, group in _CHECKED_KINDS.items()
    }
    counts |= {"logs": len(evidence.logs), "metrics": sum(bool(result.series) for result in evidence.metrics.values())}
    return f"checked in the namespace: {', '.join(f'{name} ({count})' for name, count in counts.items())}"
