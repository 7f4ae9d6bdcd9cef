"""Reads of the installation's state, from the cluster and from the operator's own metrics."""

import asyncio
from collections.abc import Mapping
from datetime import datetime
from math import isfinite

from pydantic import ValidationError

from incident_commander._adapters.telemetry.instruments.instrument import PREFIX
from incident_commander._core.ports import Metrics, Query
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.gitops.pause import Hold, is_orphaned, read_holds
from incident_commander._fixes.gitops.reconcilers import iter_reconcilers
from incident_commander._fixes.guards.breaker import list_tripped_namespaces
from incident_commander._fixes.guards.gather import read_breaker
from incident_commander._processes.console.rest.backend import Backend, Caller
from incident_commander._processes.console.rest.models import StatusResponse
from incident_commander._processes.console.rest.reader import VERIFIER_ROLE, record_gap, require_role
from incident_commander._reporting.llm.ledger import read_cluster_spending
from incident_commander._reporting.views.installation import (
    AgentList,
    BreakerView,
    BudgetView,
    DependencyHealth,
    DependencyView,
    ModelUsage,
    ProcessView,
    QueueView,
    build_agent_view,
)
from incident_commander.api import kinds
from incident_commander.api.agent import Agent
from incident_commander.api.incident import Incident
from incident_commander.api.names import LABEL_PAUSED, ROLES
from incident_commander.api.outcomes import Tone
from incident_commander.api.stored_text import strip_incident_names
from incident_commander.errors import Forbidden, NotFound

_STATUS_ROLE = "Role incident-commander-status-reader"
_OWN_PROCESSES = f"and on (instance, job) {PREFIX}build_info"
_MODEL = f"{PREFIX}language_model_"
STATUS_QUERIES = {
    "queue_depth": ("component", f"{PREFIX}queue_depth"),
    "pauses": ("state", f"{PREFIX}gitops_pauses"),
    "cpu": ("pod, instance", f"rate(process_cpu_seconds_total[5m]) {_OWN_PROCESSES}"),
    "memory": ("pod, instance", f"process_resident_memory_bytes {_OWN_PROCESSES}"),
    "destination_succeeded": ("destination", f"increase({PREFIX}notification_delay_seconds_count[1h])"),
    "destination_failed": ("destination", f"increase({PREFIX}notification_failures_total[1h])"),
    "sink_succeeded": ("sink", f'increase({PREFIX}audit_events_total{{result="Taken"}}[1h])'),
    "sink_failed": ("sink", f'increase({PREFIX}audit_events_total{{result!="Taken"}}[1h])'),
    "model_succeeded": ("model", f'increase({_MODEL}calls_total{{result="Answered"}}[1h])'),
    "model_failed": ("model", f'increase({_MODEL}calls_total{{result=~"Failed|Misshapen"}}[1h])'),
    "model_seconds": ("model", f"increase({_MODEL}answer_duration_seconds_sum[1h])"),
    "model_responses": ("model", f"increase({_MODEL}answer_duration_seconds_count[1h])"),
    "model_spent": ("model", f"increase({_MODEL}cost_dollars_total[1d])"),
    "model_saved": ("model", f"increase({_MODEL}saved_dollars_total[1d])"),
}
"""By name: the labels to sum by, and the expression. The first label that a series has names its row."""
_DEPENDENCY_STATES: dict[tuple[bool, bool], tuple[DependencyHealth, Tone]] = {
    (False, False): ("Idle", Tone.PLAIN),
    (True, False): ("Healthy", Tone.GOOD),
    (True, True): ("Degraded", Tone.BAD),
    (False, True): ("Failing", Tone.BAD),
}
"""By whether any request succeeded, and whether any failed."""
_Samples = Mapping[str, Mapping[str, float]]


async def read_agent_list(backend: Backend, caller: Caller) -> AgentList:
    """Read the Agents and their heartbeats as the caller."""
    with require_role(VERIFIER_ROLE):
        agents = [Agent.model_validate(stored) for stored in await caller.cluster.list(kinds.AGENT)]
    gaps: list[str] = []
    leases = None
    with record_gap(gaps, "heartbeats", _STATUS_ROLE):
        stored = await caller.cluster.list(kinds.LEASE, backend.operator_namespace)
        leases = {fields.name(lease): lease for lease in stored}
    items = [
        build_agent_view(
            agent, None if leases is None else leases.get(f"agent-{agent.metadata.name}", {}), backend.now()
        )
        for agent in sorted(agents, key=lambda agent: ROLES.index(agent.spec.role))
    ]
    return AgentList(items=items, gaps=gaps)


