"""The prediction agent's reads and the timing of its statements."""

import asyncio
from collections.abc import Sequence
from datetime import timedelta

import structlog

from incident_agents._voters.agent import Ballot, Case
from incident_agents._voters.evidence_source import EvidenceSource
from incident_agents._voters.prediction.capacity import (
    Demand,
    compute_free_capacity,
    get_demand,
    get_template,
    subtract_requests,
)
from incident_agents._voters.prediction.forecast import build_forecast
from incident_agents._voters.prediction.vote import CapacityCheck, FreeCapacity, assess_capacity, vote
from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.cluster import iter_pages
from incident_commander._facts.collect.scope import Scope, build_polling_scope
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.listing import format_selector
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._facts.workloads.health import assess_workload_health
from incident_commander._fixes.actions.patch.effects import list_effects
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.api.role import Role
from incident_commander.api.statement import Forecast
from incident_commander.errors import ClusterError

_CAPACITY_ACTIONS = frozenset({ActionName.SCALE_WORKLOAD, ActionName.SET_RESOURCES, ActionName.PATCH_HPA})
_PAGE_SIZE = 250
_RECENT_CRASH_WINDOW = timedelta(minutes=10)

_log = structlog.get_logger(__name__)


class PredictionAgent:
    """The agent that forecasts the target's usage. It lists all nodes and pods only if a plan needs capacity."""

    role = Role.PREDICTION
    speaks_in = frozenset({Phase.DIAGNOSING})

    def __init__(self, source: EvidenceSource, cluster: Cluster) -> None:
        self._source = source
        self._cluster = cluster

    async def speak(self, case: Case) -> Forecast | None:
        """Publish one Forecast, if a usage series with a limit is relevant to the Incident."""
        if case.incident.spec.prediction is not None:
            return None  # The coordinator records the forecast for that series.
        if case.previous_statement is not None and isinstance(case.previous_statement.body, Forecast):
            return None
        return build_forecast(await self._gather_evidence(case.incident), case.diagnosis())

    async def vote(self, case: Case, plan: Plan) -> Ballot:
        """Vote from current usage, health and cluster capacity."""
        evidence, capacity = await asyncio.gather(self._gather_evidence(case.incident), self._check_capacity(plan))
        target = case.incident.spec.target_ref
        since = case.now - _RECENT_CRASH_WINDOW
        health = assess_workload_health(target, evidence.objects, since=since) if target is not None else None
        return vote(plan, evidence, health, case.diagnosis(), capacity)

    async def _gather_evidence(self, incident: Incident) -> Evidence:
        target = incident.spec.target_ref
        health_kinds = build_polling_scope(target).kinds if target is not None else ()
        needed_kinds = dict.fromkeys((*health_kinds, kinds.PERSISTENT_VOLUME_CLAIM))
        return await self._source.evidence(
            incident, Scope(tuple(needed_kinds), logs=False, metrics=True, target_only=True)
        )

    async def _check_capacity(self, plan: Plan) -> CapacityCheck:
        """Estimate whether each step's extra pods fit on the nodes, and how many schedulable nodes a cordon leaves.

        One pass over the cluster's nodes and pods serves all steps.
        """
        nodes_after: int | None = None
        demands: list[tuple[Demand, Object]] = []
        has_failed = False
        for step in plan.steps:
            try:
                if step.action is ActionName.CORDON_NODE:
                    nodes_after = await self._count_other_schedulable_nodes(step.target.name)
                elif list_effects(step) & _CAPACITY_ACTIONS:
                    demand, template = await self._read_demand(step)
                    demands += [(demand, template)] if demand.pods else []
            except ClusterError as error:
                _log.warning("Cannot determine a step's demand for capacity", plan=plan.digest, error=str(error))
                has_failed = True
        try:
            free = await self._read_free_capacity([template for _, template in demands]) if demands else []
        except ClusterError as error:
            _log.warning("Cannot determine cluster capacity", plan=plan.digest, error=str(error))
            free, has_failed = [], True
        return assess_capacity([demand for demand, _ in demands], free, nodes_after, is_incomplete=has_failed)

    async def _read_free_capacity(self, templates: Sequence[Object]) -> list[FreeCapacity]:
        """Return the free capacity for each template, holding only one page of the cluster's objects in memory."""
        capacities: list[FreeCapacity] = [{} for _ in templates]
        async for nodes in iter_pages(self._cluster, kinds.NODE, size=_PAGE_SIZE):
            for free_by_node, template in zip(capacities, templates, strict=True):
                free_by_node.update(compute_free_capacity(nodes, (), template))
        async for pods in iter_pages(self._cluster, kinds.POD, size=_PAGE_SIZE):
            for free_by_node in capacities:
                subtract_requests(free_by_node, pods)
        return capacities

    async def _read_demand(self, step: Step) -> tuple[Demand, Object]:
        """Return the extra capacity that the step needs, and a representative pod or template."""
        situation = await read_situation(self._cluster, step.target, with_callers=False)
        target, pods = situation.target, list(situation.related.get(kinds.POD.resource, ()))
        if step.target.kind == "HorizontalPodAutoscaler":
            pods = await self._list_scaled_pods(target)
        return get_demand(step, target, pods), (pods[0] if pods else get_template(target))

    async def _list_scaled_pods(self, hpa: Object) -> list[Object]:
        """List the pods of the HPA's scale target by that workload's selector."""
        ref = fields.mapping(hpa, "spec", "scaleTargetRef")
        kind = kinds.find_kind(fields.text(ref, "apiVersion"), fields.text(ref, "kind"))
        if kind is None:
            return []
        workload = await self._cluster.get(kind, fields.namespace(hpa), fields.text(ref, "name"))
        selector = format_selector(workload)
        return await self._cluster.list(kinds.POD, fields.namespace(hpa), labels=selector) if selector else []

    async def _count_other_schedulable_nodes(self, node: str) -> int:
        nodes = await self._cluster.list(kinds.NODE)
        remaining = [n for n in nodes if fields.name(n) != node and not fields.flag(n, "spec", "unschedulable")]
        return len([n for n in remaining if fields.condition(n, "Ready").get("status") == "True"])
