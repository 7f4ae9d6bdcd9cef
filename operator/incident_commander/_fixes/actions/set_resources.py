"""SetResources: change a container's limits or requests. A bare Pod is resized in place (KEP-1287)."""

from collections.abc import Mapping
from decimal import ROUND_CEILING, Decimal
from functools import partial

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions import rollouts
from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.containers import ContainerLocation, find_container
from incident_commander._fixes.actions.steps import build_patch_step, cap_increase, check
from incident_commander._fixes.actions.values import parse_amount, parse_memory, parse_percent
from incident_commander.api.plan import ActionName, Risk, Step
from incident_commander.api.quantity import format_cpu, format_memory, parse_quantity
from incident_commander.errors import Refusal

_ROUNDING = {"memory": parse_quantity("1Mi"), "cpu": parse_quantity("1m")}
"""An increase in percent is rounded up to a multiple of this amount."""


class SetResources(Action):
    """Parameters ``memory`` and ``cpu`` (limits), ``memoryRequest`` and ``cpuRequest``, and ``container``
    (needed when there are several).

    ``memoryIncreasePercent`` and ``cpuIncreasePercent`` (1 to 100) raise the current limit instead. The result is
    rounded up to a whole MiB or millicore, and capped to the policy's ``maxMemory`` or ``maxCPU``.

    A workload's pod template is changed, which rolls out; a Pod is resized in place through the ``resize``
    subresource, where the API server offers it. A request that equals its limit moves with it, so that the
    QoS class stays. A limit that was never set is not introduced.
    """

    name = ActionName.SET_RESOURCES
    takes = Parameters(
        at_least_one=("memory", "cpu", "memoryRequest", "cpuRequest"),
        optional=("container",),
        relative={"memory": "memoryIncreasePercent", "cpu": "cpuIncreasePercent"},
        parsers={
            "memory": parse_memory,
            "memoryRequest": partial(parse_memory, minimum="1Mi"),
            **dict.fromkeys(("cpu", "cpuRequest"), parse_amount),
            **dict.fromkeys(("memoryIncreasePercent", "cpuIncreasePercent"), parse_percent),
        },
    )
    kinds = rollouts.KINDS | {"Pod"}

    def check_literals(self, parameters: Mapping[str, str], literals: Mapping[str, str]) -> None:
        """Refuse a limit below the request that the same step sets."""
        for resource in ("memory", "cpu"):
            limit, request = (_parse_total(literals, name, resource) for name in (resource, f"{resource}Request"))
            _require_request_fits(limit, request, resource, self.name)

    def step(self, request: StepRequest) -> Step:
        """Build the patch step. Refuse limits below the request or above the policy's maximum."""
        target = check(request)
        in_place = fields.text(target, "kind") == "Pod"
        if in_place:
            _require_resize(request.situation)
        else:
            rollouts.require_rolling(target)
        container = find_container(target, request.parameters.get("container", ""))
        values: dict[str, object] = {}
        changes: list[str] = []
        for resource, maximum in (("memory", request.bounds.max_memory), ("cpu", request.bounds.max_cpu)):
            for field, amount in _compute_amounts(container, resource, request.parameters, maximum, target).items():
                text = _format_quantity(resource, amount)
                values[container.pointer("resources", field, resource)] = text
                old = fields.text(container.body, "resources", field, resource) or "unset"
                changes.append(f"{resource} {field.removesuffix('s')} {old} → {text}")
        how = " in place (until the pod is replaced)" if in_place else ""
        return build_patch_step(
            request,
            values=values,
            pins=[container.pointer("name")],
            risk=_assess_risk(target, container, in_place),
            subresource="resize" if in_place else None,
            summary=f"set resources of container {container.name} of {reference(target)}{how}: {', '.join(changes)}",
        )


def _compute_amounts(
    container: ContainerLocation, resource: str, parameters: Mapping[str, str], maximum: str, target: Object
) -> dict[str, Decimal]:
    """Return the new ``limits`` and ``requests`` quantities for one resource."""
    limit = fields.quantity(container.body, "resources", "limits", resource)
    request = fields.quantity(container.body, "resources", "requests", resource)
    new_limit = _parse_total(parameters, resource, resource)
    new_request = _parse_total(parameters, f"{resource}Request", resource)
    percent = parameters.get(SetResources.takes.relative[resource])
    where = f"container {container.name} of {reference(target)}"
    if (new_limit is not None and limit is None) or (percent and not limit):
        raise Refusal("NoLimitSet", f"{where} has no {resource} limit to raise, and SetResources does not add one")
    if percent and limit:
        units = (limit * (100 + parse_percent(percent)) / 100 / _ROUNDING[resource]).to_integral_value(ROUND_CEILING)
        new_limit = cap_increase(limit, units * _ROUNDING[resource], _parse_maximum(maximum, resource))
    if new_limit is None and new_request is None:
        return {}
    if new_limit is not None and new_request is None and request is not None and request == limit:
        new_request = new_limit
    _require_request_fits(new_limit or limit, new_request or request, resource, where)
    for new, old in ((new_limit, limit), (new_request, request)):
        if new is not None and new > max(_parse_maximum(maximum, resource), old or Decimal(0)):
            raise Refusal(
                "AboveBound",
                f"{where}: {resource} {_format_quantity(resource, new)} is more than the policy allows ({maximum},"
                f" spec.limits.max{'CPU' if resource == 'cpu' else 'Memory'})",
            )
    amounts = {"limits": new_limit, "requests": new_request}
    return {field: amount for field, amount in amounts.items() if amount is not None}


def _require_request_fits(limit: Decimal | None, request: Decimal | None, resource: str, where: str) -> None:
    if limit is not None and request is not None and request > limit:
        raise Refusal(
            "BelowRequest",
            f"{where}: {resource} limit {_format_quantity(resource, limit)} would be below the request"
            f" {_format_quantity(resource, request)}",
        )


def _require_resize(situation: Situation) -> None:
    pod = situation.target
    if not situation.resize_offered:
        raise Refusal(
            "ResizeNotOffered",
            f"the API server does not offer in-place resize (pods/resize, Kubernetes 1.33), and {reference(pod)} has"
            " no template to change",
        )
    if fields.text(pod, "status", "phase") != "Running":
        raise Refusal("PodNotRunning", f"{reference(pod)} is not running, so it cannot be resized in place")


def _assess_risk(target: Object, container: ContainerLocation, in_place: bool) -> Risk:
    if not in_place:
        return rollouts.assess_rollout_risk(target)
    policies = fields.items(container.body, "resizePolicy")
    restarts = any(fields.text(p, "restartPolicy") == "RestartContainer" for p in policies)
    return Risk.MEDIUM if restarts else Risk.LOW


def _parse_total(parameters: Mapping[str, str], name: str, resource: str) -> Decimal | None:
    return parse_quantity(_format_quantity(resource, parse_amount(parameters[name]))) if name in parameters else None


def _parse_maximum(text: str, resource: str) -> Decimal:
    try:
        return parse_quantity(text)
    except ValueError as error:
        raise Refusal("BadBound", f"the policy's {resource} maximum is invalid: {error}") from error


def _format_quantity(resource: str, amount: Decimal) -> str:
    """Format a quantity as the API server would store it."""
    if resource == "cpu":
        return format_cpu(amount)
    return format_memory(int(amount.to_integral_value(ROUND_CEILING)))
