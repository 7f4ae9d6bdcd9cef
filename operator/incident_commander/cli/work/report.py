"""``report``: write an Incident report or a monthly report."""

from __future__ import annotations

import asyncio
import re
import sys
from dataclasses import dataclass
from pathlib import Path

from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.names import NOT_ARCHIVED, OPERATOR_NAMESPACE
from incident_commander.cli.options import Format
from incident_commander.cli.work.exported import exported
from incident_commander.cli.work.failure import CommandError, ExitCode
from incident_commander.cli.work.gather import Addresses, prometheus
from incident_commander.cli.work.session import Desk, Session, fail
from incident_commander.errors import ClusterError, Forbidden, IncidentCommanderError
from incident_commander.evidence import fields
from incident_commander.guards.undone_changes import MemoryForPeople
from incident_commander.history.record import Record
from incident_commander.history.records import month_of, months_until, read_records
from incident_commander.history.reports.document import Document
from incident_commander.history.reports.incident import incident_report
from incident_commander.history.reports.markdown import markdown
from incident_commander.history.reports.month import last_month, month_report, nothing_in
from incident_commander.history.reports.page import page
from incident_commander.history.reports.surroundings import surroundings
from incident_commander.ports.cluster import pages


@dataclass(frozen=True, slots=True)
class Written:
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
            from incident_commander.history.reports.pdf import pdf

            return pdf(document)
        return (page if self.format is Format.HTML else markdown)(document).encode()


async def report(desk: Desk, name: str, addresses: Addresses, written: Written) -> None:
    """Write the report for an Incident in the cluster."""
    _, incident = await desk.incident(name)
    desk.trying(f"write the report for {incident.key}")
    memory = MemoryForPeople(desk.cluster, desk.now, OPERATOR_NAMESPACE)
    async with prometheus(addresses) as metrics:
        context = await surroundings(incident, now=desk.now(), metrics=metrics, history=memory, cluster=desk.cluster)
    try:
        records, _ = await read_records(desk.cluster, OPERATOR_NAMESPACE, months_until(month_of(desk.now())))
    except ClusterError:
        records = []  # Optional data: show the report without it.
    written.write(incident_report(incident, context, desk.now(), records))


@dataclass(frozen=True, slots=True)
class Month:
    """The scope of a monthly report. The defaults are last month, all namespaces and all teams."""

    month: str | None
    namespace: str | None
    team: str | None
    operator_namespace: str

    def holds(self, record: Record) -> bool:
        """Return True if the record matches the namespace and team."""
        return self.namespace in (None, record.namespace) and self.team in (None, record.team)

    def __str__(self) -> str:
        """Describe the team and namespace filter."""
        named = (f"team {self.team}" if self.team else "", f"namespace {self.namespace}" if self.namespace else "")
        return ", ".join(filter(None, named)) or "all namespaces"


async def report_month(desk: Desk, about: Month, written: Written) -> None:
    """Write the monthly report from history records, which outlive their Incidents."""
    month = about.month or last_month(desk.now())
    desk.trying(f"write the report for {month}")
    if re.fullmatch(r"[0-9]{4}-(0[1-9]|1[0-2])", month) is None:
        raise CommandError(desk.tried, "invalid month", "use YYYY-MM, for example --month 2026-11", ExitCode.USAGE)
    namespace = about.operator_namespace
    try:
        months = {*months_until(month), *months_until(month_of(desk.now()))}
        records, incomplete = await read_records(desk.cluster, namespace, sorted(months))
    except Forbidden as error:
        raise CommandError(
            desk.tried,
            str(error),
            f"request access: `kubectl create rolebinding NAME -n {namespace} --role=incident-commander-records-reader "
            "--user=YOU`; this Role can read finished Incidents in all namespaces",
            ExitCode.FORBIDDEN,
        ) from error
    matching = [record for record in records if about.holds(record) and month_of(record.ended) <= month]
    missing = [incomplete_month for incomplete_month in incomplete if incomplete_month <= month]
    empty_message = nothing_in(month, about.namespace, about.team, records, desk.now())
    uncounted = await _list_unrecorded(desk, about, month) if about.team is None else []  # records know the team
    written.write(month_report(matching, month, str(about), missing, desk.now(), empty_message, uncounted))


async def _list_unrecorded(desk: Desk, scope: Month, month: str) -> list[str]:
    """Return the readable Incidents that finished in the month but have no history record."""
    keys = []
    try:
        async for page in pages(desk.cluster, kinds.INCIDENT, NOT_ARCHIVED, scope.namespace):
            for stored in page:
                ended = fields.parse_moment(fields.text(stored, "status", "finishedAt"))
                if ended is not None and month_of(ended) == month and not fields.mapping(stored, "status", "impact"):
                    keys.append(f"{fields.namespace(stored)}/{fields.name(stored)}")
    except ClusterError:
        return []  # Optional data: show the report without it.
    return sorted(keys)


def report_file(
    file: Path, name: str | None, namespace: str | None, addresses: Addresses, written: Written, session: Session
) -> ExitCode:
    """Write the report for an exported Incident."""
    tried = f"read {file}"
    try:
        incident = exported(file, name, namespace, tried)
        tried = f"write the report for {incident.key}"
        asyncio.run(_report_saved(incident, addresses, written, session))
    except IncidentCommanderError as error:
        return fail(error, tried, session.program)
    return ExitCode.DONE


async def _report_saved(incident: Incident, addresses: Addresses, writer: Written, session: Session) -> None:
    async with prometheus(addresses) as metrics:
        context = await surroundings(incident, now=session.now(), metrics=metrics)
    writer.write(incident_report(incident, context, session.now()))
