"""The vote on whether acting is better than waiting and the cluster has capacity. Pure."""

from collections.abc import Sequence
from dataclasses import dataclass
from decimal import Decimal

from incident_agents._voters.agent import Ballot
from incident_agents._voters.prediction.capacity import Demand, can_schedule
from incident_agents._voters.prediction.forecast import Outlook, choose, project_usage
from incident_agents._voters.prediction.usage import list_usage_series
from incident_agents._voters.wording import format_duration
from incident_commander._facts.metrics.symptoms.reader import SYMPTOM_QUERY
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._facts.text.phrases import format_count
from incident_commander._facts.text.sparklines import without_plot
from incident_commander._facts.workloads.health import WorkloadHealth
from incident_commander._fixes.actions.fields import decode
from incident_commander._fixes.actions.patch.effects import list_effects
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName, Op, Plan, Risk, Step
from incident_commander.api.quantity import humanize_bytes, parse_quantity
from incident_commander.api.reasons import VoteReason
from incident_commander.api.statement import Decision, Diagnosis

MIN_GAIN_SECONDS = 900.0
"""A higher limit must last at least this long to justify a disruption."""

FreeCapacity = dict[str, dict[str, Decimal]]
"""Unrequested resources by node name."""


@dataclass(frozen=True, slots=True)
class CapacityCheck:
    """The extra capacity that a plan needs. ``fits`` is None if the nodes could not be read."""

    demand: Demand
    fits: bool | None
    nodes_after: int | None = None
    """For CordonNode, the number of schedulable nodes that remain."""


def assess_capacity(
    demands: Sequence[Demand], free: Sequence[FreeCapacity], nodes_after: int | None, *, is_incomplete: bool
) -> CapacityCheck:
    """Return the first demand that exceeds its entry in ``free``, or else the last one.

    Incomplete reads yield a demand with an unknown fit, so that the agent cannot approve.
    """
    for demand, free_by_node in zip(demands, free, strict=False):
        if not can_schedule(demand, free_by_node):
            return CapacityCheck(demand, False, nodes_after)
    if not demands:
        return CapacityCheck(Demand(1 if is_incomplete else 0, {}), None, nodes_after)
    return CapacityCheck(demands[-1], None if is_incomplete else True, nodes_after)


def vote(
    plan: Plan, evidence: Evidence, health: WorkloadHealth | None, diagnosis: Diagnosis | None, capacity: CapacityCheck
) -> Ballot:
    """Return the first capacity or limit objection. Without one, weigh acting against waiting."""
    if capacity.nodes_after == 0:
        return Ballot(Decision.REJECT, VoteReason.NO_ROOM, "no schedulable node would be left")
    if capacity.demand.pods and capacity.fits is False:
        return Ballot(
            Decision.REJECT, VoteReason.NO_ROOM, f"no node has capacity for another {_describe_demand(capacity.demand)}"
        )
    if (objection := _check_memory_limits(plan, evidence)) is not None:
        return objection
    if capacity.demand.pods and capacity.fits is None:
        message = f"cannot determine whether a node has capacity for another {_describe_demand(capacity.demand)}"
        return Ballot(Decision.ABSTAIN, VoteReason.ROOM_UNKNOWN, message)
    return _weigh_waiting(plan, choose(evidence, diagnosis), health, _describe_symptom(diagnosis))


def _describe_symptom(diagnosis: Diagnosis | None) -> str:
    """Return the diagnosis's measurement of the alert's series without its plot, or an empty string."""
    citations = (cited for hypothesis in (diagnosis.hypotheses if diagnosis else ()) for cited in hypothesis.evidence)
    return next((without_plot(cited.value) for cited in citations if cited.path == SYMPTOM_QUERY), "")


