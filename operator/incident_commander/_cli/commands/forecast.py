"""``incident-commander forecast``."""

from pathlib import Path
from typing import Annotated

import typer

from incident_commander._cli.options import (
    AllNamespacesOption,
    ConnectionOptions,
    ContextOption,
    KubeconfigOption,
    NamespaceOption,
    PageOutput,
    PageOutputOption,
    command,
    group,
)
lazy from incident_commander._cli.forecast import arguments, pod_limits, sources, work
lazy from incident_commander._cli.work.gather import Addresses
lazy from incident_commander._cli.work.session import current_namespace, fail, get_session
lazy from incident_commander.errors import IncidentCommanderError

app = group()


@command(
    app,
    "incident-commander forecast -n shop --prometheus-url http://localhost:9090",
    "incident-commander forecast -A --resource volume --horizon 2d",
    "incident-commander forecast -n shop --backtest",
    "incident-commander forecast --query 'sum(queue_depth)' --limit 50000",
    "incident-commander forecast series.json --limit 10Gi --backtest",
)
def forecast(
    ctx: typer.Context,
    file: Annotated[
        Path | None,
        typer.Argument(
            help="A CSV export or saved range query response to use instead of Prometheus.", show_default=False
        ),
    ] = None,
    namespace: NamespaceOption = None,
    all_namespaces: AllNamespacesOption = False,
    resource: Annotated[
        list[str] | None, typer.Option(help="Only this resource, such as memory or volume. Repeatable.")
    ] = None,
    query: Annotated[str | None, typer.Option(help="PromQL to forecast instead of the built-in resources.")] = None,
    limit: Annotated[
        str | None,
        typer.Option(
            help="The limit for FILE or --query, such as 10Gi, or 0 for free space. With --query, also PromQL."
        ),
    ] = None,
    horizon: Annotated[str, typer.Option(help="Warn at most this far ahead.")] = "4h",
    history: Annotated[str, typer.Option(help="How much history to read from Prometheus.")] = "14d",
    backtest: Annotated[
        bool, typer.Option("--backtest", help="Replay the history and count hits and false warnings.")
    ] = False,
    output: PageOutputOption = PageOutput.TABLE,
    prometheus_url: Annotated[
        str | None, typer.Option(envvar="INCIDENT_COMMANDER_PROMETHEUS_URL", help="Prometheus URL.")
    ] = None,
    timeout: Annotated[str, typer.Option(help="Timeout of each Prometheus request.")] = "30s",
    kubeconfig: KubeconfigOption = None,
    context: ContextOption = None,
) -> None:
    """List what will run out, and when (read-only).

    Covers memory, JVM and Node.js heaps, file descriptors, volumes, inodes, quotas, HPA ceilings, connection pools,
    certificates and error budgets, and with -A node disks. Needs only Prometheus, except for the limit of a Node.js
    heap, which is read from the pod.

    Exits with 1 if a resource is exhausted or has a warning (except with --backtest), 3 if no series can be forecast,
    and 5 if a Prometheus query fails.
    """
    session = get_session(ctx)
    if file and (query or resource or namespace or all_namespaces):
        raise typer.BadParameter("cannot be combined with --query, --resource, -n or -A", param_hint="FILE")
    if query and (resource or namespace):
        raise typer.BadParameter("cannot be combined with --resource or -n; use label matchers", param_hint="--query")
    if limit and not (file or query):
        raise typer.BadParameter("applies only to FILE or --query", param_hint="--limit")
    try:
        horizon_seconds = arguments.parse_seconds(horizon, "--horizon")
        if file:
            dataset = sources.read_file(file, arguments.parse_limit(limit, allow_promql=False))
        else:
            dataset = sources.read_prometheus(
                Addresses.from_options(ctx, prometheus_url, None).prometheus,
                arguments.select_resources(resource or [], query, limit, all_namespaces=all_namespaces),
                None if all_namespaces or query else namespace or current_namespace(kubeconfig, context),
                now=int(session.now().timestamp()),
                history_seconds=arguments.parse_seconds(history, "--history"),
                timeout_seconds=arguments.parse_seconds(timeout, "--timeout"),
                with_recent=not backtest,
            )
            pod_limits.add_pod_limits(dataset, session, ConnectionOptions(kubeconfig=kubeconfig, context=context))
        code = (work.print_backtest if backtest else work.print_forecast)(dataset, horizon_seconds, output)
    except IncidentCommanderError as error:
        code = fail(error, "forecast", session.program)
    raise typer.Exit(code)
