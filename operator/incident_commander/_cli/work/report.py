"""``report``: write an Incident report or a monthly report."""

import asyncio
import re
import sys
from dataclasses import dataclass
from pathlib import Path

from incident_commander._cli.options import Format
from incident_commander._cli.work.exported import load_exported_incident
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.gather import Addresses, open_prometheus
from incident_commander._cli.work.session import CommandContext, Session, fail
from incident_commander._fixes.guards.undone_changes import AttributedHistory
from incident_commander._reporting.history.records import format_month, months_until, read_records
from incident_commander._reporting.reports.document import Document
from incident_commander._reporting.reports.markdown import render_markdown
from incident_commander._reporting.reports.month import last_month
from incident_commander._reporting.reports.month_data import Month, read_month
from incident_commander._reporting.reports.surroundings import read_report_context
from incident_commander._reporting.views.incident_report import incident_report
from incident_commander.api.incident import Incident
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.errors import ClusterError, Forbidden, IncidentCommanderError
lazy from incident_commander._reporting.reports.page import render_page
lazy from incident_commander._reporting.reports.pdf import render_pdf


@dataclass(frozen=True, slots=True)
class ReportWriter:
    """A report's output format and path. None means standard output."""

    format: Format
    path: Path | None

    def write(self, document: Document) -> None:
        """Render the whole document, then write it. Raises ``CommandError``."""
        content = self._render(document)
        if self.path is None:
            if self.format is Format.PDF and sys.stdout.isatty():
                raise CommandError(
                    "print a PDF", "standard output is a terminal", "specify a file: --out report.pdf", ExitCode.USAGE
                )
            sys.stdout.buffer.write(content)
            return
        try:
            self.path.write_bytes(content)
        except OSError as error:
            raise CommandError(
                f"write {self.path}", error.strerror or str(error), "write elsewhere: --out FILE"
            ) from error

    def _render(self, document: Document) -> bytes:
        if self.format is Format.PDF:
            return render_pdf(document)
        if self.format is Format.HTML:
            return render_page(document).encode()
        return render_markdown(document).encode()


async def report(ctx: CommandContext, name: str, addresses: Addresses, written: ReportWriter) -> None:
    """Write the report for an Incident in the cluster."""
    _, incident = await ctx.incident(name)
    ctx.set_operation(f"write the report for {incident.key}")
    memory = AttributedHistory(ctx.cluster, ctx.now, OPERATOR_NAMESPACE)
    async with open_prometheus(addresses) as metrics:
        context = await read_report_context(
            incident, now=ctx.now(), metrics=metrics, history=memory, cluster=ctx.cluster
        )
    try:
        records, _ = await read_records(ctx.cluster, OPERATOR_NAMESPACE, months_until(format_month(ctx.now())))
    except ClusterError:
        records = []  # Optional data: show the report without it.
    written.write(incident_report(incident, context, ctx.now(), records))


async def report_month(ctx: CommandContext, scope: Month, written: ReportWriter) -> None:
    """Write the monthly report from history records, which outlive their Incidents."""
    month = scope.month or last_month(ctx.now())
    ctx.set_operation(f"write the report for {month}")
    if re.fullmatch(r"[0-9]{4}-(0[1-9]|1[0-2])", month) is None:
        raise CommandError(ctx.operation, "invalid month", "use YYYY-MM, for example --month 2026-11", ExitCode.USAGE)
    namespace = scope.operator_namespace
    try:
        data = await read_month(ctx.cluster, scope, ctx.now())
    except Forbidden as error:
        raise CommandError(
            ctx.operation,
            str(error),
            f"request access: `kubectl create rolebinding NAME -n {namespace} --role=incident-commander-records-reader "
            "--user=YOU`; this Role can read finished Incidents in all namespaces",
            ExitCode.FORBIDDEN,
        ) from error
    written.write(data.report)


def report_file(
    file: Path, name: str | None, namespace: str | None, addresses: Addresses, written: ReportWriter, session: Session
) -> ExitCode:
    """Write the report for an exported Incident."""
    tried = f"read {file}"
    try:
        incident = load_exported_incident(file, name, namespace, tried)
        tried = f"write the report for {incident.key}"
        asyncio.run(_report_saved(incident, addresses, written, session))
    except IncidentCommanderError as error:
        return fail(error, tried, session.program)
    return ExitCode.DONE


async def _report_saved(incident: Incident, addresses: Addresses, writer: ReportWriter, session: Session) -> None:
    """Write the report for an exported Incident, with metrics if Prometheus is configured."""
    async with open_prometheus(addresses) as metrics:
        context = await read_report_context(incident, now=session.now(), metrics=metrics)
    writer.write(incident_report(incident, context, session.now()))
