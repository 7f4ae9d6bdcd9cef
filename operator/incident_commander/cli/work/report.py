"""report: gathers what belongs to an Incident, and writes it as a document."""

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
    """As what a document is written, and where to; None is standard output."""

    format: Format
    path: Path | None

    def write(self, document: Document) -> None:
        """All of it, or nothing. Raises ``CommandError``."""
        content = self._content(document)
        if self.path is None:
            if self.format is Format.PDF and sys.stdout.isatty():
                raise CommandError(
                    "print a PDF", "a terminal shows none", "name a file: --out report.pdf", ExitCode.USAGE
                )
            sys.stdout.buffer.write(content)
            return
        try:
            self.path.write_bytes(content)
        except OSError as error:
            raise CommandError(
                f"write {self.path}", error.strerror or str(error), "write elsewhere: --out FILE"
            ) from error

    def _content(self, document: Document) -> bytes:
        if self.format is Format.PDF:
            from incident_commander.history.reports.pdf import pdf

            return pdf(document)
        return (page if self.format is Format.HTML else markdown)(document).encode()


async def report(desk: Desk, name: str, addresses: Addresses, written: Written) -> None:
    """About one Incident of the cluster."""
    _, incident = await desk.incident(name)
    desk.trying(f"report about {incident.key}")
    memory = MemoryForPeople(desk.cluster, desk.now, OPERATOR_NAMESPACE)
    async with prometheus(addresses) as metrics:
        around = await surroundings(incident, now=desk.now(), metrics=metrics, history=memory, cluster=desk.cluster)
    try:
        records, _ = await read_records(desk.cluster, OPERATOR_NAMESPACE, months_until(month_of(desk.now())))
    except ClusterError:
        records = []  # the report is worth more than what they add
    written.write(incident_report(incident, around, desk.now(), records))


@dataclass(frozen=True, slots=True)
class Month:
    """Which month, and whose. None: the last that is over; all namespaces; all teams."""

    month: str | None
    namespace: str | None
    team: str | None
    operator_namespace: str

    def holds(self, record: Record) -> bool:
        """Whether a record is asked about."""
        return self.namespace in (None, record.namespace) and self.team in (None, record.team)

    def __str__(self) -> str:
        """Whose."""
        named = (f"team {self.team}" if self.team else "", f"namespace {self.namespace}" if self.namespace else "")
        return ", ".join(filter(None, named)) or "all namespaces"


async def report_month(desk: Desk, about: Month, written: Written) -> None:
    """From the records of Incidents that ended; the Incidents themselves may be gone."""
    month = about.month or last_month(desk.now())
    desk.trying(f"report about {month}")
    if re.fullmatch(r"[0-9]{4}-(0[1-9]|1[0-2])", month) is None:
        raise CommandError(desk.tried, "it is no month", "write for example --month 2026-11", ExitCode.USAGE)
    where = about.operator_namespace
    try:
        kept = {*months_until(month), *months_until(month_of(desk.now()))}
        records, incomplete = await read_records(desk.cluster, where, sorted(kept))
    except Forbidden as error:
        raise CommandError(
            desk.tried,
            str(error),
            f"ask for it: `kubectl create rolebinding NAME -n {where} --role=incident-commander-records-reader "
            "--user=YOU`; it shows the ended Incidents of all namespaces",
            ExitCode.FORBIDDEN,
        ) from error
    found = [record for record in records if about.holds(record) and month_of(record.ended) <= month]
    missing = [one for one in incomplete if one <= month]
    nothing = nothing_in(month, about.namespace, about.team, records, desk.now())
    uncounted = await _uncounted(desk, about, month) if about.team is None else []  # records know the team
    written.write(month_report(found, month, str(about), missing, desk.now(), nothing, uncounted))


async def _uncounted(desk: Desk, about: Month, month: str) -> list[str]:
    """Incidents that ended in the month and have no record, or none yet, as far as they can be read."""
    found = []
    try:
        async for page in pages(desk.cluster, kinds.INCIDENT, NOT_ARCHIVED, about.namespace):
            for stored in page:
                ended = fields.parse_moment(fields.text(stored, "status", "finishedAt"))
                if ended is not None and month_of(ended) == month and not fields.mapping(stored, "status", "impact"):
                    found.append(f"{fields.namespace(stored)}/{fields.name(stored)}")
    except ClusterError:
        return []  # the report is worth more than this line of it
    return sorted(found)


def report_file(
    file: Path, name: str | None, namespace: str | None, addresses: Addresses, written: Written, session: Session
) -> ExitCode:
    """About one that was exported."""
    tried = f"read {file}"
    try:
        incident = exported(file, name, namespace, tried)
        tried = f"report about {incident.key}"
        asyncio.run(_report_saved(incident, addresses, written, session))
    except IncidentCommanderError as error:
        return fail(error, tried, session.program)
    return ExitCode.DONE


async def _report_saved(incident: Incident, addresses: Addresses, written: Written, session: Session) -> None:
    async with prometheus(addresses) as metrics:
        around = await surroundings(incident, now=session.now(), metrics=metrics)
    written.write(incident_report(incident, around, session.now()))
