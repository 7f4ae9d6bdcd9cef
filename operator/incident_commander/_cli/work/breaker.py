"""stop, resume and breaker: trip, reset and show the circuit breakers of the cluster and of namespaces."""

from collections.abc import Iterator
from contextlib import contextmanager, suppress

from rich.text import Text

from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import INSTALL, CommandError, ExitCode
from incident_commander._cli.work.session import FIELD_MANAGER, CommandContext, create_console
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.text.phrases import format_datetime
from incident_commander._fixes.guards.stops import (
    BREAKER_CONFIG_MAP,
    StopRecord,
    list_namespaces,
    parse_stops,
    scope_key,
    select_scope,
)
from incident_commander._processes.user_requests.emergency_stop import (
    RESUME_EFFECTS,
    STOP_EFFECTS,
    STOP_ROLE,
    EmergencyStop,
    StopRequest,
)
from incident_commander._processes.user_requests.errors import DecisionRefused, InvalidRequest
from incident_commander.api import kinds
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR, OPERATOR_NAMESPACE
from incident_commander.errors import ClusterError, Forbidden, NotFound


async def print_status(ctx: CommandContext, operator_namespace: str) -> None:
    """Print which circuit breakers are tripped, since when and why."""
    stored = await _read_config_map(ctx, operator_namespace)
    data = fields.strings(stored, "data")
    scopes = _list_stopped_scopes(stored)
    _print_stops(ctx, stored, operator_namespace)
    if None in scopes:
        return
    elsewhere = " for all other namespaces" if scopes else ""
    ctx.out.print(Text.assemble(("closed", "bold green"), f"{elsewhere}; fixes are allowed"))
    if data.get("resetAt"):
        ctx.out.print(styled(f"Last reset at {data['resetAt']} by {data.get('resetBy', 'unknown')}."))


async def warn_if_stopped(ctx: CommandContext) -> None:
    """Print the stops that apply to the command's namespaces to standard error, if the user may read them."""
    with suppress(ClusterError):
        stored = await ctx.cluster.get(kinds.CONFIG_MAP, OPERATOR_NAMESPACE, BREAKER_CONFIG_MAP)
        for scope in _list_stopped_scopes(stored):
            if ctx.all_namespaces or scope in (None, ctx.namespace):
                for description in _describe_stops(stored, scope):
                    warning = f"Fixes are stopped in {_name_scope(scope)} {description}"
                    create_console(stderr=True).print(styled(warning))


async def stop(ctx: CommandContext, operator_namespace: str, *, reason: str, scope: str | None) -> None:
    """Stop fixes in the namespace ``scope``, or in the cluster."""
    user = await ctx.username()
    with _explain_errors(ctx, "stop fixes", operator_namespace):
        request = StopRequest(user, reason, scope, ctx.now())
        if scope:
            await ctx.namespace_must_exist(scope, "correct the name, or omit -n to stop fixes in all namespaces")
        is_new = await EmergencyStop(ctx.cluster, operator_namespace, FIELD_MANAGER).stop(request)
    ctx.out.print(Text(f"Fixes are {'' if is_new else 'already '}stopped in {_name_scope(scope)}.", "bold red"))
    if not is_new:
        ctx.out.print("Your stop is recorded too.")
    if scope:
        covered = f"Incidents and objects in namespace {scope}"
        nodes = "" if scope == operator_namespace else ", or node fixes other than evictions of its pods"
        ctx.out.print(Text(f"This stop covers only {covered}. It does NOT cover other namespaces{nodes}.", "bold"))
        ctx.out.print("To stop all fixes, repeat without -n.")
    for effect in STOP_EFFECTS:
        ctx.out.print(f"- {effect}", soft_wrap=True)
    with suppress(ClusterError):  # The stop is in effect, so a failed read must not report a failure.
        _print_stops(ctx, await _read_config_map(ctx, operator_namespace), operator_namespace)
        if not await ctx.cluster.list(kinds.LEASE, operator_namespace):
            warning = f"warning: found no operator in namespace {operator_namespace}. If it runs elsewhere, it is NOT"
            create_console(stderr=True).print(styled(f"{warning} stopped: repeat with --operator-namespace."))


async def resume(
    ctx: CommandContext, operator_namespace: str, *, reason: str, yes: bool, scope: str | None, lift_all: bool = False
) -> None:
    """Resume fixes in the namespace ``scope``, or in the cluster, and list the stops that remain."""
    user = await ctx.username()
    with _explain_errors(ctx, "resume fixes", operator_namespace):
        stored = await _read_config_map(ctx, operator_namespace)
        if stops := _list_stops(stored, scope):
            for description in _describe_stops(stored, scope):
                ctx.out.print(styled(f"Stopped {description}"))
            ctx.set_operation("resume fixes")
            if len(stops) > 1 and yes and not lift_all:
                raise ctx.build_error(
                    f"{len(stops)} stops are in effect, and --yes confirms only a single stop; nothing was changed",
                    f"if none is still needed, run `{_format_resume(ctx, scope, operator_namespace)} --yes --all`",
                )
            for effect in RESUME_EFFECTS:
                ctx.out.print(f"- {effect}", soft_wrap=True)
            action = f"Lift all {len(stops)} stops and resume" if len(stops) > 1 else "Resume"
            ctx.confirm(f"{action} fixes in {_name_scope(scope)}?", yes=yes)
            seen_ids = {record.id for record in stops}
            request = StopRequest(user, reason, scope, ctx.now())
            is_new = await EmergencyStop(ctx.cluster, operator_namespace, FIELD_MANAGER).resume(request, seen_ids)
            ctx.out.print(styled(f"Resumed by {user}." if is_new else "Another user has already resumed fixes."))
            stored = await _read_config_map(ctx, operator_namespace)
        else:
            subject = f"stop of namespace {scope}" if scope else "cluster-wide stop"
            ctx.out.print(styled(f"There is no {subject}; nothing was changed."))
    if _list_stopped_scopes(stored):
        ctx.out.print("Still in effect:")
        _print_stops(ctx, stored, operator_namespace)


