"""``incident-commander notify``: who would be told what, and whether a destination takes a message."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated, Literal

import typer

from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.cli.cluster_command import Work, on_cluster
from incident_commander.cli.options import NamespaceOption, OperatorNamespaceOption, command, group

app = group()

Sample = Literal["Opened", "Acting", "ApprovalRequired", "Escalated", "Recommended", "Undone", "Claimed", "Ended"]


@command(
    app,
    "incident-commander notify --dry-run kubepodcrashlooping-5f2c81a90d -n shop",
    "incident-commander notify --dry-run --sample Escalated --severity Critical -n shop",
    "incident-commander notify --dry-run --sample Escalated -n shop -f policy.yaml",
    "kubectl exec -n incident-commander deploy/coordinator -- incident-commander notify --test shop-chat",
    "... notify --test shop-chat --sample ApprovalRequired     # with buttons that decide nothing",
)
@on_cluster
def notify(
    name: Annotated[
        str | None, typer.Argument(help="Name of the Incident, with --dry-run.", show_default=False)
    ] = None,
    dry_run: Annotated[bool, typer.Option("--dry-run", help="Show who would be told what, and when.")] = False,
    sample: Annotated[
        Sample | None,
        typer.Option(
            help="Of a made-up Incident instead, to which this happens. With --test: send the message that people "
            "would get, with its buttons; they decide nothing."
        ),
    ] = None,
    severity: Annotated[
        Literal["Critical", "Warning", "Info"], typer.Option(help="Of the made-up Incident.")
    ] = "Warning",
    file: Annotated[
        Path | None,
        typer.Option(
            "--file",
            "-f",
            help="NotificationPolicies that count as if they were applied, with --dry-run.",
            exists=True,
            dir_okay=False,
        ),
    ] = None,
    test: Annotated[
        str | None,
        typer.Option(
            help="Send one message, marked as a test, to this destination. It must run in the coordinator's pod, which "
            "has the addresses and tokens.",
            metavar="DESTINATION",
        ),
    ] = None,
    namespace: NamespaceOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Try out who is told what.

    --dry-run takes the latest thing that happened to the Incident, as if it happened now and nobody answered. It sends
    nothing. Exits with 7 where a NotificationPolicy is wrong, for example names a destination that does not exist.
    """
    from incident_commander.api.notification_policy import NotificationEvent
    from incident_commander.api.statement import Severity
    from incident_commander.cli import notify

    event = NotificationEvent(sample) if sample is not None else None
    if test is not None and not (dry_run or name or file):
        return lambda desk: notify.test(desk, test, event, Severity(severity))
    if dry_run and test is None and (name is None) != (sample is None):
        return lambda desk: notify.dry_run(desk, name, event, Severity(severity), operator_namespace, file)
    raise typer.BadParameter("give --dry-run with the name of an Incident or --sample EVENT, or --test DESTINATION")
