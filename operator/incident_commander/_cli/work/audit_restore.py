"""``audit restore``: recreate finished Incidents as inactive history."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from incident_commander._cli.render.text import styled
from incident_commander._cli.work.audit import open_sink
from incident_commander._cli.work.failure import ExitCode
from incident_commander._cli.work.session import CommandContext
from incident_commander._core.ports import PatchType
from incident_commander._facts.kube import fields
from incident_commander._reporting.audit.check import Chains, Finding
from incident_commander._reporting.audit.restoring import (
    Archive,
    Ended,
    build_restored_incident,
    compute_cutoff,
    rebuild_record,
)
from incident_commander._reporting.history.records import Records, format_month, months_until, read_records
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.names import LABEL_RESTORED
from incident_commander.errors import AlreadyExists, Forbidden, Invalid, NotFound

_MANAGER = "incident-commander-restore"


@dataclass(frozen=True, slots=True)
class RestoreOptions:
    """Selects up to ``count`` Incidents that finished in the last ``days`` days (0 for all)."""

    days: int
    count: int
    operator_namespace: str
    """The namespace of the history records."""


async def restore(
    ctx: CommandContext, source: str | None, sinks: Path | None, wanted: RestoreOptions, *, dry_run: bool
) -> ExitCode:
    """Verify the whole audit log, then restore the Incidents whose events are intact."""
    name, sink = open_sink(source, sinks)
    ctx.set_operation(f"read the events of {name}")
    chains, archive = Chains(), Archive(compute_cutoff(ctx.now(), wanted.days), wanted.count)
    findings: list[Finding] = []
    async for event in sink.read():
        findings += chains.verify_event(event)
        archive.add_event(event)
    findings += chains.end()
    tampered = {finding.uid for finding in findings if finding.tampered}
    results: Counter[str] = Counter()
    restored: list[Ended] = []
    for ended in archive.ended(tampered):
        result = await (_preview_restore(ctx, ended) if dry_run else _restore(ctx, ended))
        results[result] += 1
        restored += [ended] if result in (_RESTORED, _ALREADY_PRESENT) else []
        ctx.out.print(styled(f"{ended.key}  {ended.at:%Y-%m-%d %H:%M}  {result}"), soft_wrap=True)
    for key in sorted(archive.open.values()):
        ctx.out.print(styled(f"{key}  skipped: still open; a firing alert opens a new Incident", "dim"), soft_wrap=True)
    for finding in findings:
        if finding.tampered:
            ctx.out.print(
                styled(f"{finding.incident}  skipped: event {finding.number}: {finding.what}", "red"), soft_wrap=True
            )
    existing, total = results[_ALREADY_PRESENT], results.total()
    done = results[_RESTORED] + results[_WOULD_RESTORE]
    note = f"; {existing} already present" if existing else ""
    ctx.out.print(styled(f"{done} of {total}{' would be' if dry_run else ''} restored{note}", "bold"))
    if restored and not dry_run:
        await _store_records(ctx, restored, wanted.operator_namespace)
    return ExitCode.NO if tampered or done + existing < total else ExitCode.DONE


async def _store_records(ctx: CommandContext, restored: Sequence[Ended], namespace: str) -> None:
    """Add history records for the last year. Existing records are more complete and are not replaced."""
    ctx.set_operation("store the history records of the restored Incidents")
    months = months_until(format_month(ctx.now()))
    records = Records(ctx.cluster, namespace)
    try:
        known = {record.uid for record in (await read_records(ctx.cluster, namespace, months))[0]}
        for ended in restored:
            record = rebuild_record(ended.incident()) if ended.uid not in known else None
            if record is not None and format_month(record.ended) in months:
                await records.add(record)
    except (NotFound, Forbidden) as error:
        advice = "install the chart, bind Role incident-commander-memory-writer to your user and retry"
        ctx.out.print(styled(f"History records were not stored ({error}): {advice}"), soft_wrap=True)


_RESTORED, _ALREADY_PRESENT, _WOULD_RESTORE = "restored", "already present", "would be restored"


async def _preview_restore(ctx: CommandContext, ended: Ended) -> str:
    """Describe what restoring a finished Incident from the audit log would do, without writing it."""
    namespace, _, name = ended.key.partition("/")
    try:
        existing = await ctx.cluster.get(kinds.INCIDENT, namespace, name)
    except NotFound:
        return _WOULD_RESTORE
    uids = (fields.text(existing, "metadata", "uid"), fields.text(existing, "metadata", "labels", LABEL_RESTORED))
    return _ALREADY_PRESENT if ended.uid in uids else "another Incident has its name"


async def _restore(ctx: CommandContext, ended: Ended) -> str:
    """Restore one Incident and return the result. Also fills in a status missing after an interrupted run."""
    body, status = build_restored_incident(ended.incident())
    location = (kinds.INCIDENT, fields.namespace(body), fields.name(body))
    ctx.set_operation(f"restore Incident {ended.key}")
    try:
        try:
            await ctx.cluster.create(*location[:2], body, field_manager=_MANAGER)
        except AlreadyExists:
            existing = await ctx.cluster.get(*location)
            if fields.text(existing, "metadata", "labels", LABEL_RESTORED) != ended.uid:
                same = fields.text(existing, "metadata", "uid") == ended.uid
                return _ALREADY_PRESENT if same else "another Incident has its name"
            if fields.text(existing, "status", "phase") not in ("", Phase.PENDING):
                return _ALREADY_PRESENT
        await ctx.cluster.patch(
            *location, {"status": status}, patch_type=PatchType.MERGE, subresource="status", field_manager=_MANAGER
        )
    except NotFound:
        return f"namespace {location[1]} does not exist: create it and retry"
    except Invalid as error:
        return f"refused: {error}"
    return _RESTORED