async def reset(
    ctx: CommandContext, operator_namespace: str, *, reason: str, yes: bool, scope: str | None = None
) -> None:
    """Reset the breaker of the namespace ``scope``, or of the cluster. Earlier attempts no longer count."""
    stored = await _read_config_map(ctx, operator_namespace)
    ctx.set_operation("reset the circuit breaker")
    if scope not in (tripped := _list_stopped_scopes(stored)):
        where = f"namespace {scope}" if scope else "the cluster"
        others = (f"another breaker is tripped: `{_format_resume(ctx, name, operator_namespace)}`" for name in tripped)
        raise ctx.build_error(f"the breaker is not tripped for {where}", next(others, "no action needed"))
    await resume(ctx, operator_namespace, reason=reason, yes=yes, scope=scope)


@contextmanager
def _explain_errors(ctx: CommandContext, operation: str, operator_namespace: str) -> Iterator[None]:
    ctx.set_operation(operation)
    try:
        yield
    except Forbidden as error:
        advice = f"you need Role {STOP_ROLE} in namespace {operator_namespace}; ask a cluster administrator"
        raise CommandError(operation, str(error), advice, ExitCode.FORBIDDEN) from None
    except NotFound as error:
        advice = "check --context, and pass the operator's namespace with --operator-namespace"
        raise CommandError(operation, str(error), advice, ExitCode.NOT_FOUND) from None
    except DecisionRefused as error:
        code = ExitCode.USAGE if isinstance(error, InvalidRequest) else ExitCode.NO
        raise CommandError(operation, str(error), error.advice, code) from None


def _list_stopped_scopes(stored: Object) -> list[str | None]:
    namespaces = sorted(list_namespaces(fields.strings(stored, "data")))
    return [scope for scope in (None, *namespaces) if _list_stops(stored, scope)]


def _name_scope(scope: str | None) -> str:
    return f"namespace {scope}" if scope else "all namespaces"


def _format_resume(ctx: CommandContext, scope: str | None, operator_namespace: str) -> str:
    location = f" --operator-namespace {operator_namespace}" if operator_namespace != OPERATOR_NAMESPACE else ""
    return f"{ctx.program} resume{f' -n {scope}' if scope else ''}{location}"


def _print_stops(ctx: CommandContext, stored: Object, operator_namespace: str) -> None:
    for scope in _list_stopped_scopes(stored):
        where = f" in namespace {scope}" if scope else ""
        for description in _describe_stops(stored, scope):
            ctx.out.print(Text.assemble(("Stopped", "bold red"), styled(f"{where} {description}")))
        ctx.print_command("To resume fixes", _format_resume(ctx, scope, operator_namespace))


def _list_stops(stored: Object, scope: str | None) -> list[StopRecord]:
    return list(parse_stops(select_scope(fields.strings(stored, "data"), scope)))


def _describe_stops(stored: Object, scope: str | None) -> Iterator[str]:
    """Describe each stop, as in ``by jane at 2026-03-01 11:00:00Z: database failover``."""
    stops = _list_stops(stored, scope)
    if fields.text(stored, "data", scope_key("state", scope)) == "Tripped" and not stops[0].by:
        stops[0] = _attribute_trip(stored, scope, stops[0])
    for record in stops:
        when = f" at {format_datetime(record.at)}" if record.at else ""
        yield f"by {record.by or 'the circuit breaker'}{when}: {record.reason or 'no reason is recorded'}"


def _attribute_trip(stored: Object, scope: str | None, trip: StopRecord) -> StopRecord:
    """Take the client and time of a trip with kubectl, which records neither, from ``managedFields``."""
    entries = [
        e
        for e in fields.items(stored, "metadata", "managedFields")
        if f"f:{scope_key('state', scope)}" in fields.mapping(e, "fieldsV1", "f:data")
    ]
    last = max(entries, key=lambda entry: fields.text(entry, "time"), default={})
    manager = fields.text(last, "manager") or (FIELD_MANAGER_EXECUTOR if trip.at else "")
    if manager == FIELD_MANAGER_EXECUTOR:
        return trip
    return StopRecord(f"a user ({manager or 'unknown client'})", fields.moment(last, "time"), trip.reason)


async def _read_config_map(ctx: CommandContext, operator_namespace: str) -> Object:
    ctx.set_operation(f"read ConfigMap {operator_namespace}/{BREAKER_CONFIG_MAP}")
    try:
        return await ctx.cluster.get(kinds.CONFIG_MAP, operator_namespace, BREAKER_CONFIG_MAP)
    except NotFound:
        await _require_installed(ctx)
        ctx.set_operation(f"read ConfigMap {operator_namespace}/{BREAKER_CONFIG_MAP}")
        return {}


async def _require_installed(ctx: CommandContext) -> None:
    """Raise if the operator is not installed, so that a missing ConfigMap is not reported as a closed breaker."""
    ctx.set_operation("find Incident Commander in this cluster")
    try:
        await ctx.cluster.list(kinds.REMEDIATION_POLICY)
    except Forbidden:
        return
    except NotFound as error:
        raise CommandError(ctx.operation, f"it is not installed: {error}", INSTALL, ExitCode.NOT_FOUND) from None
