"""Fetch and print the Incident list."""

from incident_commander._cli.options import Output
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.breaker import warn_if_stopped
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.session import CommandContext
from incident_commander._core.ports.cluster import iter_pages
from incident_commander.api import kinds
lazy from incident_commander._cli.list import table


async def list_incidents(ctx: CommandContext, output: Output) -> None:
    """Print open Incidents, then finished ones, each newest first."""
    namespace = None if ctx.all_namespaces else ctx.namespace
    ctx.set_operation("list the Incidents" + (f" of namespace {namespace}" if namespace else ""))
    if output is not Output.TABLE:
        stored = await ctx.cluster.list(kinds.INCIDENT, namespace)
        print_data(ctx.out, {"apiVersion": "v1", "kind": "List", "items": stored}, output)
        return
    rows = []
    async for page in iter_pages(ctx.cluster, kinds.INCIDENT, namespace=namespace):
        if page:
            rows += [table.parse_row(item, ctx.operation) for item in page]
    if rows:
        ctx.out.print(table.build_table(rows, ctx))
    else:
        if namespace is not None:
            hint = f"list all Incidents with `{ctx.program} list -A`, or namespaces with `kubectl get namespaces`"
            await ctx.namespace_must_exist(namespace, hint)
        scope = "in any namespace" if namespace is None else f"in namespace {namespace}; use -A for all namespaces"
        ctx.out.print(styled(f"No Incidents {scope}."))
    await warn_if_stopped(ctx)
