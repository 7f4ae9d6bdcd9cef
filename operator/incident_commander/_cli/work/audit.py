"""``audit verify``: check the hash chains of a sink's events."""

import asyncio
from collections.abc import Mapping
from dataclasses import asdict, replace
from pathlib import Path

from rich.console import Console
from rich.text import Text

from incident_commander._adapters.event_sinks import file
from incident_commander._cli.options import Output
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.session import CommandContext, Session, create_console, fail
from incident_commander._core.ports import EventSink
from incident_commander._facts.kube import fields
from incident_commander._processes.runtime.event_sinks import load_sinks
from incident_commander._reporting.audit.check import Chains, Finding
from incident_commander._reporting.audit.pending import get_cursor
from incident_commander.api import kinds
from incident_commander.api.incident import AuditSinkStatus
from incident_commander.errors import IncidentCommanderError

_MAX_FINDINGS = 50


def open_sink(source: str | None, sinks: Path | None) -> tuple[str, EventSink]:
    """Open a sink and return it with its name. Raises ``CommandError`` or ``ConfigurationError``."""
    if source is not None and Path(source).is_file():
        return source, file.DRIVER.make({"path": source})
    available = load_sinks(sinks)
    name = source or (next(iter(available)) if len(available) == 1 else "")
    if name not in available:
        problem = (
            f"{'no matching sink' if source else 'no sink was named'}; available sinks: {', '.join(available)}"
            if available
            else "no such file, and no sink is configured"
        )
        advice = "specify an event file, or a sink from the --sinks file"
        raise CommandError(f"read the events of {source or 'a sink'}", problem, advice, ExitCode.NOT_FOUND)
    return name, available[name].make()


def verify_offline(source: str | None, sinks: Path | None, output: Output, session: Session) -> ExitCode:
    """Verify a sink without a cluster."""
    try:
        name, sink = open_sink(source, sinks)
        return asyncio.run(_verify(create_console(), name, sink, None, output))
    except IncidentCommanderError as error:
        return fail(error, f"read the events of {source or 'the sink'}", session.program)


async def verify(ctx: CommandContext, source: str | None, sinks: Path | None, output: Output) -> ExitCode:
    """Verify a sink against the deliveries recorded in the cluster's Incidents."""
    name, sink = open_sink(source, sinks)
    ctx.set_operation("read the Incidents' audit delivery status")
    deliveries: dict[str, Mapping[str, AuditSinkStatus]] = {}
    keys: dict[str, str] = {}
    for incident in await ctx.cluster.list(kinds.INCIDENT):
        marks = {sink: get_cursor(incident, sink) for sink in fields.mapping(incident, "status", "recorded")}
        uid = fields.text(incident, "metadata", "uid")
        deliveries[uid], keys[uid] = marks, f"{fields.namespace(incident)}/{fields.name(incident)}"
    names = {known for marks in deliveries.values() for known in marks}
    sink_name = name if name in names or len(names) != 1 else next(iter(names))
    if names and sink_name not in names:
        first = min(names)
        advice = (
            f"use one of these sinks with --sinks; to verify a copy, add `{first}: {{type: file, path: ...}}` to "
            "that file"
        )
        raise ctx.build_error(f"the Incidents were delivered to {', '.join(sorted(names))}, not {name}", advice)
    ctx.set_operation(f"read the events of {name}")
    known = {uid: marks[sink_name] for uid, marks in deliveries.items() if sink_name in marks}
    return await _verify(ctx.out, name, sink, known, output, keys)


async def _verify(
    out: Console,
    name: str,
    sink: EventSink,
    deliveries: Mapping[str, AuditSinkStatus] | None,
    output: Output,
    keys: Mapping[str, str] = {},
) -> ExitCode:
    """Verify the events and print the result. ``keys`` maps UIDs to names for Incidents with no events left."""
    chains = Chains()
    findings = [finding async for event in sink.read() for finding in chains.verify_event(event)]
    findings += chains.end(deliveries)
    findings = [replace(finding, incident=keys.get(finding.incident, finding.incident)) for finding in findings]
    if not chains.events and not findings:
        advice = "check that this is the right sink; events are written as soon as an Incident opens"
        raise CommandError(f"verify {name}", "the sink has no events", advice)
    if output is Output.TABLE:
        _print_findings(out, name, chains, findings, compared=deliveries is not None)
    else:
        summary = {"verified": not findings, "events": chains.events, "incidents": chains.incidents}
        print_data(out, {**summary, "findings": [asdict(finding) for finding in findings]}, output)
    return ExitCode.NO if findings else ExitCode.DONE


def _print_findings(out: Console, name: str, chains: Chains, findings: list[Finding], *, compared: bool) -> None:
    tampered = any(finding.tampered for finding in findings)
    verdict = ("NOT VERIFIED", "bold red") if tampered else ("INCOMPLETE", "bold yellow")
    count = f"  {chains.events} events of {chains.incidents} Incidents"
    out.print(Text.assemble(styled(name, "bold"), "  ", verdict if findings else ("VERIFIED", "bold green"), count))
    if not compared:
        out.print(Text.assemble(("note: ", "bold"), "add --with-cluster to also detect a truncated log"))
    for finding in findings[:_MAX_FINDINGS]:
        mark = ("✗ ", "bold red") if finding.tampered else ("· ", "yellow")
        number = f"  event {finding.number}" if finding.number else ""
        out.print(
            Text.assemble(mark, styled(f"{finding.incident}{number}", "bold"), styled(f": {finding.what}")),
            soft_wrap=True,
        )
    if len(findings) > _MAX_FINDINGS:
        out.print(f"and {len(findings) - _MAX_FINDINGS} more; see -o json")
