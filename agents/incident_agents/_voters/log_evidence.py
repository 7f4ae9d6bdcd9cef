"""Use of the diagnosis agent's report by voters without logs. Pure.

One agent's statement must never cause a write. A voter uses it only if it sees the failure itself, and only for a plan
that other log readers or a user must also approve.
"""

from collections.abc import Sequence

from incident_agents._diagnosis.case import Case as DiagnosisCase
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts, is_status_or_scrape_alert
from incident_agents._voters.agent import Case
from incident_commander._core.consensus.autonomy.record import add_evidence
from incident_commander._core.tables.autonomy.rules import LateRule
from incident_commander._facts.kube import pods
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.redaction.tenancy import confine_to_namespaces
from incident_commander._facts.snapshot.echoes import hide_echoes
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._fixes.planning.approval.invalid_edits import add_reported_config_error
from incident_commander._fixes.planning.deployments import SIBLING_FACTS
from incident_commander._fixes.planning.provenance import same_object
from incident_commander._fixes.planning.replacement.downgrades import merge_migration_facts
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import VoteReason
from incident_commander.api.statement import CitationKind, Diagnosis, Hypothesis

MISSING_EVIDENCE_REASONS = frozenset({VoteReason.OTHER_PLAN, "MissingFact", "NotSureEnough", "ConfigUnchanged"})
"""Objections that logs can resolve. Beside ready pods, only a logged error shows that configuration is stale."""
_RESTRICTING_FACTS = ("unreachableHost", "outside", *SIBLING_FACTS.values())
"""Facts from logs that, like those about migrations, can only stop a plan or make it need approval."""


def redact_diagnosis(case: Case, evidence: Evidence, diagnosis: Diagnosis) -> Diagnosis:
    """Redact what the agent may read and the readers of the Incident may not."""
    return hide_echoes(
        confine_to_namespaces(diagnosis, {case.incident.metadata.namespace}), evidence, case.incident.spec.alerts
    )


def add_reported_facts(hypothesis: Hypothesis, reported: Diagnosis | None, *, read_logs: bool = False) -> Hypothesis:
    """Copy facts that only logs reveal from the diagnosis agent's report into an agent's own hypothesis.

    Facts that can only restrict a plan are always copied, because a restart may have erased their log. The
    configuration error can waive an approval, so an agent that has read the logs must find it there.
    """
    facts = dict(hypothesis.facts)
    for other in reported.hypotheses if reported is not None else ():
        if (other.cause, str(other.object)) == (hypothesis.cause, str(hypothesis.object)):
            copied = {name: other.facts[name] for name in _RESTRICTING_FACTS if name in other.facts}
            facts = merge_migration_facts(copied | facts, other.facts)
    restricted = hypothesis.model_copy(update={"facts": facts})
    return restricted if read_logs else add_reported_config_error(restricted, reported)


def drop_explained_hangs(hypotheses: Sequence[Hypothesis], reported: Hypothesis) -> list[Hypothesis]:
    """Remove AppNotAnswering hypotheses if the diagnosis agent reported a different cause in another object.

    Without logs, a workload that is still recovering from a dependency's outage looks like one that hangs.
    """
    return [
        own
        for own in hypotheses
        if own.cause is not Cause.APP_NOT_ANSWERING
        or own.cause is reported.cause
        or str(own.object) == str(reported.object)
    ]


def find_logged_hypothesis(plan: Plan, reported: Diagnosis | None) -> Hypothesis | None:
    """Return the diagnosis agent's hypothesis behind a plan that writes, if the hypothesis cites a log."""
    if plan.cause is Cause.HARMFUL_CHANGE:
        return None  # Every voter measures the harm and reads the change itself.
    for hypothesis in reported.hypotheses if reported is not None and not plan.only_asks else ():
        if hypothesis.cause is plan.cause and hypothesis.object and same_object(hypothesis.object, plan.object):
            return hypothesis if any(cited.kind is CitationKind.LOG for cited in hypothesis.evidence) else None
    return None


def has_failing_pods(evidence: Evidence, ref: TargetRef) -> bool:
    """Return True if the status of one of the object's pods shows a container problem."""
    kind = kinds.find_kind(ref.api_version, ref.kind)
    obj = evidence.find(kind, ref.namespace, ref.name) if kind is not None else None
    return obj is not None and any(map(pods.find_container_problems, list_pods(obj, evidence.objects)))


def has_application_alert(case: DiagnosisCase, ref: TargetRef) -> bool:
    """Return True if an alert that ready pods do not contradict is firing for the workload."""
    alerts = find_workload_alerts(case)
    return any(workload.ref == str(ref) and not is_status_or_scrape_alert(alert) for alert, workload in alerts)


def require_log_approval(plan: Plan) -> Plan:
    """Return the plan as one that needs approval, because the other agents cannot check its evidence."""
    reason = "the plan rests on logs that only the diagnosis agent can read"
    return add_evidence(plan, LateRule.UNSHARED_LOGS, reason, is_first=True)
