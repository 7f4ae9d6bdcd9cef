"""``incident-commander notify``: preview notification routing and test destinations."""

from pathlib import Path
from typing import Annotated, Literal

import typer

from incident_commander._cli.cluster_command import Work, on_cluster
from incident_commander._cli.options import NamespaceOption, OperatorNamespaceOption, command, group
from incident_commander.api.names import OPERATOR_NAMESPACE
lazy from incident_commander._cli import notify as notify_work
lazy from incident_commander.api.notification_policy import NotificationEvent
lazy from incident_commander.api.statement import Severity

app = group()

Sample = Literal["Opened", "Acting", "ApprovalRequired", "Escalated", "Recommended", "Undone", "Claimed", "Ended"]


@command(
    app,
    "incident-commander notify --dry-run web-5f2c81a90d -n shop",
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
    dry_run: Annotated[
        bool, typer.Option("--dry-run", help="Show which destinations would be notified, and when.")
    ] = False,
    sample: Annotated[
        Sample | None,
        typer.Option(
            help=(
                "Use a sample Incident with this event. With --test, sends a realistic message whose buttons have "
                "no effect."
            )
        ),
    ] = None,
    severity: Annotated[
        Literal["Critical", "Warning", "Info"], typer.Option(help="Severity of the sample Incident.")
    ] = "Warning",
    file: Annotated[
        Path | None,
        typer.Option(
            "--file",
            "-f",
            help="With --dry-run: NotificationPolicies to treat as applied.",
            exists=True,
            dir_okay=False,
        ),
    ] = None,
    test: Annotated[
        str | None,
        typer.Option(
            help=(
                "Send a test message to this destination. Run it in the coordinator's pod, which has the URLs and "
                "tokens."
            ),
            metavar="DESTINATION",
        ),
    ] = None,
    namespace: NamespaceOption = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Preview notification routing or send a test.

    --dry-run routes the Incident's latest event as if it happened now and was never acknowledged. It sends nothing, and
    exits with 7 if a NotificationPolicy is invalid, for example if it names an unknown destination.
    """
    event = NotificationEvent(sample) if sample is not None else None
    if test is not None and not (dry_run or name or file):
        return lambda desk: notify_work.send_test(desk, test, event, Severity(severity))
    if dry_run and test is None and (name is None) != (sample is None):
        return lambda desk: notify_work.dry_run(desk, name, event, Severity(severity), operator_namespace, file)
    raise typer.BadParameter("specify --dry-run with an Incident name or --sample EVENT, or --test DESTINATION")
