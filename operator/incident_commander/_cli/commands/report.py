"""``incident-commander report`` and ``kubectl incident report``."""

from pathlib import Path
from typing import Annotated

import typer

from incident_commander._cli.cluster_command import Work, on_cluster
from incident_commander._cli.options import (
    Format,
    NamespaceOption,
    OperatorNamespaceOption,
    PrometheusOption,
    command,
    group,
)
from incident_commander.api.names import OPERATOR_NAMESPACE
lazy from incident_commander._cli.work import report as report_work
lazy from incident_commander._cli.work.gather import Addresses
lazy from incident_commander._cli.work.session import get_session
lazy from incident_commander._reporting.reports.month_data import Month

app = group()
_MONTH = "month"


@command(
    app,
    "kubectl incident report web-5f2c81a90d -n shop",
    "kubectl incident report web-5f2c81a90d -n shop -o html --out web.html",
    "kubectl get incident web-5f2c81a90d -n shop -o yaml > incident.yaml",
    "kubectl incident report -f incident.yaml -o pdf --out web.pdf",
    "incident-commander report month -o html --out month.html",
    "incident-commander report month --month 2026-11 -n shop --team checkout",
)
@on_cluster
def report(
    ctx: typer.Context,
    name: Annotated[
        str | None,
        typer.Argument(help="An Incident name, or `month`.", metavar="[NAME | month]", show_default=False),
    ] = None,
    namespace: NamespaceOption = None,
    output: Annotated[
        Format, typer.Option("--output", "-o", help="Output format. PDF needs: pip install 'incident-commander[pdf]'.")
    ] = Format.MARKDOWN,
    out: Annotated[
        Path | None, typer.Option(metavar="FILE", help="Output file; default: standard output.", dir_okay=False)
    ] = None,
    file: Annotated[
        Path | None,
        typer.Option(
            "--file", "-f", help="Read an exported Incident instead of the cluster.", exists=True, dir_okay=False
        ),
    ] = None,
    prometheus_url: PrometheusOption = None,
    month: Annotated[
        str | None, typer.Option(help="Month to report, such as 2026-11; default: last month.", show_default=False)
    ] = None,
    team: Annotated[str | None, typer.Option(help="Limit the monthly report to this team.", show_default=False)] = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Write a post-mortem draft or a monthly report.

    An Incident report has the outcome, cost, cause, evidence, diffs, action items and timeline. With --prometheus-url
    it also plots the relevant metrics.

    The monthly report has incident counts, durations, costs, escalation reasons and candidates for automation. It
    covers all namespaces unless you pass -n.
    """
    addresses, writer = Addresses.from_options(ctx, prometheus_url, None), report_work.ReportWriter(output, out)
    if file is not None:
        raise typer.Exit(report_work.report_file(file, name, namespace, addresses, writer, get_session(ctx)))
    if name == _MONTH:
        month_filter = Month(month, namespace, team, operator_namespace)
        return lambda desk: report_work.report_month(desk, month_filter, writer)
    if month is not None or team is not None:
        raise typer.BadParameter("only valid with `report month`", param_hint="--month, --team")
    if name is None:
        raise typer.BadParameter("specify an Incident NAME or --file", param_hint="NAME")
    incident_name = name
    return lambda desk: report_work.report(desk, incident_name, addresses, writer)
