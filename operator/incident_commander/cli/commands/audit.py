"""``incident-commander audit``: the record of what happened, as sinks outside of the cluster keep it."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import typer

from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.cli.cluster_command import Work, on_cluster
from incident_commander.cli.options import OperatorNamespaceOption, Output, OutputOption, command, group

app = group("Verify the record of what happened, and restore Incidents from it.")

SourceArgument = Annotated[
    str | None,
    typer.Argument(
        help="A file with events, or the name of a sink in --sinks; default: the only one there.", show_default=False
    ),
]
SinksOption = Annotated[
    Path | None,
    typer.Option(
        "--sinks",
        envvar="INCIDENT_COMMANDER_AUDIT_SINKS_FILE",
        help="YAML with the sinks, as below audit.sinks of the chart.",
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
        typer.Option(
            "--with-cluster", help="Compare with the Incidents that there are, so that a cut end is found, too."
        ),
    ] = False,
    output: OutputOption = Output.TABLE,
) -> Work:
    """Name each event that is missing, was changed or was moved.

    An event has the digest of the one before. The last one of an Incident is named by nobody but the cluster. Exits
    with 1 where something is wrong.
    """
    from incident_commander.cli.work import audit
    from incident_commander.cli.work.session import session_of

    if not with_cluster:
        raise typer.Exit(audit.verify_alone(source, sinks, output, session_of(ctx)))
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
    days: Annotated[int, typer.Option(help="Those that ended within so many days; 0: all.", min=0)] = 30,
    count: Annotated[int, typer.Option(help="At most so many, the newest.", min=1)] = 2000,
    dry_run: Annotated[bool, typer.Option("--dry-run", help="Show what would be restored, and write nothing.")] = False,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Make ended Incidents again after a cluster was lost.

    They are history: nobody acts on them, and nobody is told of them again. `kubectl incident show`, `report` and
    `verify` know them as before, and `similar` finds them. One whose events do not fit together is left out. Can be
    repeated.
    """
    from incident_commander.cli.work import audit_restore

    return lambda desk: audit_restore.restore(
        desk, source, sinks, audit_restore.Wanted(days, count, operator_namespace), dry_run=dry_run
    )
