"""``incident-commander demo``: four incidents on an in-memory cluster."""

import asyncio
import logging
import secrets
import shutil
import sys
from pathlib import Path
from typing import TextIO

import structlog
from rich.console import Console
from rich.rule import Rule
from rich.text import Text

from incident_commander._cli.options import Format
from incident_commander._cli.render.demo import iter_sections
from incident_commander._cli.render.proposal_demo import iter_proposal_sections
from incident_commander._cli.work.failure import ExitCode
from incident_commander._cli.work.report import ReportWriter
from incident_commander._cli.work.session import fail
from incident_commander._fixes.journal.memory import Memory
from incident_commander._reporting.reports.document import Document
from incident_commander._reporting.reports.surroundings import read_report_context
from incident_commander._reporting.views.incident_report import incident_report
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.errors import IncidentCommanderError
from incident_rehearsal._demo.history import simulate_outage
from incident_rehearsal._simulator.clock import EPOCH
from incident_rehearsal._simulator.recording import Recording, record, record_unattended
from incident_rehearsal._simulator.scenarios.requests import FAILING_RELEASE, MIGRATING_RELEASE
from incident_rehearsal._simulator.scenarios.resources import HARMFUL_FIX
from incident_rehearsal._simulator.world import ADMIN

_DEFAULT_WIDTH = 80
"""The width without a terminal. It is fixed so that a seed gives identical output everywhere."""
_MIN_WIDTH, _MAX_WIDTH = 60, 120
_SEED_COUNT = 10_000
_FORMATS = {".md": Format.MARKDOWN, ".pdf": Format.PDF}


def demo(seed: int | None = None, report: Path | None = None) -> ExitCode:
    """Run an unattended fix, a request for approval, a fix that is undone, and an incident with proposed fixes.

    Only the cluster is simulated. ``seed`` defaults to a random one. ``report`` is the file for the report on the
    undone fix.
    """
    chosen = secrets.randbelow(_SEED_COUNT) if seed is None else seed
    console = Console(width=width(sys.stdout), highlight=False)
    structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(logging.CRITICAL))
    last = show(console, chosen)
    if report is None:
        return ExitCode.DONE
    try:
        ReportWriter(_FORMATS.get(report.suffix.lower(), Format.HTML), report).write(asyncio.run(_build_report(last)))
    except IncidentCommanderError as error:
        return fail(error, f"write {report}", "incident-commander")
    console.print(Text(f"Report on the undone fix: {report}", style="dim"), soft_wrap=True)
    return ExitCode.DONE


async def _build_report(recording: Recording) -> Document:
    """Build the same report as ``kubectl incident report``."""
    world = recording.system.world
    cluster, now = world.cluster(ADMIN), world.clock.now()
    context = await read_report_context(
        recording.last,
        now=now,
        metrics=world.metrics(ADMIN),
        history=Memory(cluster, world.clock.now, OPERATOR_NAMESPACE),
        cluster=cluster,
    )
    return incident_report(recording.last, context, now)


def width(out: TextIO) -> int:
    """Return the terminal's width, clamped to a readable range, or 80 without a terminal."""
    if not out.isatty():
        return _DEFAULT_WIDTH
    return min(max(shutil.get_terminal_size((_DEFAULT_WIDTH, 24)).columns, _MIN_WIDTH), _MAX_WIDTH)


def show(console: Console, seed: int) -> Recording:
    """Print the demo and return the recording of the undone fix."""
    console.print(Text(f"Incident Commander demo, seed {seed}", style="bold"))
    console.print(
        "The cluster and its clock are simulated. The gateway, coordinator, executor and agents run the production "
        "code, each with its own identity. The first two incidents run under the preset auto.\n"
    )
    _print_title(console, 1, FAILING_RELEASE.title)
    _print_recording(console, asyncio.run(record_unattended(FAILING_RELEASE, seed * 10 + 1)))
    _print_title(console, 2, MIGRATING_RELEASE.title)
    _print_recording(console, asyncio.run(record_unattended(MIGRATING_RELEASE, seed * 10 + 4)))
    _print_title(console, 3, HARMFUL_FIX.title)
    _print_recording(console, recording := asyncio.run(record(HARMFUL_FIX, seed * 10 + 2)))
    _print_title(console, 4, "No rule has a fix, so a script proposes two")
    for section in iter_proposal_sections(asyncio.run(simulate_outage("proposed-fix", seed * 10 + 3, EPOCH))):
        console.print(section.render())
    console.print()
    console.print(Text(f"To repeat this run: incident-commander demo --seed {seed}", style="dim"))
    return recording


def _print_title(console: Console, number: int, title: str) -> None:
    console.print(Rule(Text(f" {number} of 4: {title} ", style="bold"), align="left", style="dim"))
    console.print()


def _print_recording(console: Console, recording: Recording) -> None:
    for section in iter_sections(recording):
        console.print(section.render())
    console.print()
    if not recording.ended:
        console.print(Text(f"{recording.scenario.name} did not finish", style="bold red"))
