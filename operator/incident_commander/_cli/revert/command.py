"""The options of ``kubectl incident revert``."""

from pathlib import Path
from typing import Annotated

import typer

from incident_commander._cli.cluster_command import Work, on_cluster
from incident_commander._cli.options import NamespaceOption, OperatorNamespaceOption, YesOption, command
from incident_commander.api.names import OPERATOR_NAMESPACE
lazy from incident_commander._cli.revert import work
lazy from incident_commander._cli.work.gather import Addresses

app = typer.Typer()


@command(
    app,
    "kubectl incident revert 3f9a1c07be52 -n shop",
    "kubectl incident revert 3f9a1c07be52 81d04e6a3f9a -n shop --dry-run",
    "kubectl incident revert --undo revert-20260301T091530Z.json",
)
@on_cluster
def revert(
    ctx: typer.Context,
    ids: Annotated[
        list[str] | None,
        typer.Argument(help="Change IDs from a page or from `changes`.", metavar="[ID]...", show_default=False),
    ] = None,
    namespace: NamespaceOption = None,
    dry_run: Annotated[bool, typer.Option("--dry-run", help="Preview and validate, without writing.")] = False,
    restart: Annotated[bool, typer.Option(help="Restart workloads that started with a reverted ConfigMap.")] = True,
    ignore_never: Annotated[
        bool, typer.Option("--ignore-never", help="Go back even across a deployment marked `rollback: never`.")
    ] = False,
    undo_file: Annotated[
        Path | None, typer.Option(metavar="FILE", help="Where to save the undo file; default: revert-TIME.json.")
    ] = None,
    undo: Annotated[Path | None, typer.Option(metavar="FILE", help="Undo the revert that saved this file.")] = None,
    timeout: Annotated[str, typer.Option(help="How long to wait for a recovery; 0s does not wait.")] = "5m",
    prometheus_url: Annotated[
        str | None,
        typer.Option(envvar="INCIDENT_COMMANDER_PROMETHEUS_URL", help="Prometheus URL, to measure errors and latency."),
    ] = None,
    yes: YesOption = False,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Revert recorded changes as yourself.

    Shows the whole diff, asks for confirmation and saves an undo file. Later edits of other fields are kept. The write
    uses your credentials, so the operator's policies and guards do not apply. It refuses to go back across a deployment
    marked `incidentcommander.io/rollback: never`, unless you pass --ignore-never.

    After the write, exits with 0 if the service recovered, 8 if it did not, and 6 if that is unknown.
    """
    options = work.Options(
        ids=ids or [],
        undo=undo,
        undo_file=undo_file,
        dry_run=dry_run,
        restart=restart,
        ignore_never=ignore_never,
        yes=yes,
        timeout=timeout,
        addresses=Addresses.from_options(ctx, prometheus_url, None),
        operator_namespace=operator_namespace,
    )
    return lambda context: work.revert(context, options)
