"""Construction of an agent from its ports."""

from collections.abc import Collection, Sequence
from dataclasses import replace
from functools import partial

from incident_agents._voters.agent import Agent
from incident_agents._voters.communication.agent import CommunicationAgent
from incident_agents._voters.detection.agent import DetectionAgent
from incident_agents._voters.diagnosis.agent import DiagnosisAgent
from incident_agents._voters.evidence_source import EvidenceSource
from incident_agents._voters.history import SerialHistory
from incident_agents._voters.judge import Judge, JudgingAgent
from incident_agents._voters.prediction.agent import PredictionAgent
from incident_agents._voters.preflight import RulebookReader
from incident_agents._voters.proposed.equal_plan import EqualPlans
from incident_agents._voters.proposed.planner import FixPlanner
from incident_agents._voters.resolution.agent import ResolutionAgent
from incident_agents._voters.resolution.standby import StandbyProposer
from incident_agents._voters.verification.agent import VerificationAgent
from incident_commander._core.ports import ChangeHistory, Clock, Cluster, Metrics, Traces
from incident_commander._core.ports.log_store import LogStore
from incident_commander._facts.collect.retention import DEFAULT_RETENTION, Retention
from incident_commander._facts.collect.scope import FULL, VOTER_SCOPE
from incident_commander._facts.rules.live import read_advice
from incident_commander._facts.snapshot.evidence import RunRecords
from incident_commander.api.custom_fields import NO_CUSTOM_FIELDS, CustomFields
from incident_commander.api.kinds import CONFIG_MAP
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName
from incident_commander.api.role import LOG_READERS, Role
from incident_commander.api.runbook import Runbook

STATEMENT_PHASES = {
    Role.DETECTION: DetectionAgent.speaks_in,
    Role.DIAGNOSIS: DiagnosisAgent.speaks_in,
    Role.PREDICTION: PredictionAgent.speaks_in,
    Role.RESOLUTION: ResolutionAgent.speaks_in,
    Role.COMMUNICATION: CommunicationAgent.speaks_in,
    Role.VERIFICATION: VerificationAgent.speaks_in | ResolutionAgent.speaks_in,
}


def build_evidence_source(
    role: Role,
    cluster: Cluster,
    metrics: Metrics | None,
    clock: Clock,
    *,
    operator_namespace: str = OPERATOR_NAMESPACE,
    disabled_actions: Collection[ActionName] = (),
    history: ChangeHistory | None = None,
    traces: Traces | None = None,
    log_store: LogStore | None = None,
    retention: Retention | None = DEFAULT_RETENTION,
    recorded_runs: RunRecords | None = None,
) -> EvidenceSource:
    """Build the source of all evidence that a role may read. With a ``retention`` of None, it always reads all."""
    is_diagnosis = role is Role.DIAGNOSIS
    scope = FULL if is_diagnosis else replace(VOTER_SCOPE, logs=role in LOG_READERS)
    if ActionName.REVERT_CHANGE not in disabled_actions:
        scope = replace(scope, kinds=tuple(dict.fromkeys((*scope.kinds, CONFIG_MAP))))
    return EvidenceSource(
        cluster,
        metrics,
        clock,
        operator_namespace=operator_namespace,
        full_scope=replace(scope, retention=retention or DEFAULT_RETENTION),
        parts=retention is not None,
        history=history,
        changes=is_diagnosis,
        traces=traces,
        log_store=log_store,
        recorded_runs=recorded_runs,
    )


def build_agent(
    role: Role,
    *,
    cluster: Cluster,
    metrics: Metrics | None,
    clock: Clock,
    runbooks: Sequence[Runbook],
    source: EvidenceSource | None = None,
    operator_namespace: str = OPERATOR_NAMESPACE,
    disabled_actions: Collection[ActionName] = (),
    history: ChangeHistory | None = None,
    traces: Traces | None = None,
    log_store: LogStore | None = None,
    custom_fields: CustomFields = NO_CUSTOM_FIELDS,
    reverts_objects: bool = False,
    fix_proposals: bool = False,
    recorded_runs: RunRecords | None = None,
) -> JudgingAgent:
    """Build the agent for a role, wrapped so that it re-derives every plan before approving it.

    ``runbooks`` are the packaged Runbooks. Agents in one process may share ``source``. ``metrics`` is None without
    Prometheus, and ``history`` is None without a change journal.
    """
    history = SerialHistory(history) if history is not None else None
    evidence = source or build_evidence_source(
        role,
        cluster,
        metrics,
        clock,
        operator_namespace=operator_namespace,
        disabled_actions=disabled_actions,
        history=history,
        traces=traces,
        log_store=log_store,
        recorded_runs=recorded_runs,
    )
    rules = RulebookReader(
        cluster, operator_namespace, disabled_actions, history, metrics, custom_fields, reverts_objects, fix_proposals
    )
    verifier = VerificationAgent(cluster, metrics, rules, history)
    fixes = FixPlanner(cluster, rules, evidence, verifier.probe_checks, EqualPlans(cluster, rules, evidence, runbooks))
    agent: Agent
    match role:
        case Role.DETECTION:
            agent = DetectionAgent(evidence, metrics)
        case Role.DIAGNOSIS:
            agent = DiagnosisAgent(evidence, partial(read_advice, cluster, clock))
        case Role.PREDICTION:
            agent = PredictionAgent(evidence, cluster)
        case Role.RESOLUTION:
            agent = ResolutionAgent(cluster, runbooks, rules, evidence, fixes=fixes)
        case Role.COMMUNICATION:
            agent = CommunicationAgent(rules)
        case Role.VERIFICATION:
            agent = StandbyProposer(
                verifier, ResolutionAgent(cluster, runbooks, rules, evidence, role=role, fixes=fixes)
            )
    return JudgingAgent(
        agent, Judge(evidence, cluster, rules, runbooks, relies_on_readers=role not in LOG_READERS, fixes=fixes)
    )
