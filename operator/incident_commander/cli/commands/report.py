"""``incident-commander report`` and ``kubectl incident report``."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import typer

from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.cli.cluster_command import Work, on_cluster
from incident_commander.cli.options import (
    Format,
    NamespaceOption,
    OperatorNamespaceOption,
    PrometheusOption,
    command,
    group,
)

app = group()
_MONTH = "month"


@command(
    app,
    "kubectl incident report kubepodcrashlooping-5f2c81a90d -n shop",
    "kubectl incident report kubepodcrashlooping-5f2c81a90d -n shop -o html --out web.html",
    "kubectl get incident kubepodcrashlooping-5f2c81a90d -n shop -o yaml > incident.yaml",
    "kubectl incident report -f incident.yaml -o pdf --out web.pdf",
    "incident-commander report month -o html --out month.html",
    "incident-commander report month --month 2026-11 -n shop --team checkout",
)
@on_cluster
def report(
    ctx: typer.Context,
    name: Annotated[
        str | None,
        typer.Argument(help="An Incident; or the word month.", metavar="[NAME | month]", show_default=False),
    ] = None,
    namespace: NamespaceOption = None,
    output: Annotated[
        Format, typer.Option("--output", "-o", help="A PDF needs the extra: pip install 'incident-commander[pdf]'.")
    ] = Format.MARKDOWN,
    out: Annotated[Path | None, typer.Option(metavar="FILE", help="Default: standard output.", dir_okay=False)] = None,
    file: Annotated[
        Path | None,
        typer.Option("--file", "-f", help="An exported Incident: no cluster is asked.", exists=True, dir_okay=False),
    ] = None,
    prometheus_url: PrometheusOption = None,
    month: Annotated[
        str | None, typer.Option(help="Which month, as 2026-11; default: the last that is over.", show_default=False)
    ] = None,
    team: Annotated[str | None, typer.Option(help="Of a month: this team's alone.", show_default=False)] = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Write the report about an Incident, as the draft of a post-mortem; or that about a month.

    The verdict, what it cost, the cause with its evidence, each change as a diff, what to do so that it does not come
    back, and who said what when. With the address of Prometheus it shows the series that drove it.

    That about a month tells a team and its managers how many incidents there were, how long they took, what they cost,
    why people were needed, and what could be left to the operator next: of all namespaces, or of one (-n).
    """
    from incident_commander.cli.work import report
    from incident_commander.cli.work.gather import Addresses
    from incident_commander.cli.work.session import session_of

    addresses, written = Addresses.given(ctx, prometheus_url, None), report.Written(output, out)
    if file is not None:
        raise typer.Exit(report.report_file(file, name, namespace, addresses, written, session_of(ctx)))
    if name == _MONTH:
        about = report.Month(month, namespace, team, operator_namespace)
        return lambda desk: report.report_month(desk, about, written)
    if month is not None or team is not None:
        raise typer.BadParameter("is for the report about a month: report month", param_hint="--month, --team")
    if name is None:
        raise typer.BadParameter("give the NAME of an Incident, or --file", param_hint="NAME")
    wanted = name
    return lambda desk: report.report(desk, wanted, addresses, written)
