"""Confirm a cause from a subset of the evidence, so that a voter can skip the full diagnosis.

Confidence is capped. A finding about the target that is within the tie margin of the cap ranks with the best, unless
another finding explains it. The cause records list which causes could.
"""

from collections.abc import Collection
from datetime import datetime
from functools import cache

from incident_agents._diagnosis.analysers import ALL
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import MAX_CONFIDENCE
from incident_agents._diagnosis.engine import build_case, build_hypothesis, rank_findings, run_analysers
from incident_agents._diagnosis.onset import add_onset
from incident_agents._diagnosis.ranking import TIE_MARGIN, list_explaining_causes
from incident_commander._facts.kube.owners import custom_owner
from incident_commander._facts.logs.webhooks import find_webhook_namespaces
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.kinds import Kind
from incident_commander.api.statement import Hypothesis

MIN_CERTAIN_CONFIDENCE = MAX_CONFIDENCE - TIE_MARGIN
"""The minimum confidence that ties with any other finding."""
_BASE_KINDS = (
    kinds.POD,
    kinds.REPLICA_SET,
    kinds.DEPLOYMENT,
    kinds.STATEFUL_SET,
    kinds.DAEMON_SET,
    kinds.CONTROLLER_REVISION,
    kinds.JOB,
    kinds.CRON_JOB,
    kinds.SERVICE,
    kinds.SERVICE_PROFILE,
    kinds.HORIZONTAL_POD_AUTOSCALER,
    kinds.CONFIG_MAP,
    kinds.EVENT,
    kinds.NODE,
)
"""Kinds that any analyser may read: workloads, their owners, configuration and nodes."""


@cache
def select_analysers(cause: Cause) -> tuple[str, ...]:
    """Return the analysers that can find the cause, a cause that explains it, or a deleted target."""
    causes = {cause, Cause.TARGET_GONE} | list_explaining_causes(cause)
    return tuple(name for name, analyser in ALL.items() if analyser.QUESTION.causes & causes)


@cache
def get_required_kinds(cause: Cause, *, logs: bool = False) -> Collection[Kind]:
    """Return the kinds needed to confirm the cause, or nothing if it needs a full diagnosis (metrics, for example).

    Set ``logs`` if the caller may read logs. It then needs a full diagnosis whenever a log could reveal a deeper cause.
    """
    needs = [ALL[name].QUESTION.needs for name in select_analysers(cause)]
    needs_more = any(need.measures or need.queries or (logs and need.logs) for need in needs)
    if cause is Cause.UNKNOWN or cause.record.inferred or needs_more:
        return ()
    return frozenset((*_BASE_KINDS, *(kind for need in needs for kind in need.kinds)))


def confirm_cause(evidence: Evidence, incident: Incident | None, now: datetime, cause: Cause) -> list[Hypothesis]:
    """Return the hypotheses of this cause that a full diagnosis would rank among its best, one per object.

    Pure. An empty list is inconclusive: run the full diagnosis.
    """
    has_custom_owner = any(custom_owner(obj) for objects in evidence.objects.values() for obj in objects)
    if (
        not get_required_kinds(cause)
        or has_custom_owner
        or find_webhook_namespaces(evidence.list_objects(kinds.EVENT), evidence.namespace or "")
    ):
        return []  # an owning custom resource or a webhook in another namespace may matter, but was not read
    case = build_case(evidence, incident, now)
    hypotheses = _find_certain_hypotheses(case, cause)
    case.close()
    return hypotheses


def _find_certain_hypotheses(case: Case, cause: Cause) -> list[Hypothesis]:
    """Return the hypotheses of this cause that concern the target, have near-maximum confidence and no deeper cause.

    If the target has been deleted, only TargetGone can be confirmed.
    """
    findings = rank_findings(case, run_analysers(select_analysers(cause), case))
    if cause is not Cause.TARGET_GONE and any(finding.cause is Cause.TARGET_GONE for finding in findings):
        return []
    return [
        add_onset(case, build_hypothesis(finding))
        for finding in findings
        if finding.cause is cause
        and finding.confidence >= MIN_CERTAIN_CONFIDENCE
        and not finding.explained_by
        and not finding.depends_on
        and (not case.target_refs or finding.affected & case.target_refs)
    ]