def _weigh_waiting(plan: Plan, projection: Outlook | None, health: WorkloadHealth | None, symptom: str) -> Ballot:
    """Approve if waiting does harm: the target is unhealthy or will reach a resource limit within a day.

    Otherwise reject if the target is healthy and its usage is falling or the plan is high risk, and else abstain.
    ``symptom`` only changes the message: a vote that relied on another agent's measurement would not be independent.
    """
    harm = []
    if health is not None and health.healthy is False:
        harm.append(f"{health.target} is not healthy")
    if projection is not None and projection.expected is not None and projection.trend is not None:
        when = "has reached" if projection.expected == 0 else f"is {format_duration(projection.expected)} from"
        harm.append(f"{projection.usage.name} {when} its limit of {humanize_bytes(projection.usage.limit)}")
    if harm:
        return Ballot(Decision.APPROVE, VoteReason.WAITING_IS_WORSE, "; ".join(harm))
    caution = f"waiting may be harmful: the diagnosis reports that {symptom}"
    if health is not None and health.healthy and (_is_usage_falling(projection) or plan.risk is Risk.HIGH):
        detail = "its resource usage is falling" if _is_usage_falling(projection) else "the plan is high risk"
        message = f"{health.target} is healthy and {detail}: acting would disrupt it needlessly"
        if symptom:
            message = f"{health.target} passes its health checks and {detail}, although {caution}"
        return Ballot(Decision.REJECT, VoteReason.WAITING_IS_BETTER, message)
    summary = "pod health and resource usage alone do not show whether acting or waiting is worse"
    if symptom:
        summary = f"{caution}. This agent votes only on pod health and resource usage, which do not confirm it"
    return Ballot(Decision.ABSTAIN, VoteReason.NOTHING_TO_COMPARE, f"{summary}: {_describe_health(health)}")


def _is_usage_falling(projection: Outlook | None) -> bool:
    """Return True if the slope's whole confidence interval is negative and the limit has not been reached."""
    falls = projection is not None and projection.trend is not None and projection.trend.high < 0
    return projection is not None and falls and not projection.usage.limit_reached and projection.expected is None


def _check_memory_limits(plan: Plan, evidence: Evidence) -> Ballot | None:
    """Reject a new memory limit that is below peak usage or would soon be exhausted."""
    for step in plan.steps:
        if (raised := new_memory_limit(step)) is None:
            continue
        container, limit = raised
        for driving in list_usage_series(evidence):
            if not driving.container or (container and driving.container != container):
                continue
            peak = max(value for _, value in driving.points)
            if peak >= limit:
                message = f"{driving.name} was at {humanize_bytes(peak)}, the new limit is {humanize_bytes(limit)}"
                return Ballot(Decision.REJECT, VoteReason.LIMIT_STILL_TOO_LOW, message)
            after = project_usage(driving, limit)
            lasts = after.latest if after.trend is not None and after.trend.low > 0 else None
            if lasts is not None and lasts < MIN_GAIN_SECONDS and plan.cause is not Cause.MEMORY_LIMIT_TOO_LOW:
                message = (
                    f"at its present growth {driving.name} fills {humanize_bytes(limit)} within "
                    f"{format_duration(lasts)}"
                )
                return Ballot(Decision.REJECT, VoteReason.GAIN_TOO_SHORT, message)
    return None


def new_memory_limit(step: Step) -> tuple[str, float] | None:
    """Return the container name and new memory limit in bytes, if the step sets one."""
    if ActionName.SET_RESOURCES not in list_effects(step):
        return None
    for operation in step.operations:
        if operation.op is Op.REMOVE or "/resources" not in operation.path:
            continue
        text = _extract_memory_limit(operation.path, decode(operation.value))
        if text is not None:
            name_path = operation.path.partition("/resources")[0] + "/name"
            pinned = (str(decode(pin.value)) for pin in step.pre_image if step.is_patch and pin.path == name_path)
            try:
                return next(pinned, step.parameters.get("container", "")), float(parse_quantity(text))
            except ValueError:
                return None
    return None


def _extract_memory_limit(path: str, value: object) -> str | None:
    """Extract the memory limit from an operation on any level of ``resources``."""
    below = path.split("/resources", 1)[1].strip("/")
    for key in ["limits", "memory"][len(below.split("/")) if below else 0 :]:
        value = value.get(key) if isinstance(value, dict) else None
    matches = below in ("", "limits", "limits/memory")
    return value if matches and isinstance(value, str) else None


def _describe_demand(wanted: Demand) -> str:
    cpu = wanted.per_pod.get("cpu", Decimal(0))
    memory = humanize_bytes(float(wanted.per_pod.get("memory", Decimal(0))))
    return f"{format_count(wanted.pods, 'pod')} of {cpu.normalize():f} cores and {memory}"


def _describe_health(health: WorkloadHealth | None) -> str:
    if health is None:
        return "there is no target object"
    return f"{health.target}: {health.message}; usage metrics are inconclusive"
