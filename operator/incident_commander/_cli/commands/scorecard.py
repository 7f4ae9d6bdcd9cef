"""The ``scorecard`` and ``feedback`` commands."""

import enum
from pathlib import Path
from typing import Annotated

import typer

from incident_commander._cli.cluster_command import Work, on_cluster
from incident_commander._cli.options import (
    NameArgument,
    NamespaceOption,
    OperatorNamespaceOption,
    Output,
    OutputOption,
    command,
    group,
)
from incident_commander.api.names import OPERATOR_NAMESPACE
lazy from incident_commander._cli.work.scorecard import print_scorecard, rate_diagnosis
lazy from incident_commander.api.feedback import FeedbackVerdict

app = group()


class _Rating(enum.StrEnum):
    RIGHT = "right"
    WRONG = "wrong"


@command(app, "incident-commander scorecard", "kubectl incident scorecard -n shop --days 30 -o json")
@on_cluster
def scorecard(
    namespace: Annotated[
        str | None, typer.Option("--namespace", "-n", help="Namespace; default: all.", show_default=False)
    ] = None,
    days: Annotated[int, typer.Option(min=1, max=330, help="Length of the period.")] = 90,
    output: OutputOption = Output.TABLE,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Compare recommended fixes with what users did.

    Shows, per namespace and action, the agreement, the time that mode Auto would have saved, and every disagreement.
    Where the record supports Auto, it prints the RemediationPolicy to apply. It changes nothing.
    """
    return lambda ctx: print_scorecard(ctx, namespace, days, output, operator_namespace)


@command(
    app,
    "kubectl incident feedback web-5f2c81a90d right -n shop",
    'kubectl incident feedback web-5f2c81a90d wrong -n shop --cause "the licence expired"',
)
@on_cluster
def feedback(
    name: NameArgument,
    rating: Annotated[_Rating, typer.Argument(help="Whether the diagnosis named the real cause.", show_default=False)],
    cause: Annotated[str, typer.Option(help="The real cause.", show_default=False)] = "",
    rule: Annotated[
        Path | None,
        typer.Option(metavar="FILE", help="Write the draft DiagnosisRule to a new file.", dir_okay=False),
    ] = None,
    namespace: NamespaceOption = None,
) -> Work:
    """Mark a diagnosis right or wrong.

    The rating goes into the scorecard and replaces any earlier one. For a wrong diagnosis, the command drafts a
    DiagnosisRule and shows how to capture a redacted bundle. It does not stop or undo a fix.
    """
    if rule is not None and rating is _Rating.RIGHT:
        raise typer.BadParameter("only valid for a wrong diagnosis", param_hint="--rule")
    if rule is not None and rule.exists():
        raise typer.BadParameter(f"{rule} already exists; choose another file", param_hint="--rule")
    return lambda ctx: rate_diagnosis(ctx, name, FeedbackVerdict[rating.name], cause, rule)
