"""Rendering of Incident reports in a subprocess.

The renderer uses too much memory for the coordinator and would block its event loop for half a second.
"""

import asyncio
import pickle
import sys
from collections.abc import Sequence
from datetime import datetime
from importlib.util import find_spec

from incident_commander._core.ports import ChangeHistory, Clock, Cluster, File, Metrics
from incident_commander.errors import ClusterError, NotDelivered
lazy from incident_commander._reporting.history.record import Record
lazy from incident_commander._reporting.history.records import format_month, months_until, read_records
lazy from incident_commander._reporting.reports.page import render_page
lazy from incident_commander._reporting.reports.pdf import render_pdf
lazy from incident_commander._reporting.reports.surroundings import ReportContext, read_report_context
lazy from incident_commander._reporting.views.incident_report import incident_report
lazy from incident_commander.api.incident import Incident

_TIMEOUT_SECONDS = 60.0


class ReportFiles:
    """A generator of report files that renders one at a time."""

    def __init__(
        self,
        cluster: Cluster,
        metrics: Metrics | None,
        history: ChangeHistory | None,
        clock: Clock,
        operator_namespace: str,
    ) -> None:
        self._cluster = cluster
        self._metrics = metrics
        self._history = history
        self._clock = clock
        self._namespace = operator_namespace
        self._lock = asyncio.Lock()

    async def write(self, incident: Incident) -> File:
        """Gather the Incident's context and render its report. May raise ``NotDelivered``."""
        async with self._lock:
            now = self._clock.now()
            context = await read_report_context(
                incident, now=now, metrics=self._metrics, history=self._history, cluster=self._cluster
            )
            try:
                records, _ = await read_records(self._cluster, self._namespace, months_until(format_month(now)))
            except ClusterError:
                records = []  # the report is still useful without past records
            return await _render_in_subprocess(pickle.dumps((incident, context, now, records)))


async def _render_in_subprocess(payload: bytes) -> File:
    command = (sys.executable, "-m", __name__)
    pipe = asyncio.subprocess.PIPE
    process = await asyncio.create_subprocess_exec(*command, stdin=pipe, stdout=pipe, stderr=pipe)
    try:
        stdout, stderr = await asyncio.wait_for(process.communicate(payload), _TIMEOUT_SECONDS)
    except TimeoutError as error:
        raise NotDelivered(f"the report was not written within {_TIMEOUT_SECONDS:.0f} s") from error
    finally:
        if process.returncode is None:
            process.kill()
            await process.wait()
    if process.returncode:
        last_line = stderr.decode(errors="replace").strip().rpartition("\n")[2]
        raise NotDelivered(f"the report could not be written: {last_line[:300]}", final=True)
    file: File = pickle.loads(stdout)  # noqa: S301 - from our own process
    return file


def render_report_file(incident: Incident, context: ReportContext, now: datetime, records: Sequence[Record]) -> File:
    """Render the report as a PDF, which chats and phones preview, or as HTML if ReportLab is not installed."""
    document = incident_report(incident, context, now, records)
    title = f"Report about {incident.key}"
    if find_spec("reportlab") is not None:
        return File(f"{incident.metadata.name}.pdf", "application/pdf", render_pdf(document), title)
    return File(f"{incident.metadata.name}.html", "text/html", render_page(document).encode(), title)


if __name__ == "__main__":
    sys.stdout.buffer.write(pickle.dumps(render_report_file(*pickle.loads(sys.stdin.buffer.read()))))  # noqa: S301 - from ours
