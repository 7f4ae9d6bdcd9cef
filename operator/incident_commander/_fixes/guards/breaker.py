"""The circuit breakers of the cluster and of the namespace are closed."""

from collections.abc import Mapping
from dataclasses import replace

from incident_commander._facts.kube import fields
from incident_commander._fixes.guards.guard import Breaker, GuardInput, GuardVerdict, allow, deny
from incident_commander._fixes.guards.stops import StopRecord, list_namespaces, parse_stops, select_scope
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import Phase


def check_breaker(inputs: GuardInput) -> GuardVerdict:
    """Deny the step if an emergency stop or failed fixes have tripped the cluster's or the namespace's circuit breaker.

    A breaker stays tripped until a user runs ``kubectl incident resume``. A plan that was queued before that is stale.
    """
    if inputs.breaker.tripped:
        reason = _describe_cause(inputs.breaker)
        return deny("BreakerTripped", f"all fixes are stopped ({reason}); to resume, run `kubectl incident resume`")
    scopes = (None, inputs.incident.metadata.namespace, inputs.step.target.namespace)
    for namespace in list_tripped_namespaces(inputs.breaker):
        if namespace in scopes:
            reason = _describe_cause(inputs.breaker.namespaces[namespace])
            resume = f"kubectl incident resume -n {namespace}"
            return deny(
                "NamespaceBreakerTripped",
                f"fixes in namespace {namespace} are stopped ({reason}); to resume, run `{resume}`",
            )
    if any(_was_interrupted(inputs, get_scope_breaker(inputs.breaker, scope)) for scope in scopes):
        return deny("PlanStale", "fixes were stopped and resumed while the plan was queued")
    return allow("BreakerClosed")


def _describe_cause(breaker: Breaker) -> str:
    first, *later = breaker.stops or [StopRecord("", None, breaker.reason)]
    source = f"emergency stop by {first.by}" if first.by else "circuit breaker"
    return f"{source}: {first.public_reason or 'no reason was recorded'}{f', and {len(later)} more' if later else ''}"


def _was_interrupted(inputs: GuardInput, breaker: Breaker) -> bool:
    """Return True if the breaker was reset after the plan was released for execution.

    A plan that waits for another guard may not be evaluated at all while the breaker is tripped.
    """
    status = inputs.incident.status
    if status.phase is not Phase.EXECUTING or breaker.reset_at is None:
        return False
    approvals = (c.last_transition_time for c in status.conditions if c.type == ConditionType.APPROVED)
    released_at = max([inputs.plan.issued_at, *approvals])
    # The reset time comes from the user's clock. One far in the future must not block every plan.
    return released_at < breaker.reset_at.replace(microsecond=0) <= inputs.now


def get_scope_breaker(breaker: Breaker, scope: str | None) -> Breaker:
    """Return the breaker of the namespace ``scope`` or, without one, of the cluster."""
    return breaker.namespaces.get(scope, Breaker()) if scope else breaker


def list_tripped_namespaces(breaker: Breaker) -> list[str]:
    """Return the sorted names of the namespaces whose own breaker is tripped."""
    return sorted(name for name, state in breaker.namespaces.items() if state.tripped)


def parse_breaker(data: Mapping[str, str]) -> Breaker:
    """Parse the data of the breaker ConfigMap."""

    def parse(scope: str | None) -> Breaker:
        scoped = select_scope(data, scope)
        stops = parse_stops(scoped)
        reason = stops[0].reason if stops else scoped.get("reason", "")
        return Breaker(bool(stops), reason, fields.parse_moment(scoped.get("resetAt", "")), stops=stops)

    return replace(parse(None), namespaces={name: parse(name) for name in list_namespaces(data)})
