"""``trigger``: open an Incident manually."""

from incident_commander._cli.render.text import styled
from incident_commander._cli.work.session import FIELD_MANAGER, CommandContext, read_as
from incident_commander._cli.work.targets import parse_target
from incident_commander._processes.user_requests.trigger import (
    build_manual_incident,
    list_target_incidents,
    read_target_ref,
)
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Severity


async def trigger(
    ctx: CommandContext, target: str, *, reason: str, severity: Severity, operator_namespace: str
) -> None:
    """Create an Incident for the target. Raises ``CommandError`` if one is already open."""
    ctx.set_operation(f"open an Incident for {target}")
    kind, name = parse_target(target, ctx.operation)
    namespace = ctx.namespace if kind.namespaced else operator_namespace
    target_namespace = namespace if kind.namespaced else None
    ctx.set_operation(
        f"read {kind.kind} {name}" + (f" in namespace {namespace}" if kind.namespaced else ""), target_namespace
    )
    ref = await read_target_ref(ctx.cluster, kind, namespace, name)
    await _reject_duplicate(ctx, ref, namespace)
    ctx.set_operation(f"create an Incident for {ref} in namespace {namespace}")
    user = await ctx.username()
    body = build_manual_incident(ref, namespace, reason, severity, user)
    ctx.set_operation(f"create an Incident for {ref} in namespace {namespace}")
    stored = await ctx.cluster.create(kinds.INCIDENT, namespace, body, field_manager=FIELD_MANAGER)
    created = stored["metadata"]["name"]
    ctx.out.print(styled(f"Incident {namespace}/{created} opened for {ref}."))
    ctx.print_command("Follow it", f"{ctx.program} show {created} -n {namespace}")


async def _reject_duplicate(ctx: CommandContext, ref: TargetRef, namespace: str) -> None:
    ctx.set_operation(f"check whether an Incident is open for {ref}")
    for item in await list_target_incidents(ctx.cluster, ref, namespace):
        incident = read_as(Incident, item, ctx.operation)
        if not incident.status.phase.terminal:
            ctx.set_operation(f"open a second Incident for {ref}")
            raise ctx.build_error(
                f"Incident {incident.key} is already open, in phase {incident.status.phase}",
                f"follow that one: `{ctx.program} show {incident.metadata.name} -n {namespace}`",
            )
