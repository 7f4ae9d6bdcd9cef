"""``incident-commander release``."""

from typing import Annotated

import typer

from incident_commander._cli.cluster_command import Work, on_cluster
from incident_commander._cli.options import NamespaceOption, Output, OutputOption, command, group
lazy from incident_commander._cli.work.gather import Addresses
lazy from incident_commander._cli.work.release import report_status

app = group("Judge deployments, for example in a pipeline.")


@command(
    app,
    "incident-commander release status helm/shop -n shop",
    "incident-commander release status application/shop -n shop",
    "incident-commander release status deploy/web --timeout 10m -o json",
    "incident-commander release status deploy/web --since 14d",
)
@on_cluster
def status(
    ctx: typer.Context,
    target: Annotated[
        str, typer.Argument(help="helm/RELEASE, application/NAME for Argo CD, or KIND/NAME of a workload.")
    ],
    namespace: NamespaceOption = None,
    since: Annotated[
        str | None, typer.Option(help="Judge every release in this period, up to 90d, without waiting.")
    ] = None,
    timeout: Annotated[str, typer.Option(help="How long to wait for a verdict; 0s checks once.")] = "30m",
    output: OutputOption = Output.TABLE,
    prometheus_url: Annotated[
        str | None,
        typer.Option(
            envvar="INCIDENT_COMMANDER_PROMETHEUS_URL", help="Prometheus URL, to measure without the operator."
        ),
    ] = None,
) -> Work:
    """Wait for the verdict on the latest deployment (read-only).

    Run it after `helm upgrade`, in place of --wait, or after a sync or `kubectl apply`. It reports the operator's
    findings. With Prometheus, it also compares errors and latency itself, and works without the operator.

    Exits with 0 if the deployment is good, 8 if it did harm or its rollout failed, 12 if the operator reverted it, and
    6 if it was not judged or the timeout expired. Any other code is an error.
    """
    addresses = Addresses.from_options(ctx, prometheus_url, None)
    return lambda context: report_status(context, target, addresses, since=since, wait=timeout, output=output)