async def read_status(backend: Backend, caller: Caller) -> StatusResponse:
    """Read the parts of the status that the caller may see."""
    gaps: list[str] = []
    breaker, budgets = None, []
    with record_gap(gaps, "circuit breaker", _STATUS_ROLE):
        breaker = await _read_breaker_view(backend, caller)
    with record_gap(gaps, "model budgets", _STATUS_ROLE):
        spending = await read_cluster_spending(caller.cluster, backend.operator_namespace, backend.now())
        budgets = [
            BudgetView(
                period=period, spent_usd=float(usage.dollars), cap_usd=None if usage.cap is None else float(usage.cap)
            )
            for period, usage in spending.items()
        ]
    samples = await _read_samples(backend, caller, gaps)
    orphaned = []
    with record_gap(gaps, "GitOps pauses"):
        orphaned = await _describe_orphaned_pauses(caller, round(samples["pauses"].get("Orphaned", 0)))
    status = StatusResponse(
        breaker=breaker,
        queues=[QueueView(name=name, depth=depth) for name, depth in samples["queue_depth"].items()],
        processes=[
            ProcessView(name=name, cpu_cores=samples["cpu"].get(name), memory_bytes=memory)
            for name, memory in samples["memory"].items()
        ],
        destinations=_list_dependencies(samples, "destination"),
        sinks=_list_dependencies(samples, "sink"),
        models=[_build_model_usage(samples, model) for model in _list_dependencies(samples, "model")],
        budgets=budgets,
        gaps=gaps,
        orphaned_pauses=orphaned,
        limits=backend.limits,
    )
    return redact(status)


async def _read_breaker_view(backend: Backend, caller: Caller) -> BreakerView:
    breaker, _ = await read_breaker(caller.cluster, backend.operator_namespace)
    visible = [
        name for name in list_tripped_namespaces(breaker) if await backend.access.is_allowed(caller, "list", name)
    ]
    return BreakerView(tripped=breaker.tripped, reason=strip_incident_names(breaker.reason), tripped_namespaces=visible)


async def _describe_orphaned_pauses(caller: Caller, count: int) -> list[str]:
    """Name the pauses that no Incident shows. A caller who may not list reconcilers gets the executor's count."""
    advice = "Commit the fix to resume reconciliation, or see `kubectl incident pauses`."
    try:
        return [
            f"{reference(reconciler)} is still paused for {hold.workload}, but its Incident is gone. {advice}"
            async for reconciler in iter_reconcilers(caller.cluster, LABEL_PAUSED)
            for hold in read_holds(reconciler)
            if await _is_orphaned(caller, hold)
        ]
    except Forbidden:
        return [f"GitOps pauses without an Incident: {count}. {advice}"] if count else []


async def _is_orphaned(caller: Caller, hold: Hold) -> bool:
    namespace, _, name = hold.incident.partition("/")
    try:
        return is_orphaned(hold, Incident.model_validate(await caller.cluster.get(kinds.INCIDENT, namespace, name)))
    except NotFound:
        return True
    except Forbidden, ValidationError:
        return False


async def _read_samples(backend: Backend, caller: Caller, gaps: list[str]) -> _Samples:
    """Query the operator's metrics. They cover all namespaces, and Prometheus does not know the caller."""
    samples: _Samples = {name: {} for name in STATUS_QUERIES}
    if backend.demo is not None:
        gaps.append("operator metrics: the simulator has no operator pods to measure")
    elif backend.metrics is None:
        gaps.append("operator metrics: no Prometheus is configured; set --prometheus-url")
    elif not await backend.access.is_allowed(caller, "list", None):
        gaps.append("operator metrics: you need permission to list Incidents in all namespaces")
    else:
        with record_gap(gaps, "operator metrics"):
            results = await asyncio.gather(*(_query(backend.metrics, name, backend.now()) for name in STATUS_QUERIES))
            samples = dict(zip(STATUS_QUERIES, results, strict=True))
            if not any(results):
                gaps.append("operator metrics: Prometheus has none; check that it scrapes the operator's pods")
    return samples


async def _query(metrics: Metrics, name: str, now: datetime) -> dict[str, float]:
    labels, expression = STATUS_QUERIES[name]
    results = await metrics.query(Query(f"status_{name}", f"sum by ({labels}) ({expression})"), now)
    rows = (
        (next(filter(None, map(series.labels.get, labels.split(", "))), ""), value)
        for series in results
        for _, value in series.points
        if isfinite(value)
    )
    return dict(sorted(rows))


def _list_dependencies(samples: _Samples, kind: str) -> list[DependencyView]:
    successes, failures = samples[f"{kind}_succeeded"], samples[f"{kind}_failed"]
    views = []
    for name in sorted({*successes, *failures}):
        succeeded, failed = round(successes.get(name, 0)), round(failures.get(name, 0))
        state, tone = _DEPENDENCY_STATES[succeeded > 0, failed > 0]
        views.append(DependencyView(name=name, state=state, tone=tone, succeeded=succeeded, failed=failed))
    return views


def _build_model_usage(samples: _Samples, model: DependencyView) -> ModelUsage:
    responses = samples["model_responses"].get(model.name)
    return ModelUsage(
        **dict(model),
        mean_latency_seconds=samples["model_seconds"].get(model.name, 0) / responses if responses else None,
        spent_usd=samples["model_spent"].get(model.name, 0),
        saved_usd=samples["model_saved"].get(model.name, 0),
    )
