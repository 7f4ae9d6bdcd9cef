"""``incident-commander audit``: work with the audit log in external sinks."""

from pathlib import Path
from typing import Annotated

import typer

from incident_commander._cli.cluster_command import Work, on_cluster
from incident_commander._cli.options import OperatorNamespaceOption, Output, OutputOption, command, group
from incident_commander.api.names import OPERATOR_NAMESPACE
lazy from incident_commander._cli.work import audit, audit_restore
lazy from incident_commander._cli.work.session import get_session

app = group("Verify the audit log or restore Incidents.")

SourceArgument = Annotated[
    str | None,
    typer.Argument(
        help="An event file, or a sink name from --sinks; default: the only configured sink.", show_default=False
    ),
]
SinksOption = Annotated[
    Path | None,
    typer.Option(
        "--sinks",
        envvar="INCIDENT_COMMANDER_AUDIT_SINKS_FILE",
        help="YAML file of sinks, in the format of the chart value audit.sinks.",
        dir_okay=False,
        show_default=False,
    ),
]


@command(
    app,
    "incident-commander audit verify events.jsonl",
    "incident-commander audit verify archive --sinks sinks.yaml",
    "kubectl exec -n incident-commander deploy/coordinator -- incident-commander audit verify --with-cluster",
)
@on_cluster
def verify(
    ctx: typer.Context,
    source: SourceArgument = None,
    sinks: SinksOption = None,
    with_cluster: Annotated[
        bool,
        typer.Option("--with-cluster", help="Compare with the cluster's Incidents, to also detect a truncated log."),
    ] = False,
    output: OutputOption = Output.TABLE,
) -> Work:
    """Detect missing, modified or reordered events.

    Each event holds the digest of the previous one. Only the cluster records which event is an Incident's last. Exits
    with 1 if verification fails.
    """
    if not with_cluster:
        raise typer.Exit(audit.verify_offline(source, sinks, output, get_session(ctx)))
    return lambda desk: audit.verify(desk, source, sinks, output)


@command(
    app,
    "incident-commander audit restore archive --sinks sinks.yaml --dry-run",
    "incident-commander audit restore events.jsonl --days 90",
)
@on_cluster
def restore(
    source: SourceArgument = None,
    sinks: SinksOption = None,
    days: Annotated[
        int, typer.Option(help="Restore Incidents that finished in the last N days; 0 for all.", min=0)
    ] = 30,
    count: Annotated[int, typer.Option(help="Maximum number of Incidents, newest first.", min=1)] = 2000,
    dry_run: Annotated[bool, typer.Option("--dry-run", help="Show what would be restored, and write nothing.")] = False,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Restore finished Incidents from the audit log.

    Use this after losing a cluster. Restored Incidents trigger no actions or notifications, but work with `show`,
    `report`, `verify` and `similar`. Incidents with inconsistent events are skipped. Safe to repeat.
    """
    return lambda desk: audit_restore.restore(
        desk, source, sinks, audit_restore.RestoreOptions(days, count, operator_namespace), dry_run=dry_run
    )
